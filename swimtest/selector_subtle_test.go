package swimtest

import (
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/wire"
)

// listSelector is a valid selector as a user may write it: a list with a
// cursor. flaw selects one mistake.
type listSelector struct {
	flaw   string
	refs   []wire.Ref
	known  map[wire.Ref]wire.Member
	cursor int
	cached []wire.Ref
}

func listWith(flaw string) func() swim.MemberSelector {
	return func() swim.MemberSelector { return &listSelector{flaw: flaw, known: make(map[wire.Ref]wire.Member)} }
}

const (
	flawSuspects     = "members that are suspect at first are ignored"
	flawSameAddr     = "members are told apart by address"
	flawNoZone       = "metadata without a zone is a panic"
	flawFirstMeta    = "the first metadata stays"
	flawOldMeta      = "a ref keeps its metadata after Remove"
	flawBitSet       = "refs above 64 are ignored"
	flawByteCursor   = "the cursor has 8 bits"
	flawShortRefs    = "refs have 16 bits"
	flawLargePick    = "Pick has room for 64"
	flawSharedCursor = "Pick moves the cursor of Next"
	flawRestart      = "a change begins the round again"
	flawOwnMemory    = "Pick returns its own list"
	flawOwnZone      = "gossip stays in the own zone"
	flawFew          = "Pick finds none if there are fewer than n"
	flawFirst        = "Pick chooses the first members"
	flawSticky       = "Pick keeps its partner for comparisons"
	flawStalePicks   = "Remove of the first member leaves it for Pick"
	flawSelf         = "Next returns this node once a member has changed"
)

func (s *listSelector) Add(ref wire.Ref, m wire.Member, _ *rand.Rand) {
	listed := slices.Contains(s.refs, ref)
	_, known := s.known[ref]
	switch {
	case s.flaw == flawSuspects && m.State != wire.Alive,
		s.flaw == flawBitSet && ref > 64,
		s.flaw == flawFirstMeta && listed,
		s.flaw == flawSameAddr && !listed && slices.ContainsFunc(slices.Collect(maps.Values(s.known)), func(k wire.Member) bool { return k.Addr == m.Addr }):
		return
	case s.flaw == flawNoZone:
		_ = strings.Split(m.Meta, "=")[1]
	case s.flaw == flawShortRefs:
		ref = wire.Ref(uint16(ref))
	case s.flaw == flawRestart && listed:
		s.cursor = 0
	case s.flaw == flawOldMeta && known && !listed:
		m = s.known[ref]
	}
	if s.known[ref] = m; !listed {
		s.refs = append(s.refs, ref)
	}
}

func (s *listSelector) Remove(ref wire.Ref) {
	i := slices.Index(s.refs, ref)
	if i < 0 {
		return
	}
	if s.refs = slices.Delete(s.refs, i, i+1); i < s.cursor {
		s.cursor--
	}
	if s.flaw != flawOldMeta {
		delete(s.known, ref)
	}
	if s.flaw != flawStalePicks || i > 0 || len(s.refs) < 12 {
		s.cached = nil
	}
}

func (s *listSelector) Next(*rand.Rand) (wire.Ref, bool) {
	if len(s.refs) == 0 {
		return 0, false
	}
	if s.flaw == flawByteCursor {
		s.cursor = int(uint8(s.cursor))
	}
	s.cursor = s.cursor%len(s.refs) + 1
	ref := s.refs[s.cursor-1]
	if s.flaw == flawSelf && strings.Contains(s.known[ref].Meta, "version") {
		return wire.Self, true
	}
	return ref, true
}

// Pick prefers zone a for gossip.
func (s *listSelector) Pick(dst []wire.Ref, n int, purpose wire.Purpose, except wire.Ref, rng *rand.Rand) []wire.Ref {
	if len(s.cached) < len(s.refs) || s.flaw != flawStalePicks && s.flaw != flawSticky {
		s.cached = slices.Clone(s.refs)
		if s.flaw != flawFirst {
			rng.Shuffle(len(s.cached), func(i, j int) { s.cached[i], s.cached[j] = s.cached[j], s.cached[i] })
		}
	} else if s.flaw != flawSticky || purpose != wire.ForSync {
		rng.Shuffle(len(s.cached), func(i, j int) { s.cached[i], s.cached[j] = s.cached[j], s.cached[i] })
	}
	var near, far []wire.Ref
	for _, ref := range s.cached {
		switch {
		case ref == except:
		case purpose != wire.ForGossip || s.known[ref].Meta == "zone=a":
			near = append(near, ref)
		case s.flaw != flawOwnZone:
			far = append(far, ref)
		}
	}
	all := append(near, far...)
	switch {
	case s.flaw == flawFew && len(all) < n:
		return dst
	case s.flaw == flawLargePick:
		_ = make([]wire.Ref, 64)[:min(n, len(all))]
	case s.flaw == flawSharedCursor:
		s.cursor += n
	case s.flaw == flawOwnMemory && dst == nil && len(all) == len(s.refs) && len(all) <= n:
		return s.refs
	}
	return append(dst, all[:min(n, len(all))]...)
}

func TestListSelectorPasses(t *testing.T) { TestSelector(t, listWith("")) }

// subtleSelectors returns selectors that work with a few usual members.
func subtleSelectors() (all []broken[func() swim.MemberSelector]) {
	for _, group := range [][]string{
		{"Any live member is accepted", flawSuspects, flawSameAddr, flawNoZone},
		{"Choices follow the latest metadata", flawFirstMeta, flawOldMeta},
		{"Large clusters and high refs work", flawBitSet, flawByteCursor, flawShortRefs, flawLargePick},
		{"Other calls do not starve Next", flawSharedCursor, flawRestart},
		{"Choices follow any sequence of changes", flawOwnMemory, flawStalePicks},
		{"Pick finds members in small clusters", flawOwnZone, flawFew},
		{"Pick varies its choices", flawFirst, flawSticky},
		{inCluster, flawSelf},
	} {
		for _, flaw := range group[1:] {
			all = append(all, broken[func() swim.MemberSelector]{fault: flaw, sentence: group[0], bind: always(listWith(flaw))})
		}
	}
	return all
}

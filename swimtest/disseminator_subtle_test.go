package swimtest

import (
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/disseminator"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/wire"
)

// listQueue is a valid disseminator as a user may write it: a short list in
// which updates take turns. flaw selects one mistake.
type listQueue struct {
	flaw    string
	entries []listEntry
	retired []wire.Update
	drift   int
	sliced  int // if set, the limit, at which it cuts its front off
}

type listEntry struct {
	wire.Update
	sent int
}

func queueWith(flaw string) func() swim.Disseminator {
	return func() swim.Disseminator { return &listQueue{flaw: flaw} }
}

// beforeCause is no flaw: the queue is older than Update.Cause.
const beforeCause = "it has no Cause"

const (
	flawCause       = "the Cause of a failure is lost"
	flawAge         = "the Age of a departure is lost"
	flawInPlace     = "a newer update keeps the old token"
	flawStateOrder  = "a departure does not replace a failure"
	flawSigned      = "incarnations are compared by their difference"
	flawRetired     = "an update that was sent is never queued again"
	flawOnce        = "departures are sent once"
	flawByteCount   = "an update is sent at most 255 times"
	flawExactFit    = "an update that fits exactly is skipped"
	flawHalf        = "updates above half a packet are skipped"
	flawEqualLimit  = "an update ends only when its count equals the Limit"
	flawStack       = "a packet has the newest update only"
	flawDrift       = "Len counts updates that were dropped for space"
	flawPrefix      = "Forget drops names that begin alike"
	flawAccuser     = "Forget drops the accusations by the member"
	flawOldCount    = "a newer update inherits the count"
	flawOwnSize     = "sizes are estimated from the name"
	flawFirstOfDst  = "only the first update of dst is considered"
	flawWrongMember = "updates about the failed are about the accuser"
)

func (q *listQueue) supersedes(a, b *wire.Member) bool {
	switch {
	case q.flaw == flawStateOrder && a.State == wire.Left && b.State == wire.Failed && a.Incarnation == b.Incarnation && a.Epoch == b.Epoch:
		return false
	case q.flaw == flawSigned && a.Epoch == b.Epoch && a.Incarnation != b.Incarnation:
		return int32(a.Incarnation-b.Incarnation) > 0
	}
	return wire.Supersedes(a, b)
}

func (q *listQueue) Add(u wire.Update) {
	added := listEntry{Update: u}
	switch {
	case q.flaw == flawCause && u.State == wire.Failed, q.flaw == beforeCause:
		added.Cause = 0
	case q.flaw == flawAge && u.State == wire.Left:
		added.Age = 0
	case q.flaw == flawRetired && slices.Contains(q.retired, u):
		return
	case q.flaw == flawWrongMember && u.State == wire.Failed && strings.HasPrefix(u.From, "node-"):
		added.Name, added.Epoch = u.From, u.Epoch+1<<40
	}
	for _, e := range q.entries {
		switch {
		case e.Name != u.Name:
		case q.supersedes(&e.Member, &u.Member) || e.Member == u.Member && e.From == u.From:
			return
		case q.flaw == flawInPlace && u.Token == "":
			added.Token = e.Token
		case q.flaw == flawOldCount && e.Member != u.Member:
			added.sent = e.sent
		}
	}
	q.entries = slices.DeleteFunc(q.entries, func(e listEntry) bool { return e.Name == u.Name && q.supersedes(&u.Member, &e.Member) })
	if q.entries = append(q.entries, added); q.sliced > 0 {
		q.entries = q.entries[max(0, len(q.entries)-q.sliced):]
	} else if len(q.entries) > 64 {
		if q.entries = slices.Delete(q.entries, 0, 1); q.flaw == flawDrift {
			q.drift = 1
		}
	}
}

func (q *listQueue) Fill(dst []wire.Update, room wire.Room) []wire.Update {
	known := dst
	if q.flaw == flawFirstOfDst {
		known = dst[:min(1, len(dst))]
	}
	var skipped, sent []listEntry
	for i, e := range q.entries {
		size := room.Size(&e.Update)
		if q.flaw == flawOwnSize {
			size = 10 + len(e.Name)
		}
		if room.Limit < 1 || size > room.Bytes || slices.ContainsFunc(known, func(u wire.Update) bool { return u.Name == e.Name }) ||
			q.flaw == flawExactFit && size == room.Bytes || q.flaw == flawHalf && size > 700 && room.Bytes < wide ||
			q.flaw == flawStack && len(q.entries) > 3 && i < len(q.entries)-1 {
			skipped = append(skipped, e)
			continue
		}
		dst, room.Bytes = append(dst, e.Update), room.Bytes-size
		switch e.sent++; {
		case e.sent == room.Limit, e.sent > room.Limit && q.flaw != flawEqualLimit,
			q.flaw == flawOnce && e.State == wire.Left, q.flaw == flawByteCount && e.sent == 255:
			if q.flaw == flawRetired {
				q.retired = append(q.retired, e.Update)
			}
		default:
			sent = append(sent, e)
		}
	}
	q.entries = append(skipped, sent...)
	return dst
}

func (q *listQueue) Forget(name string) {
	q.entries = slices.DeleteFunc(q.entries, func(e listEntry) bool {
		return e.Name == name || q.flaw == flawPrefix && strings.HasPrefix(e.Name, name) || q.flaw == flawAccuser && e.From == name
	})
}

func (q *listQueue) Len() int { return len(q.entries) + q.drift }

func TestListQueuePasses(t *testing.T) {
	testenv.Long(t)
	TestDisseminator(t, queueWith(beforeCause))
}

// The number of dropped updates that an array holds depends on when it grew last.
func TestReslicedQueueIsBounded(t *testing.T) {
	testenv.Slow(t)
	for _, limit := range []int{300, 330, 1000} {
		disseminatorIsBounded(t, func() swim.Disseminator { return &listQueue{sliced: limit} })
	}
}

func TestLostTokenIsPrintable(t *testing.T) {
	w := new(witness)
	observe(w, t, &disseminatorSentences[0], always(func() swim.Disseminator {
		return &faultyDisseminator{add: func(p *disseminator.Piggyback, u wire.Update) { u.Token = ""; p.Add(u) }}
	}))
	if said := w.said(); !strings.Contains(said, "Token:") || !utf8.ValidString(said) || strings.Contains(said, "\x00") {
		t.Errorf("want a failure in printable text, got %q", said)
	}
}

// subtleDisseminators returns disseminators that work with a few usual updates.
func subtleDisseminators() (all []broken[func() swim.Disseminator]) {
	for _, group := range [][]string{
		{"Each field survives in each state", flawCause, flawAge, flawInPlace},
		{"Of any two updates the superseding one stays", flawStateOrder, flawSigned},
		{"An update can be queued again", flawRetired},
		{"Each update is sent Limit times", flawOnce, flawByteCount, flawExactFit, flawHalf},
		{"The Limit can change", flawEqualLimit},
		{"New updates do not starve old ones", flawStack},
		{"A full queue drains", flawDrift},
		{"The queue follows any sequence of calls", flawPrefix, flawAccuser, flawOldCount, flawOwnSize, flawFirstOfDst},
		{inCluster, flawWrongMember},
	} {
		for _, flaw := range group[1:] {
			all = append(all, broken[func() swim.Disseminator]{fault: flaw, sentence: group[0], bind: always(queueWith(flaw))})
		}
	}
	return all
}

package swimtest

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/selector"
	"github.com/swim-go/swim/wire"
)

func TestGoodSelector(t *testing.T) {
	TestSelector(t, func() swim.MemberSelector { return new(faultySelector) })
}

// faultySelector is a RoundRobin except for the given methods.
type faultySelector struct {
	selector.RoundRobin
	add      func(s *selector.RoundRobin, ref wire.Ref, m wire.Member, rng *rand.Rand)
	remove   func(s *selector.RoundRobin, ref wire.Ref)
	next     func(s *selector.RoundRobin, rng *rand.Rand) (wire.Ref, bool)
	pick     func(s *selector.RoundRobin, dst []wire.Ref, n int, purpose wire.Purpose, except wire.Ref, rng *rand.Rand) []wire.Ref
	validate error
}

func (s *faultySelector) Add(ref wire.Ref, m wire.Member, rng *rand.Rand) {
	if s.add != nil {
		s.add(&s.RoundRobin, ref, m, rng)
		return
	}
	s.RoundRobin.Add(ref, m, rng)
}

func (s *faultySelector) Remove(ref wire.Ref) {
	if s.remove != nil {
		s.remove(&s.RoundRobin, ref)
		return
	}
	s.RoundRobin.Remove(ref)
}

func (s *faultySelector) Next(rng *rand.Rand) (wire.Ref, bool) {
	if s.next != nil {
		return s.next(&s.RoundRobin, rng)
	}
	return s.RoundRobin.Next(rng)
}

func (s *faultySelector) Pick(dst []wire.Ref, n int, purpose wire.Purpose, except wire.Ref, rng *rand.Rand) []wire.Ref {
	if s.pick != nil {
		return s.pick(&s.RoundRobin, dst, n, purpose, except, rng)
	}
	return s.RoundRobin.Pick(dst, n, purpose, except, rng)
}

func (s *faultySelector) Validate() error { return s.validate }

func TestBrokenSelectors(t *testing.T) {
	like := func(s func() *faultySelector) func(*testing.T) func() swim.MemberSelector {
		return always(func() swim.MemberSelector { return s() })
	}
	catches(t, selectorSentences, false, slices.Concat(subtleSelectors(), []broken[func() swim.MemberSelector]{
		{
			fault: "the twelfth member is ignored", sentence: "Next returns members after Add",
			bind: like(func() *faultySelector {
				return &faultySelector{add: func(s *selector.RoundRobin, ref wire.Ref, m wire.Member, rng *rand.Rand) {
					if ref != 12 {
						s.Add(ref, m, rng)
					}
				}}
			}),
		},
		{
			fault: "each Add of a member needs a Remove", sentence: "Add of a known member updates it",
			bind: like(countsAdds),
		},
		{
			fault: "each Add lists a member for Pick once more", sentence: "Add of a known member updates it",
			bind: like(listsAdds),
		},
		{
			fault: "Remove does nothing", sentence: "No member is chosen after Remove",
			also: []string{
				"Add of a known member updates it", "Next returns false without members",
			},
			bind: like(func() *faultySelector {
				return &faultySelector{remove: func(*selector.RoundRobin, wire.Ref) {}}
			}),
		},
		{
			fault: "Add ignores a ref that was removed", sentence: "A ref can be used again",
			bind: like(func() *faultySelector {
				gone := make(map[wire.Ref]bool)
				return &faultySelector{
					add: func(s *selector.RoundRobin, ref wire.Ref, m wire.Member, rng *rand.Rand) {
						if !gone[ref] {
							s.Add(ref, m, rng)
						}
					},
					remove: func(s *selector.RoundRobin, ref wire.Ref) { gone[ref] = true; s.Remove(ref) },
				}
			}),
		},
		{
			fault: "Next returns this node if there is no member", sentence: "Next returns false without members",
			also: []string{"Add of a known member updates it"},
			bind: like(func() *faultySelector {
				return &faultySelector{next: func(s *selector.RoundRobin, rng *rand.Rand) (wire.Ref, bool) {
					ref, _ := s.Next(rng)
					return ref, true
				}}
			}),
		},
		{
			fault: "Next skips one of many members", sentence: "Next returns every member again and again",
			also: []string{"Next does so while others come and go"},
			bind: like(func() *faultySelector {
				members := 0
				return &faultySelector{
					add: func(s *selector.RoundRobin, ref wire.Ref, m wire.Member, rng *rand.Rand) {
						members = max(members, int(ref))
						s.Add(ref, m, rng)
					},
					next: func(s *selector.RoundRobin, rng *rand.Rand) (wire.Ref, bool) {
						ref, ok := s.Next(rng)
						if members != 12 && members != 8 && ref == 9 {
							return s.Next(rng)
						}
						return ref, ok
					},
				}
			}),
		},
		{
			fault: "Next returns new members first", sentence: "Next does so while others come and go",
			bind: like(prefersNew),
		},
		{
			fault: "Pick finds no relays", sentence: "Pick finds members for each purpose",
			bind: like(func() *faultySelector {
				return &faultySelector{pick: func(s *selector.RoundRobin, dst []wire.Ref, n int, p wire.Purpose, except wire.Ref, rng *rand.Rand) []wire.Ref {
					if p == wire.ForRelay {
						return dst
					}
					return s.Pick(dst, n, p, except, rng)
				}}
			}),
		},
		{
			fault: "Pick overwrites dst", sentence: "Pick appends to dst",
			bind: like(func() *faultySelector {
				return &faultySelector{pick: func(s *selector.RoundRobin, dst []wire.Ref, n int, p wire.Purpose, except wire.Ref, rng *rand.Rand) []wire.Ref {
					return s.Pick(dst[:0], n, p, except, rng)
				}}
			}),
		},
		{
			fault: "Pick chooses one member too many", sentence: "Pick chooses at most n members",
			bind: like(func() *faultySelector {
				return &faultySelector{pick: func(s *selector.RoundRobin, dst []wire.Ref, n int, p wire.Purpose, except wire.Ref, rng *rand.Rand) []wire.Ref {
					return s.Pick(dst, n+1, p, except, rng)
				}}
			}),
		},
		{
			fault: "Pick chooses a member twice", sentence: "Pick chooses different members",
			bind: like(func() *faultySelector {
				return &faultySelector{pick: func(s *selector.RoundRobin, dst []wire.Ref, n int, p wire.Purpose, except wire.Ref, rng *rand.Rand) []wire.Ref {
					got := s.Pick(dst, n, p, except, rng)
					if more := len(got) - len(dst); more > 1 {
						got[len(got)-1] = got[len(got)-2]
					}
					return got
				}}
			}),
		},
		{
			fault: "Pick ignores except", sentence: "Pick does not choose except",
			bind: like(func() *faultySelector {
				return &faultySelector{pick: func(s *selector.RoundRobin, dst []wire.Ref, n int, p wire.Purpose, _ wire.Ref, rng *rand.Rand) []wire.Ref {
					return s.Pick(dst, n, p, wire.Self, rng)
				}}
			}),
		},
		{
			fault: "it uses randomness of its own", sentence: "Equal seeds give equal choices",
			bind: like(func() *faultySelector {
				own := rand.New(rand.NewPCG(rand.Uint64(), 1))
				return &faultySelector{next: func(s *selector.RoundRobin, _ *rand.Rand) (wire.Ref, bool) { return s.Next(own) }}
			}),
		},
		{
			fault: "Next sleeps", sentence: "No method blocks",
			bind: like(func() *faultySelector {
				return &faultySelector{next: func(s *selector.RoundRobin, rng *rand.Rand) (wire.Ref, bool) {
					time.Sleep(time.Nanosecond)
					return s.Next(rng)
				}}
			}),
		},
		{
			fault: "it is invalid", sentence: "Validate accepts a valid layer",
			bind: like(func() *faultySelector { return &faultySelector{validate: errBroken} }),
		},
	}))
}

// countsAdds removes a member after as many calls of Remove as of Add.
func countsAdds() *faultySelector {
	times := make(map[wire.Ref]int)
	return &faultySelector{
		add: func(s *selector.RoundRobin, ref wire.Ref, m wire.Member, rng *rand.Rand) {
			times[ref]++
			s.Add(ref, m, rng)
		},
		remove: func(s *selector.RoundRobin, ref wire.Ref) {
			if times[ref]--; times[ref] == 0 {
				s.Remove(ref)
			}
		},
	}
}

// listsAdds picks relays from a list to which each Add appends.
func listsAdds() *faultySelector {
	var list []wire.Ref
	return &faultySelector{
		add: func(s *selector.RoundRobin, ref wire.Ref, m wire.Member, rng *rand.Rand) {
			list = append(list, ref)
			s.Add(ref, m, rng)
		},
		remove: func(s *selector.RoundRobin, ref wire.Ref) {
			if i := slices.Index(list, ref); i >= 0 {
				list = slices.Delete(list, i, i+1)
			}
			s.Remove(ref)
		},
		pick: func(s *selector.RoundRobin, dst []wire.Ref, n int, p wire.Purpose, except wire.Ref, rng *rand.Rand) []wire.Ref {
			if p != wire.ForRelay || n < 1 || len(list) == 0 {
				return s.Pick(dst, n, p, except, rng)
			}
			if ref := list[rng.IntN(len(list))]; ref != except {
				dst = append(dst, ref)
			}
			return dst
		},
	}
}

// prefersNew returns new members as long as there are any.
func prefersNew() *faultySelector {
	var known, fresh []wire.Ref
	return &faultySelector{
		add: func(s *selector.RoundRobin, ref wire.Ref, m wire.Member, rng *rand.Rand) {
			s.Add(ref, m, rng)
			if !slices.Contains(known, ref) {
				known, fresh = append(known, ref), append(fresh, ref, ref, ref, ref, ref)
			}
		},
		remove: func(s *selector.RoundRobin, ref wire.Ref) {
			s.Remove(ref)
			is := func(r wire.Ref) bool { return r == ref }
			known, fresh = slices.DeleteFunc(known, is), slices.DeleteFunc(fresh, is)
		},
		next: func(s *selector.RoundRobin, rng *rand.Rand) (wire.Ref, bool) {
			if last := len(fresh) - 1; last >= 0 {
				ref := fresh[last]
				fresh = fresh[:last]
				return ref, true
			}
			return s.Next(rng)
		},
	}
}

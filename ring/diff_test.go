package ring

import (
	"fmt"
	"math"
	"slices"
	"testing"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
)

var drawings int

// drawn returns a snapshot of the members a, b and so on with the given points.
func drawn(marks ...mark) *Snapshot {
	s := new(Snapshot)
	for _, m := range marks {
		for len(s.members) <= int(m.owner) {
			s.members = append(s.members, swim.Member{Name: string(rune('a' + len(s.members)))})
			s.weights = append(s.weights, 1)
		}
	}
	s.circle = circleOf(marks)
	drawings++
	s.perUnit = drawings // differs, so that Diff looks at the points
	return s
}

// restarted returns s after a restart of the given member.
func restarted(s *Snapshot, member int) *Snapshot {
	next := *s
	next.members = slices.Clone(s.members)
	next.members[member].Epoch++
	return &next
}

func text(moves []Move) string {
	text := ""
	for _, m := range moves {
		text += fmt.Sprintf("%d-%d:%s>%s ", m.First, m.Last-m.Last/math.MaxUint64*(math.MaxUint64-999), m.From.Name, m.To.Name)
	}
	return text
}

// A table of small rings. 999 is the end of the ring.
func TestDiff(t *testing.T) {
	const top = math.MaxUint64
	two := drawn(mark{5, 0}, mark{9, 1})
	three := drawn(mark{5, 0}, mark{9, 1}, mark{20, 2})
	for _, c := range []struct {
		before, after *Snapshot
		copies        int
		want          string
	}{
		{drawn(), drawn(), 1, ""},
		{drawn(), drawn(mark{5, 0}), 1, "0-999:>a "},
		{drawn(mark{5, 0}), drawn(), 1, ""}, // there is no member to get the keys
		{drawn(mark{5, 0}), drawn(mark{5, 0}), 1, ""},
		{drawn(mark{5, 0}), drawn(mark{9, 0}), 1, ""},
		{two, drawn(mark{5, 0}), 1, "6-9:>a "}, // b is gone, and its keys with it
		{drawn(mark{9, 0}), drawn(mark{5, 1}, mark{9, 0}), 1, "0-5:a>b 10-999:a>b "},
		{two, drawn(mark{5, 1}, mark{9, 0}), 1, "0-5:a>b 6-9:b>a 10-999:a>b "},
		{drawn(mark{5, 0}, mark{9, 1}, mark{20, 0}), drawn(mark{5, 0}, mark{7, 0}, mark{20, 0}), 1, "6-9:>a "},
		{drawn(mark{9, 0}), drawn(mark{0, 1}, mark{9, 0}, mark{top, 0}), 1, "0-0:a>b "},
		{drawn(mark{5, 0}, mark{5, 1}), drawn(mark{5, 0}), 1, ""}, // b had no keys
		{drawn(mark{5, 0}, mark{top, 1}), drawn(mark{5, 0}), 1, "6-999:>a "},

		{two, drawn(mark{5, 0}), 2, ""}, // a has copies of all keys
		{three, two, 2, "6-9:b>a 10-20:a>b "},
		{two, three, 2, "6-9:b>c 10-20:a>c "},
		{three, two, 3, ""},
		{two, three, 3, "0-5:a>c 6-9:b>c 10-999:a>c "},
		{two, three, 0, ""},

		{two, restarted(two, 1), 1, "6-9:>b "},
		{two, restarted(two, 1), 2, "0-999:a>b "},
		{three, restarted(three, 2), 2, "6-9:b>c 10-20:a>c "},
		{two, restarted(restarted(two, 0), 1), 2, "0-999:>a 0-999:>b "},
	} {
		if got := text(slices.Collect(Diff(c.before, c.after, c.copies))); got != c.want {
			t.Errorf("%d copies, from %v to %v: %q, want %q", c.copies, c.before.marks(), c.after.marks(), got, c.want)
		}
	}
	for range Diff(two, three, 2) {
		break // a loop may be left
	}
}

// There is a move for each owner that lacks a key, from a member that has it,
// and no other.
func TestDiffHasAllMoves(t *testing.T) {
	testenv.Sequential(t)
	for seed := range uint64(10) {
		rng := seeded(seed)
		r := newFake(Options{Weight: func(m swim.Member) int { return len(m.Meta) }})
		for range 6 {
			before := r.Snapshot()
			for range 1 + rng.IntN(4) {
				if name := fmt.Sprint("node-", rng.IntN(8)); rng.IntN(3) == 0 {
					delete(r.members, name)
				} else {
					r.members[name] = swim.Member{Name: name, Epoch: rng.Uint64N(2), Meta: "ww"[:rng.IntN(3)]}
				}
			}
			r.change()
			after, copies := r.Snapshot(), 1+rng.IntN(3)
			moves := slices.Collect(Diff(before, after, copies))
			for i := 1; i < len(moves) && copies == 1; i++ {
				if moves[i].First <= moves[i-1].Last {
					t.Fatalf("seed %d: %v comes after %v", seed, moves[i].Range, moves[i-1].Range)
				}
			}
			hashes := []uint64{0, math.MaxUint64}
			for range 50 {
				hashes = append(hashes, rng.Uint64())
			}
			if marks := after.marks(); len(marks) > 0 {
				for range 30 {
					p := marks[rng.IntN(len(marks))].point
					hashes = append(hashes, p-1, p, p+1)
				}
			}
			for _, h := range hashes {
				if problem := wrongMoves(before, after, copies, moves, h); problem != "" {
					t.Fatalf("seed %d, %d copies, %d: %s", seed, copies, h, problem)
				}
			}
		}
	}
}

// keepers returns the members that keep the copies of a hash.
func keepers(s *Snapshot, h uint64, copies int) (members []swim.Member) {
	if s.points > 0 {
		for _, owner := range s.holders(nil, s.find(h), min(copies, s.owning)) {
			members = append(members, s.members[owner])
		}
	}
	return members
}

// wrongMoves describes what is wrong with the moves of a hash.
func wrongMoves(before, after *Snapshot, copies int, moves []Move, h uint64) string {
	same := func(m swim.Member) func(swim.Member) bool {
		return func(o swim.Member) bool { return o.Name == m.Name && o.Epoch == m.Epoch }
	}
	var left []swim.Member // those that have the key
	for _, m := range keepers(before, h, copies) {
		if slices.ContainsFunc(after.members, same(m)) {
			left = append(left, m)
		}
	}
	want := 0
	for _, m := range keepers(after, h, copies) {
		if slices.ContainsFunc(left, same(m)) {
			continue
		}
		want++
		i := slices.IndexFunc(moves, func(move Move) bool { return move.contains(h) && move.To == m })
		if i < 0 {
			return fmt.Sprintf("%s lacks it, and there is no move", m.Name)
		}
		if from := moves[i].From; from == (swim.Member{}) != (len(left) == 0) || len(left) > 0 && !slices.ContainsFunc(left, same(from)) {
			return fmt.Sprintf("%s gets it from %q, and %q have it", m.Name, from.Name, names(left))
		}
	}
	if n := len(slices.DeleteFunc(slices.Clone(moves), func(m Move) bool { return !m.contains(h) })); n != want {
		return fmt.Sprintf("%d moves, want %d", n, want)
	}
	return ""
}

// A new address or state moves no keys.
func TestDiffIgnoresOtherChanges(t *testing.T) {
	r := newFake(Options{}, cluster(5)...)
	before := r.Snapshot()
	r.add(swim.Member{Name: "node-3", Addr: "elsewhere", State: swim.Suspect})
	for m := range Diff(before, r.Snapshot(), 3) {
		t.Fatalf("%v moved", m)
	}
}

func TestRangeContainsKeys(t *testing.T) {
	h := Hash("key")
	for r, want := range map[Range]bool{{h, h}: true, {0, math.MaxUint64}: true, {0, h - 1}: false, {h + 1, math.MaxUint64}: false} {
		if r.Contains("key") != want {
			t.Errorf("%v contains the key: %v", r, !want)
		}
	}
}

// The shares of all members are the whole ring.
func TestShares(t *testing.T) {
	for _, n := range []int{1, 2, 7} {
		s, sum := newFake(Options{}, cluster(n)...).Snapshot(), 0.0
		for _, m := range s.Members() {
			sum += s.Share(m.Name)
		}
		if math.Abs(sum-1) > 1e-9 || s.Share("unknown") != 0 {
			t.Errorf("the shares of %d members are %.9f, and an unknown one has %v", n, sum, s.Share("unknown"))
		}
	}
}

package ring

import (
	"cmp"
	"fmt"
	"math"
	"math/rand/v2"
	"runtime"
	"slices"
	"testing"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
)

// mark is a point with the position of its owner among the members.
type mark struct {
	point uint64
	owner uint32
}

func byPoint(a, b mark) int {
	return cmp.Or(cmp.Compare(a.point, b.point), cmp.Compare(a.owner, b.owner))
}

// marks returns the points of c in order.
func (c *circle) marks() (all []mark) {
	for _, a := range c.arcs {
		for _, s := range a.stops {
			all = append(all, mark{s.point(), c.positions[s.owner]})
		}
	}
	return all
}

// circleOf returns a circle with the given points.
func circleOf(marks []mark) circle {
	c := circle{points: len(marks)}
	var stops []stop
	for _, m := range marks {
		for ; c.owning <= int(m.owner); c.owning++ {
			c.positions = append(c.positions, uint32(c.owning))
		}
		stops = append(stops, newStop(m.point, m.owner))
	}
	c.redraw(new(circle), nil, nil, stops)
	return c
}

// model is the definition of a ring: one sorted list of all points.
type model struct {
	members []swim.Member
	marks   []mark
	owning  int
}

func modelOf(members []swim.Member, o *Options) *model {
	m := &model{members: members}
	for i, member := range members {
		m.owning += min(o.weight(member), 1)
		for p := range o.weight(member) * pointsPerUnit {
			m.marks = append(m.marks, mark{point(Hash(member.Name), p), uint32(i)})
		}
	}
	slices.SortFunc(m.marks, byPoint)
	return m
}

func (m *model) keepers(h uint64, n int) (keepers []swim.Member) {
	i, _ := slices.BinarySearchFunc(m.marks, mark{h, 0}, byPoint)
	for ; len(keepers) < min(n, m.owning); i++ {
		if k := m.members[m.marks[i%len(m.marks)].owner]; !slices.Contains(keepers, k) {
			keepers = append(keepers, k)
		}
	}
	return keepers
}

func (m *model) shares() []float64 {
	shares := make([]float64, len(m.members))
	for i, at := range m.marks {
		shares[at.owner] += float64(at.point-m.marks[(i+len(m.marks)-1)%len(m.marks)].point) / (1 << 64)
	}
	return shares
}

// differs describes a difference between s and m.
func (m *model) differs(s *Snapshot, rng *rand.Rand) string {
	if !slices.Equal(s.marks(), m.marks) {
		return "the points differ"
	}
	for range 50 {
		key := fmt.Sprint(rng.Uint64())
		if got, want := s.Owners(key, 3), m.keepers(Hash(key), 3); !slices.Equal(got, want) {
			return fmt.Sprintf("%s belongs to %s, want %s", key, names(got), names(want))
		}
	}
	for i, want := range m.shares() {
		if got := s.Share(m.members[i].Name); math.Abs(got-want) > 1e-12 {
			return fmt.Sprintf("%s owns %v, want %v", m.members[i].Name, got, want)
		}
	}
	return ""
}

// wholeDiff is Diff without the skipping of shared arcs.
func wholeDiff(before, after *Snapshot, copies int) []Move {
	apart := *after
	apart.arcs = nil
	for _, a := range after.arcs {
		apart.arcs = append(apart.arcs, new(*a))
	}
	return slices.Collect(Diff(before, &apart, copies))
}

// twins have the same hash, so all their points coincide.
var twins = []string{"8yn0iYCKYHlIj4-BwPqk", "GReLUrM4wMqfg9yzV3KQ"}

// After any history, a snapshot has the points of the model, and keeps them. The
// ring grows and shrinks, so that it is divided anew.
func TestHistoriesFollowTheModel(t *testing.T) {
	testenv.Sequential(t)
	if Hash(twins[0]) != Hash(twins[1]) {
		t.Fatal("the twins have different hashes")
	}
	options := Options{Weight: func(m swim.Member) int { return len(m.Meta) }}
	for _, seed := range testenv.Seeds(10, 100) {
		rng, r := seeded(seed), newFake(options)
		var snapshots []*Snapshot
		var models []*model
		for step := range 24 {
			changes, leaving := 1+rng.IntN(2), 3
			if step%6 == 1 {
				changes, leaving = 30, 1+step/6%2*8
			}
			for range changes {
				name := fmt.Sprint("node-", rng.IntN(12))
				if rng.IntN(2) == 0 {
					name = twins[rng.IntN(2)] + "ab"[rng.IntN(2):]
				}
				r.members[name] = swim.Member{Name: name, Epoch: rng.Uint64N(2), Meta: "ww"[:rng.IntN(3)]}
				if rng.IntN(10) < leaving {
					delete(r.members, name)
				}
			}
			r.change()
			snapshots, models = append(snapshots, r.Snapshot()), append(models, modelOf(r.Snapshot().Members(), &options))
		}
		for step, s := range snapshots {
			if problem := models[step].differs(s, rng); problem != "" {
				t.Fatalf("seed %d, step %d: %s", seed, step, problem)
			}
		}
	}
}

// Diff has the same moves whether it skips shared arcs or not. Members have few
// points here, so that a small ring shares most arcs.
func TestDiffSkipsNoMove(t *testing.T) {
	testenv.Sequential(t)
	next := func(old *Snapshot, members []swim.Member) *Snapshot {
		s := &Snapshot{members: members, perUnit: 4}
		var was []int32
		for i, j := range pairs(members, old.members) {
			s.weights, was = append(s.weights, uint8(len(members[i].Meta))), append(was, int32(j))
		}
		s.draw(old, was)
		return s
	}
	for _, seed := range testenv.Seeds(10, 100) {
		rng, all := seeded(seed), make([]swim.Member, 400)
		for i := range all {
			all[i] = swim.Member{Name: fmt.Sprintf("%d-%03d", seed, i), Meta: "w"}
		}
		history := []*Snapshot{next(new(Snapshot), slices.Clone(all))}
		for step := range 40 {
			m := &all[rng.IntN(10)*40]
			m.Epoch, m.Meta, m.State = rng.Uint64N(2), "www"[:rng.IntN(4)], swim.Alive+swim.State(rng.IntN(3))
			live := slices.DeleteFunc(slices.Clone(all), func(m swim.Member) bool { return m.State == swim.Failed })
			before, after := history[max(step-rng.IntN(3), 0)], next(history[step], live)
			history = append(history, after)
			copies := []int{1, 2, 3, 12}[rng.IntN(4)]
			if got, want := slices.Collect(Diff(before, after, copies)), wholeDiff(before, after, copies); !slices.Equal(got, want) {
				t.Fatalf("seed %d, step %d, %d copies: %s, want %s", seed, step, copies, text(got), text(want))
			}
		}
	}
}

// A join or departure copies the arcs of one member, and Diff visits little
// more. That also holds at a size where the number of arcs doubles, as here.
func TestChangeCostsItsPoints(t *testing.T) {
	testenv.Sequential(t)
	options := Options{Weight: func(m swim.Member) int {
		if m.Name == "joiner" {
			return 1
		}
		return 8
	}}
	r := newFake(options, cluster(64)...)
	r.add(swim.Member{Name: "joiner"})
	for _, change := range []func(){func() { r.remove("joiner") }, func() { r.add(swim.Member{Name: "joiner"}) }} {
		before := r.Snapshot()
		var start, end runtime.MemStats
		runtime.ReadMemStats(&start)
		change()
		runtime.ReadMemStats(&end)
		if got, limit := end.TotalAlloc-start.TotalAlloc, uint64(pointsPerUnit*maxArcPoints*12); got > limit {
			t.Errorf("a change among %d points allocates %d bytes, want at most %d", before.points, got, limit)
		}
		d := difference{before: before, after: r.Snapshot(), copies: 3, now: before.survivors(r.Snapshot())}
		visited := 0.0
		for part := range d.changed() {
			visited += part.fraction() * float64(before.points)
		}
		if limit := pointsPerUnit * maxArcPoints; visited > float64(limit) {
			t.Errorf("Diff visits %.0f of %d points, want at most %d", visited, before.points, limit)
		}
	}
}

// The numbers of owners depend on the present size of a ring, not on its past.
func TestNumbersAreReused(t *testing.T) {
	testenv.Sequential(t)
	members := cluster(100)
	r := newFake(Options{}, members[:40]...)
	for i, m := range members[:99] {
		if i < 60 {
			r.members[members[40+i].Name] = members[40+i]
		}
		r.remove(m.Name)
		if got := len(r.Snapshot().positions); got > min(40, 2*len(r.members)) {
			t.Fatalf("%d numbers for %d members", got, len(r.members))
		}
	}
}

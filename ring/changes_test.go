package ring

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/swimtest"
)

// Keys are written under each of the rings that a busy reader skips. Each write
// that a live process has must reach all owners by the moves of one Diff.
func TestDiffCoversSkippedSnapshots(t *testing.T) {
	for range testenv.Rounds(40, 2000) {
		testenv.Virtual(t, func(t *testing.T) {
			random := rand.New(rand.NewPCG(testenv.Seed(t), 0))
			members, copies, grace := cluster(6), 1+random.IntN(3), random.IntN(2) == 0
			r := newFake(Options{}, members[:4]...)
			changes, before := r.Changes(t.Context()), r.Snapshot()
			type write struct {
				key     string
				holders []swim.Member
			}
			var writes []write
			writeKeys := func() {
				for range 20 {
					key := fmt.Sprint("key-", len(writes))
					holders := r.Snapshot().Owners(key, copies)
					if owner, ok := r.Snapshot().Owner(key); ok && len(holders) == 0 {
						holders = []swim.Member{owner}
					}
					writes = append(writes, write{key, holders})
				}
			}
			writeKeys()
			for range 1 + random.IntN(6) {
				m := &members[1+random.IntN(5)]
				switch listed, ok := r.members[m.Name]; {
				case !ok || isGone(listed):
					m.Epoch += uint64(random.IntN(2))
					r.add(*m)
				case grace:
					listed.State = swim.Failed
					r.add(listed)
				default:
					r.remove(m.Name)
				}
				writeKeys()
			}
			synctest.Wait()
			after := <-changes
			moves := slices.Collect(Diff(before, after, copies))
			for _, w := range writes {
				if !slices.ContainsFunc(w.holders, func(m swim.Member) bool { return slices.Contains(after.members, m) }) {
					continue
				}
				for _, owner := range after.Owners(w.key, copies) {
					if !slices.Contains(w.holders, owner) && !slices.ContainsFunc(moves, func(m Move) bool {
						return m.Contains(w.key) && m.To == owner && slices.Contains(w.holders, m.From)
					}) {
						t.Fatalf("%s was written at %s, and no move takes it to %s", w.key, names(w.holders), owner.Name)
					}
				}
			}
			for i, a := range moves {
				for _, b := range moves[:i] {
					if a.First <= b.Last && b.First <= a.Last && a.From == b.From && a.To == b.To {
						t.Fatalf("two moves from %s to %s overlap", a.From.Name, a.To.Name)
					}
				}
			}
		})
	}
}

// The reader takes its first snapshot after the skipped one.
func TestDiffIgnoresEarlierSnapshots(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		members := cluster(3)
		r := newFake(Options{}, members...)
		changes := r.Changes(t.Context())
		r.remove("node-1")
		r.add(members[1])
		before := r.Snapshot()
		synctest.Wait()
		for move := range Diff(before, <-changes, 1) {
			t.Fatalf("keys move to %s", move.To.Name)
		}
	})
}

// Beyond maxSkipped, the node hands over all that it may have been sent.
func TestReaderSkipsTooManySnapshots(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		members := cluster(2)
		r := &fake{newRing("node-0", Options{}), make(map[string]swim.Member)}
		r.add(members...)
		changes, before := r.Changes(t.Context()), r.Snapshot()
		r.remove("node-1")
		r.add(members[1])
		for i := range 2 * maxSkipped {
			r.add(swim.Member{Name: "restless", Epoch: uint64(i)})
		}
		r.remove("restless")
		synctest.Wait()
		after, moved := <-changes, 0.0
		for move := range Diff(before, after, 1) {
			if move.From.Name == "node-0" && move.To.Name == "node-1" {
				moved += move.fraction()
			}
		}
		if want := after.Share("node-1"); moved < want-1e-9 || len(after.skipped) > maxSkipped {
			t.Errorf("node-1 gets %.3f of the keys from node-0, want %.3f; %d snapshots are kept", moved, want, len(after.skipped))
		}
	})
}

func TestLeavingNodeHandsOver(t *testing.T) {
	for _, grace := range []time.Duration{0, time.Second} {
		testenv.Virtual(t, func(t *testing.T) {
			c := swimtest.NewCluster(t, 4, nil)
			r := Follow(t.Context(), c.Nodes[3], Options{Grace: grace})
			before := r.Snapshot()
			c.Nodes[3].Leave(t.Context())
			c.Await("the ring has changed", func() bool { return len(r.Snapshot().Members()) == 3 })
			for copies := 1; copies <= 2; copies++ {
				moves := slices.Collect(Diff(before, r.Snapshot(), copies))
				if len(moves) == 0 || slices.ContainsFunc(moves, func(m Move) bool { return m.From.Name != "node-3" }) {
					t.Errorf("node-3 has %d copies of the keys, but is not the From of all %d moves", copies, len(moves))
				}
			}
		})
	}
}

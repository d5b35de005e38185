package broadcast_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/sim"
	"github.com/swim-go/swim/internal/test/testenv"
)

// TestSchedules lets processes broadcast while others join, leave, crash,
// restart and pause, and while the network loses, repeats, reorders and splits.
func TestSchedules(t *testing.T) {
	testenv.Long(t)
	for _, seed := range testenv.Seeds(40, 300) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			l := newLedger(t, seed)
			rng := l.Rand()
			l.cluster(3 + rng.IntN(10))
			l.Net.Loss, l.Net.Duplicate = 0.3*rng.Float64(), 0.2*rng.Float64()
			l.Net.Translated = rng.IntN(2) == 0
			gap := time.Duration(5+rng.IntN(500)) * time.Millisecond
			for range 150 {
				l.Run(l.Now() + time.Duration(rng.Int64N(int64(2*gap))))
				n := l.Nodes()[rng.IntN(len(l.Nodes()))]
				if n.Up() && !l.frozen[n] {
					l.say(n, []int{10, 10, 10, 500, 3000}[rng.IntN(5)])
				}
				l.disturb(n)
			}
			l.Net.Heal()
			for _, n := range l.Nodes() {
				l.release(n)
			}
			if !l.RunUntil(l.Now()+time.Hour, l.reunited) {
				t.Fatal("an hour later, some members have not returned")
			}
			l.await(30 * time.Second)
			t.Logf("worst delay %v, %d missed", l.worst, l.missed)
		})
	}
}

func (l *ledger) release(n *sim.Node) {
	l.Release(n)
	delete(l.frozen, n)
}

// disturb does something to a node, or nothing.
func (l *ledger) disturb(n *sim.Node) {
	rng := l.Rand()
	switch rng.IntN(60) {
	case 0:
		if n.Up() {
			l.Crash(n)
		}
		l.start(n.Name)
	case 1:
		l.start(fmt.Sprint("late", len(l.Nodes())))
	case 2:
		if n.Up() {
			l.Freeze(n)
			l.frozen[n] = true
			l.At(l.Now()+time.Duration(rng.IntN(30))*time.Second, func() { l.release(n) })
		}
	case 3:
		var group []string
		for _, n := range l.Nodes() {
			if rng.IntN(2) == 0 {
				group = append(group, n.Name)
			}
		}
		l.Net.Partition(group)
		l.At(l.Now()+time.Duration(rng.IntN(20))*time.Second, func() { l.Net.Heal() })
	}
}

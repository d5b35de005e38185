package broadcast_test

import (
	"testing"
	"time"

	"github.com/swim-go/swim/internal/test/testenv"
)

// A member may have no route to an origin that has broadcast before. Then another
// member says where it begins.
func TestBroadcastsWithoutRouteToTheOrigin(t *testing.T) {
	testenv.Long(t)
	for seed := range uint64(40) {
		l := newLedger(t, seed)
		l.cluster(6)
		for range 30 {
			l.say(l.Node("n0"), 10)
		}
		l.Run(l.Now() + 30*time.Second)
		l.Net.Block("late", "n0")
		l.Net.Block("n0", "late")
		late := l.Start("late")
		l.births["late"] = append(l.births["late"], late.M.Local().Epoch)
		l.Join(late, "n1")
		if !l.RunUntil(l.Now()+10*time.Second, func() bool { return late.M.Len() == 7 && l.Node("n0").M.Len() == 7 }) {
			t.Fatalf("seed %d: they do not meet", seed)
		}
		l.Run(l.Now() + time.Second)
		for range 3 {
			l.say(l.Node("n0"), 10)
		}
		l.await(5 * time.Second)
		if l.missed > 0 {
			t.Errorf("seed %d: %d missed", seed, l.missed)
		}
	}
}

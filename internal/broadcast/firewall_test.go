package broadcast_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/sim"
	"github.com/swim-go/swim/internal/test/testenv"
)

// TestBroadcastsPassPacketFirewalls has a firewall between two groups of members
// that drops packets and lets streams pass. Each node still receives packets from
// its own group.
func TestBroadcastsPassPacketFirewalls(t *testing.T) {
	testenv.Exhaustive(t)
	for _, size := range [][2]int{{1, 2}, {2, 2}, {3, 30}, {16, 16}} {
		for _, row := range []struct {
			age, worst time.Duration // of the firewall, and until a broadcast has reached all
			oneWay     bool          // packets from the first group pass
		}{{0, 6 * time.Second, false}, {2 * time.Minute, time.Second, false}, {2 * time.Minute, time.Second, true}} {
			t.Run(fmt.Sprintf("%d and %d, after %v, one way %v", size[0], size[1], row.age, row.oneWay), func(t *testing.T) {
				l := newLedger(t, 1)
				l.Net.Streams = true
				left := func(name string) (left bool) {
					for _, n := range l.Nodes()[:size[0]] {
						left = left || n.Name == name
					}
					return left
				}
				l.cluster(size[0] + size[1])
				l.Net.DropsPackets = func(from, to string) bool { return left(to) != left(from) && (left(to) || !row.oneWay) }
				l.Run(l.Now() + row.age)
				l.from = l.Now()
				speakers := []*sim.Node{l.Nodes()[0], l.Nodes()[size[0]], l.Nodes()[size[0]+size[1]-1]}
				for i := range 30 {
					l.say(speakers[i%3], []int{10, 500, 3000}[i/3%3])
					l.Run(l.Now() + 300*time.Millisecond)
				}
				l.await(row.worst)
				if l.missed > 0 || l.worst > row.worst {
					t.Errorf("%d missed, and the last one took %v", l.missed, l.worst)
				}
				t.Logf("the last one took %v", l.worst)
			})
		}
	}
}

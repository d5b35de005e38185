package broadcast_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/broadcast"
	"github.com/swim-go/swim/internal/sim"
	"github.com/swim-go/swim/internal/test/testenv"
)

// A member that the pushes miss waits for a comparison, which takes a hundred
// times as long. So they have to miss far fewer than 1 in 100.
func TestDeliveriesHaveNoLongTail(t *testing.T) {
	testenv.Long(t)
	for _, size := range testenv.Sample([]int{32, 128}) {
		for _, loss := range []float64{0, 0.05} {
			s := sim.New(uint64(size))
			s.Broadcasts = broadcast.DefaultLimits()
			for i := range size {
				s.Start(fmt.Sprint("n", i))
			}
			s.Introduce(s.Nodes())
			s.Run(5 * time.Second)
			s.Net.Loss = loss
			var sent time.Duration
			var delays []time.Duration
			s.OnBroadcast = func(*sim.Node, *broadcast.Delivery) { delays = append(delays, s.Now()-sent) }
			count := 4000 / size
			for i := range count {
				sent = s.Now()
				s.Broadcast(s.Nodes()[i%size], "c", "", []byte("x"))
				s.Run(sent + time.Second)
			}
			slices.Sort(delays)
			var passed uint64
			for _, n := range s.Nodes() {
				passed += n.B.Stats().Passed
			}
			all := count * (size - 1)
			prompt, _ := slices.BinarySearch(delays, 70*time.Millisecond)
			t.Logf("%d members, loss %v: median %v, 99th percentile %v, %d of %d after 70 ms, %.1f pushes each",
				size, loss, delays[all/2], delays[all*99/100], all-prompt, all, float64(passed)/float64(all))
			if all-prompt > all/200 {
				t.Errorf("%d members, loss %v: %d of %d deliveries took 70 ms or more, want at most 1 in 200", size, loss, all-prompt, all)
			}
		}
	}
}

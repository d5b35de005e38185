package broadcast_test

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/broadcast"
	"github.com/swim-go/swim/internal/test/testenv"
)

// Members fetch large broadcasts one after another. Those that have to wait for
// their turn are not lost, and a sender that is faster waits.
func TestBurstOfLargeOnesIsFetched(t *testing.T) {
	for i, c := range []struct {
		members, senders, count, bytes int
		delay                          time.Duration
	}{
		{2, 1, 12, 1e6, 50 * time.Millisecond}, // announced faster than fetched
		{2, 1, 1000, 2000, time.Millisecond},
		{2, 1, 1000, 2000, 25 * time.Millisecond}, // fetched at 40 a second, and kept for ten
		{4, 1, 3000, 2000, time.Millisecond},
		{12, 12, 100, 2000, time.Millisecond},
		{4, 1, 50, 1e6, time.Millisecond}, // more than there is memory for
	} {
		t.Run(fmt.Sprintf("%d of %d send %d times %d B, delay %v", c.senders, c.members, c.count, c.bytes, c.delay), func(t *testing.T) {
			if i > 0 {
				testenv.Exhaustive(t)
			}
			l := newLedger(t, 1)
			l.Net.Delay = func(*rand.Rand) time.Duration { return c.delay }
			l.cluster(c.members)
			begin := l.Now()
			for left := c.senders * c.count; left > 0; l.Run(l.Now() + time.Millisecond) {
				for _, n := range l.Nodes()[:c.senders] {
					p := processOf(n)
					for len(l.said[p]) < c.count {
						text := fmt.Appendf(nil, "%s %d %d ", p.name, p.life, len(l.said[p])+1)
						if l.Broadcast(n, "files", "", append(text, make([]byte, c.bytes)...)) != broadcast.Queued {
							break
						}
						l.said[p] = append(l.said[p], l.Now())
						left--
					}
				}
			}
			sent := l.Now() - begin
			l.await(10 * time.Second)
			t.Logf("sent in %v, worst delay %v, %d missed", sent, l.worst, l.missed)
			if l.missed > 0 {
				t.Errorf("%d missed", l.missed)
			}
		})
	}
}

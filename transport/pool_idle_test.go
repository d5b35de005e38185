package transport

import (
	"net/netip"
	"testing"
	"testing/synctest"
	"time"
)

// A session that is not overdue is looked at again later, and not at once:
// while a peer does not read, its packets wait, and the reader would take a
// processor.
func TestSessionsAreLookedAtLater(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := new(pipes).listen(t, "10.0.0.1:1", TCPConfig{IdleTimeout: time.Second, Timeout: 3 * time.Second})
		a.born = a.born.Add(-time.Hour)
		now := a.now()
		for _, queued := range []int{0, 1} {
			for _, used := range []time.Duration{now, now - 500*time.Millisecond, now - time.Minute} {
				for _, asked := range []time.Duration{0, now - time.Second, now - time.Minute} {
					s := a.newSession(netip.MustParseAddrPort("127.0.0.1:1"), true)
					s.queued, s.used, s.echoAt = queued, used, asked
					if next := s.nextCheck(); s.overdue() == nil && next <= a.now() {
						t.Errorf("%d queued, used %v ago, asked %v ago: next look %v ago", queued, now-used, now-asked, a.now()-next)
					}
				}
			}
		}
	})
}

func TestIdleSessionHasNoWriter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := new(pipes)
		a, b := n.listen(t, "10.0.0.1:1", TCPConfig{}), n.listen(t, "10.0.0.2:1", TCPConfig{})
		for range 2 {
			ask(t, a, b, "hello")
			synctest.Wait()
			if a.pool.dialed[netip.MustParseAddrPort(b.Addr())].writing {
				t.Error("the writer still runs")
			}
		}
	})
}

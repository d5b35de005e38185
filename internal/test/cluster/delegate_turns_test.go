package cluster_test

import (
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
)

// laggard is a Delegate with one slow kind of callbacks. It notes when each
// kind was last called.
type laggard struct {
	swim.DelegateFuncs
	n    network
	slow string

	mu    sync.Mutex
	last  map[string]time.Time
	calls map[string]int
}

func (l *laggard) called(kind string) {
	l.mu.Lock()
	l.last[kind] = time.Now()
	l.calls[kind]++
	l.mu.Unlock()
	if kind == l.slow {
		select {
		case <-time.After(time.Second):
		case <-l.n.Context().Done():
		}
	}
}

func (l *laggard) NotifyEvent(swim.Event)                        { l.called("event") }
func (l *laggard) NotifyMessage(swim.Member, []byte)             { l.called("message") }
func (l *laggard) NotifyBroadcast(swim.Member, string, []byte)   { l.called("broadcast") }
func (l *laggard) NotifyPing(swim.Member, time.Duration, []byte) { l.called("ping") }

// Each kind arrives faster than the slow one is told. The others still keep up.
func TestNoKindOfCallbackStarvesAnother(t *testing.T) {
	testenv.Slow(t)
	kinds := []string{"event", "message", "broadcast", "ping"}
	for _, slow := range kinds {
		t.Run(slow, func(t *testing.T) {
			bubble(t, func(t *testing.T, n network) {
				l := &laggard{n: n, slow: slow, last: make(map[string]time.Time), calls: make(map[string]int)}
				others := n.cluster("b", "c", "d")
				a := n.start("a", with(l), func(c *swim.Config) {
					c.Timing.ProbeInterval, c.Timing.ProbeTimeout = 500*time.Millisecond, 200*time.Millisecond
				})
				n.join(a, "b")
				n.pass(time.Second)
				const rounds = 60
				for round := range rounds {
					for _, other := range others {
						_ = other.SetMeta(fmt.Sprint("load=", round))
						_ = other.Broadcast(t.Context(), "c", nil)
						if err := other.Send(t.Context(), "a", nil); err != nil {
							t.Fatal(err)
						}
					}
					n.pass(500 * time.Millisecond)
				}
				l.mu.Lock()
				defer l.mu.Unlock()
				for _, kind := range kinds {
					if time.Since(l.last[kind]) > 6*time.Second {
						t.Errorf("no %s since %v", kind, l.last[kind])
					}
				}
				for _, kind := range []string{"message", "broadcast"} {
					if sent := rounds * len(others); kind != slow && l.calls[kind] < sent*3/4 {
						t.Errorf("%d of %d calls for a %s", l.calls[kind], sent, kind)
					}
				}
			})
		})
	}
}

func TestWaited(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		var a *swim.Node
		waited := make(chan time.Duration, 2)
		a = n.start("a", with(swim.DelegateFuncs{Message: func(swim.Member, []byte) {
			time.Sleep(time.Second)
			waited <- a.Waited()
		}}))
		for range 2 {
			_ = a.Send(t.Context(), "a", nil)
		}
		first, second := <-waited, <-waited
		if n.pass(0); first != 0 || second != time.Second || a.Waited() != 0 {
			t.Errorf("waited %v and %v, then %v", first, second, a.Waited())
		}
	})
}

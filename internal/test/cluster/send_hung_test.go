package cluster_test

import (
	"context"
	"fmt"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
)

// hungPort is a transport on which streams to some members hang: they are
// accepted, but nothing is read, or they do not even open.
type hungPort struct {
	swim.StreamTransport
	to    string
	opens bool
}

func (h hungPort) DialStream(ctx context.Context, to string) (net.Conn, error) {
	if !strings.HasPrefix(to, h.to) {
		return h.StreamTransport.DialStream(ctx, to)
	}
	if !h.opens {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	conn, peer := net.Pipe()
	context.AfterFunc(ctx, func() { _ = peer.Close() })
	return conn, nil
}

// Members whose ports hang delay no message to the others. If there are more of
// them than streams for messages, each has a second before it gives way.
func TestHungMembersDelayNoOther(t *testing.T) {
	testenv.Slow(t)
	for _, opens := range []bool{true, false} {
		for hung, most := range map[int]time.Duration{1: 20 * time.Millisecond, 3: 20 * time.Millisecond, 40: 5 * time.Second} {
			t.Run(fmt.Sprintf("%d hung, opens %v", hung, opens), func(t *testing.T) {
				bubble(t, func(t *testing.T, n network) {
					besideHung(t, n, hung, opens, most)
				})
			})
		}
	}
}

func besideHung(t *testing.T, n network, hung int, opens bool, most time.Duration) {
	a := n.start("a", func(c *swim.Config) {
		c.Transport = hungPort{c.Transport.(swim.StreamTransport), "hung", opens}
	})
	listens := with(swim.DelegateFuncs{Message: func(swim.Member, []byte) {}})
	healthy := []string{"b", "c", "d"}
	for _, name := range healthy {
		n.join(n.start(name, listens), "a")
	}
	for i := range hung {
		n.join(n.start(fmt.Sprint("hung", i), listens), "a")
	}
	n.waitLive(a, 4+hung)

	ctx, stop := context.WithCancel(t.Context())
	var senders, hanging sync.WaitGroup
	for i := range 200 {
		hanging.Go(func() {
			for ctx.Err() == nil {
				_ = a.Send(ctx, fmt.Sprint("hung", i%hung), make([]byte, 5000))
			}
		})
	}
	n.pass(time.Second)
	var slowest atomic.Int64
	for i := range 15 {
		senders.Go(func() {
			for range 40 {
				start := time.Now()
				if err := a.Send(t.Context(), healthy[i%3], make([]byte, 5000)); err != nil {
					t.Error(err)
				}
				slowest.Store(max(slowest.Load(), int64(time.Since(start))))
			}
		})
	}
	senders.Wait()
	if took := time.Duration(slowest.Load()); took > most {
		t.Errorf("the slowest message took %v", took)
	}
	start := time.Now()
	n.join(a, "b")
	if took := time.Since(start); took > time.Second {
		t.Errorf("a join took %v", took)
	}
	stop()
	hanging.Wait()
}

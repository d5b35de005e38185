package cluster_test

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/transport"
)

// slowRedial is a transport whose dials during a cut last a second longer than
// that, as TCP waits before it repeats a SYN.
type slowRedial struct {
	*transport.Memory
	cut *atomic.Bool
}

func (s slowRedial) DialStream(ctx context.Context, to string) (net.Conn, error) {
	wasCut := s.cut.Load()
	conn, err := s.Memory.DialStream(ctx, to)
	if wasCut && err == nil {
		select {
		case <-time.After(time.Second):
		case <-ctx.Done():
		}
	}
	return conn, err
}

// A comparison loses two streams in a cut, and its packet comes after the end.
func TestHealedCutBlocksNoStreams(t *testing.T) {
	testenv.Slow(t)
	bubble(t, func(t *testing.T, n network) {
		var cut atomic.Bool
		var nodes []*swim.Node
		for i := range 4 {
			name := fmt.Sprint("n", i)
			nodes = append(nodes, n.start("unused "+name, func(c *swim.Config) {
				c.Name, c.Transport, c.Timing.SyncInterval = name, slowRedial{n.listen(name), &cut}, 10*time.Second
				c.Logger = slog.New(slog.DiscardHandler)
			}))
			if i > 0 {
				n.join(nodes[i], "n0")
			}
		}
		for round := range 40 {
			cut.Store(true)
			n.Partition([]string{"n0", "n1"}, []string{"n2", "n3"})
			n.pass(3*time.Second + time.Duration(round)*100*time.Millisecond)
			n.Heal()
			cut.Store(false)
			n.pass(40 * time.Second)
		}
		for _, node := range nodes {
			if blocked := node.Stats().Protocol.StreamsBlocked; blocked > 0 {
				t.Errorf("%s found streams blocked %d times", node.Local().Name, blocked)
			}
		}
	})
}

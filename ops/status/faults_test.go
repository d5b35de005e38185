package status

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/query"
	"github.com/swim-go/swim/transport"
)

// firewall drops the streams to one address, or to all for "*".
type firewall struct {
	*transport.Memory
	blocked *atomic.Value
}

func (f firewall) DialStream(ctx context.Context, to string) (net.Conn, error) {
	if blocked := f.blocked.Load(); blocked == to || blocked == "*" {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	return f.Memory.DialStream(ctx, to)
}

func (c *cluster) listen(addr string) swim.Transport {
	m, err := c.Network.Listen(addr)
	if err != nil {
		c.t.Fatal(err)
	}
	return firewall{m, &c.blocked}
}

// startOutside starts a node that the cluster does not manage. Its Status
// begins a second later, and is the last of c.statuses.
func (c *cluster) startOutside(cfg swim.Config, o Options) *swim.Node {
	queries := query.New(nil)
	cfg.Transport, cfg.Delegate, cfg.Logger = c.listen("outside"), queries.Delegate(), slog.New(slog.DiscardHandler)
	node, err := swim.Start(cfg)
	if err != nil {
		c.t.Fatal(err)
	}
	c.t.Cleanup(func() { _ = node.Close() })
	time.Sleep(time.Second)
	c.statuses = append(c.statuses, New(node, queries, o))
	return node
}

// Both sides report a node that cannot join.
func TestNodeOfAnotherCluster(t *testing.T) {
	for minMembers := range 2 {
		bubble(t, 1, nil, func(t *testing.T, c *cluster) {
			c.want(0, "1 member answered")
			c.startOutside(swim.Config{Name: "x", Cluster: "other", Seeds: []string{"node-0"}, MinMembers: minMembers}, Options{})
			time.Sleep(time.Minute)
			c.want(0, "1 member answered", "CLUSTER node-0 refuses outside")
			c.want(1, "1 member answered", "ALONE x ")
		})
	}
}

// The event of a conflict comes once, and perhaps before New.
func TestConflictBeforeNew(t *testing.T) {
	bubble(t, 3, nil, func(t *testing.T, c *cluster) {
		time.Sleep(time.Second)
		c.startOutside(swim.Config{Name: "node-1", Seeds: []string{"node-0"}}, Options{})
		time.Sleep(5 * time.Second)
		c.want(0, "3 members answered", "NAME two processes use the name node-1")
		c.Vanish(1)
		time.Sleep(2 * time.Minute)
		c.want(0, "3 members answered")
	})
}

func TestRepairedStreamsAreGoodAtOnce(t *testing.T) {
	testenv.Long(t)
	bubble(t, 4, nil, func(t *testing.T, c *cluster) {
		c.blocked.Store("node-3")
		time.Sleep(10 * time.Minute)
		c.want(0, "4 members answered", "TCP node-3 responds to")
		c.blocked.Store("")
		time.Sleep(10 * time.Second) // for the streams under way
		c.want(0, "4 members answered")
	})
}

// A view that is longer than a packet needs a stream.
func TestSilentMembersThatRun(t *testing.T) {
	long := func(int) Options { return Options{Version: strings.Repeat("1", 2000)} }
	bubble(t, 4, long, func(t *testing.T, c *cluster) {
		c.blocked.Store("*")
		if got := c.examine(0); !strings.Contains(got, "SILENT pings reach node-1, node-2 and node-3") {
			t.Error(got)
		}
	})
}

// A viewer that goes away does not leave a false report for the others.
func TestReportOutlastsItsViewer(t *testing.T) {
	bubble(t, 3, nil, func(t *testing.T, c *cluster) {
		c.Network.SetFaults(transport.Faults{MinDelay: 10 * time.Millisecond, MaxDelay: 10 * time.Millisecond})
		ctx, cancel := context.WithTimeout(t.Context(), time.Millisecond)
		defer cancel()
		_, _ = c.statuses[0].Report(ctx)
		if r, err := c.statuses[0].Report(t.Context()); err != nil || len(r.Silent) > 0 {
			t.Errorf("%v, %v", r.Silent, err)
		}
	})
}

// Packets of a port scanner do not take the place of a foreign key in a view.
func TestScannerHidesNoKey(t *testing.T) {
	bubble(t, 1, sealed(t), func(t *testing.T, c *cluster) {
		_ = c.startOutside(swim.Config{}, Options{}).Join(t.Context(), "node-0")
		time.Sleep(time.Second)
		for i := range 2 * maxRefusals {
			scanner := c.listen(fmt.Sprint("scanner-", i))
			_ = scanner.WritePacket([]byte("GET / HTTP/1.0\r\n\r\n"), "node-0")
			time.Sleep(time.Millisecond)
			_ = scanner.Close()
		}
		if got := c.examine(0); !strings.Contains(got, "KEY node-0 refuses outside") {
			t.Error(got)
		}
	})
}

package registry

import (
	"context"
	"fmt"
	"net"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/transport"
)

// All readers get a table of 200 kB in about the time that the link needs.
func TestTableCrossesSlowUplink(t *testing.T) {
	for name, test := range testenv.SampleByName("slower than Send waits", map[string]struct{ readers, rate int }{
		"1 Mbit":                 {16, 125_000},
		"slower than Send waits": {2, 6000},
	}) {
		t.Run(name, func(t *testing.T) {
			testenv.Virtual(t, func(t *testing.T) {
				c := newCluster(t, test.readers, nil)
				c.startBehindUplink(test.rate, 0)
				needed := time.Duration(test.readers*200_000/test.rate) * time.Second
				time.Sleep(needed * 3 / 2)
				for i := range test.readers {
					c.wantCopy(0, test.readers, i)
				}
			})
		})
	}
}

// Options.Bytes has no room for a third snapshot.
func TestReadersShareASnapshot(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		c := newCluster(t, 0, nil)
		owner := c.startBehindUplink(100_000, 250_000)
		for i, snapshots := range []int{1, 1, 2, 2} {
			if i >= 2 {
				c.fill(0, 1, 1000, fmt.Sprint(i))
			}
			c.Start(c.configure(nil))
			time.Sleep(200 * time.Millisecond)
			owner.mu.Lock()
			if got := owner.serving / owner.own.bytes; got != snapshots {
				t.Errorf("%d snapshots for %d readers, want %d", got, i+1, snapshots)
			}
			owner.mu.Unlock()
		}
		c.wantCopy(12*time.Second, 0, 4)
	})
}

// startBehindUplink starts the owner of a table of 200 kB.
func (c *cluster) startBehindUplink(rate, bytes int) *Registry {
	c.Start(func(i int, cfg *swim.Config) {
		c.configure(func(_ int, _ *swim.Config, o *Options) { o.Bytes = bytes })(i, cfg)
		c.fill(i, 200, 1000, "a")
		cfg.Compression = swim.CompressNone
		memory, err := c.Network.Listen(cfg.Name)
		if err != nil {
			c.t.Fatal(err)
		}
		cfg.Transport = &uplink{Memory: memory, link: testenv.Uplink{Rate: rate}}
	})
	return c.r[len(c.r)-1]
}

// uplink is a transport whose streams share a number of bytes per second.
type uplink struct {
	*transport.Memory
	link testenv.Uplink
}

func (u *uplink) DialStream(ctx context.Context, to string) (net.Conn, error) {
	return u.wrap(u.Memory.DialStream(ctx, to))
}

func (u *uplink) AcceptStream() (net.Conn, error) { return u.wrap(u.Memory.AcceptStream()) }

func (u *uplink) wrap(c net.Conn, err error) (net.Conn, error) {
	if err != nil {
		return nil, err
	}
	return u.link.Carry(c), nil
}

package cluster_test

import (
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/swimtest"
	"github.com/swim-go/swim/transport"
)

// allAlive reports whether n lists that number of members, all of them alive.
func allAlive(n *swim.Node, size int) bool {
	return len(n.Members()) == size && len(n.Members(swim.Alive)) == size
}

func withoutLog(_ int, cfg *swim.Config) { cfg.Logger = slog.New(slog.DiscardHandler) }

// A member announces a wrong address where only streams pass. It is told, fails once,
// and returns with the right one.
func TestWrongAddressWithoutPackets(t *testing.T) {
	testenv.Long(t)
	for _, size := range []int{1, 2, 6} {
		t.Run(fmt.Sprint(size, " others"), func(t *testing.T) {
			testenv.Virtual(t, func(t *testing.T) {
				const wrong, warning = "172.17.0.2:7946", "announced address not reached"
				var own, others testenv.Log
				net := transport.NewMemoryNetwork(1)
				net.SetFaults(transport.Faults{Loss: 1, MinDelay: 20 * time.Millisecond, MaxDelay: 50 * time.Millisecond}) // of packets; streams work
				c := swimtest.NewCluster(t, size, func(_ int, cfg *swim.Config) {
					cfg.Transport, _ = net.Listen(cfg.Name)
					cfg.Logger = slog.New(slog.NewTextHandler(&others, nil))
				})
				socket, _ := net.Listen("right")
				defer socket.Close()
				n, err := swim.Start(swim.Config{Name: "x", Transport: socket, Advertise: wrong, Logger: slog.New(slog.NewTextHandler(&own, nil))})
				if err != nil {
					t.Fatal(err)
				}
				defer n.Close()
				seed := c.Nodes[0]
				err = n.Join(t.Context(), seed.Local().Addr)
				synctest.Wait() // for the log
				if err != nil || !strings.Contains(own.String(), warning) {
					t.Errorf("Join returns %v and logs %q, want nil and a warning", err, own.String())
				}
				time.Sleep(90 * time.Second)
				if got := seed.Stats().Changes; got[swim.EventFailed] != 1 || got[swim.EventRecovered] > 1 || !allAlive(seed, size) {
					t.Errorf("the seed saw %v and lists %v, want one failure", got, seed.Members())
				}
				if got := n.Stats().Changes[swim.EventDeclaredFailed]; got != 1 {
					t.Errorf("it is told %d times that it was declared failed, want once", got)
				}
				if err := n.SetAdvertise("right"); err != nil {
					t.Fatal(err)
				}
				testenv.Eventually(t, 15*time.Second, 50*time.Millisecond, "it is back with the right address", func() bool { return allAlive(seed, size+1) && allAlive(n, size+1) })
				if strings.Contains(others.String(), warning) {
					t.Errorf("a member with a right address logs: %s", others.String())
				}
			})
		})
	}
}

// The two members are behind translators that do not let them reach their own
// public addresses.
func TestPairWithoutHairpin(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		net := transport.NewMemoryNetwork(3)
		c := swimtest.NewCluster(t, 2, func(i int, cfg *swim.Config) {
			withoutLog(i, cfg)
			m, _ := net.Listen(cfg.Name)
			cfg.Transport = noHairpin{m}
		})
		time.Sleep(10 * time.Second)
		c.Kill(1)
		testenv.Eventually(t, time.Minute, 50*time.Millisecond, "the dead member is dropped", func() bool { return allAlive(c.Nodes[0], 1) })
	})
}

type noHairpin struct{ *transport.Memory }

func (t noHairpin) WritePacket(p []byte, to string) error {
	if to == t.Addr() {
		return nil
	}
	return t.Memory.WritePacket(p, to)
}

// A member announces an address at which no other reaches it, such as that of a
// container. It must not occupy the others.
func TestWrongAdvertise(t *testing.T) {
	testenv.Long(t)
	testenv.Virtual(t, func(t *testing.T) {
		c := swimtest.NewCluster(t, 10, withoutLog)
		c.Start(func(i int, cfg *swim.Config) {
			withoutLog(i, cfg)
			cfg.Advertise = "172.17.0.2:7946"
		})
		time.Sleep(time.Minute)
		changes := func() (sum uint64) {
			for _, n := range c.Nodes[0].Stats().Changes {
				sum += n
			}
			return sum
		}
		before := changes()
		time.Sleep(10 * time.Minute)
		if n := changes() - before; n > 10 {
			t.Errorf("%d events about it within ten minutes", n)
		}
	})
}

// Most addresses in DNS are those of containers that are gone.
func TestSeedsOfGoneContainers(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		var seeds []string
		for i := range 295 {
			seeds = append(seeds, fmt.Sprint("gone-", i))
		}
		n.Isolate(seeds...)
		live := []string{"a", "b", "c", "d", "e"}
		n.cluster(live...)
		late := n.start("late", seeded(append(seeds, live...)...))
		testenv.Eventually(t, 20*time.Second, 50*time.Millisecond, "it knows all members", func() bool { return allAlive(late, 6) })
	})
}

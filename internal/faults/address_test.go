package faults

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

// Members of one cluster die, and processes of another get their addresses, some
// while the first cluster still regards the members as alive.
func TestAddressTakenOver(t *testing.T) {
	testenv.Long(t)
	for _, size := range []int{2, 5, 12} {
		for _, after := range []time.Duration{0, 700 * time.Millisecond, 3 * time.Second, 20 * time.Second} {
			t.Run(fmt.Sprint(size, " members after ", after), func(t *testing.T) {
				testenv.Virtual(t, func(t *testing.T) {
					net := transport.NewMemoryNetwork(uint64(size))
					named := func(cluster string) func(int, *swim.Config) {
						return func(i int, cfg *swim.Config) {
							quiet(i, cfg)
							cfg.Name = fmt.Sprint(cluster, i)
							cfg.Transport, _ = net.Listen(cfg.Name)
						}
					}
					a, b := swimtest.NewCluster(t, size, named("a")), swimtest.NewCluster(t, size, named("b"))
					time.Sleep(10 * time.Second)
					dead := 1 + size/4
					for i := 1; i <= dead; i++ {
						a.Kill(i % size)
					}
					time.Sleep(after)
					for i := 1; i <= dead; i++ {
						b.Start(func(n int, cfg *swim.Config) {
							quiet(n, cfg)
							cfg.Name = fmt.Sprint("b", n)
							cfg.Transport, _ = net.Listen(fmt.Sprint("a", i%size))
						})
					}
					for range 60 {
						time.Sleep(time.Second)
						for _, n := range append(a.Running(), b.Running()...) {
							for m := range n.All() {
								if name := n.Local().Name; !strings.HasPrefix(m.Name, name[:1]) {
									t.Fatalf("%s lists %s of the other cluster", name, m.Name)
								}
							}
						}
					}
				})
			})
		}
	}
}

// A member announces a wrong address where only streams pass. It is told, fails once,
// and returns with the right one.
func TestWrongAddressWithoutPackets(t *testing.T) {
	testenv.Long(t)
	for _, size := range []int{1, 2, 6} {
		t.Run(fmt.Sprint(size, " others"), func(t *testing.T) {
			testenv.Virtual(t, func(t *testing.T) {
				const wrong, warning = "172.17.0.2:7946", "announced address not reached"
				var own, others logText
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
				if got := seed.Stats().Changes; got[swim.EventFailed] != 1 || got[swim.EventRecovered] > 1 || !sees(seed, size) {
					t.Errorf("the seed saw %v and lists %v, want one failure", got, seed.Members())
				}
				if got := n.Stats().Changes[swim.EventDeclaredFailed]; got != 1 {
					t.Errorf("it is told %d times that it was declared failed, want once", got)
				}
				if err := n.SetAdvertise("right"); err != nil {
					t.Fatal(err)
				}
				if !within(15*time.Second, func() bool { return sees(seed, size+1) && sees(n, size+1) }) {
					t.Errorf("with the right address, the seed lists %v", seed.Members())
				}
				if strings.Contains(others.String(), warning) {
					t.Errorf("a member with a right address logs: %s", others.String())
				}
			})
		})
	}
}

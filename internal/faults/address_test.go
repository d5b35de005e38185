package faults

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/effort"
	"github.com/swim-go/swim/swimtest"
	"github.com/swim-go/swim/transport"
)

// Members of one cluster die, and processes of another get their addresses, some
// while the first cluster still regards the members as alive.
func TestAddressTakenOver(t *testing.T) {
	effort.Long(t)
	for _, size := range []int{2, 5, 12} {
		for _, after := range []time.Duration{0, 700 * time.Millisecond, 3 * time.Second, 20 * time.Second} {
			t.Run(fmt.Sprint(size, " members after ", after), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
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

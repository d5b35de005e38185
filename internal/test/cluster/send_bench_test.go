package cluster_test

import (
	"context"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/transport"
)

// networks open the transports that nodes use on the loopback interface.
var networks = []struct {
	name string
	open func(t testing.TB) func(name string) swim.StreamTransport
}{
	{"UDP", func(t testing.TB) func(string) swim.StreamTransport {
		return func(string) swim.StreamTransport { return must(transport.ListenUDP("127.0.0.1:0"))(t) }
	}},
	{"TCP", func(t testing.TB) func(string) swim.StreamTransport {
		return func(string) swim.StreamTransport {
			return must(transport.ListenTCP(transport.TCPConfig{Bind: "127.0.0.1:0"}))(t)
		}
	}},
	{"TLS", func(t testing.TB) func(string) swim.StreamTransport {
		ca := newAuthority(t)
		return func(name string) swim.StreamTransport { return ca.listen(name) }
	}},
}

func must[T any](v T, err error) func(testing.TB) T {
	return func(t testing.TB) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return v
	}
}

// BenchmarkSend prints the number of messages per second that one member sends
// to another.
func BenchmarkSend(b *testing.B) {
	for _, network := range networks {
		for _, size := range []int{100, 10_000} {
			for _, senders := range []int{1, 64} {
				b.Run(fmt.Sprintf("%s/%dB/senders=%d", network.name, size, senders), func(b *testing.B) {
					open := network.open(b)
					got := with(swim.DelegateFuncs{Message: func(swim.Member, []byte) {}})
					nodes := sendCluster(b, open, "a", "b")(got)
					var left atomic.Int64
					left.Store(int64(b.N))
					var sending sync.WaitGroup
					b.ResetTimer()
					for range senders {
						sending.Go(func() {
							for left.Add(-1) >= 0 {
								if err := nodes[0].Send(b.Context(), "b", make([]byte, size)); err != nil {
									b.Error(err)
								}
							}
						})
					}
					sending.Wait()
					b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "messages/s")
				})
			}
		}
	}
}

// sendCluster starts nodes that know each other.
func sendCluster(t testing.TB, open func(name string) swim.StreamTransport, names ...string) func(configure ...func(*swim.Config)) []*swim.Node {
	return func(configure ...func(*swim.Config)) []*swim.Node {
		t.Helper()
		nodes := make([]*swim.Node, len(names))
		for i, name := range names {
			cfg := swim.Config{Name: name, Transport: open(name)}
			for _, f := range configure {
				f(&cfg)
			}
			nodes[i] = start(t, cfg)
			if i > 0 {
				if err := nodes[i].Join(t.Context(), nodes[0].Local().Addr); err != nil {
					t.Fatal(err)
				}
			}
		}
		for _, node := range nodes {
			until(t, node, "all are known", func() bool { return len(node.Members()) == len(names) })
		}
		return nodes
	}
}

// deafTransport accepts no streams, as a process that hangs.
type deafTransport struct {
	swim.StreamTransport
	closed chan struct{}
	once   *sync.Once
}

func (d deafTransport) AcceptStream() (net.Conn, error) {
	<-d.closed
	return nil, net.ErrClosed
}

func (d deafTransport) Close() error {
	d.once.Do(func() { close(d.closed) })
	return d.StreamTransport.Close()
}

// BenchmarkSendBesideHung prints how many of 400 messages to healthy members fail
// within 5 s, while many wait for a member that accepts no streams.
func BenchmarkSendBesideHung(b *testing.B) {
	for _, network := range networks {
		b.Run(network.name, func(b *testing.B) {
			open := network.open(b)
			got := with(swim.DelegateFuncs{Message: func(swim.Member, []byte) {}})
			hang := func(c *swim.Config) {
				if c.Name == "hung" {
					c.Transport = deafTransport{c.Transport.(swim.StreamTransport), make(chan struct{}), new(sync.Once)}
				}
			}
			nodes := sendCluster(b, open, "a", "b", "c", "d", "hung")(got, hang)
			var failed, slowest atomic.Int64
			for b.Loop() {
				ctx, stop := context.WithCancel(b.Context())
				var hung, healthy sync.WaitGroup
				for range 400 {
					hung.Go(func() { _ = nodes[0].Send(ctx, "hung", make([]byte, 5000)) })
				}
				time.Sleep(100 * time.Millisecond) // as the members of a real cluster would
				for i := range 400 {
					healthy.Go(func() {
						ctx, cancel := context.WithTimeout(b.Context(), 5*time.Second)
						defer cancel()
						began := time.Now()
						if err := nodes[0].Send(ctx, []string{"b", "c", "d"}[i%3], make([]byte, 5000)); err != nil {
							failed.Add(1)
						}
						slowest.Store(max(slowest.Load(), int64(time.Since(began))))
					})
				}
				healthy.Wait()
				stop()
				hung.Wait()
			}
			b.ReportMetric(float64(failed.Load())/float64(b.N), "failed")
			b.ReportMetric(time.Duration(slowest.Load()).Seconds()*1000, "ms-slowest")
		})
	}
}

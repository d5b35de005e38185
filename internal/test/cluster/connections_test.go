package cluster_test

import (
	"crypto/tls"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/transport"
)

// authority signs certificates.
type authority struct {
	testing.TB
	cert tls.Certificate
}

func newAuthority(t testing.TB) *authority { return &authority{t, testenv.Authority()} }

// config has a certificate of that name, which expires after life.
func (a *authority) config(name string, life time.Duration) *tls.Config {
	return testenv.TLS(testenv.Member(life, name), &a.cert)
}

// listen opens a TLS transport with a certificate of that name.
func (a *authority) listen(name string, configure ...func(*transport.TLSConfig)) *transport.TLS {
	a.Helper()
	c := transport.TLSConfig{TCPConfig: transport.TCPConfig{Bind: "127.0.0.1:0"}, TLS: a.config(name, time.Hour)}
	for _, f := range configure {
		f(&c)
	}
	listener, err := transport.ListenTLS(c)
	if err != nil {
		a.Fatal(err)
	}
	return listener
}

// Five nodes do all there is to do over connections alone: join, learn of
// changes, lose one, and see one leave.
func TestNodesOverConnections(t *testing.T) {
	testenv.Slow(t)
	t.Parallel() // it waits most of the time
	for name, listen := range map[string]func(t *testing.T) func(name string, c *swim.Config){
		"TCP": func(t *testing.T) func(string, *swim.Config) {
			return func(_ string, c *swim.Config) {
				tcp, err := transport.ListenTCP(transport.TCPConfig{Bind: "127.0.0.1:0"})
				if err != nil {
					t.Fatal(err)
				}
				c.Transport = tcp
			}
		},
		"TLS": func(t *testing.T) func(string, *swim.Config) {
			ca := newAuthority(t)
			return func(name string, c *swim.Config) { c.Transport = ca.listen(name) }
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			connect := listen(t)
			var nodes []*swim.Node
			for _, name := range []string{"a", "b", "c", "d", "e"} {
				cfg := swim.Config{Name: name}
				cfg.Timing = swim.Timing{ProbeInterval: 200 * time.Millisecond, ProbeTimeout: 100 * time.Millisecond, GossipInterval: 100 * time.Millisecond}
				cfg.Limits.SourceRate = 1 // which no node is
				connect(name, &cfg)
				node := start(t, cfg)
				if len(nodes) > 0 {
					if err := node.Join(t.Context(), nodes[0].Local().Addr); err != nil {
						t.Fatal(err)
					}
				}
				nodes = append(nodes, node)
			}
			is := func(name string, state swim.State) {
				t.Helper()
				for _, node := range nodes {
					until(t, node, node.Local().Name+" sees "+name+" "+state.String(), func() bool {
						m, _ := node.Member(name)
						return m.State == state
					})
				}
			}
			for _, name := range []string{"a", "b", "c", "d", "e"} {
				is(name, swim.Alive)
			}
			if err := nodes[1].SetMeta("changed"); err != nil {
				t.Fatal(err)
			}
			for _, node := range nodes {
				until(t, node, "b has changed", func() bool { m, _ := node.Member("b"); return m.Meta == "changed" })
			}
			_ = nodes[4].Close()
			nodes = nodes[:4]
			is("e", swim.Failed)
			if err := nodes[3].Leave(t.Context()); err != nil {
				t.Fatal(err)
			}
			nodes = nodes[:3]
			is("d", swim.Left)
			for _, node := range nodes {
				until(t, node, "three are alive", func() bool { return node.Stats().Alive == 3 })
				s := node.Stats()
				if s.Drops.Spoofed != 0 || s.Drops.SourceRate != 0 {
					t.Errorf("%s: %d alive, %d spoofed, dropped %+v", node.Local().Name, s.Alive, s.Drops.Spoofed, s.Drops)
				}
			}
		})
	}
}

// fixedPort is a wrapper that passes on FromAnyPort of a transport such as UDP.
type fixedPort struct{ swim.StreamTransport }

func (fixedPort) FromAnyPort() bool { return false }

// losesPackets is a transport that sends only over streams.
type losesPackets struct{ swim.StreamTransport }

func (losesPackets) WritePacket([]byte, string) error { return nil }

// If FromAnyPort returns false, streams are a second way to a member. A probe
// tries it also while the node hears others.
func TestStreamFollowsUnansweredPingUnlessFromAnyPort(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		n.cluster("c", "d", "e", "f")
		a := n.start("a2", func(c *swim.Config) { c.Name, c.Transport = "a", fixedPort{n.listen("a")} })
		n.join(n.start("b2", func(c *swim.Config) { c.Name, c.Transport = "b", losesPackets{n.listen("b")} }), "c")
		n.join(a, "c")
		n.eventually("a probe is answered over a stream", func() bool { return a.Stats().Protocol.AnsweredByStream > 0 })
	})
}

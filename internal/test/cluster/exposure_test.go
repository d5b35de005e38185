package cluster_test

import (
	"net/netip"
	"runtime"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/interop"
	"github.com/swim-go/swim/transport"
)

func TestOpenNodeWarnsOnce(t *testing.T) {
	for _, test := range []struct {
		cfg  swim.Config
		want int
	}{
		{swim.Config{Bind: "127.0.0.1:0"}, 0},
		{swim.Config{Bind: "[::1]:0"}, 0},
		{swim.Config{Bind: "0.0.0.0:0", Sealer: nopSealer{}}, 0},
		{swim.Config{Bind: "0.0.0.0:0"}, 1},
		{swim.Config{Bind: ":0"}, 1},
	} {
		var out testenv.Log
		test.cfg.Logger = hclog.New(&hclog.LoggerOptions{Output: &out, Level: hclog.Info})
		node := start(t, test.cfg)
		_ = node.Close()
		deadline := time.Now().Add(patience)
		for out.Count("node closed") == 0 && time.Now().Before(deadline) {
			runtime.Gosched()
		}
		if got := out.Count("Sealer"); got != test.want {
			t.Errorf("bound to %s, warned %d times, want %d", test.cfg.Bind, got, test.want)
		}
	}
}

// claiming is a transport that claims another address than it has.
type claiming struct {
	swim.Transport
	addr func() string
}

func (t claiming) Addr() string { return t.addr() }

// startLogged starts a node on a transport, and returns its log.
func (n network) startLogged(tr swim.Transport, configure ...func(*swim.Config)) *testenv.Log {
	out := new(testenv.Log)
	n.start("unused", append(configure, func(c *swim.Config) {
		c.Name, c.Transport, c.Logger = "a", tr, hclog.New(&hclog.LoggerOptions{Output: out})
	})...)
	return out
}

func TestOpenNodeWarnsOverAnyTransport(t *testing.T) {
	for addr, want := range map[string]int{
		"192.0.2.1:7946":     1,
		"[2001:db8::1]:7946": 1,
		"node1.example:7946": 1,
		"127.0.0.1:7946":     0,
		"localhost:7946":     0,
		"LOCALHOST:1":        0,
		"a":                  0, // no address in a network
		"unix:/run/a.sock":   0,
		"ws://192.0.2.1/a":   1,
		"wss://a.example:1":  1,
		"ws://[::1]:80/a":    0,
	} {
		t.Run(addr, func(t *testing.T) {
			bubble(t, func(t *testing.T, n network) {
				out := n.startLogged(claiming{n.listen("a"), func() string { return addr }})
				n.pass(time.Minute)
				if got := out.Count("no Sealer"); got != want {
					t.Errorf("warned %d times, want %d", got, want)
				}
			})
		})
	}
}

// A notation of its own may be that of a message bus.
func TestOpenNodeWarnsOfUnknownNotations(t *testing.T) {
	for addr, want := range map[string]int{"swim.nodes.a": 1, "/run/a": 0, "@a": 0, "a.sock": 0, "unix:a": 0} {
		bubble(t, func(t *testing.T, n network) {
			out := n.startLogged(claiming{disclaiming{forwarding{n.listen("a")}}, func() string { return addr }})
			if n.pass(time.Second); out.Count("no Sealer") != want {
				t.Errorf("%s: warned %d times, want %d", addr, out.Count("no Sealer"), want)
			}
		})
	}
}

func TestOpenNodeWarnsBehindAProxy(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		local := claiming{n.listen("a"), func() string { return "127.0.0.1:8080" }}
		out := n.startLogged(local, func(c *swim.Config) { c.Advertise = "192.0.2.1:80" })
		if n.pass(time.Second); out.Count("no Sealer") != 1 {
			t.Errorf("warned %d times", out.Count("no Sealer"))
		}
	})
}

// A transport that binds all addresses has a loopback address until the network
// is up.
func TestOpenNodeWarnsWhenTheNetworkComesUp(t *testing.T) {
	for name, test := range map[string]struct {
		configure func(*swim.Config)
		want      int
	}{
		"open":      {func(*swim.Config) {}, 1},
		"Advertise": {func(c *swim.Config) { c.Advertise = "127.0.0.1:7946" }, 1},
		"sealed":    {func(c *swim.Config) { c.Sealer = nopSealer{} }, 0},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, n network) {
				var addr atomic.Value
				addr.Store("127.0.0.1:7946")
				out := n.startLogged(claiming{n.listen("a"), func() string { return addr.Load().(string) }}, test.configure)
				if n.pass(time.Minute); out.Count("no Sealer") != 0 {
					t.Error("warned without a network")
				}
				for _, next := range []string{"192.0.2.1:7946", "192.0.2.2:7946", "127.0.0.1:7946", "192.0.2.1:7946"} {
					addr.Store(next)
					n.pass(time.Minute)
					if got := out.Count("no Sealer"); got != test.want {
						t.Errorf("at %s, warned %d times in all, want %d", next, got, test.want)
					}
				}
			})
		})
	}
}

// verifying is a transport that verifies the names of senders.
type verifying struct{ swim.Transport }

func (t verifying) ReadPacketIdentity(p []byte) (int, string, string, error) {
	n, from, err := t.ReadPacket(p)
	return n, from, from, err
}

func TestOpenNodeWarnsUnlessItsTransportProtectsIt(t *testing.T) {
	type (
		embeds struct{ *transport.Memory }
		hides  struct{ swim.Transport }
	)
	for name, test := range map[string]struct {
		wrap func(*transport.Memory) swim.Transport
		want int
	}{
		"memory":            {func(m *transport.Memory) swim.Transport { return m }, 0},
		"embedded memory":   {func(m *transport.Memory) swim.Transport { return embeds{m} }, 1},
		"identities":        {func(m *transport.Memory) swim.Transport { return verifying{m} }, 0},
		"hidden identities": {func(m *transport.Memory) swim.Transport { return hides{verifying{m}} }, 1},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, n network) {
				out := n.startLogged(test.wrap(n.listen("192.0.2.1:7946")))
				n.pass(time.Minute)
				if got := out.Count("no Sealer"); got != test.want {
					t.Errorf("warned %d times, want %d", got, test.want)
				}
			})
		})
	}
}

// The warning depends on the address, and not on the type of the transport.
func TestOpenNodeWarnsOverSockets(t *testing.T) {
	udp, err := transport.ListenUDP(":0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = udp.Close() })
	tcp, err := transport.ListenTCP(transport.TCPConfig{Bind: ":0"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = tcp.Close() })
	for name, tr := range map[string]swim.Transport{"TCP": tcp, "wrapped UDP": struct{ swim.Transport }{udp}} {
		if netip.MustParseAddrPort(tr.Addr()).Addr().IsLoopback() {
			t.Skip("this host has no network")
		}
		var out testenv.Log
		_ = start(t, swim.Config{Transport: tr, Logger: hclog.New(&hclog.LoggerOptions{Output: &out})}).Close()
		for deadline := time.Now().Add(patience); out.Count("node closed") == 0 && time.Now().Before(deadline); {
			runtime.Gosched()
		}
		if got := out.Count("no Sealer"); got != 1 {
			t.Errorf("%s: warned %d times", name, got)
		}
	}
}

func TestOpenGuestWarns(t *testing.T) {
	key := [][]byte{make([]byte, 16)}
	for name, test := range map[string]struct {
		cfg  interop.Config
		want int
	}{
		"no keys":     {interop.Config{}, 1},
		"keys":        {interop.Config{Keys: key}, 0},
		"AcceptPlain": {interop.Config{Keys: key, AcceptPlain: true}, 1},
	} {
		bubble(t, func(t *testing.T, n network) {
			test.cfg.Sockets = n.listen("192.0.2.1:7946")
			out := n.startLogged(opened(interop.Listen(test.cfg)))
			if n.pass(time.Second); out.Count("no Sealer") != test.want {
				t.Errorf("%s: warned %d times, want %d", name, out.Count("no Sealer"), test.want)
			}
		})
	}
}

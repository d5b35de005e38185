package cluster_test

import (
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/transport"
)

// realTiming is a timing for tests in real time.
var realTiming = swim.Timing{
	ProbeInterval: 200 * time.Millisecond, ProbeTimeout: 100 * time.Millisecond, GossipInterval: 50 * time.Millisecond,
	ReconnectInterval: time.Second,
}

// startReal starts a node on real sockets, which joins a seed unless that is "".
func startReal(t *testing.T, name, seed string, configure func(*swim.Config)) *swim.Node {
	t.Helper()
	cfg := swim.Config{Name: name, Timing: realTiming}
	configure(&cfg)
	n := start(t, cfg)
	if seed != "" {
		if err := n.Join(t.Context(), seed); err != nil {
			t.Fatal(err)
		}
	}
	return n
}

// awaitAt waits until a node has a member in a state at an address.
func awaitAt(t *testing.T, on *swim.Node, name string, state swim.State, addr string) {
	t.Helper()
	var m swim.Member
	for end := time.Now().Add(time.Minute); time.Now().Before(end); time.Sleep(10 * time.Millisecond) {
		if m, _ = on.Member(name); m.State == state && m.Addr == addr {
			return
		}
	}
	t.Fatalf("%s lists %s as %v at %s, want %v at %s", on.Local().Name, name, m.State, m.Addr, state, addr)
}

// realTransports are the names of the transports for onReal.
var realTransports = []string{"UDP", "TCP"}

// onReal returns a function that makes a node listen on an address.
func onReal(t *testing.T, name, bind string) func(*swim.Config) {
	return func(c *swim.Config) {
		if name == "UDP" {
			c.Bind = bind
			return
		}
		tcp, err := transport.ListenTCP(transport.TCPConfig{Bind: bind})
		if err != nil {
			t.Fatal(err)
		}
		c.Transport = tcp
		t.Cleanup(func() { _ = tcp.Close() })
	}
}

// A member announces a wrong address, and then the right one. Packets come from any
// port over TCP, which is no sign of a wrong address.
func TestUnreachedOnSockets(t *testing.T) {
	testenv.Slow(t)
	const wrong = "127.77.0.1:7"
	for _, name := range realTransports {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var log, quiet testenv.Log
			listen := onReal(t, name, "127.0.0.1:0")
			start := func(called, seed, advertise string, log *testenv.Log) *swim.Node {
				return startReal(t, called, seed, func(c *swim.Config) {
					listen(c)
					c.Advertise, c.Logger = advertise, slog.New(slog.NewTextHandler(log, nil))
				})
			}
			a := start("a", "", "", &quiet)
			seed := a.Local().Addr
			others := []*swim.Node{a, start("b", seed, "", &quiet), start("c", seed, "", &quiet)}
			x := start("x", seed, wrong, &log)
			for _, n := range others {
				awaitAt(t, n, "x", swim.Failed, wrong)
			}
			testenv.Eventually(t, time.Minute, 50*time.Millisecond, "a warning with both addresses", func() bool {
				text := log.String()
				return strings.Contains(text, "announced="+wrong) && strings.Contains(text, "seen=127.0.0.1:")
			})
			for end := time.Now().Add(2 * time.Second); time.Now().Before(end); time.Sleep(10 * time.Millisecond) {
				for _, n := range others {
					if m, _ := n.Member("x"); m.State != swim.Failed {
						t.Fatalf("%s lists it as %v again", n.Local().Name, m.State)
					}
				}
			}
			if err := x.SetAdvertise(""); err != nil {
				t.Fatal(err)
			}
			for _, n := range others {
				awaitAt(t, n, "x", swim.Alive, x.Local().Addr)
			}
			if text := quiet.String(); strings.Contains(text, "announced=") {
				t.Errorf("a node with a right address: %s", text)
			}
		})
	}
}

package cluster_test

import (
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/transport"
)

// announcedAddr is the address that the member "x" announces. Packets to it arrive
// only if the translator passes them on.
const announcedAddr = "172.17.0.2:7946"

// translator connects nodes. It is like an address translator in front of x, which
// passes packets to the announced address on, or does not. Packets of x and the
// responses to them always arrive. There are no streams to the announced address.
type translator struct {
	t   *testing.T
	net *transport.MemoryNetwork
	log *testenv.Log // of x

	mu     sync.Mutex // guards all below
	passes func(from string) bool
	seen   []string                          // what the others were told about x
	counts map[string]map[swim.EventKind]int // by the name of the node
}

func fromAll(string) bool  { return true }
func fromNone(string) bool { return false }

// translate runs a test in a bubble with a translator.
func translate(t *testing.T, name string, passes func(from string) bool, test func(t *testing.T, x *translator)) {
	testenv.Long(t)
	t.Run(name, func(t *testing.T) {
		testenv.Virtual(t, func(t *testing.T) {
			x := &translator{
				t: t, net: transport.NewMemoryNetwork(1), log: new(testenv.Log), passes: passes,
				counts: make(map[string]map[swim.EventKind]int),
			}
			x.net.SetFaults(transport.Faults{MinDelay: 100 * time.Microsecond, MaxDelay: time.Millisecond})
			test(t, x)
			if t.Failed() {
				t.Logf("%s\n%s", strings.Join(x.seen, "\n"), x.log)
			}
		})
	})
}

func (x *translator) pass(from func(string) bool) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.passes = from
}

// start starts a node at the address that is its name.
func (x *translator) start(name string) *swim.Node {
	x.t.Helper()
	m, err := x.net.Listen(name)
	if err != nil {
		x.t.Fatal(err)
	}
	cfg := swim.Config{
		Name: name, Transport: behindTranslator{m, x}, Logger: slog.New(slog.DiscardHandler),
		Delegate: swim.DelegateFuncs{Event: func(e swim.Event) { x.hear(name, e) }},
	}
	if name == "x" {
		cfg.Advertise, cfg.Logger = announcedAddr, slog.New(slog.NewTextHandler(x.log, nil))
	}
	n, err := swim.Start(cfg)
	if err != nil {
		x.t.Fatal(err)
	}
	x.t.Cleanup(func() { _ = n.Close() })
	return n
}

// startOthers starts nodes named n0, n1 and so on, which join a seed, or the first
// of them if that is "".
func (x *translator) startOthers(n int, seed string) (nodes []*swim.Node) {
	x.t.Helper()
	for i := range n {
		node := x.start(fmt.Sprint("n", i))
		if seed == "" {
			seed = "n0"
		} else if err := node.Join(x.t.Context(), seed); err != nil {
			x.t.Fatal(err)
		}
		nodes = append(nodes, node)
	}
	return nodes
}

// hear notes an event about x.
func (x *translator) hear(name string, e swim.Event) {
	if e.Member.Name != "x" {
		return
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.counts[name] == nil {
		x.counts[name] = make(map[swim.EventKind]int)
	}
	x.counts[name][e.Kind]++
	x.seen = append(x.seen, fmt.Sprint(time.Now().Format("04:05.000 "), name, ": x ", e.Kind, " ", e.Reason))
}

// count returns the number of events of a kind about x on a node.
func (x *translator) count(n *swim.Node, k swim.EventKind) int {
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.counts[n.Local().Name][k]
}

// wantFailed checks that each node has declared x failed once, after a number of
// suspicions that x refuted.
func (x *translator) wantFailed(nodes []*swim.Node, refuted int) {
	x.t.Helper()
	for _, n := range nodes {
		joined, failed, recovered := x.count(n, swim.EventJoined), x.count(n, swim.EventFailed), x.count(n, swim.EventRecovered)
		if joined != 1 || failed != 1 || recovered > refuted {
			x.t.Errorf("on %s it joined %d times, recovered %d times and failed %d times, want 1, at most %d, and 1",
				n.Local().Name, joined, recovered, failed, refuted)
		}
	}
}

// wantBack checks that x is alive again to all nodes.
func (x *translator) wantBack(nodes []*swim.Node) {
	x.t.Helper()
	for _, n := range nodes {
		if m, _ := n.Member("x"); m.State != swim.Alive || x.count(n, swim.EventJoined) != 2 {
			x.t.Errorf("on %s it is %v after it joined %d times, want alive and 2", n.Local().Name, m.State, x.count(n, swim.EventJoined))
		}
	}
}

type behindTranslator struct {
	*transport.Memory
	by *translator
}

func (t behindTranslator) WritePacket(p []byte, to string) error {
	t.by.mu.Lock()
	if to == announcedAddr && t.by.passes(t.Addr()) {
		to = "x"
	}
	t.by.mu.Unlock()
	return t.Memory.WritePacket(p, to)
}

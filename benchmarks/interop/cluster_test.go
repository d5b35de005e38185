package interop

import (
	"context"
	"flag"
	"fmt"
	"io"
	"log"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/memberlist"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/interop"
)

// events records what the callbacks of a memberlist node tell.
type events struct {
	mu   sync.Mutex
	told []string
}

func (e *events) add(what string, n *memberlist.Node) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.told = append(e.told, what+" "+n.Name)
}

func (e *events) NotifyJoin(n *memberlist.Node)   { e.add("join", n) }
func (e *events) NotifyLeave(n *memberlist.Node)  { e.add("leave", n) }
func (e *events) NotifyUpdate(n *memberlist.Node) { e.add("update", n) }

func (e *events) has(text string) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	return slices.Contains(e.told, text)
}

// theirs is a node of memberlist.
type theirs struct {
	*memberlist.Memberlist
	events *events
}

func startTheirs(t *testing.T, name string, change func(*memberlist.Config)) *theirs {
	t.Helper()
	cfg := memberlist.DefaultLANConfig()
	cfg.Name, cfg.BindAddr, cfg.BindPort, cfg.AdvertisePort = name, "127.0.0.1", 0, 0
	cfg.LogOutput = io.Discard
	if os.Getenv("INTEROP_LOG") != "" {
		cfg.LogOutput, cfg.Logger = nil, log.New(os.Stderr, name+" ", log.Lmicroseconds)
	}
	e := new(events)
	cfg.Events = e
	if change != nil {
		change(cfg)
	}
	list, err := memberlist.Create(cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = list.Shutdown() })
	return &theirs{list, e}
}

func (n *theirs) addr() string {
	return n.LocalNode().Address()
}

// startOurs starts a swim node that joins theirs.
func startOurs(t *testing.T, name string, cfg interop.Config, seeds ...string) *swim.Node {
	t.Helper()
	if cfg.Bind == "" {
		cfg.Bind = "127.0.0.1:0"
	}
	transport, err := interop.Listen(cfg)
	if err != nil {
		t.Fatal(err)
	}
	node, err := swim.Start(swim.Config{Name: name, Transport: transport, Meta: "ours"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = node.Close() })
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if err := node.Join(ctx, seeds...); err != nil {
		t.Fatal(err)
	}
	return node
}

// eventually waits until ok returns true. A node of memberlist can need over a
// minute to accept a restart: GossipToTheDeadTime, and then PushPullInterval.
func eventually(t *testing.T, what string, ok func() bool) {
	t.Helper()
	testenv.Eventually(t, 2*time.Minute, 20*time.Millisecond, what, ok)
}

// drops returns the drops of a node. The errors that a timeout on a busy machine
// can cause count only with SWIM_TESTS=all.
func drops(n *swim.Node) swim.Drops {
	d := n.Stats().Drops
	if !testenv.All() {
		d.ReadErrors, d.WriteErrors, d.DialErrors = 0, 0, 0
	}
	return d
}

func state(n *swim.Node, name string) swim.State {
	m, _ := n.Member(name)
	return m.State
}

func TestJoinsACluster(t *testing.T) {
	t.Parallel()
	var all []*theirs
	for i := range 3 {
		all = append(all, startTheirs(t, fmt.Sprint("m", i), nil))
	}
	for _, n := range all[1:] {
		if _, err := n.Join([]string{all[0].addr()}); err != nil {
			t.Fatal(err)
		}
	}
	ours := startOurs(t, "ours", interop.Config{}, all[0].addr())
	for _, n := range all {
		eventually(t, n.LocalNode().Name+" sees ours", func() bool { return n.events.has("join ours") })
		eventually(t, "ours sees "+n.LocalNode().Name, func() bool { return state(ours, n.LocalNode().Name) == swim.Alive })
	}
	if err := ours.Ready(t.Context()); err != nil {
		t.Fatal(err)
	}

	late := startTheirs(t, "late", nil)
	if _, err := late.Join([]string{all[1].addr()}); err != nil {
		t.Fatal(err)
	}
	eventually(t, "ours sees a late join", func() bool { return state(ours, "late") == swim.Alive })
	if err := late.Leave(time.Minute); err != nil {
		t.Fatal(err)
	}
	_ = late.Shutdown()
	eventually(t, "ours sees a departure", func() bool { return state(ours, "late") == swim.Left })

	_ = all[2].Shutdown()
	eventually(t, "ours sees a failure", func() bool { return state(ours, "m2") == swim.Failed })
	eventually(t, "theirs see the failure", func() bool { return all[0].events.has("leave m2") && all[1].events.has("leave m2") })

	if err := ours.Leave(t.Context()); err != nil {
		t.Fatal(err)
	}
	for _, n := range all[:2] {
		eventually(t, "theirs see the departure of ours", func() bool { return n.events.has("leave ours") })
	}
}

// healthyFor is the time for which TestNobodyHealthyFails watches.
var healthyFor = flag.Duration("healthy", 5*time.Second, "the time to watch a healthy cluster")

func TestNobodyHealthyFails(t *testing.T) {
	t.Parallel()
	var all []*theirs
	for i := range 3 {
		all = append(all, startTheirs(t, fmt.Sprint("m", i), nil))
		if _, err := all[i].Join([]string{all[0].addr()}); err != nil {
			t.Fatal(err)
		}
	}
	ours := startOurs(t, "ours", interop.Config{}, all[0].addr())
	time.Sleep(*healthyFor)
	if got := len(ours.Members(swim.Alive)); got != 4 {
		t.Errorf("ours sees %d members alive, want 4: %v", got, ours.Members())
	}
	if changes := ours.Stats().Changes; changes[swim.EventFailed]+changes[swim.EventLeft] > 0 {
		t.Errorf("ours tells: %v", changes)
	}
	for _, n := range all {
		n.events.mu.Lock()
		for _, e := range n.events.told {
			if !strings.HasPrefix(e, "join ") {
				t.Errorf("%s tells: %s", n.LocalNode().Name, e)
			}
		}
		n.events.mu.Unlock()
	}
	if d := drops(ours); d != (swim.Drops{}) {
		t.Errorf("ours has dropped packets: %+v", d)
	}
}

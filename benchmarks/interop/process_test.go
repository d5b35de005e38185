//go:build unix

package interop

import (
	"flag"
	"io"
	"os"
	"syscall"
	"testing"
	"time"

	"github.com/hashicorp/memberlist"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/benchmarks/internal/harness"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/interop"
)

// With a role, the test binary is a node of memberlist that joins a seed.
func TestMain(m *testing.M) {
	if harness.Role() != "" {
		cfg := memberlist.DefaultLANConfig()
		cfg.Name, cfg.BindAddr, cfg.BindPort, cfg.LogOutput = "process", "127.0.0.1", 0, io.Discard
		list, err := memberlist.Create(cfg)
		if err == nil {
			_, err = list.Join(os.Args[1:])
		}
		if err != nil {
			panic(err)
		}
		harness.Print(true)
		for range harness.Commands() {
		}
		return
	}
	if !testenv.All() {
		_ = flag.Set("test.parallel", "32") // the tests mostly wait; -parallel overrides it
	}
	os.Exit(m.Run())
}

// startProcess starts a node of memberlist in a process of its own.
func startProcess(t *testing.T, seed string) *harness.Process {
	t.Helper()
	g, joined := new(harness.Group), false
	t.Cleanup(g.Kill)
	p, err := g.Start(harness.Spec{
		Name: "the process", Role: "memberlist", Args: []string{seed}, Line: harness.JSON(func(ok bool) { joined = ok }),
	})
	if err == nil {
		err = g.Until(t.Context(), 2*time.Minute, "it has joined", func() bool { return joined })
	}
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// Memberlist forgives a pause of three seconds. So must a swim node, since the
// others believe its first report of a failure.
func TestAPauseIsForgiven(t *testing.T) {
	testenv.Exhaustive(t) // a stall of the machine adds to the pause
	t.Parallel()
	first := startTheirs(t, "first", nil)
	var ours []*swim.Node
	for _, name := range []string{"a", "b", "c"} {
		ours = append(ours, startOurs(t, name, interop.Config{}, first.addr()))
	}
	process := startProcess(t, first.addr())
	eventually(t, "all see the process", func() bool {
		return first.events.has("join process") && state(ours[0], "process") == swim.Alive && state(ours[2], "process") == swim.Alive
	})
	process.Signal(syscall.SIGSTOP)
	time.Sleep(3 * time.Second)
	process.Signal(syscall.SIGCONT)
	eventually(t, "the process is alive again", func() bool {
		return state(ours[0], "process") == swim.Alive && state(ours[1], "process") == swim.Alive && state(ours[2], "process") == swim.Alive
	})
	if first.events.has("leave process") {
		t.Error("the process was declared failed")
	}
	for _, n := range ours {
		if n.Stats().Changes[swim.EventFailed] > 0 {
			t.Errorf("%s has seen the process fail", n.Local().Name)
		}
	}
}

// A restarted process begins with the lowest incarnation, at another port.
func TestARestart(t *testing.T) {
	t.Parallel()
	first := startTheirs(t, "first", func(c *memberlist.Config) {
		// By default, memberlist refuses the new address for GossipToTheDeadTime,
		// and then learns of it within PushPullInterval. Each is 30 seconds.
		if !testenv.All() {
			c.GossipToTheDeadTime, c.PushPullInterval = time.Second, time.Second
		}
	})
	ours := startOurs(t, "ours", interop.Config{}, first.addr())
	for range 2 {
		process := startProcess(t, ours.Local().Addr)
		eventually(t, "ours sees the process", func() bool { return state(ours, "process") == swim.Alive })
		eventually(t, "theirs see the process", func() bool { return first.NumMembers() == 3 })
		process.Kill()
		eventually(t, "ours sees the crash", func() bool { return state(ours, "process") == swim.Failed })
		eventually(t, "theirs see the crash", func() bool { return first.NumMembers() == 2 })
	}
}

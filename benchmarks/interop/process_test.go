//go:build unix

package interop

import (
	"bufio"
	"io"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/hashicorp/memberlist"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/interop"
)

// seedVariable makes the test binary a node of memberlist that joins a seed.
const seedVariable = "INTEROP_SEED"

func TestMain(m *testing.M) {
	if seed := os.Getenv(seedVariable); seed != "" {
		cfg := memberlist.DefaultLANConfig()
		cfg.Name, cfg.BindAddr, cfg.BindPort, cfg.LogOutput = "process", "127.0.0.1", 0, io.Discard
		list, err := memberlist.Create(cfg)
		if err == nil {
			_, err = list.Join([]string{seed})
		}
		if err != nil {
			panic(err)
		}
		println("joined")
		select {}
	}
	os.Exit(m.Run())
}

// startProcess starts a node of memberlist in a process of its own.
func startProcess(t *testing.T, seed string) *os.Process {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), os.Args[0])
	cmd.Env = append(os.Environ(), seedVariable+"="+seed)
	output, err := cmd.StderrPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	})
	if line, _ := bufio.NewReader(output).ReadString('\n'); strings.TrimSpace(line) != "joined" {
		t.Fatal("the process has not joined: ", line)
	}
	return cmd.Process
}

// Memberlist forgives a pause of three seconds. So must a swim node, since the
// others believe its first report of a failure.
func TestAPauseIsForgiven(t *testing.T) {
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
	if err := process.Signal(syscall.SIGSTOP); err != nil {
		t.Fatal(err)
	}
	time.Sleep(3 * time.Second)
	if err := process.Signal(syscall.SIGCONT); err != nil {
		t.Fatal(err)
	}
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
	first := startTheirs(t, "first", nil)
	ours := startOurs(t, "ours", interop.Config{}, first.addr())
	for range 2 {
		process := startProcess(t, ours.Local().Addr)
		eventually(t, "ours sees the process", func() bool { return state(ours, "process") == swim.Alive })
		eventually(t, "theirs see the process", func() bool { return first.NumMembers() == 3 })
		_ = process.Kill()
		eventually(t, "ours sees the crash", func() bool { return state(ours, "process") == swim.Failed })
		eventually(t, "theirs see the crash", func() bool { return first.NumMembers() == 2 })
	}
}

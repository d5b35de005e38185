package main

import (
	"bufio"
	"context"
	"errors"
	"os"
	"os/exec"
	"regexp"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
)

// TestMain lets this test program be the example and its nodes.
func TestMain(m *testing.M) {
	if len(os.Args) > 1 && (os.Args[1] == "node" || os.Args[1] == "example") {
		main()
		return
	}
	os.Exit(m.Run())
}

func startTwo(t *testing.T) *cluster {
	t.Helper()
	testenv.Long(t)
	c := newCluster()
	t.Cleanup(c.end)
	for _, name := range []string{"a", "b"} {
		if _, err := c.start(t.Context(), name); err != nil {
			t.Fatal(err)
		}
	}
	return c
}

func knowEachOther(p *process) bool { return p.count(swim.Alive) == 2 }

func TestProcessThatEndsIsAnError(t *testing.T) {
	c := startTwo(t)
	if err := c.process("b").cmd.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	_, err := c.all(t.Context(), "know each other", knowEachOther)
	if err == nil || !strings.Contains(err.Error(), "the process of b ended") {
		t.Errorf("got %v", err)
	}
}

// The error shows the view of each node.
func TestDisagreementIsAnError(t *testing.T) {
	ctx, cancel := context.WithCancelCause(t.Context())
	c := startTwo(t)
	enough := errors.New("enough")
	_, err := c.all(ctx, "know each other", func(p *process) bool {
		cancel(enough) // they never joined
		return knowEachOther(p)
	})
	if !errors.Is(err, enough) || !strings.Contains(err.Error(), "on a") {
		t.Errorf("got %v", err)
	}
}

// A parent that is killed cannot end its nodes, but their standard input ends.
func TestNodesEndWithTheirParent(t *testing.T) {
	for _, p := range startTwo(t).started {
		if err := p.stdin.Close(); err != nil {
			t.Fatal(err)
		}
		if err := p.cmd.Wait(); err != nil {
			t.Errorf("%s ended with %v", p.name, err)
		}
	}
}

func TestInterruptEndsAllProcesses(t *testing.T) {
	testenv.Long(t)
	if runtime.GOOS == "windows" {
		t.Skip("Windows cannot interrupt processes")
	}
	cmd := exec.CommandContext(t.Context(), os.Args[0], "example")
	stdout, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	var pids []int
	for out := bufio.NewScanner(stdout); len(pids) < 5 && out.Scan(); {
		if m := regexp.MustCompile(`process (\d+)`).FindStringSubmatch(out.Text()); m != nil {
			pid, err := strconv.Atoi(m[1])
			if err != nil {
				t.Fatal(err)
			}
			pids = append(pids, pid)
		}
	}
	if err := cmd.Process.Signal(os.Interrupt); err != nil {
		t.Fatal(err)
	}
	if err := cmd.Wait(); cmd.ProcessState.ExitCode() != 1 {
		t.Errorf("it ended with %v, want exit status 1", err)
	}
	if len(pids) != 5 {
		t.Errorf("%d processes were started, want 5", len(pids))
	}
	for _, pid := range pids {
		p, err := os.FindProcess(pid)
		if err == nil {
			err = p.Signal(syscall.Signal(0))
		}
		if err == nil {
			t.Errorf("process %d still runs", pid)
		}
	}
}

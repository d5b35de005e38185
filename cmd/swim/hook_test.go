//go:build unix

package main

import (
	"log/slog"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/swim-go/swim"
)

// hookTrial is a running hook. Its program runs in a folder that also has the
// file "log".
type hookTrial struct {
	*hook
	t      *testing.T
	folder string
	end    func() // closes done, and waits
}

func startHook(t *testing.T, program string, exitTime, restartPause time.Duration) *hookTrial {
	folder := t.TempDir()
	path := filepath.Join(folder, "program")
	if err := os.WriteFile(path, []byte("#!/bin/sh\ncd '"+folder+"'\necho $$ >>starts\n"+program+"\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	log, err := os.Create(filepath.Join(folder, "log"))
	if err != nil {
		t.Fatal(err)
	}
	h, done := newHook(path, slog.New(slog.NewTextHandler(log, nil))), make(chan struct{})
	h.restartPause, h.stallTime, h.exitTime = restartPause, 50*time.Millisecond, exitTime
	trial := &hookTrial{h, t, folder, sync.OnceFunc(func() {
		close(done)
		h.wait()
		log.Close()
	})}
	go h.run(done)
	t.Cleanup(trial.end)
	return trial
}

func (h *hookTrial) send(count int) {
	for range count {
		h.note(swim.Event{Kind: swim.EventJoined, Member: swim.Member{Name: "ada", State: swim.Alive}})
	}
}

func (h *hookTrial) count(file, text string) int {
	content, _ := os.ReadFile(filepath.Join(h.folder, file))
	return strings.Count(string(content), text)
}

// await waits until a file has text at least the given number of times.
// Meanwhile it sends events at the given rate.
func (h *hookTrial) await(file, text string, times, rate int) {
	h.t.Helper()
	for end := time.Now().Add(time.Minute); h.count(file, text) < times; time.Sleep(5 * time.Millisecond) {
		if h.send(rate); time.Now().After(end) {
			h.t.Fatalf("%s has %q less than %d times", file, text, times)
		}
	}
}

func (h *hookTrial) expect(file, text string, times int) {
	h.t.Helper()
	if got := h.count(file, text); got != times {
		h.t.Errorf("%s has %q %d times, want %d", file, text, got, times)
	}
}

func TestHookGetsTheLastEvents(t *testing.T) {
	h := startHook(t, "cat >events; echo end >>events", time.Minute, time.Millisecond)
	h.await("starts", "\n", 1, 0)
	const members = 5000 // of a cluster that the agent joins
	h.send(members)
	h.end()
	h.expect("events", `"kind":"joined"`, members)
	h.expect("events", "end\n", 1)
	h.expect("log", "lost", 0)
}

func TestHookThatExitsRunsOnlyForEvents(t *testing.T) {
	h := startHook(t, "", time.Minute, time.Millisecond)
	h.await("log", "use -handler", 1, 0)
	time.Sleep(200 * h.restartPause) // on a busy machine a restart may be missed, but none is made up
	h.expect("starts", "\n", 1)
	h.await("starts", "\n", 4, 1)
	h.expect("log", "events exited", 1)
}

func TestHookThatFailsIsRestarted(t *testing.T) {
	h := startHook(t, "exit 3", time.Minute, time.Millisecond)
	h.await("starts", "\n", 4, 0)
	h.expect("log", "exit status 3", 1)
}

func TestHookThatClosesItsInput(t *testing.T) {
	h := startHook(t, "exec sleep 600 <&-", time.Millisecond, time.Millisecond)
	h.await("starts", "\n", 3, 1)
	h.expect("log", "closed its input", 1)
}

func TestHookThatStopsReading(t *testing.T) {
	h := startHook(t, "exec sleep 600", time.Millisecond, time.Millisecond)
	h.await("starts", "\n", 1, 0)
	time.Sleep(2 * h.stallTime)
	h.expect("log", "stopped reading", 0) // there was nothing to read
	if h.send(1); runtime.GOOS == "linux" {
		h.await("log", "stopped reading", 1, 0)
	}
	h.await("log", "stopped reading", 1, 100)
	h.await("log", "events were lost", 1, maxWaiting)
	h.send(1000)
	h.end()
	if lines := h.count("log", "\n"); lines > 10 {
		t.Errorf("the log has %d lines", lines)
	}
	starts, _ := os.ReadFile(filepath.Join(h.folder, "starts"))
	pid, err := strconv.Atoi(strings.TrimSpace(string(starts)))
	if err != nil {
		t.Fatal(err)
	}
	for end := time.Now().Add(time.Minute); syscall.Kill(pid, 0) == nil; time.Sleep(5 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatal("the program outlives the agent")
		}
	}
}

// The node's own departure is its last event, and comes just before the end.
func TestHookIsStartedForTheLastEvents(t *testing.T) {
	for _, status := range []string{"0", "3"} {
		h := startHook(t, `[ -e first ] || { : >first; exit `+status+`; }; cat >events`, time.Minute, time.Hour)
		h.await("log", "program for events", 1, 0)
		h.send(2)
		h.end()
		h.expect("events", "\n", 2)
		h.expect("starts", "\n", 2)
	}
}

func TestHookThatExitsWithTheAgentIsStartedForTheLastEvents(t *testing.T) {
	h := startHook(t, `[ -e first ] || { exec <&-; echo >first; exec sleep 0.1; }; cat >events`, time.Minute, time.Hour)
	h.await("first", "\n", 1, 0)
	h.note(swim.Event{Kind: swim.EventLeft, Member: swim.Member{Name: "ada", State: swim.Left}})
	h.end()
	h.expect("events", `"kind":"left"`, 1)
	h.expect("log", "events were lost", 0)
	h.expect("starts", "\n", 2)
}

func TestHookThatCannotStartEndsWithTheAgent(t *testing.T) {
	h := startHook(t, `rm "$0"`, time.Minute, time.Hour)
	h.await("log", "program for events", 1, 0)
	h.send(2)
	h.end()
	h.expect("log", "count=2", 1)
	h.expect("log", "no such file", 1)
}

func TestHookThatFailsAtTheEndIsReported(t *testing.T) {
	h := startHook(t, "cat >events; exit 3", time.Minute, time.Hour)
	h.await("starts", "\n", 1, 0)
	h.end()
	h.expect("log", "exit status 3", 1)
}

// Events that no program has taken are counted, and the end does not wait for a
// second one that does not read.
func TestHookCountsTheLastLosses(t *testing.T) {
	h := startHook(t, "exec sleep 600", time.Millisecond, time.Hour)
	h.await("starts", "\n", 1, 0)
	h.note(swim.Event{Kind: swim.EventJoined, Member: swim.Member{Name: strings.Repeat("a", 2<<20), State: swim.Alive}}) // fills the pipe
	h.send(7)
	h.end()
	h.expect("log", "count=8", 1)
	h.expect("starts", "\n", 1)
}

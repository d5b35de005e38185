package main

import (
	"encoding/json"
	"log/slog"
	"os"
	"os/exec"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/control"
)

const (
	// maxWaiting is the maximum number of events that wait for the program.
	maxWaiting = 1024
	// restartPause is the time after which a program that ended is started
	// again.
	restartPause = time.Second
)

// hook is a program of the user that reads events, one JSON object on each
// line. It runs once and reads all of them: a process for each event would
// overload a host just when many members fail. Events that the program had not
// read when it ended are lost.
type hook struct {
	path    string
	log     *slog.Logger
	waiting chan control.Change
}

func newHook(path string, log *slog.Logger) *hook {
	return &hook{path, log, make(chan control.Change, maxWaiting)}
}

// note queues an event. If the program is too slow, the event is lost and the
// log says so.
func (h *hook) note(e swim.Event) {
	if h.path == "" {
		return
	}
	select {
	case h.waiting <- control.Change{At: time.Now(), Event: e}:
	default:
		h.log.Warn("the program for events is too slow; an event was lost", "kind", e.Kind, "member", e.Member.Name)
	}
}

func (h *hook) run(done <-chan struct{}) {
	if h.path == "" {
		return
	}
	for {
		if err := h.feed(done); err != nil {
			h.log.Error("the program for events ended; it is started again", "program", h.path, "error", err)
		}
		select {
		case <-done:
			return
		case <-time.After(restartPause):
		}
	}
}

// feed runs the program until it ends, or until the node does.
func (h *hook) feed(done <-chan struct{}) error {
	cmd := exec.Command(h.path)
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	in, err := cmd.StdinPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	ended := make(chan error, 1)
	go func() { ended <- cmd.Wait() }()
	lines := json.NewEncoder(in)
	for {
		select {
		case e := <-h.waiting:
			if lines.Encode(e) != nil {
				_ = cmd.Process.Kill() // it may have closed its input and still run
				return <-ended
			}
		case err := <-ended:
			return err
		case <-done:
			return in.Close()
		}
	}
}

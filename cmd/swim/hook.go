package main

import (
	"errors"
	"log/slog"
	"os"
	"os/exec"
	"slices"
	"sync/atomic"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/cmd/swim/internal/script"
	"github.com/swim-go/swim/internal/control"
)

const (
	// maxWaiting is the maximum number of events that wait for the program.
	// A node that joins gets an event for each member at once.
	maxWaiting = 16384
	// restartPause is the minimum time before a program that ended is started
	// again.
	restartPause = time.Second
	// stallTime is the time without reading after which the program is
	// reported.
	stallTime = 5 * time.Second
	// exitTime is the time that the program has to exit once its input is
	// closed.
	exitTime = 2 * time.Second
	// repeatTime is the minimum time between two equal complaints.
	repeatTime = time.Minute

	hookRemedy = "-on-event has to keep reading; to run a script once for each event, use -handler"
)

// errLingered reports a program that has used up the time for the agent's end.
var errLingered = errors.New("the program did not exit with the agent")

// hook is a program of the user that reads events, one JSON object on each
// line. It runs once and reads all of them. Events that the program had not
// read when it ended are lost.
type hook struct {
	path    string
	log     *slog.Logger
	waiting chan control.Change
	arrived chan struct{} // has an element after an event was queued
	lost    *script.Tally
	stopped chan struct{} // closed when run returns

	// Tests shorten these.
	restartPause, stallTime, exitTime time.Duration

	// These belong to run.
	logged    map[string]time.Time // by message
	unwritten []byte               // the event that the previous start did not take
}

func newHook(path string, log *slog.Logger) *hook {
	var waiting chan control.Change // takes megabytes
	if path != "" {
		waiting = make(chan control.Change, maxWaiting)
	}
	return &hook{
		path: path, log: log, logged: make(map[string]time.Time),
		waiting: waiting, arrived: make(chan struct{}, 1), stopped: make(chan struct{}),
		restartPause: restartPause, stallTime: stallTime, exitTime: exitTime,
		lost: script.NewTally(func(count int) {
			log.Warn("the program for events is too slow; events were lost", "program", path, "count", count, "remedy", hookRemedy)
		}),
	}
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
		h.lost.Add(1)
	}
	select {
	case h.arrived <- struct{}{}:
	default:
	}
}

// run keeps the program running until done is closed, and then ends it. If events
// are left in the queue, such as the node's departure, it is started once more.
func (h *hook) run(done <-chan struct{}) {
	defer close(h.stopped)
	for h.path != "" {
		last := isClosed(done)
		err := h.feed(done)
		switch {
		case err == nil:
		case err == errLingered:
			h.warn("the program for events did not exit with the agent; it is killed")
			last = true
		case isClosed(done):
			h.log.Warn("the program for events failed; it may have missed the last ones", "program", h.path, "error", err)
		case h.due("failed"):
			h.log.Error("the program for events ended; it is started again", "program", h.path, "error", err, "remedy", hookRemedy)
		}
		if last {
			break
		}
		// A program that exits by choice does its job at each start, so it
		// must not run without an event.
		h.pause(done, err == nil)
		if isClosed(done) && h.queued() == 0 {
			break
		}
	}
	h.lost.Add(h.queued())
	h.lost.Flush()
}

// queued returns the number of events for the next start.
func (h *hook) queued() int {
	if h.unwritten != nil {
		return len(h.waiting) + 1
	}
	return len(h.waiting)
}

// pause waits until the next start is due, or done is closed.
func (h *hook) pause(done <-chan struct{}, needsEvent bool) {
	select {
	case <-done:
	case <-time.After(h.restartPause):
	}
	for needsEvent && h.queued() == 0 {
		select {
		case <-done:
			return
		case <-h.arrived:
		}
	}
}

func isClosed(done <-chan struct{}) bool {
	select {
	case <-done:
		return true
	default:
		return false
	}
}

// wait waits until run has ended the program.
func (h *hook) wait() { <-h.stopped }

// due reports whether a complaint may be logged now.
func (h *hook) due(complaint string) bool {
	if last, ok := h.logged[complaint]; ok && time.Since(last) < repeatTime {
		return false
	}
	h.logged[complaint] = time.Now()
	return true
}

func (h *hook) warn(message string) {
	if h.due(message) {
		h.log.Warn(message, "program", h.path, "remedy", hookRemedy)
	}
}

// feed runs the program until it ends, or until the node does. It returns an
// error if the program failed.
func (h *hook) feed(done <-chan struct{}) error {
	r, w, err := os.Pipe()
	if err != nil {
		return err
	}
	cmd := exec.Command(h.path)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = r, os.Stdout, os.Stderr
	program, err := script.Start(cmd)
	_ = r.Close()
	if err != nil {
		_ = w.Close()
		return err
	}
	in := &hookInput{pipe: w, closed: make(chan struct{}), unwritten: h.unwritten}
	go in.write(h.waiting, program.Done(), done)
	h.watch(in, program, done)
	exited := program.Wait(h.exitTime)
	if !exited {
		program.Stop()
	}
	_ = w.Close() // ends a write that a child of the program does not read
	<-in.closed   // from here on, events wait for the next start
	h.unwritten = in.unwritten
	switch {
	case !exited && isClosed(done):
		return errLingered
	case !exited:
		h.warn("the program for events closed its input; it is killed, and events may be lost")
	case program.Err() != nil:
		return program.Err()
	case !isClosed(done):
		h.warn("the program for events exited; events that it had not read are lost")
	}
	return nil
}

// watch warns if the program stops reading. It returns when the program, its
// input or the node has ended.
func (h *hook) watch(in *hookInput, program *script.Process, done <-chan struct{}) {
	const looks = 5 // in each stallTime
	tick := time.NewTicker(h.stallTime / looks)
	defer tick.Stop()
	for last, stalled := int64(0), 0; ; {
		select {
		case <-program.Done():
			return
		case <-in.closed:
			return
		case <-done:
			return
		case <-tick.C:
		}
		read := in.written.Load() - unreadBytes(in.pipe)
		if stalled++; read != last || read == in.offered.Load() {
			last, stalled = read, 0
		}
		if stalled == looks {
			h.warn("the program for events has stopped reading")
		}
	}
}

// hookInput is the standard input of one start of the program.
type hookInput struct {
	pipe   *os.File
	closed chan struct{}
	// unwritten is the line whose write has failed, at first in an earlier start.
	unwritten []byte
	// offered and written are the numbers of bytes of the writes that have
	// begun, and that have ended.
	offered, written atomic.Int64
}

// write writes events until that fails or the program has exited. After done it
// writes those that wait. Then it closes the pipe.
func (in *hookInput) write(events <-chan control.Change, exited, done <-chan struct{}) {
	defer close(in.closed)
	defer func() { _ = in.pipe.Close() }()
	if in.unwritten != nil {
		if _, err := in.Write(in.unwritten); err != nil {
			return
		}
		in.unwritten = nil
	}
	lines := control.NewEncoder(in)
	for {
		select {
		case e := <-events:
			if lines.Encode(e) != nil {
				return
			}
		case <-exited:
			return
		case <-done:
			if len(events) == 0 {
				return
			}
		}
	}
}

// Write writes the line of one event.
func (in *hookInput) Write(p []byte) (int, error) {
	in.offered.Add(int64(len(p)))
	defer in.written.Add(int64(len(p)))
	n, err := in.pipe.Write(p)
	if err != nil {
		in.unwritten = slices.Clone(p)
	}
	return n, err
}

package main

import (
	"bytes"
	"context"
	"io"
	"log/slog"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/swim-go/swim/internal/control"
)

// maxLogBytes is the maximum size of the lines that wait for one output.
const maxLogBytes = 1 << 20

// newLog returns the log of the agent on standard error, as "text" or "json".
// Logging never blocks. flush writes the last records, and ends the log.
func newLog(format string, level slog.Leveler) (log *slog.Logger, flush func()) {
	return newLogTo(os.Stderr, format, level)
}

func newLogTo(w io.Writer, format string, level slog.Leveler) (log *slog.Logger, flush func()) {
	handler := func(w io.Writer) slog.Handler {
		if format == "json" {
			return slog.NewJSONHandler(w, &slog.HandlerOptions{Level: level})
		}
		return slog.NewTextHandler(w, &slog.HandlerOptions{Level: level})
	}
	// Both handlers call Write once for each record, with a whole line.
	queue := newWriteQueue(w, maxLogBytes, func(lost int) []byte {
		var line bytes.Buffer // errors may be among the lost records
		warnAtAnyLevel(handler(&line), "log records were lost: standard error was blocked or failed", "records", lost)
		return line.Bytes()
	})
	return slog.New(handler(control.Escaping(queue))), queue.close
}

// warnAtAnyLevel logs a warning that -log-level does not hide.
func warnAtAnyLevel(h slog.Handler, message string, args ...any) {
	r := slog.NewRecord(time.Now(), slog.LevelWarn, message, 0)
	r.Add(args...)
	_ = h.Handle(context.Background(), r) // the log never fails
}

// nodeLog is the Logger of the node. Node.Close does not wait for its Logger,
// so the agent waits for the node's last record before it flushes the log.
type nodeLog struct {
	*slog.Logger
	ended chan struct{} // closed after that record
}

func newNodeLog(log *slog.Logger) nodeLog { return nodeLog{log, make(chan struct{})} }

// Info logs a record. The node calls it for its last one at any level.
func (l nodeLog) Info(msg string, args ...any) {
	l.Logger.Info(msg, args...)
	if msg == "node closed" {
		close(l.ended)
	}
}

// wait returns when a closed node has logged its last record.
func (l nodeLog) wait() {
	select {
	case <-l.ended:
	case <-time.After(flushTime):
	}
}

// outputs returns standard output and standard error for a command line, and a
// function to call before the process exits. Those of the agent can neither
// block nor end it. Other commands wait for their reader and end with it, as
// "swim events | head" requires.
func outputs(args []string) (out, problems io.Writer, flush func()) {
	if len(args) == 0 || args[0] != "agent" {
		return os.Stdout, os.Stderr, func() {}
	}
	// Not signal.Ignore, which the agent's scripts would inherit. A terminal
	// that hangs up sends SIGHUP, also before and after the agent reloads on it.
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE, syscall.SIGHUP)
	allowBackgroundWrites()
	stdout, stderr := newWriteQueue(os.Stdout, maxLogBytes, nil), newWriteQueue(os.Stderr, maxLogBytes, nil)
	return stdout, stderr, func() {
		stdout.close()
		stderr.close()
	}
}

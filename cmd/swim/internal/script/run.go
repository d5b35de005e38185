package script

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"slices"
	"time"
)

// maxHeld is the maximum number of pipes of a handler that stay open for
// children in the background. Each costs the agent a file descriptor.
const maxHeld = 128

var errTooLong = fmt.Errorf("output exceeds the maximum of %d bytes for an answer", maxAnswerBytes)

// run runs the command of w once, and logs the result. For a query it returns
// the answer.
func (r *Runner) run(ctx context.Context, w *worker, in *input) ([]byte, error) {
	r.mu.Lock()
	limit := r.timeout
	r.mu.Unlock()
	ctx, cancel := context.WithTimeoutCause(ctx, limit, fmt.Errorf("killed after the -handler-timeout of %v", limit))
	defer cancel()
	began := time.Now()
	answer, tail, err := r.capture(ctx, w, in)
	facts := []slog.Attr{slog.String("event", selector{in.kind, in.name}.String()), slog.String("member", in.event.Member.Name)}
	facts = append(facts, slog.Duration("took", time.Since(began).Round(time.Millisecond)), slog.String("output", tail))
	if err == nil {
		w.log.LogAttrs(ctx, slog.LevelDebug, "handler ran", facts...)
		return answer, nil
	}
	w.log.LogAttrs(ctx, slog.LevelWarn, "handler failed", append(facts, slog.String("error", err.Error()))...)
	if tail != "" {
		err = fmt.Errorf("%w: %s", err, tail)
	}
	return nil, err
}

// capture runs the command. It returns the standard output of a query as answer,
// and the end of all other output as tail.
func (r *Runner) capture(ctx context.Context, w *worker, in *input) (answer []byte, tail string, err error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	args, err := arguments(w.command, r.shell)
	if err != nil {
		return nil, "", err
	}
	stderr, err := newOutput(nil)
	if err != nil {
		return nil, "", err
	}
	defer r.release(w, stderr)
	stdout := stderr
	if in.kind == question {
		if stdout, err = newOutput(func() { cancel(errTooLong) }); err != nil {
			return nil, "", err
		}
		defer r.release(w, stdout)
	}
	cmd := exec.Command(args[0], args[1:]...)
	cmd.Env, cmd.Stdout, cmd.Stderr = in.environment(r.self(), r.socket), stdout.w, stderr.w
	err = execute(ctx, cmd, in.payload)
	_, _ = stdout.w.Close(), stderr.w.Close()
	if stdout != stderr && err == nil {
		if answer = stdout.take(lateTime); context.Cause(ctx) == errTooLong {
			err = errTooLong
		}
	} else if stdout != stderr {
		stdout.take(0)
	}
	if err != nil {
		return nil, text(stderr.take(lateTime)), err
	}
	return answer, text(stderr.take(0)), nil
}

// execute runs cmd with payload as its input, until it exits or ctx ends.
func execute(ctx context.Context, cmd *exec.Cmd, payload []byte) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	r, w, err := os.Pipe()
	if err != nil {
		return err
	}
	defer func() { _ = w.Close() }() // ends a write that a child does not read
	cmd.Stdin = r
	p, err := Start(cmd)
	_ = r.Close()
	if err != nil {
		return err
	}
	go func() {
		_, _ = w.Write(payload) // a script need not read it
		_ = w.Close()
	}()
	select {
	case <-p.Done():
		return p.Err()
	case <-ctx.Done():
		p.Stop()
		return context.Cause(ctx)
	}
}

// release leaves o to the children that still hold it. Beyond maxHeld it closes
// the oldest pipe.
func (r *Runner) release(w *worker, o *output) {
	_ = o.w.Close()
	var oldest *output
	r.mu.Lock()
	w.held = slices.DeleteFunc(append(w.held, o), (*output).isClosed)
	if len(w.held) > maxHeld {
		oldest = w.held[0]
		w.held = slices.Delete(w.held, 0, 1)
	}
	r.mu.Unlock()
	if oldest != nil {
		_ = oldest.r.Close()
		w.cut.Add(1)
	}
}

package script

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/files/secret"
	"github.com/swim-go/swim/query"
)

// The limits of each handler.
const (
	// maxQueued is the maximum number of inputs that wait, and maxQueuedBytes
	// the maximum size of their payloads and metadata; newer ones are dropped.
	// A node that joins gets an event for each member at once.
	maxQueued      = 16384
	maxQueuedBytes = 32 << 20
	// maxQueries is the maximum number of queries that run at the same time.
	// Package query limits the number of those that wait.
	maxQueries = 16
)

const (
	// DefaultTimeout is the time limit of a run if Set is given none.
	DefaultTimeout = 30 * time.Second
	// closeTime is the time that Close gives running and queued scripts.
	closeTime = 3 * time.Second
)

var (
	errClosed  = errors.New("the agent is stopping")
	errExpired = errors.New("the query has ended")
)

// Options configure a Runner. All are required.
type Options struct {
	Log *slog.Logger
	// Self returns the local member, without blocking. It is called from any
	// goroutine, possibly before swim.Start has returned.
	Self func() swim.Member
	// Socket is the path of the agent's socket.
	Socket string
}

// Runner runs handlers. All methods are safe for concurrent use.
type Runner struct {
	log       *slog.Logger
	self      func() swim.Member
	socket    string
	shell     string
	closeTime time.Duration
	ctx       context.Context // ends all scripts
	cancel    context.CancelCauseFunc
	busy      sync.WaitGroup // queues that are served, and queries

	mu      sync.Mutex
	workers []*worker
	// retired has removed workers whose script may still run. If a handler
	// comes back, its next run has to wait for that one.
	retired []*worker
	timeout time.Duration
	closed  bool
}

// worker is the state of one handler.
type worker struct {
	Handler
	log          *slog.Logger
	queries      chan struct{} // an element for each running query
	dropped, cut *Tally

	// Runner.mu guards these.
	queue   []*input
	bytes   int
	serving bool      // a goroutine takes from queue
	held    []*output // the oldest first
}

// New returns a Runner without handlers.
func New(o Options) *Runner {
	r := &Runner{log: o.Log, self: o.Self, socket: o.Socket, shell: findShell(), closeTime: closeTime}
	if path, err := filepath.Abs(o.Socket); err == nil && o.Socket != "" && !strings.HasPrefix(o.Socket, "@") {
		r.socket = path // a script may change its directory
	}
	r.ctx, r.cancel = context.WithCancelCause(context.Background())
	return r
}

func (r *Runner) newWorker(h Handler) *worker {
	log := r.log.With("handler", secret.HideKeys(h.String()))
	return &worker{
		Handler: h, log: log, queries: make(chan struct{}, maxQueries),
		dropped: NewTally(func(count int) {
			log.Warn("handler is too slow, runs dropped", "count", count, "remedy", "narrow its filter, or follow the socket")
		}),
		cut: NewTally(func(count int) {
			log.Warn("handler leaves too many children, their output closed", "count", count, "remedy", "redirect their output")
		}),
	}
}

// Set replaces the handlers, and the time limit of later runs. Unchanged
// handlers keep their queues. A removed one finishes its run and loses its
// queue. A handler that is listed twice counts once.
func (r *Runner) Set(handlers []Handler, timeout time.Duration) {
	if timeout <= 0 {
		timeout = DefaultTimeout
	}
	r.mu.Lock()
	old := slices.Concat(r.workers, r.retired)
	r.workers, r.retired, r.timeout = nil, nil, timeout
	for _, h := range handlers {
		same := func(w *worker) bool { return w.String() == h.String() }
		if i := slices.IndexFunc(old, same); i >= 0 {
			r.workers = append(r.workers, old[i])
			old = slices.Delete(old, i, i+1)
		} else if !slices.ContainsFunc(r.workers, same) {
			r.workers = append(r.workers, r.newWorker(h))
		}
	}
	for _, w := range old {
		if w.serving {
			r.retired = append(r.retired, w)
		}
	}
	report := discard(old, "the handler was removed")
	r.mu.Unlock()
	report()
}

// discard empties the queues of workers. It returns a function that logs the
// loss, to be called without the lock.
func discard(workers []*worker, reason string) (report func()) {
	counts := make([]int, len(workers))
	for i, w := range workers {
		counts[i], w.queue, w.bytes = len(w.queue), nil, 0
	}
	return func() {
		for i, w := range workers {
			w.dropped.Flush()
			if counts[i] > 0 {
				w.log.Warn("queued runs dropped", "count", counts[i], "reason", reason)
			}
		}
	}
}

// Event queues the runs for e. It does not block.
func (r *Runner) Event(e swim.Event) { r.add(input{kind: e.Kind.String(), event: e}) }

// Broadcast queues the runs for a broadcast. It does not block. It retains
// payload and does not change it.
func (r *Runner) Broadcast(from swim.Member, channel string, payload []byte) {
	r.add(input{kind: broadcast, name: channel, event: swim.Event{Member: from}, payload: payload})
}

// Missed queues the runs for lost broadcasts. It does not block.
func (r *Runner) Missed(from swim.Member, count int) {
	r.add(input{kind: missed, event: swim.Event{Member: from}, count: count})
}

func (r *Runner) add(in input) {
	r.mu.Lock()
	defer r.mu.Unlock()
	var shared *input // allocated only if a handler takes it
	for _, w := range r.workers {
		if r.closed || !w.selects(&in) {
			continue
		}
		if len(w.queue) == maxQueued || w.bytes+in.size() > maxQueuedBytes {
			w.dropped.Add(1)
			continue
		}
		if shared == nil {
			shared = new(in)
		}
		w.queue, w.bytes = append(w.queue, shared), w.bytes+in.size()
		if !w.serving {
			w.serving = true
			r.busy.Go(func() {
				for in := r.next(w); in != nil; in = r.next(w) {
					_, _ = r.run(r.ctx, w, in) // it logs a failure
				}
			})
		}
	}
}

// next takes the oldest input of w. If it returns nil, w is no longer served.
func (r *Runner) next(w *worker) *input {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(w.queue) == 0 {
		w.queue, w.serving = nil, false
		return nil
	}
	in := w.queue[0]
	w.queue[0] = nil
	w.queue, w.bytes = w.queue[1:], w.bytes-in.size()
	return in
}

// Answerer returns the function that answers the query with the given name, or
// nil if no handler selects it. A handler that names the query precedes one for
// all queries.
func (r *Runner) Answerer(name string) query.Func {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, selected := range []string{name, ""} {
		for _, w := range r.workers {
			if w.has(question, selected) {
				return func(ctx context.Context, from swim.Member, payload []byte) ([]byte, error) {
					return r.answer(ctx, w, &input{kind: question, name: name, event: swim.Event{Member: from}, payload: payload})
				}
			}
		}
	}
	return nil
}

func (r *Runner) answer(asked context.Context, w *worker, in *input) ([]byte, error) {
	r.mu.Lock()
	if r.closed {
		r.mu.Unlock()
		return nil, errClosed
	}
	r.busy.Add(1)
	r.mu.Unlock()
	defer r.busy.Done()
	ctx, cancel := context.WithCancelCause(r.ctx)
	defer cancel(nil)
	defer context.AfterFunc(asked, func() { cancel(errExpired) })()
	if asked.Err() != nil {
		return nil, errExpired
	}
	select {
	case w.queries <- struct{}{}:
		defer func() { <-w.queries }()
		return r.run(ctx, w, in)
	case <-ctx.Done():
		w.dropped.Add(1)
		return nil, fmt.Errorf("%w while %d others were running", context.Cause(ctx), maxQueries)
	}
}

// Close takes no more input, and gives running and queued scripts closeTime in
// all. Then it drops the queues and ends the scripts. Children of scripts that
// have exited are not touched. Call it after Node.Leave, which it would delay,
// and before the socket closes, which scripts may need.
func (r *Runner) Close() {
	r.mu.Lock()
	r.closed = true
	r.mu.Unlock()
	idle := make(chan struct{})
	go func() {
		r.busy.Wait()
		close(idle)
	}()
	await(idle, r.closeTime)
	r.mu.Lock()
	report := discard(r.workers, errClosed.Error())
	r.mu.Unlock()
	r.cancel(errClosed)
	report()
	await(idle, 3*stopTime) // Stop takes up to two
}

// Package query sends a question to all members, or some, and collects the
// answers.
//
// Each member registers a function for the question, and gives the delegate to
// its node before the node starts:
//
//	q := query.New(nil)
//	q.Handle("version", func(ctx context.Context, from swim.Member, payload []byte) ([]byte, error) {
//		return []byte("1.2"), nil
//	})
//	cfg.Delegate = q.Delegate()
//
// Then any member can ask:
//
//	for answer := range q.Ask(ctx, "version", nil, query.Tagged("role", "db")) {
//		fmt.Println(answer.From.Name, string(answer.Payload), answer.Err)
//	}
//
// The question is a broadcast, and each answer a message to the node that
// asked. The cost of a question hardly depends on the number of members that
// are asked; to ask a single one, [swim.Node.Send] is cheaper. If an answer is
// lost, the function has run nevertheless, so make sure that a question can be
// repeated.
//
// All members that are asked need this package. A payload has at most 64 KiB,
// an answer 1023 KiB, and a name 64 bytes. A node asks at most 256 questions at
// a time. It works on up to 64 questions of one member, and on 256 in all. A
// busy node accepts fewer questions of each member, so that one member cannot
// keep the others out.
package query

import (
	"context"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/swim-go/swim"
)

// Queries asks and answers questions for one node. All methods are safe for
// concurrent use.
type Queries struct {
	next     swim.Delegate
	started  atomic.Pointer[running] // nil before NotifyStart
	serving  slots                   // for each Func, until its answer is sent
	relaying slots                   // for each answer being relayed
	refusing chan struct{}           // a semaphore for refusals being sent
	counters counters

	mu    sync.Mutex
	funcs map[string]Func
	find  func(name string) Func // for other names, or nil
	asked map[uint64]*asking     // by the id of the question
}

// Func answers a question. It runs in its own goroutine. ctx ends when this
// node stops, or when the timeout of the question has passed since it arrived.
// If that happens while it waits for a callback of the Delegate, Func is not
// called. payload belongs to the callee. The asking node receives a panic as an
// error.
type Func func(ctx context.Context, from swim.Member, payload []byte) ([]byte, error)

// New returns Queries that pass all other callbacks on to next, which may be
// nil.
func New(next swim.Delegate) *Queries {
	if next == nil {
		next = swim.DelegateFuncs{}
	}
	return &Queries{
		next: next, refusing: make(chan struct{}, maxRefusals),
		funcs: make(map[string]Func), asked: make(map[uint64]*asking),
	}
}

// Handle registers the function that answers questions with the given name. It
// replaces an earlier one; nil removes it.
func (q *Queries) Handle(name string, f Func) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if f == nil {
		delete(q.funcs, name)
		return
	}
	q.funcs[name] = f
}

// HandleOthers is for names that are not known in advance. For a question that
// has no function of [Queries.Handle], find returns one, or nil if there is
// none. It must not block. It is not called for names that begin with "swim/":
// those belong to the packages of this module, and can carry keys.
func (q *Queries) HandleOthers(find func(name string) Func) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.find = find
}

// function returns the function for a name, or nil.
func (q *Queries) function(name string) Func {
	q.mu.Lock()
	f, find := q.funcs[name], q.find
	q.mu.Unlock()
	if f == nil && find != nil && !strings.HasPrefix(name, "swim/") {
		return find(name)
	}
	return f
}

// Stats returns the counters.
func (q *Queries) Stats() Stats {
	c := &q.counters
	return Stats{
		Asked: c.asked.Load(), Answered: c.answered.Load(), Unanswered: c.unanswered.Load(),
		Served: c.served.Load(), Dropped: c.dropped.Load(),
	}
}

// Stats counts questions and answers.
type Stats struct {
	// Asked is the number of questions that this node asked. Answered is
	// the number of answers to them, errors included, and Unanswered that
	// of members that did not answer.
	Asked, Answered, Unanswered uint64
	// Served is the number of questions that this node answered.
	Served uint64
	// Dropped is the number of messages that were invalid, came too late or
	// exceeded a limit.
	Dropped uint64
}

type counters struct{ asked, answered, unanswered, served, dropped atomic.Uint64 }

// running is the node, and a context that ends when the node stops.
type running struct {
	ctx  context.Context
	node *swim.Node
	tags *tagChanges
}

func (q *Queries) start(node *swim.Node) {
	ctx, cancel := context.WithCancel(context.Background())
	tags := &tagChanges{meta: node.Local().Meta, changed: make(map[tag]time.Time)}
	q.started.Store(&running{ctx, node, tags})
	go func() {
		<-node.Done()
		cancel()
	}()
}

// add registers a question that waits for answers. It returns false if there
// are too many.
func (q *Queries) add(id uint64, a *asking) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.asked) == maxQuestions || q.asked[id] != nil {
		return false
	}
	q.asked[id] = a
	return true
}

func (q *Queries) remove(id uint64) {
	q.mu.Lock()
	defer q.mu.Unlock()
	delete(q.asked, id)
}

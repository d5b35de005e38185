package query

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"time"

	"github.com/swim-go/swim"
)

// ErrNoAnswer is wrapped by the error of an [Answer] if the member did not
// answer. The text says whether it has received the question.
var ErrNoAnswer = errors.New("swim: no answer")

// ErrUnhandled is wrapped by the error of an [Answer] if the member has no
// function for the question. It also wraps [ErrNoAnswer].
var ErrUnhandled = fmt.Errorf("%w: the member has no function for this question; call Handle there", ErrNoAnswer)

var (
	errNotInTime   = fmt.Errorf("%w in time, but the member has received the question", ErrNoAnswer)
	errNotReceived = fmt.Errorf("%w, and no sign that the member has received the question", ErrNoAnswer)
	errGone        = fmt.Errorf("%w: the member failed, left or was restarted", ErrNoAnswer)
	errBusy        = fmt.Errorf("%w: the member is answering too many questions", ErrNoAnswer)
	errRetagged    = fmt.Errorf("%w: %s", ErrNoAnswer, retaggedText)
	errUnread      = fmt.Errorf("%w was kept, because too many earlier ones were not read", ErrNoAnswer)
	errUnknown     = fmt.Errorf("%w: %w", ErrNoAnswer, swim.ErrUnknownMember)
)

// Answer is the answer of one member.
type Answer struct {
	// From is the member, and Payload its answer.
	From    swim.Member
	Payload []byte
	// Err is set if there is no answer: a [RemoteError] or an error that
	// wraps [ErrNoAnswer].
	Err error
}

// RemoteError is the error that the function of the other member returned.
type RemoteError struct {
	// Text has at most 1 KiB.
	Text string
}

func (e *RemoteError) Error() string { return "swim: the other member returned an error: " + e.Text }

// Ask asks all live members, this node included, or those that the options
// select. It yields one [Answer] for each of them, as they arrive, and ends
// when ctx does. Without a deadline it ends after 15 seconds. If nothing could
// be asked, it yields one Answer with the error.
//
// The question is sent before Ask returns. The answers can be read once.
// Leaving the loop ends the question. Do not read the answers in a callback of the
// Delegate: they arrive in callbacks too, and those wait until it has returned.
// Start a goroutine there.
func (q *Queries) Ask(ctx context.Context, name string, payload []byte, options ...Option) iter.Seq[Answer] {
	a, err := q.ask(ctx, name, payload, options)
	if err != nil {
		return func(yield func(Answer) bool) { yield(Answer{Err: err}) }
	}
	return a.answers
}

func (q *Queries) ask(ctx context.Context, name string, payload []byte, options []Option) (*asking, error) {
	run := q.started.Load()
	if run == nil {
		return nil, errors.New("swim: the queries have no node; set Config.Delegate to their Delegate, and call Start first")
	}
	question := question{id: random(), name: name, payload: payload}
	for _, option := range options {
		option(&question.selection)
	}
	if err := question.check(); err != nil {
		return nil, err
	}
	limit := maxTimeout
	if _, ok := ctx.Deadline(); !ok {
		limit = defaultTimeout
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	deadline, _ := ctx.Deadline()
	question.timeout = time.Until(deadline)

	// NotifyEvent finds the question once it is added, and then waits for
	// the lock. So a member that fails now is either missing in Members or
	// reported to a.changed, and the question does not wait for it.
	a := &asking{counters: &q.counters, wake: make(chan struct{}, 1), cancel: cancel, relayed: question.relays > 0}
	a.mu.Lock()
	if !q.add(question.id, a) {
		a.mu.Unlock()
		cancel()
		return nil, fmt.Errorf("swim: more than %d questions wait for answers; read them, or leave the loop", maxQuestions)
	}
	self := run.node.Local()
	toSelf, toOthers := a.expect(run.node.Members(), self.Name, &question.selection)
	a.mu.Unlock()
	stop := context.AfterFunc(run.ctx, cancel)
	context.AfterFunc(ctx, func() {
		stop()
		q.remove(question.id)
		a.expire()
	})
	if toOthers {
		if err := run.node.Broadcast(ctx, channel, question.append(nil)); err != nil {
			cancel()
			return nil, err
		}
	}
	q.counters.asked.Add(1)
	if toSelf {
		question.payload = slices.Clone(payload)
		q.take(run, self, &question)
	}
	return a, nil
}

// receive hands a reply to the question that it belongs to. Each member that was
// asked knows the id, so only relays may send the reply of another one.
func (q *Queries) receive(from string, r *reply) {
	q.mu.Lock()
	a := q.asked[r.id]
	q.mu.Unlock()
	switch {
	case a != nil && !a.relayed && from != r.origin:
		q.counters.dropped.Add(1)
	case r.status == received:
		if a != nil {
			a.received(r.origin)
		}
	case r.retagged(): // also comes if this node knew of the change
		if a != nil {
			a.answer(r)
		}
	case a == nil || !a.answer(r):
		q.counters.dropped.Add(1)
	}
}

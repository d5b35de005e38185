package query

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/swim-go/swim"
)

// slots limits the work that is done for askers at the same time. An asker that
// cannot be reached, or whose questions take long, holds its slots for seconds.
// So it gets another one only while it leaves several free for each that it
// has.
type slots struct {
	mu   sync.Mutex
	used int
	held map[string]int // by asker
}

// spareSlots is that number. It gives a single asker maxServing slots.
const spareSlots = maxSlots/maxServing - 1

// take reports whether the asker gets a slot.
func (s *slots) take(asker string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if spareSlots*s.held[asker] >= maxSlots-s.used {
		return false
	}
	if s.held == nil {
		s.held = make(map[string]int)
	}
	s.used++
	s.held[asker]++
	return true
}

func (s *slots) free(asker string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.used--
	if s.held[asker]--; s.held[asker] == 0 {
		delete(s.held, asker)
	}
}

// receiveQuestion handles a broadcast. It does not block, since it runs in the
// goroutine of the delegate.
func (q *Queries) receiveQuestion(from swim.Member, payload []byte) {
	run := q.started.Load()
	question, ok := parseQuestion(payload)
	if run == nil || !ok {
		q.counters.dropped.Add(1)
		return
	}
	if self := run.node.Local(); !question.has(self) {
		run.tags.update(run.node) // the event may still be on its way
		if question.hasName(self.Name) && run.tags.mayHaveHad(question.tags) {
			r := reply{id: question.id, asker: from.Name, origin: self.Name}
			r.fail(errors.New(retaggedText))
			q.refuse(run, &question, &r)
		}
		return
	}
	if question.timeout -= run.node.Waited(); question.timeout <= 0 {
		q.counters.dropped.Add(1)
		return
	}
	q.take(run, from, &question)
}

// take starts the function for a question, or replies that there is none or
// that too many are running.
func (q *Queries) take(run *running, from swim.Member, question *question) {
	f := q.function(question.name)
	r := reply{id: question.id, asker: from.Name, origin: run.node.Local().Name}
	if f == nil {
		r.status = unhandled
		q.refuse(run, question, &r)
		return
	}
	if !q.serving.take(r.asker) {
		q.counters.dropped.Add(1)
		r.status = busy
		q.refuse(run, question, &r)
		return
	}
	go q.serve(run, from, question, f, r)
}

// refuse tells the asker that no function is called. It needs a confirmation as
// an answer does: after a lost packet, the asker would wait until its timeout.
func (q *Queries) refuse(run *running, question *question, r *reply) {
	relays := question.relays // the goroutine must not keep the payload
	select {
	case q.refusing <- struct{}{}:
	default:
		q.sendPackets(run.ctx, run, r, relays)
		return
	}
	ctx, cancel := context.WithTimeout(run.ctx, question.timeout)
	go func() {
		defer func() { <-q.refusing }()
		defer cancel()
		if q.sendAnswer(ctx, run, r, relays) != nil {
			q.counters.dropped.Add(1)
		}
	}()
}

// serve calls the function and sends its answer. Meanwhile it acknowledges the
// question.
func (q *Queries) serve(run *running, from swim.Member, question *question, f Func, r reply) {
	defer q.serving.free(r.asker)
	ctx, cancel := context.WithTimeout(run.ctx, question.timeout)
	defer cancel()
	working, stop := context.WithCancel(ctx)
	defer stop()
	go q.acknowledge(working, run, r, question.relays)
	answer, err := call(ctx, f, from, question.payload)
	stop()
	if err == nil && len(answer) > maxAnswerBytes {
		err = fmt.Errorf("answer of %d bytes is too large; the maximum is %d", len(answer), maxAnswerBytes)
	}
	r.status, r.payload = done, answer
	if err != nil {
		r.fail(err)
	}
	q.counters.served.Add(1)
	if err := q.sendAnswer(ctx, run, &r, question.relays); err != nil {
		q.counters.dropped.Add(1)
	}
}

// call calls f and turns a panic into an error.
func call(ctx context.Context, f Func, from swim.Member, payload []byte) (answer []byte, err error) {
	defer func() {
		if p := recover(); p != nil {
			answer, err = nil, fmt.Errorf("panic: %v", p)
		}
	}()
	return f(ctx, from, payload)
}

// acknowledge tells the asker that the question has arrived. It repeats that
// until working ends, since packets may be lost.
func (q *Queries) acknowledge(working context.Context, run *running, r reply, relays int) {
	r.status = received
	for wait := ackInterval; ; wait *= 2 {
		q.sendPackets(working, run, &r, relays)
		select {
		case <-working.Done():
			return
		case <-time.After(wait):
		}
	}
}

// sendPackets sends a short reply, which may be lost.
func (q *Queries) sendPackets(ctx context.Context, run *running, r *reply, relays int) {
	if r.asker == r.origin {
		q.receive(r.origin, r)
		return
	}
	payload := r.append(nil)
	for _, name := range append(run.relays(relays, r.asker), r.asker) {
		_ = run.node.SendPacket(ctx, name, payload)
	}
}

// sendAnswer sends an answer to the asker and to relays, all at the same time.
// It returns an error if none of them has confirmed it.
func (q *Queries) sendAnswer(ctx context.Context, run *running, r *reply, relays int) error {
	if r.asker == r.origin {
		q.receive(r.origin, r)
		return nil
	}
	payload := r.append(nil)
	names := append(run.relays(relays, r.asker), r.asker)
	sent := make(chan error, len(names))
	for _, name := range names {
		go func() { sent <- run.send(ctx, name, payload) }()
	}
	var problems []error
	for range names {
		if err := <-sent; err != nil {
			problems = append(problems, err)
		}
	}
	if len(problems) < len(names) {
		return nil
	}
	err := errors.Join(problems...)
	if size := new(swim.SizeError); errors.As(err, &size) {
		// Without streams, an answer has to fit into a packet. An error
		// does.
		r.fail(size)
		q.sendPackets(ctx, run, r, relays)
	}
	return err
}

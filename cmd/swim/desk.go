package main

import (
	"context"
	"crypto/rand"
	"errors"
	"net/http"
	"strings"
	"sync"
	"time"
	"unicode/utf8"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/control"
	"github.com/swim-go/swim/query"
)

const (
	// maxAnswered is the maximum number of queries that programs answer
	// through the socket, by name.
	maxAnswered = 1024
	// maxAnswerBytes is the limit of package query.
	maxAnswerBytes = 1023 << 10
)

var errAnswererGone = errors.New("the program that answers this query has closed its connection to the agent")

// desk passes questions to the programs on the socket, and their replies back.
// Package query limits the number of open ones.
type desk struct {
	mu        sync.Mutex
	answerers map[string]*answerer           // by the name of a query
	open      map[string]chan *control.Reply // by the ID of a question
}

// answerer is a program that answers some queries.
type answerer struct {
	names     []string
	questions chan *control.Question
	gone      chan struct{}
}

func newDesk() *desk {
	return &desk{answerers: make(map[string]*answerer), open: make(map[string]chan *control.Reply)}
}

// register returns the answerer for some names, none of which has one.
func (d *desk) register(names []string) (*answerer, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if len(names) == 0 {
		return nil, control.Invalid("name the queries that this program answers, as in ?name=uptime")
	}
	if len(d.answerers)+len(names) > maxAnswered {
		return nil, control.Busy("programs may answer up to %d queries; use fewer names", maxAnswered)
	}
	for _, name := range names {
		switch {
		case name == "" || len(name) > control.MaxQueryNameBytes || !utf8.ValidString(name) || strings.HasPrefix(name, "swim/"):
			return nil, control.Invalid("name=%q is not 1 to %d bytes of text that does not begin with swim/", name, control.MaxQueryNameBytes)
		case d.answerers[name] != nil:
			return nil, control.Errorf(http.StatusConflict, "another program answers %q at this agent; end it, or choose another name", name)
		}
	}
	a := &answerer{names, make(chan *control.Question), make(chan struct{})}
	for _, name := range names {
		d.answerers[name] = a
	}
	return a, nil
}

// unregister frees the names of a, and fails its open questions.
func (d *desk) unregister(a *answerer) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, name := range a.names {
		delete(d.answerers, name)
	}
	close(a.gone)
}

// find returns the function that asks the answerer of a name, or nil.
func (d *desk) find(name string) query.Func {
	d.mu.Lock()
	defer d.mu.Unlock()
	a := d.answerers[name]
	if a == nil {
		return nil
	}
	return func(ctx context.Context, from swim.Member, payload []byte) ([]byte, error) {
		deadline, _ := ctx.Deadline()
		// The ID is random, so that a late reply fits no question of the
		// next agent.
		return d.ask(ctx, a, &control.Question{
			ID: rand.Text(), From: from.Name, Name: name, Payload: control.NewPayload(payload), Timeout: time.Until(deadline),
		})
	}
}

func (d *desk) ask(ctx context.Context, a *answerer, q *control.Question) ([]byte, error) {
	replies := make(chan *control.Reply, 1)
	d.mu.Lock()
	d.open[q.ID] = replies
	d.mu.Unlock()
	var err error
	for questions := a.questions; err == nil; {
		select {
		case questions <- q:
			questions = nil
		case r := <-replies:
			return answerOf(r)
		case <-a.gone:
			err = errAnswererGone
		case <-ctx.Done():
			err = errors.New("the program that answers this query did not reply in time")
		}
	}
	if d.take(q.ID) == nil { // a reply has been accepted meanwhile
		return answerOf(<-replies)
	}
	return nil, err
}

func answerOf(r *control.Reply) ([]byte, error) {
	if r.Error != "" {
		return nil, errors.New(r.Error)
	}
	return r.Bytes(), nil
}

// take ends a question. It returns nil if that has ended before.
func (d *desk) take(id string) chan<- *control.Reply {
	d.mu.Lock()
	defer d.mu.Unlock()
	replies := d.open[id]
	delete(d.open, id)
	return replies
}

// reply passes a reply to its question.
func (d *desk) reply(_ context.Context, r *control.Reply) (none struct{}, err error) {
	if r.Len() > maxAnswerBytes {
		return none, control.Invalid("the answer has %d bytes; the maximum is %d", r.Len(), maxAnswerBytes)
	}
	replies := d.take(r.ID)
	if replies == nil {
		return none, control.Errorf(http.StatusNotFound, "no question with the id %.64q is open: it was answered, or its time has passed", r.ID)
	}
	replies <- r
	return none, nil
}

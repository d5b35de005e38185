package query

import (
	"cmp"
	"context"
	"slices"
	"sync"

	"github.com/swim-go/swim"
)

// asking is a question of this node, with the answers that have arrived.
type asking struct {
	counters *counters
	wake     chan struct{} // has a token if there is news for the reader
	cancel   context.CancelFunc
	relayed  bool // other members may pass answers on

	mu          sync.Mutex
	members     map[string]*asked
	waiting     int      // the number of members that have not answered
	unread      []Answer // in the order of their arrival
	unreadBytes int      // of their payloads
}

// asked is a member that was asked.
type asked struct {
	member             swim.Member
	received, answered bool
}

// expect registers the selected members, and reports whether this node is among
// them, and whether others are. a.mu is locked.
func (a *asking) expect(live []swim.Member, self string, s *selection) (toSelf, toOthers bool) {
	a.members = make(map[string]*asked)
	for _, m := range live {
		if s.has(m) {
			a.members[m.Name] = &asked{member: m}
			toSelf, toOthers = toSelf || m.Name == self, toOthers || m.Name != self
		}
	}
	a.waiting = len(a.members)
	names := slices.Clone(s.names)
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		if !slices.ContainsFunc(live, func(m swim.Member) bool { return m.Name == name }) {
			a.counters.unanswered.Add(1)
			a.unread = append(a.unread, Answer{From: swim.Member{Name: name}, Err: errUnknown})
		}
	}
	if a.waiting == 0 {
		a.cancel()
	}
	return toSelf, toOthers
}

// answers yields the answers until each member has one.
func (a *asking) answers(yield func(Answer) bool) {
	defer a.cancel()
	for {
		answer, ok := a.next()
		if !ok || !yield(answer) {
			return
		}
	}
}

// next waits for an answer. It returns false after the last one.
func (a *asking) next() (Answer, bool) {
	for {
		a.mu.Lock()
		if len(a.unread) > 0 {
			answer := a.unread[0]
			a.unread[0] = Answer{} // frees the payload
			a.unread = a.unread[1:]
			a.unreadBytes -= len(answer.Payload)
			a.mu.Unlock()
			return answer, true
		}
		waiting := a.waiting
		a.mu.Unlock()
		if waiting == 0 {
			return Answer{}, false
		}
		<-a.wake
	}
}

// finish gives the reader the answer of a member. a.mu is locked.
func (a *asking) finish(from *asked, answer Answer) {
	from.answered, answer.From = true, from.member
	a.waiting--
	a.unread = append(a.unread, answer)
	a.unreadBytes += len(answer.Payload)
	select {
	case a.wake <- struct{}{}:
	default:
	}
	if a.waiting == 0 {
		a.cancel()
	}
}

// fail gives the reader an error in place of the answer of a member. a.mu is
// locked.
func (a *asking) fail(from *asked, err error) {
	a.counters.unanswered.Add(1)
	a.finish(from, Answer{Err: err})
}

// received notes that a member has received the question.
func (a *asking) received(name string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if from := a.members[name]; from != nil {
		from.received = true
	}
}

// answer accepts the answer of a member. It returns false if the member was not
// asked, or if there is no memory for the answer. Relays repeat answers, so a
// second one is ignored.
func (a *asking) answer(r *reply) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	from := a.members[r.origin]
	switch {
	case from == nil:
		return false
	case from.answered:
		return true
	case r.retagged():
		a.fail(from, errRetagged)
		return true
	case a.unreadBytes+len(r.payload) > maxUnreadBytes:
		a.fail(from, errUnread)
		return false
	}
	switch r.status {
	case unhandled:
		a.fail(from, ErrUnhandled)
	case busy:
		a.fail(from, errBusy)
	case done:
		a.counters.answered.Add(1)
		a.finish(from, Answer{Payload: r.payload})
	default:
		a.counters.answered.Add(1)
		a.finish(from, Answer{Err: &RemoteError{string(r.payload)}})
	}
	return true
}

// changed stops waiting for a member that no longer runs, or runs as another
// process. An event can be older than the question, so the present state of the
// member has to agree with it. That state alone would end the question too
// soon, while the last answer of the member still waits for its callback.
func (a *asking) changed(event, present swim.Member) {
	a.mu.Lock()
	defer a.mu.Unlock()
	from := a.members[event.Name]
	if from != nil && !from.answered && !from.runsAs(event) && !from.runsAs(present) {
		a.fail(from, errGone)
	}
}

// runsAs reports whether m is the process that was asked, and live.
func (a *asked) runsAs(m swim.Member) bool {
	return m.Epoch == a.member.Epoch && (m.State == swim.Alive || m.State == swim.Suspect)
}

// expire stops waiting for all members, in the order of their names.
func (a *asking) expire() {
	a.mu.Lock()
	defer a.mu.Unlock()
	var missing []*asked
	for _, from := range a.members {
		if !from.answered {
			missing = append(missing, from)
		}
	}
	slices.SortFunc(missing, func(a, b *asked) int { return cmp.Compare(a.member.Name, b.member.Name) })
	for _, from := range missing {
		if from.received {
			a.fail(from, errNotInTime)
		} else {
			a.fail(from, errNotReceived)
		}
	}
}

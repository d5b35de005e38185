package node

import (
	"context"
	"time"

	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/node/cause"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// answer is the result of a request that a caller waits for: the name of the
// member that has responded, or an error.
type answer struct {
	by   string
	took time.Duration // the round-trip time, if it was measured
	err  error
	// problem is that of the waiter.
	problem error
	// welcome is set in the response to a knock; see protocol.Welcome.
	welcome bool
}

// waiter is a caller that waits for an answer, until its context ends.
type waiter struct {
	ctx     context.Context
	ended   chan<- answer // has room for it
	knocked func(answer)  // replaces ctx and ended for a knock; must not block
	// problem is the error of the last stream, while the request goes on.
	problem error
	// For a message to a member: its name, the payload, and the number of
	// streams that a firewall may have dropped.
	to      string
	payload []byte
	blocked int
	// dialTime is the maximum time to open the stream, if it is not 0.
	dialTime time.Duration
}

// waiters has the callers that wait, by the number of the request. The lock
// guards it.
type waiters map[uint32]waiter

func (ws waiters) add(seq uint32, w waiter) { ws[seq] = w }

// remove ends the wait for a request without an answer, and returns its waiter.
func (ws waiters) remove(seq uint32) waiter {
	w := ws[seq]
	delete(ws, seq)
	return w
}

// answer ends the wait for a request, if there is one.
func (ws waiters) answer(seq uint32, a answer) {
	if w := ws.remove(seq); w.knocked != nil {
		w.knocked(a)
	} else if w.ended != nil {
		w.ended <- a
	}
}

// noteProblem records that a stream of a request has failed, and returns its
// waiter if there is one.
func (ws waiters) noteProblem(seq uint32, err error) (waiter, bool) {
	w, ok := ws[seq]
	if ok {
		if w.problem = err; cause.IsBlocked(err) {
			w.blocked++
		}
		ws[seq] = w
	}
	return w, ok
}

// joined ends the wait for an exchange of member lists with a member. The caller
// exchanges the states of the users, or this node if the caller has gone.
func (n *Node) joined(e *step.Event) {
	if _, waits := n.waiters[e.Seq]; waits {
		n.waiters.answer(e.Seq, answer{by: e.By})
	} else if m, ok := n.directory.Member(e.By); ok {
		n.states.begin(m, true)
	}
}

// answerSized ends the wait for a ping of PingSizes, if an ack is for one.
func (ws waiters) answerSized(ack *wire.Message) {
	if ack.Seq >= protocol.FirstSizedSeq && ws[ack.Seq].to == ack.Sender.Name {
		ws.answer(ack.Seq, answer{})
	}
}

// await waits for the answer to a request of the Machine. If ctx ends first,
// giveUp tells the Machine.
func (n *Node) await(ctx context.Context, seq uint32, ended <-chan answer, giveUp func(*core.Machine, time.Duration, uint32)) answer {
	select {
	case a := <-ended:
		return a
	case <-n.Closing:
		return answer{err: cause.ErrClosed}
	case <-ctx.Done():
	}
	var problem error
	_ = n.do(context.Background(), func(now time.Duration) {
		problem = n.waiters.remove(seq).problem
		giveUp(n.machine, now, seq)
		n.flush(nil)
	})
	select {
	case a := <-ended: // it came meanwhile
		return a
	default:
		return answer{err: ctx.Err(), problem: problem}
	}
}

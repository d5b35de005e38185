package node

import (
	"context"
	"time"

	"github.com/swim-go/swim/internal/core"
)

// answer is the result of a request that a caller waits for: the name of the
// member that has responded, or an error.
type answer struct {
	by   string
	took time.Duration // the round-trip time, if it was measured
	err  error
	// problem is that of the waiter.
	problem error
}

// waiter is a caller that waits for an answer, until its context ends.
type waiter struct {
	ctx   context.Context // nil if the request is a Knock
	ended chan<- answer   // has room for it
	// problem is the error of the last stream, while the request goes on.
	problem error
	// For a message to a member: its name, whether the message fits into no
	// packet, and the number of streams that a firewall may have dropped.
	to      string
	long    bool
	blocked int
	// dialTime is the maximum time to open the stream, if it is not 0.
	dialTime time.Duration
}

// joined ends the wait for an exchange of member lists with a member. The caller
// exchanges the states of the users, or this node if the caller has gone.
func (n *Node) joined(e *core.Event) {
	if _, waits := n.answers[e.Seq]; waits {
		n.answer(e.Seq, answer{by: e.By})
	} else if m, ok := n.directory.Member(e.By); ok {
		n.states.begin(m, true)
	}
}

// answer ends the wait for a request. The loop calls it.
func (n *Node) answer(seq uint32, a answer) {
	if w, ok := n.answers[seq]; ok {
		delete(n.answers, seq)
		w.ended <- a
	}
}

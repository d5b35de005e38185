// Package standing answers the question: does the cluster count this node as a
// member, and if not, why not? swim.Node.Ready, swim.Node.Majority and the
// doctor all read that answer.
//
// The local list cannot tell, because members also ack the pings of a node that
// they have declared failed, replaced or forgotten. So a node that has a reason
// for doubt asks them; see rollcall.go (majority-needs-standing).
//
// Invariants:
//   - It changes no member, and raises no suspicion.
//   - Without a reason for doubt, it sends nothing.
package standing

import (
	"time"

	"github.com/swim-go/swim/internal/core/health"
	"github.com/swim-go/swim/internal/core/member"
	"github.com/swim-go/swim/internal/core/params"
	"github.com/swim-go/swim/internal/core/partition"
	"github.com/swim-go/swim/internal/core/refute"
	"github.com/swim-go/swim/internal/core/route"
	"github.com/swim-go/swim/internal/core/send"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/core/view"
)

// Reason says why the cluster does not count this node.
type Reason uint8

const (
	Counted  Reason = iota // it does, or this node is the whole cluster
	Left                   // this node has left
	Replaced               // the members follow a later process with its name
	Isolated               // no member answers, although some may run
	Delayed                // it was declared failed, and withholds its refutation
	Rejected               // the members answer, but at least half do not list it
	Unheard                // no member has answered since its start, or a long pause
)

// Standing is the place of this node in its cluster.
type Standing struct {
	Reason Reason
	// Support is the number of alive members that count this node, itself
	// included.
	Support int
	// Silence is the time since the last answer of a member.
	Silence time.Duration
}

// Tracker tracks the standing of this node.
type Tracker struct {
	*step.Env
	table     *member.Table
	out       *step.Outbox
	health    *health.Local
	router    *route.Router
	refuter   *refute.Refuter
	view      *view.View
	send      *send.Sender
	partition *partition.Tracker

	call  rollCall
	stale bool // no member has been seen alive since a long pause
}

// New returns the Tracker of a node without doubts.
func New(
	e *step.Env, t *member.Table, out *step.Outbox, h *health.Local, rt *route.Router,
	r *refute.Refuter, v *view.View, sn *send.Sender, contact *partition.Tracker,
) Tracker {
	return Tracker{
		Env: e, table: t, out: out, health: h, router: rt, refuter: r, view: v, send: sn, partition: contact,
		call: rollCall{next: step.NoDeadline},
	}
}

// NoteLongPause records a pause in which the members may have dropped this node.
func (t *Tracker) NoteLongPause() { t.stale = true }

// At returns the standing at a time since the last input.
func (t *Tracker) At(now time.Duration) Standing {
	s := Standing{Silence: t.health.Unanswered() + max(now-t.Now(), 0)}
	// The event step.Isolated only follows with the next probe.
	silent := t.health.Isolated() || s.Silence > params.IsolationPeriods*t.ProbeInterval
	alive, denying := 1+t.table.NumSeenAlive(), t.numAliveDenying()
	switch {
	case !t.table.SelfLive():
		s.Reason = Left
	case t.refuter.Yields(), t.refuter.Replaced() && denying > 0:
		s.Reason = Replaced
	case silent && t.mayHavePeers():
		s.Reason = Isolated
	case t.refuter.Waiting():
		s.Reason, s.Support = Delayed, 1
	case 2*denying >= alive:
		s.Reason = Rejected
	case alive > 1 && !t.partition.HadContact(), alive == 1 && t.stale && t.mayHavePeers():
		s.Reason, s.Support = Unheard, 1
	default:
		s.Support = alive - denying
	}
	return s
}

// mayHavePeers reports whether another member may still run. The rows of a node
// that has given up its members stay live, also if their processes have provably
// ended or the user has dismissed them.
func (t *Tracker) mayHavePeers() bool {
	if t.table.Peers() == 0 {
		return t.NoReconnects && t.health.Isolated() // it has only forgotten them
	}
	for ref := range t.table.Refs() {
		ended := t.table.LocallyFailed(ref) && (t.table.Row(ref).Refuses() || t.view.Forced(ref))
		if t.table.Peer(ref) && !ended {
			return true
		}
	}
	return false
}

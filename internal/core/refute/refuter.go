package refute

import (
	"cmp"
	"time"

	"github.com/swim-go/swim/internal/core/gossip"
	"github.com/swim-go/swim/internal/core/health"
	"github.com/swim-go/swim/internal/core/member"
	"github.com/swim-go/swim/internal/core/route"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/wire"
)

// Refuter answers the question: may this node say that it lives? Usually it
// refutes an accusation at once.
type Refuter struct {
	*step.Env
	table  *member.Table
	out    *step.Outbox
	health *health.Local
	router *route.Router
	gossip *gossip.Gossip

	told        told
	declaration declaration
	conflict    conflict
	replacement replacement
	reminder    reminder
	damping     damping
	reach       reach
	move        move
	requests    requests
	epochSeq    uint32 // the first request number of this epoch
	withheld    bool   // a change of the local member is not gossiped yet
}

// New returns a Refuter for the local member of t.
func New(
	e *step.Env, t *member.Table, out *step.Outbox, h *health.Local, rt *route.Router,
	g *gossip.Gossip,
) Refuter {
	return Refuter{
		Env: e, table: t, out: out, health: h, router: rt, gossip: g,
		epochSeq: e.Requests.Last(),
	}
}

// told is what the message in hand has said about this node.
type told struct {
	anything bool
	wrong    bool // the response corrects it
	accused  bool // this node is suspect or has failed
}

// Begin starts another input.
func (r *Refuter) Begin() { r.told = told{} }

// NoteMessage learns from a message of another node, before its updates apply.
func (r *Refuter) NoteMessage(from step.Path, msg *wire.Message) {
	r.announceWithheld()
	r.noteReached(from, msg)
	r.noteResponse(msg)
}

// Tick takes the name back, ends flap damping, advances the address check and
// repeats the report of a name conflict, as far as each is due.
func (r *Refuter) Tick() {
	r.reclaimName()
	r.endDamping()
	r.advanceCheck()
	r.remindOfConflict()
}

// Deadline returns the time at which Tick next has to run.
func (r *Refuter) Deadline() time.Duration {
	return min(r.damping.deadline(), r.reach.deadline(), r.replacement.deadline())
}

// Update returns the update with which this node describes itself.
func (r *Refuter) Update() wire.Update {
	u := r.table.Update(wire.Self, r.Now())
	if r.IsOut() {
		u.State, u.Incarnation, u.Age = wire.Failed, r.damping.incarnation, member.Age(r.Now()-r.damping.declaredAt)
	}
	return u
}

// identity returns the latest identity of the local member. While a refutation
// waits, the table still has the one that was announced.
func (r *Refuter) identity() member.Identity {
	identity := *cmp.Or(r.damping.identity, r.table.Self().Identity())
	identity.Epoch = r.table.Epoch()
	return identity
}

// ToldWrong reports whether the response has to correct the message in hand.
func (r *Refuter) ToldWrong() bool { return r.told.wrong }

// ToldAnything reports whether the message in hand has an update about this node.
func (r *Refuter) ToldAnything() bool { return r.told.anything }

// Unreached reports whether members do not reach the announced address.
func (r *Refuter) Unreached() bool { return r.reach.unreached }

// Reached reports whether a message has ever arrived at that address.
func (r *Refuter) Reached() bool { return r.reach.proven }

// Waiting reports whether a refutation is waiting.
func (r *Refuter) Waiting() bool { return r.damping.waiting }

// LastConflict returns the last other process with the local name.
func (r *Refuter) LastConflict() step.Namesake {
	return step.Namesake{Addr: r.reminder.addr, SeenAt: r.reminder.seenAt, Ended: r.reminder.ended}
}

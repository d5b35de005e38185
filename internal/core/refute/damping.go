package refute

import (
	"time"

	"github.com/swim-go/swim/internal/core/member"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// damping delays the return of a member that is declared failed repeatedly.
// Without it, a node that receives nothing for 20 s of every 40 s would refute
// each time, and all members would see it fail and return without end. The
// first refutation is immediate. The second within a short time waits for
// ReturnDelay, and each further one doubles that. The delay starts again with
// each new problem. The member itself waits, so the others need no record of
// it, and its operator can end the delay by a restart.
type damping struct {
	failures    int           // recent ones
	last        time.Duration // time of the last failure declaration
	waiting     bool          // a refutation is pending until returnAt
	incarnation uint32        // the incarnation to refute
	accuser     string        // the member that sent the last declaration
	delay       time.Duration
	returnAt    time.Duration    // 0 while there is no delay
	identity    *member.Identity // a change that waits with the refutation, or nil

	// Failures do not count until excusedUntil, because the process was
	// stopped. It usually refutes a suspicion in its socket first, which makes
	// the declaration stale. Its return must not depend on whether a stream
	// overtakes that packet.
	excusedUntil time.Duration

	// unreached reports that the refutation waits until this node is reached at
	// its announced address; see reach. declared reports that it has been
	// declared failed meanwhile, and declaredAt when.
	unreached, declared bool
	declaredAt          time.Duration
}

const (
	// forgiveAfter is the time after which one failure no longer counts.
	forgiveAfter = 5 * time.Minute
	// maxDelayDoublings limits the delay to 16 times ReturnDelay.
	maxDelayDoublings = 4
	// returnedPeriods is the number of periods for which a member that has
	// returned may still send failure declarations from before.
	returnedPeriods = 60
	// healthyPeriods is the maximum number of periods without a packet at the
	// end of the delay.
	healthyPeriods = 3
)

func (p *damping) deadline() time.Duration {
	if !p.waiting || p.unreached {
		return step.NoDeadline
	}
	return p.returnAt
}

// delaysRefutation reports whether the refutation of an update has to wait.
func (r *Refuter) delaysRefutation(u *wire.Update) bool {
	p := &r.damping
	if r.ReturnDelay <= 0 || r.table.Peers() <= 1 { // of two members, one that returns is not too many
		return false
	}
	if u.State != wire.Failed {
		// The refutation of a suspicion of the same incarnation would refute
		// the failure too.
		return p.waiting && u.Incarnation <= p.incarnation
	}
	if p.waiting { // the same failure from another member
		p.incarnation, p.accuser = max(p.incarnation, u.Incarnation), r.table.KeepName(r.In.Sender)
		return true
	}
	if r.Now() < p.excusedUntil || r.lost(u.From) || r.lost(r.In.Sender) || !r.startDelay() {
		return false
	}
	p.waiting, p.incarnation, p.accuser = true, u.Incarnation, r.table.KeepName(r.In.Sender)
	return true
}

// lost reports whether this node and a member have lost each other. Then the
// network was cut between the two, and neither is the problem. If this node
// waited, the members on its own side would hear of the failure, and declare it
// failed as well.
func (r *Refuter) lost(name string) bool {
	return r.table.FailedSince(name, r.Now()-returnedPeriods*r.ProbeInterval)
}

// NotePause records that this process was stopped until now.
func (r *Refuter) NotePause(pause time.Duration) {
	if pause >= r.ProbeTimeout {
		r.damping.excusedUntil = r.Now() + r.ProbeInterval
	}
}

// NoteUnheard records a probe in which this node heard nothing: it still has a
// problem.
func (r *Refuter) NoteUnheard() { r.damping.extend(r.Now()) }

// startDelay counts a failure. It starts the delay of the refutation and
// returns true, unless the failure is the only recent one.
func (r *Refuter) startDelay() bool {
	p := &r.damping
	p.failures -= min(p.failures, int((r.Now()-p.last)/forgiveAfter))
	p.failures++
	p.last = r.Now()
	if p.failures == 1 {
		return false
	}
	p.delay = r.ReturnDelay << min(p.failures-2, maxDelayDoublings)
	p.returnAt = r.Now() + p.delay
	r.out.Event(step.Event{Kind: step.Barred, Count: int((p.delay + time.Second - 1) / time.Second)})
	return true
}

// withholdRefutation notes a suspicion or a failure declaration while no member
// reaches this node at its announced address.
func (r *Refuter) withholdRefutation(u *wire.Update) {
	p := &r.damping
	if u.State == wire.Failed && !p.declared {
		p.declared, p.declaredAt = true, r.Now()
	}
	p.incarnation, p.accuser = max(p.incarnation, u.Incarnation), r.table.KeepName(r.In.Sender)
	if !p.unreached {
		p.waiting, p.unreached = true, true
		r.checkAsSuspect()
	}
}

// releaseRefutation refutes what was withheld, because this node was reached at
// its announced address. If that has changed often, it waits again. A delay that
// had begun before goes on: where many packets are lost, the address seems to
// change more often than the longest delay ends.
func (r *Refuter) releaseRefutation() {
	p := &r.damping
	if !p.unreached {
		return
	}
	declared := p.declared
	p.unreached, p.declared = false, false
	if p.returnAt > 0 {
		return
	}
	if !declared || r.ReturnDelay <= 0 || r.table.Peers() <= 1 || !r.startDelay() {
		r.refutePending()
	}
}

// admitSuspicion confirms a suspicion of this node, because no member reaches it
// at its announced address. The only other member needs that to declare it
// failed: it hears this node, and cannot know that its suspicion has arrived.
func (r *Refuter) admitSuspicion() {
	if p := &r.damping; p.unreached && !p.declared {
		u := wire.Update{Member: r.table.Member(wire.Self), From: r.Cfg.Name}
		u.State, u.Incarnation = wire.Suspect, p.incarnation
		r.gossip.Disseminate(u)
	}
}

// IsOut reports whether this node was declared failed and does not refute it,
// because no member reaches it at its announced address. It then describes
// itself as failed: the others may have forgotten it, and would list it again.
func (r *Refuter) IsOut() bool {
	return r.damping.unreached && r.damping.declared && r.table.Self().State() == wire.Alive
}

// extend starts the delay again, because there is still a problem.
func (p *damping) extend(now time.Duration) {
	if p.returnAt > 0 && !p.unreached {
		p.returnAt = now + p.delay
	}
}

// endDamping refutes the failure at the end of the delay.
func (r *Refuter) endDamping() {
	p := &r.damping
	if !p.waiting || p.unreached || r.Now() < p.returnAt {
		return
	}
	if r.Now()-r.health.LastHeard() > healthyPeriods*r.ProbeInterval {
		p.extend(r.Now())
		return
	}
	r.refutePending()
}

// refutePending sends the pending refutation. The last accuser gets it
// directly, because it may be among no live members that this node knows.
func (r *Refuter) refutePending() {
	p := &r.damping
	if r.table.Self().State() == wire.Left {
		p.waiting, p.returnAt = false, 0
		return
	}
	r.refuteAbove(p.incarnation, r.table.Member(wire.Self))
	if ref, ok := r.table.Find(p.accuser); ok && ref != wire.Self {
		r.out.AddUpdate(r.out.NewPacketFor(ref, protocol.Gossip), r.Update())
	}
}

// endWait ends the delay, because a refutation is about to tell the others that
// this node lives. It has to have the changes that have waited.
func (r *Refuter) endWait() {
	p := &r.damping
	if p.unreached { // the node still describes itself as before; see Update
		return
	}
	if p.identity != nil {
		r.table.SetSelf(r.table.KeepIdentity(r.identity()), r.table.Self().Incarnation())
	}
	if p.waiting { // the members learn only now that the failure is over
		r.declaration.at = r.Now()
	}
	p.waiting, p.returnAt, p.identity = false, 0, nil
}

// ClearDamping ends flap damping and forgets all failures. It does not make
// this node reachable.
func (r *Refuter) ClearDamping() {
	if r.damping.unreached {
		r.damping.failures, r.damping.returnAt = 0, 0
		return
	}
	if r.damping.waiting {
		r.refutePending()
	}
	r.damping = damping{}
}

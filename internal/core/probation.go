package core

import (
	"time"

	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// probation delays the return of a member that is declared failed repeatedly.
// Without it, a node that receives nothing for 20 s of every 40 s would refute
// each time, and all members would see it fail and return without end. The
// first refutation is immediate. Each further one within a short time takes
// twice as long, and the delay starts again with each new problem. The member
// itself waits, so the others need no record of it, and its operator can end
// the delay by a restart.
type probation struct {
	verdicts    int           // recent ones
	last        time.Duration // time of the last verdict
	waiting     bool          // a refutation is pending until returnAt
	incarnation uint32        // the incarnation to refute
	accuser     string        // the member that sent the last verdict
	delay       time.Duration
	returnAt    time.Duration // 0 while there is no delay
	identity    *Identity     // changed during the probation, to be announced at its end

	// Verdicts do not count until excusedUntil, because the process was stopped.
	// It usually refutes a suspicion in its socket first, which makes the verdict
	// stale. Its return must not depend on whether a stream overtakes that packet.
	excusedUntil time.Duration

	// unreached reports that the refutation waits until this node is reached at
	// its announced address; see reach. declared reports that it has been
	// declared failed meanwhile, and declaredAt when.
	unreached, declared bool
	declaredAt          time.Duration
}

const (
	// forgiveAfter is the time after which one verdict no longer counts.
	forgiveAfter = 5 * time.Minute
	// maxDelayDoublings limits the delay to 16 times ReturnDelay.
	maxDelayDoublings = 4
	// returnedPeriods is the number of periods for which a member that has
	// returned may still send verdicts from before.
	returnedPeriods = 60
	// healthyPeriods is the maximum number of periods without a packet at the
	// end of the delay.
	healthyPeriods = 3
)

func (p *probation) deadline() time.Duration {
	if !p.waiting || p.unreached {
		return noDeadline
	}
	return p.returnAt
}

// delaysRefutation reports whether the refutation of an update has to wait.
func (m *Machine) delaysRefutation(u *wire.Update) bool {
	p := &m.probation
	if m.ReturnDelay <= 0 || m.table.peers() <= 1 { // of two members, one that returns is not too many
		return false
	}
	if u.State != wire.Failed {
		// The refutation of a suspicion of the same incarnation would
		// refute the verdict too.
		return p.waiting && u.Incarnation <= p.incarnation
	}
	if p.waiting { // the same verdict from another member
		p.incarnation, p.accuser = max(p.incarnation, u.Incarnation), m.table.keepName(m.in.sender)
		return true
	}
	if m.now < p.excusedUntil || m.lost(u.From) || m.lost(m.in.sender) || !m.startDelay() {
		return false
	}
	p.waiting, p.incarnation, p.accuser = true, u.Incarnation, m.table.keepName(m.in.sender)
	return true
}

// lost reports whether this node and a member have lost each other. Then the
// network was cut between the two, and neither is the problem. If this node
// waited, the members on its own side would hear of the verdict, and declare it
// failed as well.
func (m *Machine) lost(name string) bool {
	return m.table.failedSince(name, m.now-returnedPeriods*m.ProbeInterval)
}

// startDelay counts a verdict. It starts the delay of the refutation and returns
// true, unless the verdict is the only recent one.
func (m *Machine) startDelay() bool {
	p := &m.probation
	p.verdicts -= min(p.verdicts, int((m.now-p.last)/forgiveAfter))
	p.verdicts++
	p.last = m.now
	if p.verdicts == 1 {
		return false
	}
	p.delay = m.ReturnDelay << min(p.verdicts-2, maxDelayDoublings)
	p.returnAt = m.now + p.delay
	m.out.event(Event{Kind: Barred, Count: int((p.delay + time.Second - 1) / time.Second)})
	return true
}

// withholdRefutation notes a suspicion or a verdict while no member reaches this
// node at its announced address.
func (m *Machine) withholdRefutation(u *wire.Update) {
	p := &m.probation
	if u.State == wire.Failed && !p.declared {
		p.declared, p.declaredAt = true, m.now
	}
	p.incarnation, p.accuser = max(p.incarnation, u.Incarnation), m.table.keepName(m.in.sender)
	if !p.unreached {
		p.waiting, p.unreached = true, true
		m.startCheck("", witnessTries)
	}
}

// releaseRefutation refutes what was withheld, because this node was reached at
// its announced address. If that has changed often, it waits again. A delay that
// had begun before goes on: where many packets are lost, the address seems to
// change more often than the longest delay ends.
func (m *Machine) releaseRefutation() {
	p := &m.probation
	if !p.unreached {
		return
	}
	declared := p.declared
	p.unreached, p.declared = false, false
	if p.returnAt > 0 {
		return
	}
	if !declared || m.ReturnDelay <= 0 || m.table.peers() <= 1 || !m.startDelay() {
		m.refuteVerdict()
	}
}

// admitSuspicion confirms a suspicion of this node, because no member reaches it
// at its announced address. The only other member needs that to declare it
// failed: it hears this node, and cannot know that its suspicion has arrived.
func (m *Machine) admitSuspicion() {
	if p := &m.probation; p.unreached && !p.declared {
		u := wire.Update{Member: m.Local(), From: m.cfg.Name}
		u.State, u.Incarnation = wire.Suspect, p.incarnation
		m.gossip.disseminate(u)
	}
}

// isOut reports whether this node was declared failed and does not refute it,
// because no member reaches it at its announced address. It then describes
// itself as failed: the others may have forgotten it, and would list it again.
func (m *Machine) isOut() bool {
	return m.probation.unreached && m.probation.declared && m.table.self().state == wire.Alive
}

// extend starts the delay again, because there is still a problem.
func (p *probation) extend(now time.Duration) {
	if p.returnAt > 0 && !p.unreached {
		p.returnAt = now + p.delay
	}
}

// endProbation refutes the verdict at the end of the delay.
func (m *Machine) endProbation() {
	p := &m.probation
	if !p.waiting || p.unreached || m.now < p.returnAt {
		return
	}
	if m.now-m.health.LastHeard() > healthyPeriods*m.ProbeInterval {
		p.extend(m.now)
		return
	}
	m.refuteVerdict()
}

// refuteVerdict sends the pending refutation. The last accuser gets it
// directly, because it may be among no live members that this node knows.
func (m *Machine) refuteVerdict() {
	p := &m.probation
	p.waiting, p.returnAt = false, 0
	if m.table.self().state == wire.Left {
		return
	}
	before := m.Local()
	if p.identity != nil {
		identity := *p.identity
		identity.Epoch = m.table.epoch()
		m.table.setSelf(m.table.keepIdentity(identity), before.Incarnation)
		p.identity = nil
	}
	m.refuteAbove(p.incarnation, before)
	if ref, ok := m.table.find(p.accuser); ok && ref != wire.Self {
		m.out.addUpdate(m.out.newPacketFor(ref, protocol.Gossip), m.claim(wire.Self))
	}
}

// OnProbation reports whether this node is declared failed and waits before it
// refutes that.
func (m *Machine) OnProbation() bool { return m.probation.waiting }

// clearProbation ends the probation and forgets all verdicts. It does not make
// this node reachable.
func (m *Machine) clearProbation() {
	if m.probation.unreached {
		m.probation.verdicts, m.probation.returnAt = 0, 0
		return
	}
	if m.probation.waiting {
		m.refuteVerdict()
	}
	m.probation = probation{}
}

package core

import (
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// changeIdentity changes the local identity and increases the incarnation.
// During a probation, the change is announced at its end.
func (r *refutation) changeIdentity(alter func(*Identity)) {
	before := r.table.member(wire.Self)
	if before.State == wire.Left {
		return
	}
	identity := r.identity()
	alter(&identity)
	if r.probation.waiting {
		r.probation.identity = r.table.keepIdentity(identity)
		return
	}
	r.nextIncarnation(r.table.keepIdentity(identity))
	// The new incarnation would refute suspicions that this node does not hear. A
	// new address or token may be what ends that.
	if r.table.peers() > 0 && r.health.Silence() > deafPeriods*r.ProbeInterval && identity.Addr == before.Addr && identity.Token == before.Token {
		r.withheld = true
		r.out.event(Event{Kind: LocalChanged, Before: before, After: r.table.member(wire.Self), Reason: protocol.Announced})
		return
	}
	r.announce(before)
}

// deafPeriods is the number of periods without a message after which changes
// wait for one.
const deafPeriods = 2

// announceWithheld gossips the changes that have waited for a message.
func (r *refutation) announceWithheld() {
	if r.withheld {
		r.withheld = false
		r.gossip.disseminate(r.claim())
	}
}

// nextIncarnation gives the local member an identity and the next incarnation.
func (r *refutation) nextIncarnation(identity *Identity) {
	r.table.setSelf(identity, r.table.self().incarnation+1)
	if r.table.self().incarnation >= maxIncarnation {
		r.startEpoch(identity.Epoch + 1)
	}
}

// setAddr changes the local address, and checks the new one. A refutation that
// waited because the old one was not reached is sent now.
func (r *refutation) setAddr(addr string) {
	if r.identity().Addr == addr {
		return
	}
	r.changeIdentity(func(identity *Identity) { identity.Addr = addr })
	r.stopCheck()
	if r.probation.unreached {
		r.probation.unreached, r.probation.declared = false, false
		r.refuteVerdict()
	}
	if r.table.peers() > 0 && r.table.self().state == wire.Alive {
		r.startCheck("", checkTries)
	}
}

// leave announces the departure of the local member.
func (r *refutation) leave() {
	before := r.table.member(wire.Self)
	r.nextIncarnation(r.table.self().identity)
	r.table.leave(r.now)
	r.stopCheck()
	r.announce(before)
}

// announce reports a change that the local member has made, and gossips it.
func (r *refutation) announce(before wire.Member) {
	r.out.event(Event{Kind: LocalChanged, Before: before, After: r.table.member(wire.Self), Reason: protocol.Announced})
	r.gossip.disseminate(r.claim())
}

package core

import (
	"strings"
	"time"

	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// applyClaimAboutSelf applies an update about the local member. Only the member
// itself increases its incarnation, and only to respond (SWIM 4.2).
func (m *Machine) applyClaimAboutSelf(u *wire.Update) {
	m.in.aboutUs = true
	self := m.Local()
	m.noteVerdict(u)
	if self.State == wire.Left || !wire.Supersedes(&u.Member, &self) {
		m.stats.ClaimsStale++
		// The sender has missed the refutation, and gossip may no
		// longer carry it.
		if u.State != wire.Alive && wire.Supersedes(&self, &u.Member) {
			m.in.wrongAboutUs = true
		}
		return
	}
	m.in.accused = u.State == wire.Suspect || u.State == wire.Failed
	elsewhere := protocol.Live(u.State) && u.Addr != self.Addr
	switch {
	case elsewhere && (u.Epoch > self.Epoch || u.State == wire.Alive):
		// Another process has the local name at another address.
		// Refuting its updates would increase both incarnations without
		// end.
		m.reportConflict(strings.Clone(u.Addr), u.Epoch)
	case u.Epoch > self.Epoch:
		// No live process has that epoch. It is one of this member from
		// before the clock was set back, or it is forged.
		m.startEpoch(u.Epoch + 1)
		m.refute(self)
	case m.reach.unreached:
		m.withholdRefutation(u)
	case m.in.accused && m.reach.check.awaitsStream():
		// A refutation now would let a member with a wrong address fail twice.
		// Each response repeats the accusation.
	case m.delaysRefutation(u):
	default:
		m.refuteAbove(u.Incarnation, self)
	}
}

// verdict is the last one about this node that its user was told of.
type verdict struct {
	epoch       uint64
	incarnation uint32
}

// noteVerdict reports that others declared this node failed, once for each
// incarnation. The verdict is news also if it comes after a refutation: often
// the node hears of the suspicion first, and refutes that.
func (m *Machine) noteVerdict(u *wire.Update) {
	told := &m.verdict
	if u.State != wire.Failed || m.table.self().state == wire.Left || u.Epoch != m.table.epoch() ||
		u.Epoch == told.epoch && u.Incarnation <= told.incarnation {
		return
	}
	*told = verdict{u.Epoch, u.Incarnation}
	m.out.event(Event{Kind: DeclaredFailed, By: m.table.keepName(u.From)})
}

// tellVerdict tells a member that it was declared failed in an incarnation. If it
// was paused only briefly, it refutes the suspicion first. Then no member holds
// it for failed any more, and it would not hear that it was.
func (m *Machine) tellVerdict(ref wire.Ref, incarnation uint32) {
	u := wire.Update{Member: m.table.member(ref), From: m.cfg.Name}
	u.State, u.Incarnation = wire.Failed, incarnation
	m.sendUpdate(ref, u)
}

// refuteAbove refutes an update with the local epoch and the given incarnation.
func (m *Machine) refuteAbove(incarnation uint32, before wire.Member) {
	if incarnation = max(incarnation, before.Incarnation); incarnation >= maxIncarnation {
		m.startEpoch(before.Epoch + 1)
	} else {
		m.table.setSelf(m.table.self().identity, incarnation+1)
	}
	m.refute(before)
}

// refute announces the new incarnation of the local member. A suspicion is a
// sign that this node is slow (Lifeguard IV-A).
func (m *Machine) refute(before wire.Member) {
	m.in.wrongAboutUs = true
	m.stats.Refutations++
	m.health.NoteSlow()
	m.out.event(Event{Kind: LocalChanged, Before: before, After: m.Local(), Reason: protocol.Refuted})
	u := m.claim(wire.Self)
	u.From = m.reach.witness
	m.gossip.disseminate(u)
}

// startEpoch starts another epoch without a restart, because an update about
// this process cannot be refuted in the current one.
func (m *Machine) startEpoch(epoch uint64) {
	identity := *m.table.self().identity
	identity.Epoch = epoch
	m.table.setSelf(m.table.keepIdentity(identity), 0)
}

// conflict describes the other processes with the local name.
type conflict struct {
	epoch  uint64        // of the last reported process
	nextAt time.Duration // the earliest time for another report
}

// reportConflict reports another process with the local name, once for each
// epoch. It also sends an update to that process, so that its user gets the
// report too.
func (m *Machine) reportConflict(addr string, epoch uint64) {
	m.stats.Conflicts++
	if m.conflict.epoch == epoch {
		return // otherwise the two processes would respond to each other without end
	}
	if m.now < m.conflict.nextAt {
		return // limits the packets that forged updates with ever new epochs can cause
	}
	m.conflict.nextAt = m.now + m.ProbeInterval
	m.conflict.epoch = epoch
	m.out.event(Event{
		Kind: Conflicted, Before: m.Local(),
		After: wire.Member{Name: m.cfg.Name, Addr: addr, Epoch: epoch, State: wire.Alive},
	})
	if addr != "" {
		m.out.addUpdate(m.out.newPacket(addr, protocol.Gossip), m.claim(wire.Self))
	}
}

// receiveFromNamesake processes a message from another process with the local
// name. If that process joins through this node, or this node through it, it
// gets a response or the join fails, so that neither waits for the timeout.
func (m *Machine) receiveFromNamesake(from Path, msg *wire.Message) {
	switch msg.Kind {
	case protocol.Sync:
		m.out.newResponse(from, protocol.SyncReply).Seq = msg.Seq
	case protocol.SyncReply:
		m.antiEntropy.failJoin(from, msg.Seq, m.cfg.Name)
	}
	addr := from.Addr
	if from.Stream { // addr is only valid for the response
		addr = ""
		for i := range msg.Updates {
			u := &msg.Updates[i]
			if u.Name == m.cfg.Name && u.Epoch == msg.Sender.Epoch && protocol.CheckUpdate(u) == nil {
				addr = strings.Clone(u.Addr)
			}
		}
	}
	m.reportConflict(addr, msg.Sender.Epoch)
}

// SetMeta changes and announces the local metadata.
func (m *Machine) SetMeta(now time.Duration, meta string) {
	m.begin(now)
	m.changeIdentity(func(identity *Identity) { identity.Meta = meta })
}

// SetToken changes and announces the local credential.
func (m *Machine) SetToken(now time.Duration, token string) {
	m.begin(now)
	m.changeIdentity(func(identity *Identity) { identity.Token = token })
}

// SetAddr changes and announces the local address. This node has failed at the
// old one, perhaps, but not at the new one.
func (m *Machine) SetAddr(now time.Duration, addr string) {
	m.begin(now)
	if m.table.self().identity.Addr == addr {
		return
	}
	m.changeIdentity(func(identity *Identity) { identity.Addr = addr })
	m.stopCheck()
	if m.probation.unreached {
		m.probation.unreached, m.probation.declared = false, false
		m.refuteVerdict()
	}
	if m.table.peers() > 0 && m.table.self().state == wire.Alive {
		m.startCheck("", checkTries)
	}
}

// changeIdentity changes the local identity and increases the incarnation.
// During a probation, the change is announced at its end.
func (m *Machine) changeIdentity(alter func(*Identity)) {
	before := m.Local()
	if before.State == wire.Left {
		return
	}
	identity := *m.table.self().identity
	if m.probation.identity != nil {
		identity = *m.probation.identity
	}
	alter(&identity)
	if m.probation.waiting {
		m.probation.identity = m.table.keepIdentity(identity)
		return
	}
	m.nextIncarnation(m.table.keepIdentity(identity))
	m.out.event(Event{Kind: LocalChanged, Before: before, After: m.Local(), Reason: protocol.Announced})
	m.gossip.disseminate(m.claim(wire.Self))
}

// nextIncarnation gives the local member an identity and the next incarnation.
func (m *Machine) nextIncarnation(identity *Identity) {
	m.table.setSelf(identity, m.table.self().incarnation+1)
	if m.table.self().incarnation >= maxIncarnation {
		m.startEpoch(identity.Epoch + 1)
	}
}

package reference

import (
	"math/bits"
	"time"

	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// Memberlist has the additions of hashicorp/memberlist to SWIM. Lifeguard's evaluation
// used them in all configurations (section V). The zero value turns them off.
type Memberlist struct {
	// GossipInterval is the time between two packets of claims to GossipFanout
	// members. None is sent without claims.
	GossipInterval time.Duration
	GossipFanout   int
	// SyncInterval is the time between two exchanges of whole tables with another
	// member, in a group of up to 32.
	SyncInterval time.Duration
}

func (m *Machine) spread(u wire.Update) {
	if m.GossipInterval > 0 && m.cfg.Disseminator.Len() == 0 && m.now >= m.nextGossip {
		// Skip the ticks without claims.
		m.nextGossip += ((m.now-m.nextGossip)/m.GossipInterval + 1) * m.GossipInterval
	}
	m.cfg.Disseminator.Add(u)
}

func (m *Machine) gossipDeadline() time.Duration {
	if m.GossipInterval == 0 || m.cfg.Disseminator.Len() == 0 {
		return never
	}
	return m.nextGossip
}

func (m *Machine) gossip() {
	if m.now < m.gossipDeadline() {
		return
	}
	m.nextGossip = m.now + m.GossipInterval
	m.picked = m.cfg.Selector.Pick(m.picked[:0], m.GossipFanout, wire.ForGossip, wire.Self, m.rng)
	for _, ref := range m.picked {
		if m.cfg.Disseminator.Len() > 0 {
			m.piggyback(m.post(m.members[ref].who.Addr, protocol.Gossip, 0, ""))
		}
	}
}

// pingByStream pings the target of a probe over TCP, at the same time as the relays.
func (m *Machine) pingByStream(p *probe) {
	if m.cfg.Streams {
		who := m.members[p.ref].who
		m.buddy(m.post(who.Addr, protocol.Ping, p.seq, who.Name), p.ref)
		m.packets[len(m.packets)-1].Stream = true
	}
}

func (m *Machine) syncDeadline() time.Duration {
	if m.SyncInterval == 0 {
		return never
	}
	return m.nextSync
}

func (m *Machine) sync() {
	if m.now < m.syncDeadline() {
		return
	}
	// Less often in a large group, since its table is larger.
	m.nextSync = m.now + m.SyncInterval*time.Duration(max(bits.Len(uint(m.live-1))-4, 1))
	m.picked = m.cfg.Selector.Pick(m.picked[:0], 1, wire.ForSync, wire.Self, m.rng)
	for _, ref := range m.picked {
		m.sendTable(m.members[ref].who.Addr, protocol.Sync)
	}
}

// Join sends the table to the member at an address, and asks for its own. SWIM's
// prototype joins through a coordinator (SWIM 5).
func (m *Machine) Join(now time.Duration, addr string) uint32 {
	m.begin(now)
	m.sendTable(addr, protocol.Sync)
	return 0
}

func (m *Machine) answerSync(from step.Path, _ *wire.Message) {
	m.sendTable(from.Addr, protocol.SyncReply)
	m.packets[len(m.packets)-1].Reply = true
}

func (m *Machine) sendTable(to string, kind uint8) {
	msg := m.post(to, kind, 1, "")
	m.packets[len(m.packets)-1].Stream = m.cfg.Streams
	for ref := range m.members {
		msg.Updates = append(msg.Updates, m.claim(wire.Ref(ref)))
	}
}

// claim returns the claim that states the belief about a member.
func (m *Machine) claim(ref wire.Ref) wire.Update {
	u := wire.Update{Member: m.member(ref)}
	for i := range m.suspicions {
		if s := &m.suspicions[i]; s.ref == ref {
			u.From = s.accusers[0]
		}
	}
	return u
}

// softenClaim turns a failure that stands in a table into a suspicion by no member
// in particular. The halves of a partition hold each other for failed, and would
// otherwise declare each other failed again when they meet.
func (m *Machine) softenClaim(u *wire.Update) {
	if u.State != wire.Failed {
		return
	}
	if before, known := m.Member(u.Name); known && protocol.Live(before.State) {
		u.State, u.From = wire.Suspect, ""
	}
}

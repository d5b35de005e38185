package reference

import (
	"slices"
	"time"

	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// probe is the probe of the current period (SWIM 3.1).
type probe struct {
	active      bool // there is no ack yet
	ref         wire.Ref
	incarnation uint32 // of the target when it was pinged
	seq         uint32
	relayAt     time.Duration // when relays are asked, then never
	relays      []string      // the relays that have not sent a nack
}

func (p *probe) deadline() time.Duration {
	if !p.active {
		return never
	}
	return p.relayAt
}

// beginPeriod pings one member in each period (SWIM 3.1). The selector chooses it:
// round robin through a random order, as section 4.3 says.
func (m *Machine) beginPeriod() {
	if m.now < m.nextPeriod {
		return
	}
	m.nextPeriod = m.now + m.stretch(m.Period)
	ref, ok := m.cfg.Selector.Next(m.rng)
	if !ok {
		return
	}
	m.seq++
	m.probe = probe{
		active: true, ref: ref, incarnation: m.members[ref].incarnation, seq: m.seq,
		relayAt: m.now + m.stretch(m.Timeout), relays: m.probe.relays[:0],
	}
	m.Probes++
	m.ping(ref, m.seq)
}

func (m *Machine) ping(ref wire.Ref, seq uint32) {
	who := m.members[ref].who
	msg := m.post(who.Addr, protocol.Ping, seq, who.Name)
	m.buddy(msg, ref)
	m.piggyback(msg)
}

// askRelays asks k members to ping the target if there is no ack in time (SWIM 3.1).
func (m *Machine) askRelays() {
	p := &m.probe
	if m.now < p.deadline() {
		return
	}
	p.relayAt = never
	target := m.members[p.ref].who.Name
	m.picked = m.cfg.Selector.Pick(m.picked[:0], m.Relays, wire.ForRelay, p.ref, m.rng)
	for _, ref := range m.picked {
		who := m.members[ref].who
		m.piggyback(m.post(who.Addr, protocol.PingReq, p.seq, target))
		p.relays = append(p.relays, who.Name)
	}
	m.pingByStream(p)
}

// endPeriod suspects the target if there is no ack by the end of the period, neither
// from the target nor from a relay (SWIM 3.1, 4.2). The suspicion has the incarnation at
// the time of the ping, which the target may have raised since.
func (m *Machine) endPeriod() {
	p := &m.probe
	if !p.active || m.now < m.nextPeriod {
		return
	}
	p.active = false
	if !protocol.Live(m.members[p.ref].state) {
		return // declared failed by others meanwhile
	}
	m.ProbesFailed++
	m.probeFailed()
	u := wire.Update{Member: m.member(p.ref), From: m.cfg.Name}
	u.State, u.Incarnation = wire.Suspect, p.incarnation
	m.hear(&u, true)
}

func (m *Machine) answerPing(from step.Path, msg *wire.Message) {
	ack := m.post(from.Addr, protocol.Ack, msg.Seq, m.cfg.Name)
	m.packets[len(m.packets)-1].Stream, m.packets[len(m.packets)-1].Reply = from.Stream, true
	m.piggyback(ack)
}

// takeAck takes the ack for a ping of this member's own probe, or of one for another
// member, which it passes on.
func (m *Machine) takeAck(msg *wire.Message) {
	if p := &m.probe; p.active && msg.Seq == p.seq {
		p.active = false
		m.probeAnswered()
		return
	}
	i := slices.IndexFunc(m.relays, func(r relay) bool { return r.seq == msg.Seq })
	if i < 0 {
		return // late
	}
	r := m.relays[i]
	m.relays = slices.Delete(m.relays, i, i+1)
	m.piggyback(m.post(r.asker, protocol.Ack, r.askerSeq, r.target))
}

// relay is a ping that this member sends for another one (SWIM 3.1).
type relay struct {
	asker    string // its address
	askerSeq uint32
	target   string
	seq      uint32        // of the ping to target
	nackAt   time.Duration // then never
	endAt    time.Duration
}

func (r *relay) deadline() time.Duration { return min(r.nackAt, r.endAt) }

// relayPing pings a member for another one, whatever its state in this member's table.
func (m *Machine) relayPing(from step.Path, msg *wire.Message) {
	ref, ok := m.find(msg.Target)
	if !ok {
		return
	}
	m.seq++
	m.relays = append(m.relays, relay{
		asker: from.Addr, askerSeq: msg.Seq, target: m.members[ref].who.Name,
		seq: m.seq, nackAt: m.nackTime(), endAt: m.now + 2*m.Period,
	})
	m.ping(ref, m.seq)
}

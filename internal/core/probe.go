package core

import (
	"cmp"
	"slices"
	"time"

	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// probe is the pending probe: a ping, then pings through relays, then a
// suspicion at the end of the period (SWIM 3.1). It belongs to one epoch of the
// target, so that the process that replaces the target is not suspected.
type probe struct {
	active      bool
	indirect    bool
	ref         wire.Ref
	name        string
	epoch       uint64
	incarnation uint32
	seq         uint32
	began       time.Duration
	relayAt     time.Duration // the time for the relays
	endAt       time.Duration // the time for the suspicion
	relays      [maxIndirect]wire.Ref
	asked       int    // number of relays
	nacked      uint16 // bit i: relay i sent a nack
	view        uint32 // digest in the pings, or protocol.NoView if they differ
	sent        int    // number of packets
	unsent      int    // number of packets that the node could not send
	unrouted    int    // number of them that the network refused to take
	crowded     bool   // see Machine.Crowded
	repeated    bool   // see doubtRefusal
	late        bool   // it was the probe of a period that has ended
	unconnected bool   // its ping waited for a connection when it was extended last
	waited      int    // number of extensions because of a connection; see awaitConnection
}

func (p *probe) deadline() time.Duration {
	switch {
	case !p.active:
		return noDeadline
	case !p.indirect:
		return min(p.relayAt, p.endAt)
	}
	return p.endAt
}

// startProbe pings the next member, once in each period.
func (m *Machine) startProbe() {
	if m.now < m.next.probe {
		return
	}
	// From now, not from the time at which it was due. After a pause, a
	// node would otherwise make up for the missed periods with a burst of
	// probes and suspicions.
	m.next.probe = m.now + m.health.Patience(m.ProbeInterval)
	if m.probe.active { // the period became shorter, so the target had too little time
		m.probe.active = false
		m.stats.ProbesCut++
	}
	m.health.NotePeriod(m.seq)
	m.checkIsolation()
	m.antiEntropy.welcomeAgain()
	ref, ok := m.nextTarget()
	if !ok {
		return
	}
	if !m.table.peer(ref) {
		m.stats.SelectorFaults++
		return
	}
	m.probe = m.newProbe(ref)
	m.probe.endAt = min(m.next.probe, m.probe.endAt)
	if m.health.Isolated() {
		m.startSolitude()
	}
	m.checkMany()
}

// newProbe pings a member.
func (m *Machine) newProbe(ref wire.Ref) probe {
	target := m.table.member(ref)
	p := probe{
		active: true, ref: ref, name: target.Name, epoch: target.Epoch, incarnation: target.Incarnation,
		seq: m.nextSeq(), began: m.now, sent: 1, view: m.digest(),
		relayAt: m.now + m.health.Patience(m.probeTimeout(ref)),
	}
	p.endAt = p.relayAt + m.health.Patience(m.ProbeTimeout)
	m.stats.Probes++
	m.ping(ref, p.seq)
	return p
}

// ping pings a member in a packet.
func (m *Machine) ping(ref wire.Ref, seq uint32) {
	m.gossip.piggyback(m.newPing(ref, seq, false))
}

// newPing starts a ping. It tells a suspect that it is one, so that the ack can
// refute that (Lifeguard's buddy system).
func (m *Machine) newPing(ref wire.Ref, seq uint32, stream bool) *wire.Message {
	msg := m.out.newMessage(m.table.addr(ref), protocol.Ping, stream)
	msg.Seq, msg.Target, *protocol.ViewDigest(msg) = seq, m.table.name(ref), m.digest()
	if m.table.rows[ref].state == wire.Suspect {
		m.out.addUpdate(msg, m.claim(ref))
	}
	return msg
}

// advanceProbe starts the next step of a pending probe if it is due.
func (m *Machine) advanceProbe(p *probe) {
	if !p.active {
		return
	}
	if !m.table.is(p.ref, p.name, p.epoch) || !m.table.peer(p.ref) {
		p.active = false // the target was replaced, has left or has failed
		return
	}
	if !p.indirect && m.now >= min(p.relayAt, p.endAt) {
		m.probeIndirectly(p)
	}
	if m.now >= p.endAt {
		m.failProbe(p)
	}
}

// probeIndirectly requests pings from k relays, and pings the target over a
// stream as well, in case the network drops packets but not streams.
func (m *Machine) probeIndirectly(p *probe) {
	p.indirect = true
	// After a pause, both steps can be due at the same time. The relays
	// still get their full time, because a suspicion without a chance to
	// respond is worthless (H8).
	p.endAt = max(p.endAt, m.now+m.health.Patience(min(m.ProbeTimeout, m.ProbeInterval-m.ProbeTimeout)))
	if p == &m.probe {
		m.next.probe = max(m.next.probe, p.endAt)
	}
	relays := min(m.IndirectProbes, maxIndirect)
	if m.health.Isolated() {
		relays = 0 // see checkMany
	}
	for _, ref := range m.pickRelays(relays, p.ref) {
		p.relays[p.asked] = ref
		p.asked++
		p.sent++
		m.stats.IndirectProbes++
		msg := m.out.newPacketFor(ref, protocol.PingReq)
		msg.Seq, msg.Target = p.seq, p.name
		m.gossip.piggyback(msg)
	}
	if m.triesStreams() {
		p.sent++
		if *protocol.ViewDigest(m.pingStream(p.ref, p.seq)) != p.view {
			p.view = protocol.NoView
		}
	}
}

// failProbe ends a probe without a response.
func (m *Machine) failProbe(p *probe) {
	p.active = false
	if m.health.StuckSince(p.began) { // its packets may have waited here
		m.stats.ProbesUnsent++
		m.health.NoteSlow()
		return
	}
	if p.unsent >= p.sent {
		if p.unrouted > p.asked || m.health.Silence() > m.ProbeInterval { // or the hosts of the target and all relays are gone
			m.noteSilence(p, p.asked)
		}
		m.stats.ProbesUnsent++
		m.health.NoteSlow()
		return
	}
	if p.crowded && m.blocksPackets(p.ref) {
		m.stats.ProbesUnsent++ // nothing else could have reached the target
		return
	}
	if m.awaitConnection(p) {
		return
	}
	m.stats.ProbesFailed++
	m.reportProbe(p, 0)
	missed := p.missedNacks()
	heard := m.heardDuring(p, missed)
	if p == &m.probe || p.late {
		m.degradeHealth(missed, heard)
	} else if !heard {
		return // see outage
	}
	m.noteSilence(p, missed)
	if m.table.rows[p.ref].incarnation != p.incarnation {
		return // it refuted something since the probe began
	}
	m.raiseSuspicion(p.ref)
}

// connecting reports whether packets to a member still wait for a connection. On a
// busy machine, the TLS handshakes of many processes that start take seconds.
func (m *Machine) connecting(ref wire.Ref) bool {
	return m.cfg.Connecting != nil && m.cfg.Connecting(m.table.addr(ref))
}

// maxWaits is the number of times that a probe is extended by ProbeTimeout because
// of a connection. A frozen process never completes one.
const maxWaits = 10

// awaitConnection extends a failed probe whose ping has not been sent yet, or only
// since its last extension, and reports whether it did. It becomes a check, because
// the next probe is due.
func (m *Machine) awaitConnection(p *probe) bool {
	before := p.unconnected
	p.unconnected = m.connecting(p.ref)
	if p.waited >= maxWaits || !p.unconnected && !before || p == &m.probe && len(m.outage.checks) >= maxChecks {
		return false
	}
	if p == &m.probe {
		m.health.NoteSlow()
		check := *p
		check.late = true
		p = &check
		m.outage.checks = append(m.outage.checks, p)
	}
	p.active, p.endAt = true, m.now+m.ProbeTimeout
	p.waited++
	return true
}

// raiseSuspicion suspects a member, or confirms an existing suspicion.
func (m *Machine) raiseSuspicion(ref wire.Ref) {
	if m.health.Isolated() {
		return // the member is not the problem, or not the only one
	}
	if m.table.unsettled(ref) {
		m.keepVerdict(ref)
		return
	}
	if m.table.rows[ref].state == wire.Suspect {
		m.confirm(ref, m.cfg.Name)
		return
	}
	m.stats.SuspicionsRaised++
	u := wire.Update{Member: m.table.member(ref), From: m.cfg.Name}
	u.State = wire.Suspect
	m.setState(ref, &u, protocol.ProbeFailed, true)
	m.notifySuspect(ref)
}

// degradeHealth counts a failed probe as a sign that this node is slow, unless
// a relay has sent a nack. Lifeguard counts each failed probe and each missing
// nack (IV-A). But one nack shows that packets arrive here, so the target has
// the problem. Otherwise all members would probe more slowly when a quarter of
// the cluster is paused.
func (m *Machine) degradeHealth(missedNacks int, heard bool) {
	m.stats.NacksMissed += uint64(missedNacks)
	if !heard {
		m.health.NoteSlow()
		m.refutation.noteUnheard()
	}
}

func (p *probe) missedNacks() int {
	missed := 0
	for i := range p.asked {
		if p.nacked&(1<<i) == 0 {
			missed++
		}
	}
	return missed
}

// findRelay returns the index of the relay with that name.
func (m *Machine) findRelay(p *probe, name string) (int, bool) {
	i := slices.IndexFunc(p.relays[:p.asked], func(ref wire.Ref) bool {
		return m.table.known(ref) && m.table.name(ref) == name
	})
	return i, i >= 0
}

// receiveAck processes the response to a ping: of the pending probe, for
// another member, or about the departure.
func (m *Machine) receiveAck(from Path, msg *wire.Message) {
	if !from.Stream {
		m.notePackets(m.in.from, false)
	}
	if !m.ackProbe(from, msg) && !m.ackRelay(msg) && !m.departure.receiveAck(msg) && !m.messages.receiveAck(from, msg) && msg.Seq < protocol.FirstWatchSeq {
		m.noteLate(from, msg.Seq)
	}
}

func (m *Machine) ackProbe(from Path, msg *wire.Message) bool {
	p := m.pendingProbe(msg.Seq)
	if !p.active || msg.Seq != p.seq || protocol.AckTarget(msg) != p.name {
		return false
	}
	view := cmp.Or(*protocol.ViewDigest(msg), p.view)
	if msg.Sender.Name == p.name {
		if msg.Sender.Epoch < p.epoch {
			return false // from the process that it replaced
		}
	} else if _, asked := m.findRelay(p, msg.Sender.Name); !asked {
		return false
	}
	p.active = false
	m.stats.ProbesAcked++
	m.health.NoteAck()
	var took time.Duration
	switch {
	case msg.Sender.Name != p.name:
		m.stats.ProbesRelayed++
	case from.Stream:
		m.stats.ProbesStreamed++
	default:
		took = max(m.now-p.began, 1)
	}
	m.reportProbe(p, took)
	if msg.Sender.Name == p.name && m.table.is(p.ref, p.name, p.epoch) {
		if from.Stream {
			m.countStreamAck()
			m.notePackets(p.ref, true)
		} else {
			delete(m.witnesses, p.ref)
			if !p.repeated { // otherwise it is unknown to which ping the ack responds
				m.table.rows[p.ref].observe(m.now - p.began)
				m.messages.reportPing(p.ref, m.now-p.began, msg.Payload)
			}
		}
		m.antiEntropy.noteAgreement(p.ref, view)
		m.noteDigest(p.ref, view)
	} else if m.table.is(p.ref, p.name, p.epoch) { // a relay forwards the digest, too
		m.noteWitness(p.ref, msg.Sender.Name)
		if m.solitude.endAt != 0 && m.table.rows[p.ref].private != 0 { // there may be no other way to it
			m.show(p.ref, 0, protocol.Refuted)
		}
		m.antiEntropy.noteAgreement(p.ref, view)
	}
	return true
}

// reportProbe reports the end of a probe. took is the round-trip time, or 0 if the
// target did not respond directly.
func (m *Machine) reportProbe(p *probe, took time.Duration) {
	if m.cfg.Probes && m.table.is(p.ref, p.name, p.epoch) {
		m.out.event(Event{Kind: Probed, After: m.table.member(p.ref), Took: took})
	}
}

func (m *Machine) receiveNack(from Path, msg *wire.Message) {
	if m.refutation.receiveCheckNack(msg) {
		return
	}
	p := m.pendingProbe(msg.Seq)
	i, asked := m.findRelay(p, msg.Sender.Name)
	if !p.active || msg.Seq != p.seq || msg.Target != p.name || !asked {
		m.noteLate(from, msg.Seq)
		return
	}
	p.nacked |= 1 << i
}

// Refused reports that the host of the receiver refused the stream for the
// request with number seq. So the host is up, and no process listens there. It
// replaces Unsent.
func (m *Machine) Refused(now time.Duration, seq uint32) {
	m.begin(now)
	m.departure.failNotice(seq, true)
	if p := m.pendingProbe(seq); p.active && p.seq == seq && m.table.is(p.ref, p.name, p.epoch) {
		r := &m.table.rows[p.ref]
		refuses := !r.flags.has(streamsBlocked) // otherwise its host always does
		m.outage.refused = m.outage.refused || refuses && !r.refuses
		m.table.setRefuses(p.ref, refuses)
		m.doubtRefusal(p)
	}
	m.unsent(seq)
	if m.LoneTime > 0 && m.table.allRefuse() { // the verdict must not wait for a period that has become longer
		m.next.probe = min(m.next.probe, max(m.now, m.health.LastHeard()+m.LoneTime))
	}
}

// Unrouted reports that the network did not take the packet with the request
// number seq, for example because no route leads to the receiver. It replaces
// Unsent.
func (m *Machine) Unrouted(now time.Duration, seq uint32) {
	m.begin(now)
	if p := m.pendingProbe(seq); p.active && p.seq == seq {
		p.unrouted++
	}
	m.unsent(seq)
}

// Crowded reports that this node or the receiver has too many streams for the
// request with number seq. Where packets are blocked, that request was the only
// one that could arrive, so its failure says nothing about the receiver. It
// replaces Unsent.
func (m *Machine) Crowded(now time.Duration, seq uint32) {
	m.begin(now)
	if p := m.pendingProbe(seq); p.active && p.seq == seq {
		p.crowded = true
	}
	for _, s := range m.suspicions.heap {
		if s.callSeq == seq && m.blocksPackets(s.ref) {
			s.crowded = true
		}
	}
	m.unsent(seq)
}

// Unsent reports that the request with number seq could not be sent. A probe of
// which no packet was sent raises no suspicion.
func (m *Machine) Unsent(now time.Duration, seq uint32) {
	m.begin(now)
	m.unsent(seq)
}

func (m *Machine) unsent(seq uint32) {
	if p := m.pendingProbe(seq); p.active && p.seq == seq {
		p.unsent++
	}
	m.departure.failNotice(seq, false)
	m.messages.retrySoon(seq)
}

// noteLate counts a response that no request waits for. One over a stream is no
// sign of a congestion: it is also late if its packets were lost.
func (m *Machine) noteLate(from Path, seq uint32) {
	m.stats.MessagesLate++
	if !from.Stream {
		m.health.NoteLate(seq)
	}
}

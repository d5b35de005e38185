package core

import (
	"cmp"
	"time"

	"github.com/swim-go/swim/internal/core/params"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/core/suspicion"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// These are the occasions at which the protocol of the papers calls extensions.
// They are plain calls and no registry, so that their order is visible. The
// order matters: all parts draw from the same request and random numbers.

// onPeriod runs at the start of a protocol period. It reports whether the probe
// of this period is left out.
func (m *Machine) onPeriod() (skip bool) {
	m.env.Requests.NotePeriod(m.env.Now(), m.ProbeInterval)
	m.send.SendNotices()
	m.partition.CheckContact()
	m.antiEntropy.WelcomeAgain()
	return m.skipsProbe()
}

// onTargetChosen runs after the probe of a period has begun. found is false if
// there was no member to probe.
func (m *Machine) onTargetChosen(found bool) {
	if !found {
		m.partition.NoteNoTarget()
		return
	}
	if m.health.Isolated() && !m.partition.InGrace() {
		m.giveUpMembers()
	}
	if m.partition.Alone() {
		m.reconnects.Schedule()
	}
	for _, ref := range m.router.ExtraTargets(m.partition.Alone(), m.probes.periodic.ref) {
		m.probeNow(ref)
	}
	m.sweep.ProbeSuccessor(m.probeNow)
}

// onPing runs when this node acks a ping. It adds to the ack what has to come
// before the piggybacked updates, such as a refutation.
func (m *Machine) onPing(from step.Path, ping, ack *wire.Message) {
	if view := m.send.Digest(); view != *protocol.ViewDigest(ping) {
		*protocol.ViewDigest(ack) = view
	}
	// A member that leaves at the same time must not rely on this node.
	if !m.table.SelfLive() && !m.refuter.ToldWrong() {
		m.out.AddUpdate(ack, m.send.Update(wire.Self))
	}
	m.send.AddCorrections(ack, &ping.Sender)
	if from.Stream { // packets with the news may not reach the sender
		if !m.health.Lagging() { // otherwise it may just have waited for this node
			m.send.NotePackets(m.env.In.From, true)
		}
		m.antiEntropy.AddNewer(ack, ping.Updates)
	}
	m.sweep.NotePing(ping)
	m.messages.AddAckPayload(ack, from)
}

// onPingTimeout runs after a probe has sent its ping-reqs. It pings the target
// over a stream as well, in case the network drops packets but not streams.
func (m *Machine) onPingTimeout(p *probe) {
	if m.router.TriesStreams() && (!m.FewPackets || m.table.Peers() <= params.FewPeers || !m.router.SkipsStream(p.ref)) {
		p.sent++
		if *protocol.ViewDigest(m.send.PingStream(p.ref, p.seq)) != p.view {
			p.view = protocol.NoView
		}
	}
	if m.table.Peers() == 1 { // more pings have to stand in for relays
		m.sweep.FollowUp(p.ref)
	}
}

// onProbeAcked runs when a probe has ended with an ack.
func (m *Machine) onProbeAcked(p *probe, from step.Path, ack *wire.Message) {
	if p.periodic {
		m.sweep.NoteCalm(p.began)
	} else {
		m.health.NoteExtraAck()
	}
	if !m.table.Is(p.ref, p.name, p.epoch) {
		return
	}
	direct := ack.Sender.Name == p.name
	switch {
	case !direct:
		m.reportProbe(p, 0)
		m.router.NoteRelay(p.ref)
		m.partition.NoteRelayed(p.ref)
	case from.Stream:
		m.reportProbe(p, 0)
		m.send.NoteStreamAck(p.ref)
	default:
		took := m.env.Now() - p.began
		m.reportProbe(p, max(took, 1))
		m.router.ForgetRelay(p.ref)
		m.table.Observe(p.ref, took)
		m.unverified.NoteRoundTrip(took)
		m.messages.ReportPing(p.ref, took, ack.Payload)
	}
	m.antiEntropy.NoteAck(p.ref, cmp.Or(*protocol.ViewDigest(ack), p.view), direct)
}

// onProbeTimeout runs when the time of a probe is over. It reports whether the
// silence counts against the target, and whether the probe has got more time;
// deferral.go has the reasons.
func (m *Machine) onProbeTimeout(p *probe) (counts, extended bool) {
	if p.accepted && p.periodic { // its host answers, so this is no partition
		m.sweep.NoteCalm(p.began)
	} else if !p.accepted && m.table.Row(p.ref).SeenAlive() {
		m.sweep.FollowUp(p.ref)
	}
	reason := m.deferralOf(p)
	switch reason {
	case unsent:
		// Unless this node has the problem, the hosts of the target and of
		// all relays are gone.
		if p.unrouted > p.asked || m.health.Silence() > m.ProbeInterval {
			m.router.NoteSilence(p.asked, p.asked, p.unsent)
		}
		fallthrough
	case stuck:
		m.health.NoteSlow()
		m.env.Stats.ProbesUnsent++
	case noStream:
		m.env.Stats.ProbesUnsent++
	case connecting, justConnected:
		m.extendProbe(p, reason == connecting)
		return false, true
	case noRelayResponse:
		m.env.Stats.ProbesFailed++
		m.reportProbe(p, 0)
	}
	return reason == noDeferral, false
}

// onProbeFailed runs when a probe counts against its target. It returns the
// cause for the suspicion; see suspicion/pause.go.
func (m *Machine) onProbeFailed(p *probe) wire.Cause {
	m.reportProbe(p, 0)
	if p.periodic && !m.heardDuring(p) {
		m.refuter.NoteUnheard()
	}
	m.router.NoteSilence(p.asked, p.missedNacks(), p.unsent)
	if m.PauseGrace > 0 && (p.accepted || m.router.IsConnecting(p.ref)) {
		return wire.Paused
	}
	return wire.Silent
}

// reportProbe reports the end of a probe. took is the round-trip time, or 0 if the
// target did not respond directly.
func (m *Machine) reportProbe(p *probe, took time.Duration) {
	if m.env.Cfg.Probes {
		m.out.Event(step.Event{Kind: step.Probed, After: m.table.Member(p.ref), Took: took})
	}
}

// onSuspicionDue runs when a suspicion needs another step before it may expire.
func (m *Machine) onSuspicionDue(ref wire.Ref, action suspicion.Action) {
	switch action {
	case suspicion.PingHost:
		m.send.PingStream(ref, m.suspicions.NextStream(ref))
	case suspicion.ConfirmPause:
		m.confirm(ref, m.env.Cfg.Name, wire.Paused)
	case suspicion.FinalProbe:
		streamedAt, contact := m.partition.LastContact()
		m.send.FinalProbe(ref, streamedAt, contact)
	}
}

// onSuspicionExpired runs before the outcome of a suspicion is applied. It dates
// a failure back if this node had given the member up before.
func (m *Machine) onSuspicionExpired(ref wire.Ref, outcome *wire.Update) {
	if outcome.State == wire.Failed {
		outcome.Age = max(outcome.Age, m.partition.OutlivedFor(ref))
	}
}

// onUnknownMember runs for an update about a member that has no row. It reports
// whether the member is added, and then makes room for it.
func (m *Machine) onUnknownMember(u *wire.Update, spread bool) (adds bool) {
	if !protocol.Live(u.State) && m.goneSince(u) <= m.env.Now()-m.ForgetAfter {
		m.env.Stats.ClaimsStale++
		return false
	}
	if !m.admission.AdmitsNew(u, spread) {
		return false
	}
	if m.table.Size() >= m.env.Cfg.MaxMembers {
		// A live member replaces the one that has been gone for the
		// longest time. Another failed member does not: a flood of such
		// updates would cost a search each.
		oldest, ok := m.table.OldestDead()
		if !ok || !protocol.Live(u.State) {
			m.env.Stats.MembersShed++
			return false
		}
		m.forget(oldest)
	}
	m.suspicions.NoteJoin()
	return true
}

// onNewerUpdate runs for an update that supersedes a row. It reports whether the
// update applies now. Otherwise it is rejected, or waits; see verify.go.
func (m *Machine) onNewerUpdate(ref wire.Ref, u *wire.Update, fromList, spread bool) (applies bool) {
	r := m.table.Row(ref)
	if !r.SameIdentity(u) && !m.admission.Admits(u) {
		return false
	}
	// The next process shows that the one which was said to have left is gone.
	if u.Epoch > r.Identity().Epoch && m.suspicions.Departed(ref) {
		m.declareFailed(ref)
	}
	// If the transport identifies senders, no member may remove another one by
	// saying that it has left.
	if m.env.Cfg.Identified && u.State == wire.Left && u.Name != m.env.In.Sender && m.table.Peer(ref) {
		m.suspectDeparture(ref, u, spread)
		return false
	}
	return !m.verifyAccusation(ref, u, fromList, spread)
}

// onStaleUpdate runs for an update that is not newer than the known member.
func (m *Machine) onStaleUpdate(ref wire.Ref, known *wire.Member, u *wire.Update) {
	if !protocol.Live(u.State) && sameState(&u.Member, known) {
		m.compareAge(ref, u)
	}
	if known.Epoch == u.Epoch {
		m.partition.NoteVouched(ref, u)
	}
}

// onChanging runs before a row becomes equal to an update. It returns the state
// that the users see until then, and the local state that the row gets.
func (m *Machine) onChanging(ref wire.Ref, before *wire.Member, u *wire.Update) (seen, local wire.State) {
	return m.partition.BeforeChange(ref, before, u)
}

// onChanged runs after a row has changed, and before news of that is gossiped.
// It reports the change to the users.
func (m *Machine) onChanged(ref wire.Ref, before *wire.Member, seen wire.State, news *wire.Update, reason protocol.Reason) {
	if !protocol.Live(news.State) {
		m.scheduleReap()
		m.reconnects.Schedule()
	}
	if news.Epoch != before.Epoch {
		m.refuter.ForgetRequests(ref)
	}
	m.send.NoteChange(ref, before, &news.Member)
	m.view.ReportChange(ref, before, seen, reason, news.From)
	m.partition.AfterChange(ref, news)
	m.standing.NoteChange(ref, before)
}

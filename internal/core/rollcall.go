package core

import (
	"slices"
	"time"

	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// rollCall finds out within two periods which members still answer this node.
// Probes cannot: after a cut, most members have their turn much later, and
// suspicions spread badly when most gossip is lost. Both sides would have the
// Majority meanwhile.
//
// A quiet cluster has no roll calls. A node calls the roll when a member stays
// silent for a period after its probe has failed, and after a pause. It pings
// all members, then again and through relays. Those that stay silent are
// suspect to its users, and get a probe. If it misses a quarter of the cluster
// then, the members that have answered call the roll too. Every cut separates
// two neighbours on the ring, so it is noticed on both sides.
//
// In a larger cluster, a sample stands for all members. If three quarters of it
// answer, the others are taken to do so as well, and likewise if three quarters
// do not. A sample cannot tell a side of nearly half from a majority, so such a
// side has to wait for ordinary suspicions; TestMajorityAfterCut measures that.
//
// A lasting cut with a single bridge keeps calls and extra probes going.
type rollCall struct {
	calls   []call
	next    time.Duration // the time for the next tries
	seq     uint32        // of the latest tries
	streams int           // the number of those over streams
	// due is the time for the next roll call if one is wanted, and otherwise for a
	// call of the neighbour, which answered probes put off.
	due       time.Duration
	last      time.Duration // the start of the last one
	lastProbe time.Duration // the start of the last answered probe
	wanted    bool          // there is a sign of a cut
	// lost is the sum of the short pauses since lostSince.
	lost, lostSince time.Duration
	// more reports that members with a private state may wait for a call.
	more   bool
	sample sample
}

// call is the question to one member.
type call struct {
	ref      wire.Ref
	seq      uint32 // of its first ping; answers to earlier requests are too old
	tries    int
	streamed bool
	sampled  bool
	scout    bool // its silence is a sign of a cut
}

const (
	// maxCalls is the maximum number of members that are asked at a time.
	maxCalls = 64
	// maxCallStreams is the maximum number of streams in half a period. More
	// would take the places of those for probes.
	maxCallStreams = 16
	// callTries is the number of pings to each, two in a period, and callRelays
	// the number of relays for each of the later half.
	callTries  = 4
	callRelays = 2
	// calmPeriods is the time in which two probes have to be answered. One of
	// them went to the neighbour.
	calmPeriods = 3
)

// StalePeriods is the longest pause of this process, in periods, after which
// earlier answers still count.
const StalePeriods = 5

// passCall is the payload of a ping whose receiver has to call the roll.
var passCall = []byte{1}

func (c *rollCall) deadline() time.Duration { return min(c.next, c.due) }

// stop ends all calls, because this node is isolated or has left.
func (c *rollCall) stop() { *c = rollCall{next: noDeadline, due: noDeadline, last: c.last} }

func (c *rollCall) find(ref wire.Ref) int {
	return slices.IndexFunc(c.calls, func(k call) bool { return k.ref == ref })
}

func (c *rollCall) has(ref wire.Ref) bool { return c.find(ref) >= 0 }

// noteCalm records that a periodic probe that began at a time was answered, or
// that there was no member to probe.
func (m *Machine) noteCalm(began time.Duration) {
	c := &m.rollCall
	if !c.wanted {
		c.due = max(c.due, c.lastProbe+calmPeriods*m.ProbeInterval)
	}
	c.lastProbe = began
}

// wantRollCall starts a roll call now, or calmPeriods after the last one.
func (m *Machine) wantRollCall() {
	if c := &m.rollCall; c.due != noDeadline {
		c.due, c.wanted = max(m.now, c.last+calmPeriods*m.ProbeInterval), true
	}
}

// resumeRollCall asks the members with a private state, after an isolation.
func (m *Machine) resumeRollCall() {
	if m.mayJudge() {
		c := &m.rollCall
		c.due, c.next, c.more = m.now+calmPeriods*m.ProbeInterval, m.now, true
	}
}

// askSoon asks a member that has got a private state.
func (m *Machine) askSoon(ref wire.Ref) {
	if c := &m.rollCall; c.due != noDeadline {
		if i := c.find(ref); i >= 0 { // it has just changed, so it may answer now
			c.calls[i].tries = min(c.calls[i].tries, callTries-1)
			m.sendCall(&c.calls[i], c.seq)
		} else if m.mayCall() {
			m.startCall(call{ref: ref})
		} else {
			c.more, c.next = true, min(c.next, m.now+m.ProbeInterval)
		}
	}
}

// callAfterPause makes up for the time in which this process could not notice a
// cut. If there is none left for answers, they have to come first. It has to
// precede health.NotePause: only a congestion before the pause is an overload.
func (m *Machine) callAfterPause(pause time.Duration) {
	c := &m.rollCall
	stale := pause > StalePeriods*m.ProbeInterval
	if m.isLarge() && m.health.Congested() && !stale {
		return
	}
	if m.now-c.lostSince > calmPeriods*m.ProbeInterval {
		c.lost, c.lostSince = 0, m.now
	}
	if c.lost += pause; c.due == noDeadline || c.lost < (calmPeriods-1)*m.ProbeInterval {
		return
	}
	tries := min(int(c.lost/m.ProbeInterval), callTries)
	c.lost, c.lostSince = 0, m.now
	for _, k := range c.calls {
		m.doubt(k.ref)
	}
	if stale {
		m.doubtAll()
	}
	c.calls, c.sample, c.more = c.calls[:0], sample{}, true
	c.next = m.now + m.ProbeInterval/2 // the old time may be now, and would end the new calls
	m.callRoll()
	for i := range c.calls {
		c.calls[i].tries = tries
	}
}

// advanceRollCall sends the tries that are due, and starts a roll call if that
// is.
func (m *Machine) advanceRollCall() {
	c := &m.rollCall
	if m.now >= c.next {
		c.next, c.seq, c.streams = noDeadline, m.nextSeq(), 0
		missed := m.endCalls()
		for i := range c.calls {
			k := &c.calls[i]
			// A roll call since the start of the scout has seen its cut. And a host
			// that a connection waits for does answer.
			if k.tries++; k.scout && k.tries == callTries-1 && c.last < m.now-m.ProbeInterval && !m.isConnecting(k.ref) {
				m.wantRollCall()
			}
			if k.scout && k.tries < callTries-1 {
				m.sendCall(k, c.seq)
			}
			if m.sendCall(k, c.seq); k.tries >= callTries-1 && !m.skipsCall(k) || k.scout {
				m.relayCall(k.ref)
			}
			c.next = m.now + m.ProbeInterval/2
		}
		if m.callPrivate(); missed { // their probes come first, which may need the same streams
			c.more, c.next = true, min(c.next, m.now+calmPeriods*m.ProbeInterval)
		}
	}
	if m.now < c.due {
		return
	}
	c.due = m.now + calmPeriods*m.ProbeInterval
	switch {
	case c.wanted, m.table.peers() == fewPeers: // of three, only one other could tell of a cut
		c.last = m.now
		m.callRoll()
	default: // the probes of a slow node are too rare
		m.scout(m.neighbour.find(&m.table))
	}
	c.wanted = false
}

// scout calls one member, and the roll if that stays silent for a period. Where
// packets are lost, most failed probes are no sign of a cut.
func (m *Machine) scout(ref wire.Ref) {
	c := &m.rollCall
	if ref != wire.Self && c.due != noDeadline && !c.has(ref) && m.mayCall() && !m.FewPackets {
		m.startCall(call{ref: ref, scout: true})
		m.relayCall(ref)
	}
}

func (m *Machine) startCall(k call) {
	c := &m.rollCall
	c.seq, c.next = m.nextSeq(), min(c.next, m.now+m.ProbeInterval/2)
	k.seq, k.tries = c.seq, 1
	m.health.NoteQuestion()
	if c.calls = append(c.calls, k); k.sampled {
		c.sample.size++
	}
	m.sendCall(&c.calls[len(c.calls)-1], c.seq)
}

// sendCall pings a member. The ping takes no updates from the Disseminator,
// which would be used up on members that are cut off. One try uses a stream:
// the first if packets are blocked, and otherwise a late one.
func (m *Machine) sendCall(k *call, seq uint32) {
	if k.tries > 1 && m.spares(k.ref) || m.skipsCall(k) {
		return
	}
	c := &m.rollCall
	stream := !k.streamed && c.streams < maxCallStreams && (m.blocksPackets(k.ref) || k.tries >= callTries-1 && m.triesStreams())
	if stream {
		k.streamed, c.streams = true, c.streams+1
	}
	m.newPing(k.ref, seq, stream)
}

// relayCall requests pings of a member from some that have answered.
func (m *Machine) relayCall(ref wire.Ref) {
	if m.spares(ref) {
		return
	}
	asked := 0
	for _, relay := range m.pickRelays(maxIndirect, ref) {
		if asked < min(callRelays, m.IndirectProbes) && m.table.row(relay).present() == 1 && !m.rollCall.has(relay) {
			asked++
			msg := m.out.newPacketFor(relay, protocol.PingReq)
			msg.Seq, msg.Target = m.rollCall.seq, m.table.name(ref)
		}
	}
}

// ackCall processes an ack for any request, and reports whether it answers a
// call.
func (m *Machine) ackCall(msg *wire.Message) bool {
	c := &m.rollCall
	if len(c.calls) == 0 {
		return false
	}
	name := protocol.AckTarget(msg)
	ref, ok := m.table.findPeer(name)
	i := c.find(ref)
	if !ok || i < 0 || !m.usedSince(c.calls[i].seq, msg.Seq) || msg.Sender.Name == name && m.in.newcomer {
		return false
	}
	if msg.Sender.Name != name {
		m.noteRelay(ref)
	}
	if c.calls[i].sampled {
		c.sample.answered++
	}
	c.calls = slices.Delete(c.calls, i, i+1)
	m.health.NoteAnswered()
	m.show(ref, 0, protocol.Refuted)
	m.weighSample()
	m.callPrivate()
	return true
}

// endCalls ends the calls that have had all their tries, and reports whether
// there were any.
func (m *Machine) endCalls() (ended bool) {
	c := &m.rollCall
	missed, probes := 0, m.allowedProbes(maxCalls, false)
	c.calls = slices.DeleteFunc(c.calls, func(k call) bool {
		if k.tries < callTries && m.table.peer(k.ref) && !m.isOverloaded() {
			return false
		}
		if k.sampled && m.table.row(k.ref).state == wire.Left {
			c.sample.size--
		} else if k.sampled {
			c.sample.missed++
		}
		if !m.table.peer(k.ref) || m.isOverloaded() {
			c.more = c.more || m.table.row(k.ref).private != 0
			return true
		}
		alive := m.table.row(k.ref).state == wire.Alive
		if m.doubt(k.ref) && !k.sampled { // weighSample judges those
			missed++
		}
		waits := m.isConnecting(k.ref) && m.now < m.table.changed[k.ref]+solitudePeriods*m.ProbeInterval // it has not got the pings
		if m.table.unsettled(k.ref) && m.health.AnsweredSince(m.now-m.ProbeInterval) && !waits {
			m.keepVerdict(k.ref)
		} else if alive && probes > 0 && !m.health.Lagging() { // otherwise its answers may wait here
			probes--
			m.probeNow(k.ref)
		}
		ended = true
		return true
	})
	if missed > 1 && m.table.missesQuarter() && !m.isLarge() {
		m.passRollCall()
	}
	m.weighSample()
	return ended
}

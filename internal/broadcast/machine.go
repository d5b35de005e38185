package broadcast

import (
	"time"

	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// Members is the membership as the Machine needs it. [core.Machine] is one.
type Members interface {
	// Local returns this node.
	Local() wire.Member
	// Peer returns the member with that name, in any state.
	Peer(name string) (wire.Member, bool)
	// Peers appends up to n live members to send gossip to.
	Peers(dst []wire.Member, n int) []wire.Member
	// Len returns the number of live members.
	Len() int
	// PacketsBlocked reports whether streams reach this node, but no
	// packets.
	PacketsBlocked() bool
	// BlocksPackets reports whether streams reach the named member, but no
	// packets.
	BlocksPackets(name string) bool
}

// Config configures a Machine. All fields are required.
type Config struct {
	Members Members
	// Interval is the gossip interval. Most other times are multiples of it.
	Interval time.Duration
	// ForgetAfter is the time after its last broadcast for which members tell
	// each other of a process that has ended.
	ForgetAfter time.Duration
	// Fanout is the number of members in each round of pushes, and
	// RetransmitMult is SWIM's λ: each node sends a broadcast
	// λ·⌈log10(n+1)⌉ times.
	Fanout, RetransmitMult int
	// MessageSize returns the encoded size of a message.
	MessageSize func(*wire.Message) int
	// PacketBytes is the maximum encoded size of a message in a packet.
	PacketBytes int
	// Streams reports whether the transport has streams. Without them a
	// payload has to fit into a packet.
	Streams bool
	Limits
}

// Limits bound the memory of a Machine.
type Limits struct {
	// QueueBytes is the maximum size of the broadcasts that wait to be sent,
	// and KeepBytes that of all that are kept.
	QueueBytes, KeepBytes int
	// PayloadBytes is the maximum size of a payload.
	PayloadBytes int
	// Origins is the maximum number of processes whose broadcasts are
	// remembered.
	Origins int
}

// DefaultLimits have room for ten seconds of a thousand small broadcasts a
// second, and for as many origins as a cluster has members.
func DefaultLimits() Limits {
	return Limits{QueueBytes: 2 << 20, KeepBytes: 8 << 20, PayloadBytes: 1 << 20, Origins: 1 << 16}
}

// Machine has the broadcasts of one node. It must not be used by two goroutines
// at a time. Each input replaces the outputs of the previous one.
type Machine struct {
	cfg    Config
	now    time.Duration
	paused time.Duration // left out of now
	stats  Stats
	out    outbox

	self    *origin
	firsts  map[string]uint64 // the first broadcasts of this node for members, if not 1
	origins []*origin
	byLife  map[life]*origin
	changes changes
	endings map[string]ending // by name, until the member is forgotten
	// firstMet is the time at which this node had the first other member, and
	// joined the same time by the method clock.
	firstMet, joined time.Duration
	mark             uint32              // sum of the marks of the origins
	steps            [nearSteps]markStep // the last changes of mark, the latest one last
	difference       difference

	queue   queue
	kept    keep
	fetches []*fetch
	seq     uint32 // of the last fetch
	// unfetched are announced broadcasts that are not among the fetches yet.
	unfetched []*item

	nextPush, nextSweep time.Duration
	nextReview          time.Duration
	lastPush            time.Duration
	crowdedUntil        time.Duration // an interval after this node last had to wait with a broadcast
	busyUntil           time.Duration // an interval after the last round that was full
	outran              time.Duration // when this node last outran a member; see outruns
	lastStream          time.Duration // when broadcasts were last pushed over a stream
	lastNews            time.Duration // when the last broadcast came that was new
	cursor              int           // the origin at which the next list begins
	answers             answers

	sized wire.Message // for sizeOf
	empty int          // size of sized with its first broadcast alone

	// These are used within one input, so that steady traffic allocates
	// nothing.
	sender wire.Member
	peers  []wire.Member
}

// noDeadline is later than all times.
const noDeadline = time.Duration(1<<63 - 1)

// New returns a Machine without broadcasts.
func New(cfg Config, now time.Duration) *Machine {
	m := &Machine{
		cfg: cfg, now: now, seq: uint32(cfg.Members.Local().Epoch),
		endings: make(map[string]ending), nextReview: noDeadline, difference: difference{due: noDeadline},
		nextPush: noDeadline, nextSweep: noDeadline, lastPush: now - cfg.Interval, lastStream: now - cfg.Interval, lastNews: now - cfg.Interval*compareFor,
		outran: now - cfg.Interval*maxBurst/slowWindow,
	}
	return m
}

// Receive processes a message of one of the kinds that [protocol.IsBroadcast]
// reports. msg must not change until the outputs are used.
func (m *Machine) Receive(now time.Duration, from step.Path, msg *wire.Message) {
	m.begin(now)
	var ok bool
	if m.sender, ok = m.senderOf(from, msg); !ok {
		m.stats.Refused += uint64(max(len(msg.Broadcasts), 1))
		return
	}
	// Only a request for a payload and its response have a number.
	switch {
	case msg.Kind == protocol.Broadcast:
		m.hear(msg.Broadcasts, &m.sender, false)
	case msg.Kind == protocol.Fetch && from.Stream && msg.Seq != 0:
		m.serve(from, &m.sender, msg)
	case msg.Kind == protocol.Fetch:
		m.hearList(&m.sender, msg)
	case from.Stream && msg.Seq != 0:
		m.takeFetched(msg)
	case len(m.origins) > 0: // otherwise this node has requested nothing
		m.hear(msg.Broadcasts, &m.sender, true)
	}
}

// senderOf returns the sender of a message, if it is a member or was one a
// moment ago. It is known by its name and epoch: the address that a message
// comes from is another one behind an address translator and over TCP.
func (m *Machine) senderOf(from step.Path, msg *wire.Message) (wire.Member, bool) {
	if protocol.CheckMessage(msg) != nil || !from.Allows(msg.Sender.Name) {
		return wire.Member{}, false
	}
	if msg.Sender.Name == m.cfg.Members.Local().Name {
		return wire.Member{}, false
	}
	return m.speaker(msg.Sender.Name, msg.Sender.Epoch)
}

// Tick does the work that is due at now.
func (m *Machine) Tick(now time.Duration) {
	m.begin(now)
	m.push()
	m.sweep()
	m.resolveDifference()
}

// Deadline returns the time at which Tick next has work.
func (m *Machine) Deadline() time.Duration { return min(m.nextPush, m.nextSweep, m.difference.due) }

// sweep gives up the broadcasts that did not come in time, drops those that
// were kept for long enough, and compares the rest with another member.
func (m *Machine) sweep() {
	if m.now < m.nextSweep {
		return
	}
	m.nextSweep = noDeadline
	m.retryFetches()
	waiting := false
	for _, o := range m.origins {
		m.overtake(o)
		if o.waits() {
			if o.next == 0 {
				m.startLate(o)
			} else {
				m.expire(o)
			}
			waiting = waiting || o.waits()
		}
	}
	if waiting {
		m.askAgain()
	}
	for m.kept.oldest != nil && m.now-m.kept.oldest.came >= m.intervals(keepFor) {
		m.drop(m.kept.oldest)
	}
	m.expireChanges()
	m.review()
	if waiting || m.kept.len > 0 && m.spreads() {
		m.compareAny()
		m.scheduleSweep()
	}
	if len(m.fetches) > 0 {
		m.scheduleSweep()
	}
	if m.kept.len > 0 { // not a sweep, with its list, for each broadcast
		m.sweepAt(max(m.kept.oldest.came+m.intervals(keepFor), m.now+m.cfg.Interval))
	}
	if m.changes.byName != nil {
		m.sweepAt(m.changes.since + m.intervals(keepFor))
	}
}

// scheduleSweep schedules a sweep in an interval at the latest.
func (m *Machine) scheduleSweep() { m.sweepAt(m.now + m.cfg.Interval) }

// sweepAt schedules a sweep, unless there is an earlier one: each wakes the process.
func (m *Machine) sweepAt(at time.Duration) { m.nextSweep = min(m.nextSweep, at) }

// Paused reports that the process did not run for a time by which the clock of
// the caller did not advance.
func (m *Machine) Paused(d time.Duration) { m.paused += d }

func (m *Machine) intervals(n int) time.Duration { return time.Duration(n) * m.cfg.Interval }

func (m *Machine) begin(now time.Duration) {
	m.now = max(now, m.now)
	m.out.reset()
	if m.self != nil {
		if local := m.cfg.Members.Local(); local.Epoch != m.self.epoch {
			m.retire(&local)
		}
	}
}

// sizeOf returns the size that a broadcast adds to a packet. It is measured as
// the second of two, so that separators count.
func (m *Machine) sizeOf(b *wire.Broadcast) int {
	if m.sized.Broadcasts == nil {
		m.sized.Broadcasts = make([]wire.Broadcast, 1, 2)
		m.empty = m.cfg.MessageSize(&m.sized)
		m.sized.Broadcasts = m.sized.Broadcasts[:2]
	}
	m.sized.Broadcasts[1] = *b
	size := m.cfg.MessageSize(&m.sized) - m.empty
	m.sized.Broadcasts[1] = wire.Broadcast{}
	return max(size, len(b.Payload)+1)
}

package watch

import (
	"iter"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// Members is the membership, as [core.Machine] knows it.
type Members interface {
	Local() wire.Member
	// Peer returns the member with that name, in any state.
	Peer(name string) (wire.Member, bool)
	// Peers appends up to n random live members to dst.
	Peers(dst []wire.Member, n int) []wire.Member
	// Members returns all members in all states.
	Members() iter.Seq[wire.Member]
	// RoundTrip returns the round-trip time to a member, if it has responded to
	// a packet of this node.
	RoundTrip(name string) (smoothed, deviation time.Duration, ok bool)
	// BlocksPackets reports whether streams reach a member, but no packets.
	BlocksPackets(name string) bool
}

// Config configures a Machine.
type Config struct {
	Members Members
	Seed    uint64
	// OneWay means that packets use the same connections as streams. Then a
	// proxy before a living process looks like its end, and only a DirectFIN
	// is proof.
	OneWay bool
	// Role returns the role of a member. If it is nil, all are watchers.
	Role func(wire.Member) protocol.Role
}

// Machine decides which members a node watches, and whether those whose streams
// end have failed. It must not be used by two goroutines at a time. Each input
// replaces the outputs of the previous one.
type Machine struct {
	cfg     Config
	now     time.Duration
	rng     *rand.Rand
	seq     uint32
	out     outputs
	targets []*target // the members that this node watches
	reach   uint64    // the distance of its last successor, or unknownReach
	looks   []*look
	settle  time.Duration // when to compare targets with the ring, or noDeadline
	overdue time.Duration // the latest value of settle
	unrest  time.Duration // when the membership began to change
	changed time.Duration // when it last did
	peers   []wire.Member // memory for Members.Peers
	stats   Stats
}

// Stats counts the work of a Machine.
type Stats struct {
	Watches int // open ones to other members
	Looks   uint64
	// LooksDropped are those at too many processes at the same time.
	LooksDropped uint64
	Crashed      uint64
}

const noDeadline = time.Duration(1<<63 - 1)

// New returns a Machine without watches.
func New(cfg Config, now time.Duration) *Machine {
	if cfg.Role == nil {
		cfg.Role = func(wire.Member) protocol.Role { return protocol.Watcher }
	}
	rng := rand.New(rand.NewPCG(cfg.Seed, ^cfg.Seed))
	return &Machine{cfg: cfg, now: now, rng: rng, seq: rng.Uint32(), reach: unknownReach, settle: noDeadline, changed: now - 2*calm}
}

// ActionKind says what the node has to do.
type ActionKind uint8

const (
	// Dial: open a stream to Addr, and say for which Name and Epoch. The
	// result goes to Dialed with the same ID.
	Dial ActionKind = iota + 1
	// Greet: as Dial, but close the stream after the greeting. The process does
	// not count it as a watch, so that it does not replace one.
	Greet
	// Close the stream with that ID.
	Close
	// Crashed: the process Name with Epoch has ended.
	Crashed
	// CrashedUnseen: the same, but no other member is left to confirm it.
	CrashedUnseen
	// Suspect: the process Name with Epoch has probably ended.
	Suspect
	// Probe: the process Name with Epoch refuses connections. It may have
	// ended before this node watched it.
	Probe
)

// Action is something that the node has to do.
type Action struct {
	Kind       ActionKind
	ID         uint32
	Name, Addr string
	Epoch      uint64
}

// outputs are the results of one input.
type outputs struct {
	actions []Action
	packets []step.Packet
}

// Actions returns what to do after the last input, in that order.
func (m *Machine) Actions() []Action { return m.out.actions }

// Packets returns the messages to send after the last input.
func (m *Machine) Packets() []step.Packet { return m.out.packets }

// Stats returns the counters.
func (m *Machine) Stats() Stats {
	s := m.stats
	for _, t := range m.targets {
		if t.open {
			s.Watches++
		}
	}
	return s
}

// Waiting reports whether this node waits for acks to its pings.
func (m *Machine) Waiting() bool {
	return len(m.looks) > 0 || slices.ContainsFunc(m.targets, func(t *target) bool { return t.open && t.trip == 0 })
}

// begin starts an input.
func (m *Machine) begin(now time.Duration) {
	m.now = max(now, m.now)
	clear(m.out.actions)
	clear(m.out.packets)
	m.out.actions, m.out.packets = m.out.actions[:0], m.out.packets[:0]
}

func (m *Machine) do(kind ActionKind, id uint32, name, addr string, epoch uint64) {
	m.out.actions = append(m.out.actions, Action{kind, id, name, addr, epoch})
}

// send starts a packet about a process.
func (m *Machine) send(to string, kind uint8, seq uint32, name string, epoch uint64) *wire.Message {
	local := m.cfg.Members.Local()
	msg := &wire.Message{Kind: kind, Seq: seq, Target: name, Sender: wire.Sender{
		Name: local.Name, Epoch: local.Epoch, Incarnation: local.Incarnation,
	}}
	*protocol.TargetEpoch(msg) = epoch
	m.out.packets = append(m.out.packets, step.Packet{To: to, Msg: msg})
	return msg
}

func (m *Machine) next() uint32 {
	m.seq++
	return protocol.WatchSeq(m.seq)
}

// Deadline returns the time at which Tick next has work.
func (m *Machine) Deadline() time.Duration {
	at := m.settle
	for _, t := range m.targets {
		at = min(at, t.retry)
	}
	for _, l := range m.looks {
		at = min(at, l.deadline())
	}
	return at
}

// Tick does the work that is due at now.
func (m *Machine) Tick(now time.Duration) {
	m.begin(now)
	if m.now >= m.settle {
		m.follow()
	}
	for _, t := range m.targets {
		switch {
		case m.now < t.retry:
		case t.open:
			m.ping(t)
		default:
			m.dial(t)
		}
	}
	for i := 0; i < len(m.looks); i++ {
		m.advance(m.looks[i])
	}
	m.forget()
}

// Dialed is the result of a Dial.
func (m *Machine) Dialed(now time.Duration, id uint32, result Result, epoch uint64) {
	m.begin(now)
	if t := m.targetOf(id); t != nil {
		m.targetDialed(t, result, epoch)
		return
	}
	for _, l := range m.looks {
		if l.dial == id {
			m.lookDialed(l, result, epoch)
			m.forget()
			return
		}
	}
	if result == Greeted {
		m.do(Close, id, "", "", 0)
	}
}

// Result is the result of a Dial.
type Result uint8

const (
	// Greeted: the process responded. The stream stays open until Ended.
	Greeted Result = iota + 1
	// Refused: the host refused the connection.
	Refused
	// Silent: the host did not respond, or no route leads there.
	Silent
	// Hung: the connection was opened, and no greeting came in time.
	Hung
	// Dropped: the connection was opened and then closed without a greeting.
	Dropped
	// Rejected: the process responded that it does not want to be watched.
	Rejected
	// Unable: this node could not open a connection.
	Unable
)

// Ended reports the end of a stream that was greeted.
func (m *Machine) Ended(now time.Duration, id uint32, by End) {
	m.begin(now)
	t := m.targetOf(id)
	if t == nil {
		return
	}
	t.end(m.now)
	switch by {
	case FIN, DirectFIN, Reset:
		m.suspectEnd(t, by)
	case Goodbye: // the member leaves, or has too many watches
		m.backOff(t)
	case Expired: // it was no vain attempt, however short
		t.backOff = min(t.backOff, firstBackOff)
		t.retry = max(m.now, t.opened+minLife)
	}
}

// End is how a stream ended.
type End uint8

const (
	// FIN: the other side has closed it.
	FIN End = iota + 1
	// DirectFIN: the same, and no proxy lay between the two processes.
	DirectFIN
	// Reset is any other error.
	Reset
	// Goodbye: the process said that it closes the stream.
	Goodbye
	// Expired: this node has closed it, to verify the member again.
	Expired
)

// Receive processes a message of this package, or the Ack to a ping.
func (m *Machine) Receive(now time.Duration, from step.Path, msg *wire.Message) {
	m.begin(now)
	sender, known := m.cfg.Members.Peer(msg.Sender.Name)
	if protocol.CheckMessage(msg) != nil || !from.Allows(msg.Sender.Name) || !known || !protocol.Live(sender.State) {
		return
	}
	switch msg.Kind {
	case protocol.Watch:
		m.receiveWatch(from, msg)
	case protocol.Look:
		m.receiveLook(from, msg)
	case protocol.Looked:
		m.receiveLooked(&sender, msg)
	case protocol.Ack:
		m.receiveAck(from, msg)
	}
	m.forget()
}

// receiveWatch greets a watcher. Otherwise there is no response, so the node
// rejects it.
func (m *Machine) receiveWatch(from step.Path, msg *wire.Message) {
	if local := m.cfg.Members.Local(); from.Stream && msg.Target == local.Name && protocol.Live(local.State) {
		m.send(from.Addr, protocol.Watched, msg.Seq, local.Name, local.Epoch)
		p := &m.out.packets[len(m.out.packets)-1]
		p.Stream, p.Reply = true, true
		*protocol.WatchPurpose(p.Msg) = *protocol.WatchPurpose(msg)
	}
}

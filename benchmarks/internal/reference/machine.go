package reference

import (
	"iter"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// Params are the parameters of the protocol.
type Params struct {
	// Period is T', the protocol period: one member is probed in each (SWIM 3.1).
	Period time.Duration
	// Timeout is the time after which relays are asked for an ack (SWIM 3.1).
	Timeout time.Duration
	// Relays is k, the number of relays asked (SWIM 3.1).
	Relays int
	// Copies returns the number of times that each member of a group of n sends a
	// claim: λ·log n (SWIM 4.1).
	Copies func(n int) int
	// Suspicion returns the time that a suspect in a group of n has to refute (SWIM
	// 4.2). LHA-Suspicion uses it as the minimum.
	Suspicion func(n int) time.Duration

	Lifeguard
	Memberlist
}

// Machine is the protocol of one member. One goroutine may use it. Each input
// replaces the outputs of the one before.
type Machine struct {
	Params
	// Probes and ProbesFailed count all probes and those without an ack.
	Probes, ProbesFailed int

	cfg core.Config
	rng *rand.Rand
	now time.Duration
	seq uint32 // of the ping sent last

	members []member   // by wire.Ref; the first is the local one
	byName  []wire.Ref // sorted
	live    int

	nextPeriod time.Duration
	probe      probe
	relays     []relay
	suspicions []suspicion
	health     int // Lifeguard's local health multiplier
	nextGossip time.Duration
	nextSync   time.Duration
	blocked    bool

	packets []step.Packet
	msgs    []*wire.Message // of packets, reused
	events  []step.Event
	picked  []wire.Ref // scratch
}

// member is the belief about one member. It is small, and Machines share identities: a
// simulation of 10,000 members has 10^8 beliefs.
type member struct {
	who         *step.Identity
	incarnation uint32
	state       wire.State
}

// never is later than any time that a Machine sees.
const never = time.Duration(1<<63 - 1)

// New returns the Machine of a member that knows only itself. It uses the identity, the
// seed, the layers and the size of packets in cfg, but not its Params.
func New(p Params, cfg core.Config, now time.Duration) *Machine {
	m := &Machine{Params: p, cfg: cfg, rng: rand.New(rand.NewPCG(cfg.Seed, 0)), now: now}
	m.add(0, step.Identity{Name: cfg.Name, Addr: cfg.Addr, Meta: cfg.Meta, Epoch: cfg.Epoch})
	m.members[wire.Self].state = wire.Alive
	m.live = 1
	// Members are not synchronised (SWIM 3.1), so each begins at a random phase.
	m.nextPeriod = now + m.random(p.Period)
	m.nextGossip = now + m.random(p.GossipInterval)
	m.nextSync = now + p.SyncInterval/2 + m.random(p.SyncInterval)
	m.spread(wire.Update{Member: m.Local()}) // to the group that it joins
	return m
}

// Receive takes a message.
func (m *Machine) Receive(now time.Duration, from step.Path, msg *wire.Message) {
	m.begin(now)
	m.hearAll(msg)
	switch msg.Kind {
	case protocol.Ping:
		m.answerPing(from, msg)
	case protocol.PingReq:
		m.relayPing(from, msg)
	case protocol.Ack:
		m.takeAck(msg)
	case protocol.Nack:
		m.takeNack(msg)
	case protocol.Sync:
		m.answerSync(from, msg)
	}
}

// Tick runs the timers that are due at now.
func (m *Machine) Tick(now time.Duration) {
	m.begin(now)
	if m.blocked {
		m.tickBlocked()
		return
	}
	m.sendNacks()
	m.askRelays()
	m.endPeriod()
	m.expireSuspicions()
	m.beginPeriod()
	m.sync()
	m.gossip()
}

// Deadline returns the time of the next timer.
func (m *Machine) Deadline() time.Duration {
	next := never
	for i := range m.suspicions {
		next = min(next, m.suspicions[i].deadline)
	}
	if m.blocked {
		return min(next, m.proberDeadline())
	}
	for i := range m.relays {
		next = min(next, m.relays[i].deadline())
	}
	return min(next, m.nextPeriod, m.probe.deadline(), m.gossipDeadline(), m.syncDeadline())
}

// Packets returns the packets to send after the last input.
func (m *Machine) Packets() []step.Packet { return m.packets }

// Events returns the changes by the last input.
func (m *Machine) Events() []step.Event { return m.events }

// Local returns the local member.
func (m *Machine) Local() wire.Member { return m.member(wire.Self) }

// Member returns the belief about a member.
func (m *Machine) Member(name string) (wire.Member, bool) {
	ref, ok := m.find(name)
	if !ok {
		return wire.Member{}, false
	}
	return m.member(ref), true
}

// Members yields all members in any state, the local one first.
func (m *Machine) Members() iter.Seq[wire.Member] {
	return func(yield func(wire.Member) bool) {
		for ref := range m.members {
			if !yield(m.member(wire.Ref(ref))) {
				return
			}
		}
	}
}

// Len returns the number of live members, the local one included.
func (m *Machine) Len() int { return m.live }

func (m *Machine) begin(now time.Duration) {
	m.now, m.packets, m.events = now, m.packets[:0], nil
}

// post begins a packet.
func (m *Machine) post(to string, kind uint8, seq uint32, target string) *wire.Message {
	n := len(m.packets)
	if n == len(m.msgs) {
		m.msgs = append(m.msgs, new(wire.Message))
	}
	msg := m.msgs[n]
	msg.Reset()
	self := m.Local()
	msg.Kind, msg.Seq, msg.Target = kind, seq, target
	msg.Sender = wire.Sender{Name: self.Name, Epoch: self.Epoch, Incarnation: self.Incarnation}
	m.packets = append(m.packets, step.Packet{To: to, Msg: msg})
	return msg
}

func (m *Machine) member(ref wire.Ref) wire.Member {
	b := &m.members[ref]
	return wire.Member{
		Name: b.who.Name, Addr: b.who.Addr, Meta: b.who.Meta, Epoch: b.who.Epoch,
		Incarnation: b.incarnation, State: b.state,
	}
}

func (m *Machine) find(name string) (wire.Ref, bool) {
	i, ok := m.search(name)
	if !ok {
		return 0, false
	}
	return m.byName[i], true
}

// search returns the place of a name in byName, and whether it is there.
func (m *Machine) search(name string) (at int, ok bool) {
	return slices.BinarySearchFunc(m.byName, name, func(ref wire.Ref, name string) int {
		return strings.Compare(m.members[ref].who.Name, name)
	})
}

// add adds a member, in no state yet, whose name belongs at a place in byName.
func (m *Machine) add(at int, who step.Identity) wire.Ref {
	ref := wire.Ref(len(m.members))
	m.members = append(m.members, member{who: m.cfg.Intern(who)})
	m.byName = slices.Insert(m.byName, at, ref)
	return ref
}

// random returns a random part of d.
func (m *Machine) random(d time.Duration) time.Duration {
	return time.Duration(m.rng.Float64() * float64(d))
}

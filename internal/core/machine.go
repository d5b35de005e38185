package core

import (
	"iter"
	"time"

	"github.com/swim-go/swim/internal/health"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// Machine is the protocol of one node. It must not be used by two goroutines at
// a time. Each input (Receive, Tick and the commands) replaces the outputs of
// the previous one.
type Machine struct {
	env
	out     outbox
	next    timers
	scratch scratch

	table       table
	probe       probe
	relays      relays
	suspicions  suspicions
	health      health.Local
	neighbour   neighbour
	solitude    solitude
	outage      outage
	refutation  refutation
	witnesses   witnesses
	departure   departure
	questions   questions
	antiEntropy antiEntropy
	messages    messages
	gossip      gossip
	receiver    uint32 // protocol.NameHash of the local name
}

// timers are the times at which periodic work is due, or noDeadline.
type timers struct {
	probe, reconnect, sweep time.Duration
}

func (t *timers) deadline() time.Duration {
	return min(t.probe, t.reconnect, t.sweep)
}

// scratch is memory that is used again, so that steady traffic allocates
// nothing. Its content is valid within one function.
type scratch struct {
	picked, best []wire.Ref // by pick
}

// New returns a Machine that knows only the local member. All times are
// relative to any fixed moment, and never decrease.
func New(cfg Config, now time.Duration) *Machine {
	m := &Machine{
		env:      newEnv(cfg, now),
		next:     timers{reconnect: noDeadline, sweep: noDeadline},
		receiver: protocol.NameHash(cfg.Name), neighbour: neighbour{position: protocol.Position(cfg.Name)},
	}
	m.health = health.New(health.Config{Period: cfg.ProbeInterval, Timeout: cfg.ProbeTimeout, MaxScore: cfg.HealthMax}, now)
	m.table = newTable(Identity{cfg.Name, cfg.Addr, cfg.Meta, cfg.Token, cfg.Epoch}, m.rng.Uint64(), cfg.Intern)
	// A random phase, so that nodes that started together do not probe at
	// the same time.
	m.next.probe = now + m.jitter(cfg.ProbeInterval)
	m.out = newOutbox(&m.cfg, &m.table)
	m.gossip = newGossip(&m.env, &m.table, &m.out, &m.health, m)
	m.messages = messages{env: &m.env, table: &m.table, out: &m.out, detector: m}
	m.antiEntropy = newAntiEntropy(&m.env, &m.table, &m.out, &m.gossip, m)
	m.refutation = refutation{env: &m.env, table: &m.table, out: &m.out, gossip: &m.gossip, health: &m.health, detector: m}
	m.departure = departure{env: &m.env, table: &m.table, out: &m.out, gossip: &m.gossip, health: &m.health, detector: m}
	return m
}

// Receive processes a decoded message. msg must not change until the outputs
// are used.
func (m *Machine) Receive(now time.Duration, from Path, msg *wire.Message) {
	m.begin(now)
	if !m.accept(from, msg) {
		return
	}
	m.out.limitResponses(from, msg.Sender.Name)
	if msg.Kind == protocol.Visit {
		m.receiveVisit(from, msg)
		return
	}
	if isAddressCheck(msg) {
		m.receiveAddressCheck(from, msg)
		return
	}
	m.findSender(&msg.Sender)
	restarted := m.antiEntropy.isRestart(&msg.Sender)
	m.noteMessage(from)
	m.refutation.noteMessage(from, msg)
	m.applyClaims(from, msg)
	if m.refuseSender(from, msg) {
		return
	}
	switch msg.Kind {
	case protocol.Ping:
		m.receivePing(from, msg)
	case protocol.PingReq:
		m.receivePingReq(from, msg)
	case protocol.Ack:
		m.receiveAck(from, msg)
	case protocol.Nack:
		m.receiveNack(from, msg)
	case protocol.Sync:
		m.antiEntropy.receiveSync(from, msg)
	case protocol.SyncReply:
		m.antiEntropy.receiveSyncReply(from, msg)
	case protocol.Compare:
		m.antiEntropy.receiveCompare(from, msg)
	case protocol.Comparison:
		m.antiEntropy.receiveComparison(from, msg)
	case protocol.User:
		m.messages.receive(from, msg)
	case protocol.Receipt:
		m.messages.receiveReceipt(msg)
	case protocol.Refusal:
		m.antiEntropy.receiveRefusal(from, msg)
	case protocol.UserState:
		m.antiEntropy.receiveUserState(from, msg)
	}
	m.correctSender(from, msg)
	m.refutation.checkAfter(from, msg)
	if restarted {
		m.antiEntropy.welcomeBack(from, msg)
	}
}

// Tick does the work that is due at now.
func (m *Machine) Tick(now time.Duration) {
	m.begin(now)
	m.expireRelays()
	m.advanceProbe(&m.probe)
	m.advanceChecks()
	m.expireSuspicions()
	m.antiEntropy.advanceJoins()
	m.departure.tick()
	m.refutation.tick()
	m.endSolitude()
	m.startProbe()
	m.antiEntropy.tick()
	m.sweep()
	m.reconnect()
	m.gossip.tick()
	m.messages.tick()
}

// Deadline returns the time at which Tick next has work.
func (m *Machine) Deadline() time.Duration {
	return min(m.next.deadline(), m.gossip.deadline(), m.probe.deadline(), m.outage.deadline(), m.solitude.deadline(),
		m.relays.deadline(), m.suspicions.deadline(), m.antiEntropy.deadline(),
		m.departure.deadline(), m.refutation.deadline(), m.messages.deadline())
}

// Packets returns the messages to send after the last input.
func (m *Machine) Packets() []Packet { return m.out.packets }

// Events returns the events of the last input.
func (m *Machine) Events() []Event { return m.out.events }

// Local returns the local member.
func (m *Machine) Local() wire.Member { return m.table.member(wire.Self) }

// Member returns the member with that name, which may be the local one.
func (m *Machine) Member(name string) (wire.Member, bool) {
	ref, ok := m.table.find(name)
	if !ok {
		return wire.Member{}, false
	}
	return m.table.view(ref), true
}

// Members returns an iterator over the members in all states, the local one
// first.
func (m *Machine) Members() iter.Seq[wire.Member] {
	return func(yield func(wire.Member) bool) {
		if !yield(m.Local()) {
			return
		}
		for ref := range m.table.refs() {
			if !yield(m.table.view(ref)) {
				return
			}
		}
	}
}

// RoundTrip returns the smoothed round-trip time to a member and its deviation.
// ok is false if the member never responded to a direct ping.
func (m *Machine) RoundTrip(name string) (smoothed, deviation time.Duration, ok bool) {
	ref, ok := m.table.find(name)
	if !ok || m.table.rows[ref].roundTrip == 0 {
		return 0, 0, false
	}
	r := &m.table.rows[ref]
	return time.Duration(r.roundTrip) * time.Microsecond, time.Duration(r.deviation) * time.Microsecond, true
}

// Len returns the number of live members, including the local one.
func (m *Machine) Len() int { return m.table.live - m.table.privatelyFailed }

// Health returns the local health: 0 is good, and HealthMax is the worst.
func (m *Machine) Health() int { return m.health.Score() }

// View returns a number that stands for the live members that this node knows.
// Nodes with the same view have the same number.
func (m *Machine) View() uint64 { return uint64(m.digest()) }

// Stats returns the counters.
func (m *Machine) Stats() Stats { return m.stats }

// Resumed reports that the process was paused for a time, until now, if the clock
// of the caller did not advance meanwhile. Packets that arrived during the pause
// may be lost, so a last call from before it does not count.
func (m *Machine) Resumed(now, pause time.Duration) {
	m.begin(now)
	m.health.NotePause(pause)
	m.refutation.notePause(pause)
}

func (m *Machine) begin(now time.Duration) {
	m.advance(now)
	m.health.Advance(m.now, m.Deadline())
	m.out.reset()
	m.refutation.begin()
}

// ClearOutputs removes the outputs of the last input, which the caller has passed
// on. Otherwise a caller that passes on outputs without an input repeats them.
func (m *Machine) ClearOutputs() { m.out.reset() }

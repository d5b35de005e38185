package watch

import (
	"math"
	"slices"
	"time"

	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// Each member watches its successors on a ring, which is ordered by a hash of
// the names. So each member is watched by its predecessors, all others can tell
// which those are, and no member is watched by many.
const (
	// successors is the number of members that a node watches. If all watchers
	// of a member die with it, the next living one on the ring notices that when
	// it dials the member. Three leave that to one death in a hundred if a
	// quarter of the members die at once.
	successors = 3
	// maxPassive is the maximum number of passive members that a node watches
	// besides: those before the last of its successors.
	maxPassive = 12
	// A node changes its watches after a time without changes of the
	// membership: as long again as they have lasted, and at most calm. So a new
	// member is watched at once, but a thousand that join one after the other
	// do not cause a dial each. Changes are over after calm, and maxUnrest
	// limits how long a node waits for that.
	calm      = 500 * time.Millisecond
	maxUnrest = 5 * time.Second
	// firstBackOff is the time before a node dials a member again that did not
	// greet it. It doubles up to maxBackOff. It is newBackOff for a new member,
	// which may not know this node yet.
	newBackOff   = 50 * time.Millisecond
	firstBackOff = 2 * time.Second
	maxBackOff   = 10 * time.Minute
	// minLife is the minimum time between two watches of a member if they
	// expire at once, as they do shortly before its certificate does.
	minLife = 500 * time.Millisecond
	// A watch begins with a ping. Until there is an ack, it is repeated after as
	// long as the watch has been open, within these bounds.
	minPingPause = time.Second
	maxPingPause = time.Minute
)

// target is a member that this node watches.
type target struct {
	name, addr string
	epoch      uint64
	id         uint32 // of the stream, or 0
	open       bool
	opened     time.Duration // when it last was
	pinged     time.Duration // when the last ping was sent
	trip       time.Duration // round trip of a packet since it was opened, or 0
	retry      time.Duration // when to dial, or to ping if it is open, or noDeadline
	backOff    time.Duration
}

// MemberChanged notes a change of the membership. It has no outputs, and leaves
// those of the last input.
func (m *Machine) MemberChanged(now time.Duration, before, after *wire.Member) {
	m.now = max(now, m.now)
	if before.State != 0 && protocol.Live(before.State) == protocol.Live(after.State) && before.Epoch == after.Epoch && before.Addr == after.Addr {
		if after.Incarnation > before.Incarnation {
			m.repeatLooks(after.Name)
		}
		return
	}
	m.NoteChange(after.Name)
	m.scheduleFollow()
	if !protocol.Live(after.State) && m.watches(after.Name) { // its successor may have died too
		m.settle = m.now
	}
	m.endLooks(after.Name)
}

// RingChanged notes that other members may have to be watched. It has no
// outputs, and leaves those of the last input.
func (m *Machine) RingChanged(now time.Duration) {
	m.now, m.reach = max(now, m.now), unknownReach
	m.scheduleFollow()
}

// NoteChange notes a change of a member that is no reason to change the watches
// yet. It has no outputs, and leaves those of the last input.
func (m *Machine) NoteChange(name string) {
	if forwards(protocol.Position(m.cfg.Members.Local().Name), protocol.Position(name)) <= m.reach {
		m.reach = unknownReach
	}
}

// unknownReach is Machine.reach if the successors may have changed, or if they
// are too few to bound the changes that matter.
const unknownReach = math.MaxUint64

func (m *Machine) scheduleFollow() {
	if m.now > m.changed+calm {
		m.unrest = m.now
	}
	if m.settle == noDeadline {
		m.overdue = m.now + maxUnrest
	}
	m.changed = m.now
	wait := min(m.now-m.unrest, calm)
	m.settle = min(m.overdue, m.now+wait+time.Duration(m.rng.Int64N(int64(wait+1))))
}

func (m *Machine) watches(name string) bool {
	return slices.ContainsFunc(m.targets, func(t *target) bool { return t.name == name })
}

func (m *Machine) targetOf(id uint32) *target {
	for _, t := range m.targets {
		if t.id == id && id != 0 {
			return t
		}
	}
	return nil
}

// follow compares the watches with the successors. To find those takes all
// members, so it does nothing if all changes lay beyond the last successor.
func (m *Machine) follow() {
	m.settle = noDeadline
	var wanted []wire.Member
	switch local := m.cfg.Members.Local(); {
	case !protocol.Live(local.State):
		m.reach = unknownReach
	case m.reach != unknownReach:
		return
	default:
		wanted, m.reach = m.ahead(local.Name)
	}
	kept := m.targets[:0]
	for _, t := range m.targets {
		i := slices.IndexFunc(wanted, func(w wire.Member) bool { return w.Name == t.name && w.Epoch == t.epoch && w.Addr == t.addr })
		if i >= 0 {
			wanted = slices.Delete(wanted, i, i+1)
			kept = append(kept, t)
		} else if t.id != 0 {
			m.do(Close, t.id, "", "", 0)
		}
	}
	clear(m.targets[len(kept):])
	m.targets = kept
	for _, w := range wanted {
		m.targets = append(m.targets, &target{name: w.Name, addr: w.Addr, epoch: w.Epoch, retry: m.now, backOff: newBackOff})
	}
}

func forwards(from, to uint64) uint64  { return to - from }
func backwards(from, to uint64) uint64 { return from - to }

// ahead returns the members that the member with that name watches, and the
// distance of its last successor. So a passive member has as many watchers as
// any other.
func (m *Machine) ahead(name string) (watched []wire.Member, reach uint64) {
	far := func(member wire.Member) uint64 {
		return forwards(protocol.Position(name), protocol.Position(member.Name))
	}
	watchers := m.nearest(name, forwards, protocol.Watcher, successors)
	if reach = unknownReach; len(watchers) == successors {
		reach = far(watchers[successors-1])
	}
	passive := m.nearest(name, forwards, protocol.Passive, maxPassive)
	return append(watchers, slices.DeleteFunc(passive, func(p wire.Member) bool { return far(p) > reach })...), reach
}

// nearest returns up to most live members of a role with the least distance from
// name.
func (m *Machine) nearest(name string, distance func(from, to uint64) uint64, role protocol.Role, most int) []wire.Member {
	type place struct {
		far    uint64
		member wire.Member
	}
	var best [max(successors, maxPassive) + 1]place
	n, from := 0, protocol.Position(name)
	for member := range m.cfg.Members.Members() {
		if member.Name == name || !protocol.Live(member.State) || m.cfg.Role(member) != role {
			continue
		}
		p := place{distance(from, protocol.Position(member.Name)), member}
		i := n
		for ; i > 0 && (p.far < best[i-1].far || p.far == best[i-1].far && p.member.Name < best[i-1].member.Name); i-- {
			best[i] = best[i-1]
		}
		if best[i] = p; n < most {
			n++
		}
	}
	near := make([]wire.Member, 0, n)
	for _, p := range best[:n] {
		near = append(near, p.member)
	}
	return near
}

func (m *Machine) dial(t *target) {
	t.id, t.retry = m.next(), noDeadline
	m.do(Dial, t.id, t.name, t.addr, t.epoch)
}

// ping finds out whether packets reach a member that is watched.
func (m *Machine) ping(t *target) {
	m.send(t.addr, protocol.Ping, t.id, t.name, 0)
	t.pinged = m.now
	if !m.cfg.OneWay {
		t.retry = m.now + min(max(m.now-t.opened, minPingPause), maxPingPause)
	}
}

// acked notes the response to a ping.
func (t *target) acked(now time.Duration) {
	if t.open {
		t.trip, t.retry = max(now-t.pinged, 1), noDeadline
	}
}

// end notes the end of the stream. One that was open for a while was no vain
// attempt.
func (t *target) end(now time.Duration) {
	if now-t.opened > t.backOff {
		t.backOff = firstBackOff
	}
	t.open, t.id = false, 0
}

func (m *Machine) backOff(t *target) {
	t.id, t.open, t.retry = 0, false, m.now+t.backOff
	t.backOff = min(2*t.backOff, maxBackOff)
}

func (m *Machine) targetDialed(t *target, result Result, epoch uint64) {
	switch {
	case result == Greeted && epoch == t.epoch:
		t.open, t.opened, t.trip = true, m.now, 0
		m.ping(t)
	case result == Greeted: // another process, of which this node will hear
		m.do(Close, t.id, "", "", 0)
		m.backOff(t)
	case result == Refused:
		t.id = 0
		m.suspectEnd(t, Reset)
	default:
		m.backOff(t)
	}
}

// suspectEnd looks whether the process has ended.
func (m *Machine) suspectEnd(t *target, by End) {
	m.backOff(t)
	m.look(t.name, t.addr, t.epoch, by)
}

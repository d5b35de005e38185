package watch

import (
	"net/netip"
	"slices"
	"time"

	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

const (
	// firstPause is the time between the first two pings and dials of a look.
	// It doubles up to maxPause.
	firstPause = time.Millisecond
	maxPause   = 50 * time.Millisecond
	// refusals is the number of refused connections in a row that are needed. A
	// process that restarts refuses some too.
	refusals = 2
	// leastSilence is the minimum time without a response since the first
	// refusal, and silentTrips the same in round trips.
	//
	// A proxy may end before a process that lives, and look like its end, until
	// the process responds to a ping. A busy host delays that.
	leastSilence = 50 * time.Millisecond
	silentTrips  = 4
	// lonelySilence is the same for a node without any other member that could
	// confirm its result.
	lonelySilence = 700 * time.Millisecond
	// dropTime is the time after which a FIN and connections that are dropped
	// or hang begin a suspicion. A process that ends drops some too.
	dropTime = 750 * time.Millisecond
	// lookTime is the maximum duration of a look, except for its last dial. For
	// as long as that again the result that a process has ended is kept for
	// others that ask.
	lookTime = time.Second
	// askAgain is the time for which the other watchers can confirm before this
	// node asks askRandom random members, up to maxAsked times.
	askAgain  = 50 * time.Millisecond
	askRandom = 3
	maxAsked  = 8
	// maxLooks is the maximum number of looks at the same time, and maxAskers
	// that of the members that wait for the result of one.
	maxLooks  = 256
	maxAskers = 8
)

// look finds out whether a process has ended.
type look struct {
	name, addr string
	epoch      uint64
	began      time.Duration
	seq        uint32 // number of its pings and requests
	fin        bool   // a watch of this node ended by a FIN
	direct     bool   // that was a DirectFIN
	state      state

	next  time.Duration // the next ping and dial
	pause time.Duration
	dial  uint32 // number of the pending one, or 0

	refused int           // connections in a row
	since   time.Duration // of the first of them
	dropped int           // connections that were accepted and then closed
	hung    bool          // one was accepted and never greeted

	confirmed bool // another member found the process gone
	ask       time.Duration
	asked     int
	askers    []asker
}

// state is how far a look is.
type state uint8

const (
	looking  state = iota
	gone           // refused and silent
	reported       // the same, and nothing is left to do
	alive          // it has responded
	unclear        // neither, or another process has its name
)

// tries reports whether the look goes on. Until another member confirms what
// this node has found, the process can still respond.
func (l *look) tries() bool { return l.state == looking || l.state == gone && l.fin }

// awaitsDial reports whether the look lasts until its dial has a result. With a
// long ProbeTimeout, a connection hangs for more than lookTime.
func (l *look) awaitsDial() bool { return l.state == looking && l.fin && l.dial != 0 }

// asker is a member that waits for the result of a look.
type asker struct {
	addr string
	seq  uint32
}

func (l *look) deadline() time.Duration {
	if l.awaitsDial() {
		return l.next
	}
	if l.tries() {
		return min(l.next, l.ask, l.began+lookTime)
	}
	return l.began + 2*lookTime
}

// look begins to look at a process, or adds a FIN to what is known of it. by is
// the end of its watch, or 0.
func (m *Machine) look(name, addr string, epoch uint64, by End) *look {
	fin, direct := by == FIN || by == DirectFIN, by == DirectFIN
	i := slices.IndexFunc(m.looks, func(l *look) bool { return l.name == name && l.epoch == epoch })
	if i >= 0 && m.looks[i].isOutdated(m.now, fin) {
		m.looks = slices.Delete(m.looks, i, i+1)
		i = -1
	}
	if i >= 0 {
		l := m.looks[i]
		if fin && !l.fin {
			l.fin, l.direct = true, direct
			m.askWatchers(l)
			m.conclude(l)
		}
		return l
	}
	if len(m.looks) >= maxLooks && !m.dropLook(fin) {
		return nil
	}
	l := m.newLook(name, addr, epoch, fin, direct)
	m.looks = append(m.looks, l)
	m.stats.Looks++
	if fin {
		m.askWatchers(l)
	}
	m.advance(l)
	return l
}

func (m *Machine) newLook(name, addr string, epoch uint64, fin, direct bool) *look {
	return &look{
		name: name, addr: addr, epoch: epoch, fin: fin, direct: direct,
		began: m.now, seq: m.next(), next: m.now, pause: firstPause, ask: noDeadline,
	}
}

// isOutdated reports whether a process may have ended since the look at it. A
// member that asks again and again causes one look in maxPause.
func (l *look) isOutdated(now time.Duration, fin bool) bool {
	return fin && l.state > gone || l.state > reported && now >= l.began+maxPause
}

// dropLook makes room for a look of this node. Those for others give way.
func (m *Machine) dropLook(fin bool) bool {
	m.stats.LooksDropped++
	i := slices.IndexFunc(m.looks, func(l *look) bool { return !l.fin })
	if !fin || i < 0 {
		return false
	}
	m.looks = slices.Delete(m.looks, i, i+1)
	return true
}

// advance does what is due for a look.
func (m *Machine) advance(l *look) {
	if l.tries() && m.now >= l.next {
		m.try(l)
	}
	if l.state == looking {
		m.weigh(l)
	}
	if l.state == gone && l.fin {
		m.askOthers(l)
		m.conclude(l)
	}
	if l.state <= gone && m.now >= l.began+lookTime && !l.awaitsDial() {
		m.giveUp(l)
	}
}

// try pings the process and dials it. A ping that arrives in the first
// milliseconds after the FIN disappears in the dying socket, so there are several.
func (m *Machine) try(l *look) {
	m.send(l.addr, protocol.Ping, l.seq, l.name, 0)
	if l.dial == 0 && m.now < l.began+lookTime {
		l.dial = m.next()
		m.do(Greet, l.dial, l.name, l.addr, l.epoch)
	}
	l.next = m.now + l.pause
	l.pause = min(2*l.pause, maxPause)
}

func (m *Machine) lookDialed(l *look, result Result, epoch uint64) {
	l.dial = 0
	switch result {
	case Greeted:
		m.respond(l, epoch)
		return
	case Rejected:
		m.respond(l, l.epoch)
		return
	case Hung, Dropped: // by a process that dies, one that begins, or a proxy
		l.refused = 0
		if l.state == gone {
			l.state, l.ask = looking, noDeadline
		}
		if result == Dropped {
			l.dropped++
		} else {
			l.hung = true
		}
	case Refused:
		l.count(m.now)
	case Silent:
		if l.refused > 0 { // the host of a pod disappears after its process
			l.count(m.now)
		}
	}
	m.advance(l)
}

func (l *look) count(now time.Duration) {
	if l.refused == 0 {
		l.since = now
	}
	l.refused++
}

// weigh decides whether the evidence is enough.
func (m *Machine) weigh(l *look) {
	silence := max(leastSilence, silentTrips*m.roundTrip(l.name))
	switch {
	case l.refused >= refusals && m.now >= l.since+silence:
		l.state = gone
		l.ask = m.now + askAgain
		if !m.cfg.Members.BlocksPackets(l.name) {
			m.tellAskers(l, protocol.Gone)
		}
		m.conclude(l)
	case l.refused >= refusals:
		l.next = min(l.next, l.since+silence)
	case l.fin && (l.hung || l.dropped > 1) && m.now >= l.began+dropTime: // a proxy before a process that has ended
		m.suspect(l)
		l.state = unclear
	}
}

// conclude reports a process that has ended if the evidence is complete.
func (m *Machine) conclude(l *look) {
	switch {
	case l.state != gone:
	case l.direct || l.fin && m.hearsPackets(l.name):
		kind := Crashed
		if !l.confirmed {
			if m.now < l.since+lonelySilence || !m.isAlone() {
				return
			}
			kind = CrashedUnseen
		}
		m.stats.Crashed++
		m.do(kind, 0, l.name, l.addr, l.epoch)
		l.state = reported
	case l.fin:
		m.suspect(l)
	case m.watches(l.name): // perhaps only this node does not reach it
		m.do(Probe, 0, l.name, l.addr, l.epoch)
		l.state = reported
	}
}

func (m *Machine) suspect(l *look) {
	m.do(Suspect, 0, l.name, l.addr, l.epoch)
	l.state = reported
}

// hearsPackets reports whether the silence of a member means anything: packets
// do not use the same way as streams, it has responded to one during its last
// watch, and no probe has found them blocked since. In a large cluster probes
// of a member are minutes apart, so a member that gets no packets ends its
// watches.
func (m *Machine) hearsPackets(name string) bool {
	unanswered := slices.ContainsFunc(m.targets, func(t *target) bool { return t.name == name && t.trip == 0 })
	member, _ := m.cfg.Members.Peer(name)
	if m.cfg.Role(member) == protocol.Absent { // since its watch began
		return false
	}
	return !m.cfg.OneWay && !m.cfg.Members.BlocksPackets(name) && !unanswered && m.roundTrip(name) > 0
}

// roundTrip returns the round-trip time of packets to a member, or 0 if it has
// not responded to one.
func (m *Machine) roundTrip(name string) time.Duration {
	trip, _, _ := m.cfg.Members.RoundTrip(name)
	for _, t := range m.targets {
		if t.name == name {
			trip = max(trip, t.trip)
		}
	}
	return trip
}

// isAlone reports whether no member is left that could confirm a result. Those
// that this node has found gone cannot.
func (m *Machine) isAlone() bool {
	local := m.cfg.Members.Local().Name
	for other := range m.cfg.Members.Members() {
		if other.Name != local && protocol.Live(other.State) && !slices.ContainsFunc(m.looks, func(l *look) bool {
			return l.name == other.Name && l.epoch == other.Epoch && l.fin && (l.state == gone || l.state == reported)
		}) {
			return false
		}
	}
	return true
}

// respond ends a look, because a process with that name has responded.
func (m *Machine) respond(l *look, epoch uint64) {
	if l.state = unclear; epoch == l.epoch {
		l.state = alive
		m.tellAskers(l, protocol.Living)
	}
}

// giveUp ends a look that took too long.
func (m *Machine) giveUp(l *look) {
	if l.state == gone && l.fin { // no other member could confirm
		m.suspect(l)
		return
	}
	l.state = unclear
}

// endLooks ends the looks at a member that has changed. What they found concerns
// its previous process or address, or is known. If the member refutes its
// failure, they must not confirm the next one.
func (m *Machine) endLooks(name string) {
	m.looks = slices.DeleteFunc(m.looks, func(l *look) bool { return l.name == name })
}

// repeatLooks drops what was found about a member that has a new incarnation. It
// has lived since, and in the cluster of a guest it may be another process. A
// FIN still counts, as the news may be from just before the end.
func (m *Machine) repeatLooks(name string) {
	m.looks = slices.DeleteFunc(m.looks, func(l *look) bool { return l.name == name && !(l.fin && l.tries()) })
	for _, l := range m.looks {
		if l.name == name {
			*l = *m.newLook(name, l.addr, l.epoch, true, l.direct)
		}
	}
}

// forget removes old looks.
func (m *Machine) forget() {
	m.looks = slices.DeleteFunc(m.looks, func(l *look) bool { return l.state > gone && m.now >= l.began+2*lookTime })
}

func (m *Machine) receiveAck(from step.Path, msg *wire.Message) {
	for _, l := range m.looks {
		if l.state <= reported && l.seq == msg.Seq && msg.Sender.Name == l.name {
			m.respond(l, msg.Sender.Epoch)
		}
	}
	if t := m.targetOf(msg.Seq); t != nil && !from.Stream && msg.Sender.Name == t.name {
		t.acked(m.now)
	}
}

// askWatchers asks the other members that watch the process.
func (m *Machine) askWatchers(l *look) {
	local := m.cfg.Members.Local().Name
	for _, w := range m.nearest(l.name, backwards, protocol.Watcher, successors) {
		if w.Name != local {
			m.send(w.Addr, protocol.Look, l.seq, l.name, l.epoch)
		}
	}
}

// askOthers asks random members, because the other watchers may have ended too.
func (m *Machine) askOthers(l *look) {
	if m.now < l.ask {
		return
	}
	if l.ask = noDeadline; l.asked >= maxAsked {
		return
	}
	l.asked++
	l.ask = m.now + askAgain
	m.peers = m.cfg.Members.Peers(m.peers[:0], askRandom)
	for i := range m.peers {
		if p := &m.peers[i]; p.Name != l.name && m.cfg.Role(*p) == protocol.Watcher {
			m.send(p.Addr, protocol.Look, l.seq, l.name, l.epoch)
		}
	}
}

// receiveLook looks at a process for another member.
func (m *Machine) receiveLook(from step.Path, msg *wire.Message) {
	target, exists := m.cfg.Members.Peer(msg.Target)
	epoch := *protocol.TargetEpoch(msg)
	if !exists || target.Name == m.cfg.Members.Local().Name {
		return
	}
	result := uint32(0)
	switch {
	case target.Epoch != epoch: // one of the two has not heard of a new process
		return
	case !protocol.Live(target.State):
		result = protocol.Gone
	default:
		l := m.look(target.Name, target.Addr, target.Epoch, 0)
		if l == nil {
			return
		}
		switch {
		case (l.state == gone || l.state == reported) && !m.cfg.Members.BlocksPackets(l.name):
			result = protocol.Gone
		case l.state == looking && len(l.askers) < maxAskers:
			l.askers = append(l.askers, asker{from.Addr, msg.Seq})
		}
	}
	if result != 0 {
		*protocol.Finding(m.send(from.Addr, protocol.Looked, msg.Seq, target.Name, epoch)) = result
	}
}

func (m *Machine) tellAskers(l *look, finding uint32) {
	for _, a := range l.askers {
		*protocol.Finding(m.send(a.addr, protocol.Looked, a.seq, l.name, l.epoch)) = finding
	}
	l.askers = nil
}

// receiveLooked processes what another member found.
func (m *Machine) receiveLooked(from *wire.Member, msg *wire.Message) {
	for _, l := range m.looks {
		if l.seq != msg.Seq || l.name != msg.Target || l.state > gone {
			continue
		}
		switch *protocol.Finding(msg) {
		case protocol.Living:
			m.respond(l, l.epoch)
		case protocol.Gone:
			if m.independent(from, l) {
				l.confirmed = true
				m.conclude(l)
			}
		}
	}
}

// independent reports whether a member can confirm what this node has found. A
// firewall of their host may mislead both, so members of other hosts have to
// confirm it, if there are any.
func (m *Machine) independent(other *wire.Member, l *look) bool {
	local := m.cfg.Members.Local()
	if ipOf(other.Addr) != ipOf(local.Addr) {
		return true
	}
	for member := range m.cfg.Members.Members() {
		if protocol.Live(member.State) && member.Name != l.name && ipOf(member.Addr) != ipOf(local.Addr) {
			return false
		}
	}
	return true
}

// ipOf returns the IP address in addr, or the zero value if there is none. So
// all members of a network in memory count as one host.
func ipOf(addr string) netip.Addr {
	a, _ := netip.ParseAddrPort(addr)
	return a.Addr()
}

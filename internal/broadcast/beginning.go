package broadcast

import (
	"time"

	"github.com/swim-go/swim/internal/protocol"
)

// A member begins with the first broadcast that an origin sends after the two have
// met. The origin may meet the member seconds after the member has met the origin,
// if packets are lost, and a program broadcasts as soon as its Join has returned.
// So the member tells the origin for how long it has known it. Other nodes cannot
// say where a member begins: they may have met one of the two later, and would
// take the broadcasts in between for older ones. They would be neither delivered
// nor told as missing. So a member asks the origin, and waits for the response. If
// there is none, since the two may have no route to each other, another member
// responds that has known the origin for longer.

const (
	// maxCourtesy is the maximum number of kept broadcasts with which a
	// member that joins also gets those from before. If there are more, they
	// would delay the new ones. courtesyFor is their maximum age in
	// intervals: older ones may be forgotten before they have arrived.
	maxCourtesy = 16
	courtesyFor = 40
	// tolerance is the number of intervals by which two nodes may differ in for
	// how long they have known each other: a request takes a while, and the
	// clock of a node stops while its process gets no CPU.
	tolerance = 10
	// originPatience is the number of intervals after which a member also asks
	// others than the origin.
	originPatience = 5
	// maxAsked is the maximum number of origins that are asked again in an
	// interval.
	maxAsked = 128
)

// noteMeeting notes with which broadcast of this node a new member begins. There
// is one note for each member that joined after the first broadcast.
func (m *Machine) noteMeeting(name string) {
	if m.self == nil || m.self.next == 1 {
		delete(m.firsts, name)
		return
	}
	if m.firsts == nil {
		m.firsts = make(map[string]uint64)
	}
	m.firsts[name] = m.self.next
}

// knownFor returns for how long this node has known the process of an origin, or
// 0 if it has known it for long. Pauses of this process count: the others have
// broadcast meanwhile, and may have forgotten it.
//
// A process that has ended counts as known since this node joined: it may have
// come and gone while this node was cut off.
func (m *Machine) knownFor(o *origin) time.Duration {
	c, _ := m.recent(o.name)
	known := m.sinceMeeting(&c)
	successor := c.restarted && c.before.Epoch == o.epoch && m.isOwed(o.life) // c.met is that of the next process
	if o.owed && !m.isLive(o) {
		known = m.clock() - m.joined
	} else if c.met == 0 || successor {
		return 0
	}
	if known >= m.intervals(keepFor) {
		return 0
	}
	return known
}

func (m *Machine) sinceMeeting(c *change) time.Duration { return m.now - c.met + m.paused - c.paused }

// atLeastKnown corrects the time for which a member says that it has known
// another node's origin. The request may have waited in a stream during a cut,
// and the two have probably known each other since this node met the later one.
func (m *Machine) atLeastKnown(o *origin, name string, known time.Duration) time.Duration {
	if o == m.self || known == 0 {
		return known
	}
	both := m.intervals(keepFor)
	for _, name := range [...]string{name, o.name} {
		if c, _ := m.recent(name); c.met > 0 {
			both = min(both, m.sinceMeeting(&c))
		}
	}
	if both == m.intervals(keepFor) {
		return 0
	}
	return max(known, both)
}

// beginning returns the first broadcast of an origin for a member that has known
// the origin for some time, or 0 for long. It is exact for the broadcasts of this
// node. Of another origin, it only serves to send the member those that it may
// lack.
//
// A member that joined just now also gets earlier ones if there are few, and if
// no process with its name may have delivered them.
func (m *Machine) beginning(o *origin, name string, known time.Duration) uint64 {
	at := o.next
	if o == m.self {
		at = max(m.firsts[name], 1)
	}
	c, _ := m.recent(name)
	since, late := m.now, m.intervals(tolerance)
	if c.restarted { // the earlier process has got what came before
		late = m.cfg.Interval
	}
	if known > 0 {
		since -= known + late
	} else if o != m.self { // all that it has not heard
		since = 0
	}
	if c.met > 0 && !c.restarted && m.kept.len <= maxCourtesy {
		since = min(since, m.now-m.intervals(courtesyFor))
	}
	for at > o.keptFrom() && o.at(at-1) != nil && o.at(at-1).came >= since {
		at--
	}
	return at
}

// asksOthers reports whether other members are asked where to begin.
func (m *Machine) asksOthers(o *origin) bool {
	return !m.isLive(o) || m.now-o.since >= m.intervals(originPatience)
}

// knowsBeginning reports whether the result of beginning is exact, or that of a
// node that has heard earlier broadcasts than the member. Those that it has
// missed itself may be for the member too.
func (m *Machine) knowsBeginning(o *origin, at uint64, known time.Duration) bool {
	return o == m.self || known > 0 && o.next > 0 && at > o.torn && (at > o.first || o.first == 1)
}

// isLive reports whether the process of an origin is a live member.
func (m *Machine) isLive(o *origin) bool {
	member, ok := m.cfg.Members.Peer(o.name)
	return ok && member.Epoch == o.epoch && protocol.Live(member.State)
}

// askBeginning asks an origin which of its broadcasts is the first one for this
// node.
func (m *Machine) askBeginning(o *origin) {
	if to, ok := m.cfg.Members.Peer(o.name); ok && to.Epoch == o.epoch {
		l := list{m: m, to: &to, packets: 1}
		l.add(o)
	}
}

// askAgain repeats the requests without a response. Each is sent twice, since
// many packets may be lost. If there are too many, the origins take turns.
func (m *Machine) askAgain() {
	asked, turn := 0, uint64(m.now/m.cfg.Interval)*maxAsked
	for i := range m.origins {
		o := m.origins[(turn+uint64(i))%uint64(len(m.origins))]
		if o.next > 0 || !o.waits() {
			continue
		}
		m.askBeginning(o)
		m.askBeginning(o)
		if asked++; asked == maxAsked {
			return
		}
	}
}

// start sets the first broadcast that this node gets from an origin, or an
// earlier one that has already come.
func (m *Machine) start(o *origin, at uint64) {
	if it := o.firstHeld(); it != nil {
		at = min(at, it.b.Seq)
	}
	o.next, o.first, o.since = at, at, m.now
	o.end = max(o.end, at)
	if o.held > 0 {
		if last := o.items[len(o.items)-1].b.Seq; last-at >= maxAhead {
			m.skip(o, last-maxAhead/2)
		}
	}
	m.deliver(o)
	m.updateMark(o)
}

// startAnyway is start without a response. It begins with number 1, so the user
// is told of all earlier broadcasts: a false alarm is better than none.
func (m *Machine) startAnyway(o *origin) {
	begin := uint64(1)
	if m.full() { // the earlier ones may have been delivered before the origin was forgotten
		begin = o.end
	}
	m.start(o, begin)
}

// startLate is startAnyway if there was no response for too long.
func (m *Machine) startLate(o *origin) {
	c, _ := m.recent(o.name)
	since, limit, live := o.since, keepFor, m.isLive(o)
	if !live { // the others send what they have of it
		since, limit = max(since, c.at), shortPatience
	}
	if m.now-since < m.intervals(limit) {
		return
	}
	to, it := o.end, o.firstHeld()
	e, ended := m.endingOf(o.life)
	switch {
	case it != nil:
		to = it.b.Seq
	case live || !o.owed && !e.owed && (ended || c.met > 0): // all are probably older than this node
		o.end = 0
		return
	}
	m.startAnyway(o)
	m.skip(o, to)
}

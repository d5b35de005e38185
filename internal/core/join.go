package core

import (
	"slices"
	"time"

	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// join is a pending exchange of member lists.
type join struct {
	id       uint32 // returned by Join
	seq      uint32 // of the request. Each page has its own, so that a duplicate response skips no page
	addr     string
	packets  bool   // by pages in packets, and not over a stream
	tries    int    // number of requests for this page in packets
	deferred bool   // the other member was too busy
	periodic bool   // started by the Machine, so no event reports its end
	isNews   bool   // other members may not know the received updates
	theirRow uint32 // the first row to request
	ourRow   uint32 // the first row in our page
	nextRow  uint32 // the first row in our next page, 0 at the end
	retryAt  time.Duration
	endAt    time.Duration
}

// turn goes on to the next page of either list, and returns false if both are
// complete. A response that does not advance ends the other list.
func (j *join) turn(theirs uint32) bool {
	if theirs <= j.theirRow {
		theirs = protocol.EndOfRows
	}
	j.theirRow, j.ourRow = theirs, j.nextRow
	if j.nextRow == 0 {
		j.ourRow = protocol.EndOfRows
	}
	return j.theirRow != protocol.EndOfRows || j.ourRow != protocol.EndOfRows
}

type joins struct{ pending []join }

func (j *joins) deadline() time.Duration {
	next := noDeadline
	for i := range j.pending {
		next = min(next, j.pending[i].endAt, j.pending[i].retryAt)
	}
	return next
}

// find returns the index of the join that a response is for, or -1. The response
// over a stream has the whole list, so it is also one if pages were requested
// meanwhile.
func (j *joins) find(seq uint32, stream bool) int {
	return slices.IndexFunc(j.pending, func(p join) bool { return p.seq == seq || stream && p.id == seq })
}

// joinTimeout is the time after which a join without a response fails. A
// periodic sync fails after four lost packets of one page.
const joinTimeout = 30 * time.Second

func (m *Machine) joinTime(j *join) time.Duration {
	if j.periodic {
		return 4 * m.ProbeTimeout
	}
	return joinTimeout
}

// Join sends the local member list to an address and requests the list there.
// It ends with an event Synced, Refused or Unanswered with the returned number.
func (m *Machine) Join(now time.Duration, addr string) uint32 {
	m.begin(now)
	m.clearProbation() // the user wants this node to return
	return m.startJoin(addr)
}

// Rejoin is a Join that the node starts by itself. It does not end a probation.
// Otherwise a node with a bad link would end its own each time it contacts the
// seeds.
func (m *Machine) Rejoin(now time.Duration, addr string) uint32 {
	m.begin(now)
	return m.startJoin(addr)
}

// Knock asks whether a node runs at an address. It costs one packet, while a
// stream to a silent address takes seconds. A response causes the event Knocked
// with the returned number. The Machine keeps nothing about it.
func (m *Machine) Knock(now time.Duration, addr string) uint32 {
	m.begin(now)
	msg := m.out.newPacket(addr, protocol.Compare)
	msg.Seq, msg.Payload = m.nextSeq(), noBucket
	return msg.Seq
}

// noBucket is the digest of an empty list. It is read-only.
var noBucket = make([]byte, bucketBytes)

// startJoin starts an exchange of member lists that ends with an event.
func (m *Machine) startJoin(addr string) uint32 {
	id := m.nextSeq()
	if len(m.joins.pending) >= maxJoins {
		m.stats.JoinsShed++
		m.out.event(Event{Kind: Unanswered, Seq: id})
		return id
	}
	m.addJoin(join{id: id, seq: id, addr: addr, packets: !m.cfg.Streams})
	return id
}

func (m *Machine) addJoin(j join) {
	j.retryAt, j.endAt = noDeadline, m.now+m.joinTime(&j)
	m.sendSync(&j)
	m.joins.pending = append(m.joins.pending, j)
}

// Abandon ends a join without an event.
func (m *Machine) Abandon(now time.Duration, seq uint32) {
	m.begin(now)
	m.joins.pending = slices.DeleteFunc(m.joins.pending, func(j join) bool { return j.id == seq })
}

func (m *Machine) sendSync(j *join) {
	m.stats.Syncs++
	msg := m.out.newMessage(j.addr, protocol.Sync, !j.packets)
	msg.Seq, *protocol.FirstRow(msg) = j.seq, j.theirRow
	if !j.packets {
		j.retryAt = m.now + 2*m.ProbeTimeout
		m.addTable(msg)
		return
	}
	j.retryAt = m.now + m.ProbeTimeout
	if j.tries++; m.cfg.Streams && j.tries >= maxPageTries {
		j.retryAt = noDeadline
	}
	j.nextRow = m.addPage(msg, j.ourRow)
	if j.theirRow == 0 {
		if short := m.cfg.PacketBytes/maxAmplification + 1 - m.cfg.MessageSize(msg); short > 0 {
			msg.Payload = padding[:min(short, len(padding))]
		}
	}
}

// maxPageTries is the maximum number of requests for a page in packets while a
// stream may still bring the whole list.
const maxPageTries = 4

// StreamFailed reports that the stream of a join or sync could not be opened. It
// returns false if the join has ended with that, and true if it goes on in
// packets, which end it with an event.
func (m *Machine) StreamFailed(now time.Duration, seq uint32) bool {
	m.begin(now)
	if seq == m.comparison.seq && seq != 0 {
		m.comparison.endAt = m.now // see repeatComparison
		return true
	}
	i := slices.IndexFunc(m.joins.pending, func(j join) bool { return j.id == seq })
	if i < 0 {
		return false
	}
	j := &m.joins.pending[i]
	if j.tries >= maxPageTries && j.theirRow == 0 {
		m.joins.pending = slices.Delete(m.joins.pending, i, i+1)
		return false
	}
	j.endAt = min(j.endAt, m.now+maxPageTries*m.ProbeTimeout)
	if !j.packets {
		j.retryAt = m.now
	}
	return true
}

// padding is read-only.
var padding = make([]byte, 1<<15)

// isNews reports whether other members may lack the updates in a response. That
// is the case if this node had peers before: two clusters may have met. The
// updates that a new member receives are known to all others.
func (m *Machine) isNews(from Path, seq uint32) bool {
	if m.SpreadLists {
		return true
	}
	alone := m.table.peers() == 0
	i := m.joins.find(seq, from.Stream)
	if i < 0 {
		return !alone
	}
	j := &m.joins.pending[i]
	if j.theirRow == 0 { // this is the first page
		j.isNews = !alone
	}
	return j.isNews
}

// failJoin ends a join with an address at which the responding process is this
// node itself, or has its name as namesake says.
func (m *Machine) failJoin(from Path, seq uint32, namesake string) {
	if i := m.joins.find(seq, from.Stream); i >= 0 {
		m.endJoin(i, Unanswered, namesake)
	}
}

// endJoin removes a join that has ended, and reports it unless it is periodic.
func (m *Machine) endJoin(i int, kind EventKind, by string) {
	j := m.joins.pending[i]
	m.joins.pending = slices.Delete(m.joins.pending, i, i+1)
	if j.periodic {
		return
	}
	m.out.event(Event{Kind: kind, Seq: j.id, By: by})
	if kind == Synced {
		// The member on the other side gossips about this node, too.
		// But when many nodes join at once, it chooses random members,
		// most of which joined later and know this node already. The
		// members that do not are those that it has just sent.
		m.gossip.disseminate(m.claim(wire.Self))
	}
}

// advanceJoins requests lost pages again, and ends the joins that have timed
// out.
func (m *Machine) advanceJoins() {
	if m.now < m.joins.deadline() {
		return
	}
	for i := range m.joins.pending {
		if j := &m.joins.pending[i]; m.now >= j.retryAt && m.now < j.endAt {
			j.packets = j.packets || !j.deferred
			j.deferred = false
			m.sendSync(j)
		}
	}
	for i := len(m.joins.pending) - 1; i >= 0; i-- {
		if m.now >= m.joins.pending[i].endAt {
			m.endJoin(i, Unanswered, "")
		}
	}
}

package core

import (
	"slices"
	"time"

	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// A comparison finds the differences between two member lists. Its cost depends
// on the number of differences, not of members:
//
//	──▶ Compare     a digest of each bucket of rows
//	◀── Comparison  the buckets that differ
//	──▶ Sync        a fingerprint of each row in those
//	◀── SyncReply   rows, and the fingerprints of missing ones
//	──▶ Sync        the missing rows
//	◀── SyncReply   newer rows, if some were outdated
//
// It ends as soon as no difference is left; for equal lists, that is after two
// packets. The rows are applied like those of a join. Without streams, each
// step is limited to one packet, and if something did not fit, another
// comparison follows at once.
//
// The hashes depend on the Seq of the Compare. So two rows that have the same
// hash by coincidence or by an attack have different ones in the next
// comparison.

// Over a stream that is no matter, so rows go that way if there are streams. A
// request that goes unanswered is repeated on the other path: digests over a
// stream, and rows in packets.

// comparison is the pending comparison of this node.
type comparison struct {
	name  string // of the member on the other side
	addr  string
	route route
	lost  int // number of requests without a response
	// periodic reports that the comparison began over a stream, to see
	// whether the member responds there.
	periodic bool
	seq      uint32 // of the pending request, 0 if there is none
	salt     uint32 // the Seq of the Compare
	buckets  int
	rounds   int
	more     bool // the request had no space for all differences
	// restarted reports that this node may be unknown to the other one, and
	// unproven that its address may be forged; see welcomeBack.
	restarted, unproven bool
	version             uint64 // of the table before the rows arrived
	endAt               time.Duration
}

// maxRounds is the maximum number of comparisons in a row without streams.
const maxRounds = 64

// startComparison compares the member list with that of a member, unless another
// comparison is pending and is answered in time.
func (m *Machine) startComparison(ref wire.Ref, periodic bool) {
	if c := &m.comparison; c.pending(m.now) && !c.unproven && c.lost == 0 {
		return
	} else if c.pending(m.now) && c.restarted {
		m.displaced = *c
	}
	m.comparison = comparison{name: m.table.name(ref), addr: m.table.addr(ref), route: m.routeTo(ref)}
	if periodic {
		m.comparison.periodic, m.comparison.route = true, overStreams
	}
	m.requestBuckets()
}

func (c *comparison) pending(now time.Duration) bool { return c.seq != 0 && now < c.endAt }

func (c *comparison) deadline() time.Duration {
	if c.seq == 0 {
		return noDeadline
	}
	return c.endAt
}

// maxLost is the maximum number of requests without a response in a comparison.
const maxLost = 3

// repeatComparison starts a comparison again if there was no response in time, on
// the other path. One stream may fail for many reasons, so a second one comes
// first if the comparison began that way.
func (m *Machine) repeatComparison() {
	c := &m.comparison
	if m.now < c.deadline() {
		return
	}
	forRows := c.seq != c.salt
	c.seq = 0
	c.lost++
	if !m.cfg.Streams || c.unproven || c.lost == maxLost || m.table.self().state != wire.Alive {
		return
	}
	switch {
	case forRows, c.periodic && c.lost > 1:
		c.route = overPackets
	case c.periodic, c.lost == 1:
		c.route = overStreams
	default:
		return
	}
	m.requestBuckets()
}

// nextRequest returns the Seq for the next request of the comparison. A request
// that has timed out can be replaced by another comparison.
func (m *Machine) nextRequest(c *comparison) uint32 {
	c.seq, c.endAt = m.nextSeq(), m.now+4*m.ProbeTimeout
	return c.seq
}

func (m *Machine) requestBuckets() {
	c := &m.comparison
	msg := m.out.newMessage(c.addr, protocol.Compare, c.route == overStreams)
	msg.Seq, *protocol.RowCount(msg) = m.nextRequest(c), uint32(m.table.size())
	c.salt, c.more = c.seq, false
	c.rounds++
	c.buckets = bucketsFor(m.table.size(), m.out.freeBytes(msg)-payloadHeadBytes)
	msg.Payload = m.bucketDigests(c.salt, c.buckets)
	m.stats.Comparisons++
}

func (m *Machine) receiveCompare(from Path, msg *wire.Message) {
	buckets := len(msg.Payload) / bucketBytes
	if len(msg.Payload)%bucketBytes != 0 || !validBuckets(buckets) {
		m.stats.MessagesInvalid++
		return
	}
	reply := m.out.newResponse(from, protocol.Comparison)
	reply.Seq = msg.Seq
	switch {
	case m.overloaded():
		*protocol.Verdict(reply) = protocol.Later
	case m.table.size()/2 > int(min(*protocol.RowCount(msg), 1<<30))+smallTable:
		*protocol.Verdict(reply) = protocol.WholeList
	default:
		reply.Payload = m.differingBuckets(msg.Seq, msg.Payload)
	}
	m.stats.ComparisonsAnswered++
	m.retractOversized(from, reply)
}

// smallTable is a number of rows. A list that is more than twice as long as the
// other one, and by more than smallTable, is exchanged as a whole.
const smallTable = 16

// retractOversized drops a response that is longer than the request allows.
func (m *Machine) retractOversized(from Path, reply *wire.Message) {
	if !from.Stream && m.out.freeBytes(reply) < 0 {
		m.out.retract()
		m.stats.MessagesRefused++
	}
}

func (m *Machine) receiveComparison(from Path, msg *wire.Message) {
	c := &m.comparison
	if c.seq == 0 || msg.Seq != c.seq || c.seq != c.salt {
		m.stats.MessagesLate++
		m.out.event(Event{Kind: Knocked, Seq: msg.Seq}) // if it is the response to a Knock
		return
	}
	if msg.Sender.Name != c.name { // another process has the address now, perhaps of another cluster
		c.seq = 0
		m.stats.MessagesMisdirected++
		return
	}
	m.noteStreams(&msg.Sender, from)
	c.seq, c.unproven = 0, false
	switch {
	case *protocol.Verdict(msg) == protocol.Later:
		m.postponeComparison()
	case *protocol.Verdict(msg) == protocol.WholeList:
		m.syncWith(c.addr, c.route)
	case len(msg.Payload) != bitmapBytes(c.buckets):
		m.stats.MessagesInvalid++
	default:
		m.requestRows(msg.Payload)
	}
}

// requestRows sends the fingerprints of the rows in the buckets that differ, or
// of those buckets that fit.
func (m *Machine) requestRows(differing []byte) {
	c := &m.comparison
	s := selection{salt: c.salt, buckets: c.buckets, bitmap: differing}
	counts, rows := m.countRows(&s)
	if rows < 0 {
		return // there are no differences
	}
	stream := m.cfg.Streams && c.route != overPackets
	msg := m.out.newMessage(c.addr, protocol.Sync, stream)
	msg.Seq, *protocol.FirstRow(msg) = m.nextRequest(c), protocol.EndOfRows
	if c.restarted { // it may have to admit this node first
		m.out.addUpdate(msg, m.claim(wire.Self))
	}
	if !stream {
		fit := (m.out.freeBytes(msg) - payloadHeadBytes - s.headBytes()) / fingerprintBytes
		s.bitmap, rows, c.more = m.truncate(&s, &counts, fit)
		if rows < 0 { // no bucket fits
			m.out.retract()
			c.seq = 0
			m.syncWith(c.addr, c.route)
			return
		}
	}
	msg.Payload = m.selectionPayload(&s, rows)
	c.version = m.table.version
	m.stats.Syncs++
}

// respondWithRows responds to the Sync of a comparison. The response has the
// rows that the sender lacks or has otherwise, the fingerprints of the rows
// that this node lacks, and newer rows for outdated ones in the request.
func (m *Machine) respondWithRows(from Path, msg *wire.Message) {
	var s selection
	if len(msg.Payload) > 0 && !s.parse(msg.Payload, m.cfg.MaxMembers) {
		m.stats.MessagesInvalid++
		return
	}
	reply := m.out.newResponse(from, protocol.SyncReply)
	reply.Seq = msg.Seq
	if m.in.newcomer && m.overloaded() { // that of a member was counted when it began
		*protocol.NextRow(reply) = protocol.Later
		return
	}
	m.listNewer(msg.Updates)
	all := true
	if s.buckets > 0 {
		m.matchRows(&s)
		limit := len(m.scratch.fingerprints)
		if !from.Stream { // fingerprints get up to half of the space
			limit = max((m.out.freeBytes(reply)-payloadHeadBytes)/2/fingerprintBytes, 0)
		}
		reply.Payload, all = m.missingRows(limit)
	}
	if !m.addRows(reply, from.Stream) || !all {
		*protocol.NextRow(reply) = protocol.MoreRows
	}
	m.retractOversized(from, reply)
}

// receiveRows receives the SyncReply of a comparison and sends the rows that
// are requested in it. It returns false if the message belongs to no
// comparison.
func (m *Machine) receiveRows(msg *wire.Message) bool {
	c := &m.comparison
	if c.seq == 0 || msg.Seq != c.seq || c.seq == c.salt {
		return false
	}
	c.seq = 0
	if *protocol.NextRow(msg) == protocol.Later {
		m.postponeComparison()
		return true
	}
	more := c.more || *protocol.NextRow(msg) == protocol.MoreRows
	m.listNewer(msg.Updates)
	if !m.listRequested(c.salt, msg.Payload) {
		m.stats.MessagesInvalid++
	}
	progress := m.table.version > c.version || len(m.scratch.rows) > 0
	if len(m.scratch.rows) > 0 {
		stream := m.cfg.Streams && c.route != overPackets
		last := m.out.newMessage(c.addr, protocol.Sync, stream)
		last.Seq, *protocol.FirstRow(last) = m.nextSeq(), protocol.EndOfRows
		if !m.addRows(last, stream) {
			more = true
		}
		m.stats.Syncs++
	}
	// A row that one side does not admit differs permanently.
	if more && progress && c.rounds < maxRounds {
		m.requestBuckets()
	}
	return true
}

// listNewer starts the list of rows to send, with those for which a received
// update is outdated.
func (m *Machine) listNewer(told []wire.Update) {
	m.scratch.rows = m.scratch.rows[:0]
	for i := range told {
		ref, ok := m.table.find(told[i].Name)
		if !ok {
			continue
		}
		if ours := m.table.member(ref); wire.Supersedes(&ours, &told[i].Member) {
			m.scratch.rows = append(m.scratch.rows, ref)
		}
	}
}

// addRows adds the listed rows to a message, as many as fit, and reports
// whether all did.
func (m *Machine) addRows(msg *wire.Message, stream bool) bool {
	slices.Sort(m.scratch.rows)
	m.scratch.rows = slices.Compact(m.scratch.rows)
	room, all, misfits := m.out.freeBytes(msg), true, 0
	for _, ref := range m.scratch.rows {
		if misfits == maxMisfits {
			break
		}
		if m.table.unsettled(ref) {
			continue
		}
		u := m.claim(ref)
		if !stream {
			size := m.out.size(u)
			switch {
			case size > m.out.maxUpdate:
				m.stats.ClaimsOversized++ // too large for any packet
				continue
			case size > room:
				misfits++
				all = false
				continue
			}
			room -= size
		}
		msg.Updates = append(msg.Updates, u)
	}
	m.scratch.rows = shrink(m.scratch.rows)
	return all
}

// maxMisfits is the number of rows that find no space, after which a packet counts
// as full.
const maxMisfits = 16

// maxResponses is the maximum number of comparisons that a node responds to in
// a protocol period, together with the syncs of known members. A thousand
// members that lack something at the same time must not keep it from its own
// work. Others have a number of their own: each request makes this node look at its
// whole table, and any host can send one.
const maxResponses = 32

// responses counts the responses since a time.
type responses struct {
	since              time.Duration
	members, newcomers int
}

// overloaded counts one more response, or returns true if the maximum is
// reached.
func (m *Machine) overloaded() bool {
	a := &m.responses
	if m.now-a.since >= m.ProbeInterval {
		*a = responses{since: m.now}
	}
	count, most := &a.members, maxResponses
	if m.in.newcomer { // a comparison counts twice, and many may have restarted at once
		count, most = &a.newcomers, 4*maxResponses
	}
	if *count >= most {
		m.stats.Deferrals++
		return true
	}
	*count++
	return false
}

// postponeComparison schedules a sync soon, with any member.
func (m *Machine) postponeComparison() {
	m.stats.Deferred++
	if m.next.sync != noDeadline {
		m.next.sync = min(m.next.sync, m.now+m.ProbeInterval+m.jitter(m.ProbeInterval))
	}
}

// findSender notes the member that sent the message. A sender that was no live
// member before is a newcomer: it is joining and has no other member to ask.
func (m *Machine) findSender(s *wire.Sender) {
	ref, ok := m.table.findSender(s.Name)
	if m.in.newcomer = !ok || !m.table.peer(ref) || m.table.rows[ref].identity.Epoch != s.Epoch; !m.in.newcomer {
		m.in.from = ref
	}
}

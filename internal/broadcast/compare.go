package broadcast

import (
	"encoding/binary"
	"time"

	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// Two members compare lists of the broadcasts that they know. The receiver of a
// list sends the broadcasts that the other one lacks, and a list of those that
// it lacks itself. So a member that heard nothing at all is found by those that
// did. That is the anti-entropy of bimodal multicast (Birman et al. 1999).

const (
	// compareFor is the number of intervals after the last new broadcast in
	// which a node compares lists in each interval. Later, only marks that
	// differ lead to a comparison.
	compareFor = 10
	// listFor is the number of intervals before the last new broadcast whose
	// origins are in those lists. So while broadcasts flow, each is listed
	// twice, and the marks find the members that both lists have missed.
	listFor = 2
	// repairPackets is the maximum number of packets with missing broadcasts
	// in the response to a list. After repairBudget of them in an interval it
	// is fewRepairPackets: a member may send several lists at once.
	repairPackets    = 32
	repairBudget     = 96
	fewRepairPackets = 8
	// markPackets is the maximum number of packets with a list after different
	// marks.
	markPackets = 8
	// markWait is the minimum number of intervals between two comparisons
	// because of different marks while broadcasts spread.
	markWait = 5
	// maxAnswers is the maximum number of lists that a node answers in an
	// interval. On average one comes, but a member sends markPackets at once.
	maxAnswers = 32
	// maxHeldBytes is the maximum length of the bits of an entry. They cover a
	// second at 2000 broadcasts a second; any later ones count as missing.
	maxHeldBytes = 256
)

// answers limits the lists that a node processes.
type answers struct {
	count    int // since began
	repairs  int // number of packets with missing broadcasts since began
	began    time.Duration
	nextMark time.Duration // the earliest time for another comparison because of a mark
	lists    uint64        // number of lists so far

	marks    [2]uint32     // of the last comparison because of marks
	repeats  int           // number of those in a row with the same marks
	repeated time.Duration // time of the last one
}

// maxRepeats is the number of comparisons that change neither mark after which
// further ones are rare. Some marks stay different: earlier versions leave out
// ended processes.
const maxRepeats = 16

// isFutile reports whether a comparison because of two marks has to wait for a
// pause, and otherwise counts it.
func (a *answers) isFutile(own, theirs uint32, now, pause time.Duration) bool {
	if marks := [2]uint32{own, theirs}; marks != a.marks {
		a.marks, a.repeats = marks, 0
	}
	if a.repeats >= maxRepeats && now-a.repeated < pause {
		return true
	}
	a.repeats, a.repeated = a.repeats+1, now
	return false
}

// mayAnswer reports whether a list is processed, which can cause many packets. A
// single request for a beginning causes one, and is always answered.
func (m *Machine) mayAnswer(bs []wire.Broadcast) bool {
	if len(bs) == 1 && bs[0].Seq == 0 {
		return true
	}
	if m.now-m.answers.began >= m.cfg.Interval {
		m.answers.began, m.answers.count, m.answers.repairs = m.now, 0, 0
	}
	if m.answers.count++; m.answers.count > maxAnswers {
		m.stats.Shed++
		return false
	}
	return true
}

// compareAny sends a list of the recent broadcasts to any member.
func (m *Machine) compareAny() {
	m.peers = m.cfg.Members.Peers(m.peers[:0], 1)
	for i := range m.peers {
		m.sendList(&m.peers[i], m.isRecent, 1)
	}
}

// isRecent selects the origins for the list of each interval. A broadcast that
// came in a repair is listed for longer: no push spreads it from here, and other
// members may have missed it too.
func (m *Machine) isRecent(o *origin) bool {
	if len(o.items) == 0 {
		return false
	}
	last := o.items[len(o.items)-1]
	return m.lastNews-last.came < m.intervals(listFor) || last.silent && m.now-last.came < m.intervals(compareFor)
}

// everything selects the origins for the list after different marks.
func everything(o *origin) bool { return o.next > 1 && (o.counts || !o.replaced) }

// sendList sends a list of origins. Those with a missing broadcast come first,
// unless the origin itself may still say where to begin. If not all fit, the others
// take turns.
func (m *Machine) sendList(to *wire.Member, selected func(*origin) bool, packets int) {
	l := list{m: m, to: to, packets: packets}
	for _, o := range m.origins {
		if o.waits() && (o.next > 0 || m.asksOthers(o)) && !l.add(o) {
			break
		}
	}
	for range m.origins {
		if m.cursor++; m.cursor >= len(m.origins) {
			m.cursor = 0
		}
		if o := m.origins[m.cursor]; !o.waits() && selected(o) && !l.add(o) {
			m.cursor-- // it comes first the next time
			break
		}
	}
	if l.msg != nil {
		m.stats.Compared++
	}
}

// list is a Fetch that lists origins, in one packet or more.
type list struct {
	m       *Machine
	to      *wire.Member
	stage   uint32
	packets int // that may still begin
	msg     *wire.Message
	room    int
}

// add adds what this node knows of an origin. It returns false if there is no
// space left.
func (l *list) add(o *origin) bool { return l.addFrom(o, 0) }

// addFrom is add with the number with which the receiver begins, or 0.
func (l *list) addFrom(o *origin, begin uint64) bool {
	b := l.m.entry(o, begin)
	size := l.m.sizeOf(&b)
	if l.msg == nil || size > l.room {
		if l.packets == 0 {
			return false
		}
		l.packets--
		l.msg = l.m.newPacket(l.to, protocol.Fetch)
		*protocol.FetchStage(l.msg) = l.stage
		l.room = l.m.freeBytes(l.msg)
	}
	l.room -= size
	l.msg.Broadcasts = append(l.msg.Broadcasts, b)
	return true
}

// entry returns what this node knows of an origin, as [protocol.Broadcast]
// describes it.
func (m *Machine) entry(o *origin, begin uint64) wire.Broadcast {
	b := wire.Broadcast{Origin: o.name, Epoch: o.epoch, Seq: o.next}
	start, out := len(m.out.lists), m.out.lists
	if o.next == 0 {
		out = binary.AppendUvarint(out, uint64(m.knownFor(o).Milliseconds()))
		m.out.lists, b.Payload = out, out[start:len(out):len(out)]
		return b
	}
	kept := o.keptFrom()
	b.Key = m.age(o)
	b.Size = uint32(min(o.next-kept, 1<<32-1))
	out = binary.AppendUvarint(out, o.next-begin)
	if o.held > 0 {
		n := min(o.end-o.next, 8*uint64(min(maxHeldBytes, m.cfg.PacketBytes/4)))
		bits := len(out)
		out = append(out, make([]byte, (n+7)/8)...)
		for _, it := range o.items[o.find(o.next):] {
			i := it.b.Seq - o.next
			if i >= n {
				break
			}
			if !it.missing { // otherwise other members announce it, too
				out[bits+int(i/8)] |= 1 << (i % 8)
			}
		}
	}
	m.out.lists, b.Payload = out, out[start:len(out):len(out)]
	return b
}

// keptFrom returns the lowest number from which on all broadcasts are kept.
func (o *origin) keptFrom() uint64 {
	if len(o.items) == 0 {
		return o.next
	}
	return min(max(o.items[0].b.Seq, o.torn, o.first), o.next)
}

// entry describes the broadcasts of an origin that another member knows.
type entry struct {
	next, kept uint64
	begin      uint64        // the first one for this node, or 0
	known      time.Duration // if next is 0: for how long the member has known the origin
	bits       []byte
}

func readEntry(b *wire.Broadcast) (e entry, ok bool) {
	e = entry{next: b.Seq, kept: b.Seq - min(b.Seq, uint64(b.Size))}
	distance, n := binary.Uvarint(b.Payload)
	if b.Seq == 0 {
		e.known = time.Duration(min(distance, 1<<32)) * time.Millisecond
		return e, true
	}
	if n <= 0 || distance > b.Seq || b.Seq > protocol.MaxBroadcastSeq {
		return e, false
	}
	e.begin, e.bits = b.Seq-distance, b.Payload[n:min(len(b.Payload), n+maxHeldBytes)]
	return e, true
}

func (e *entry) has(seq uint64) bool {
	if seq < e.next {
		return true
	}
	i := seq - e.next
	return i/8 < uint64(len(e.bits)) && e.bits[i/8]&(1<<(i%8)) != 0
}

// end returns the number behind the highest one that the member knows.
func (e *entry) end() uint64 {
	for i := len(e.bits)*8 - 1; i >= 0; i-- {
		if e.bits[i/8]&(1<<(i%8)) != 0 {
			return e.next + uint64(i) + 1
		}
	}
	return e.next
}

// hearList processes a list, and answers it.
func (m *Machine) hearList(sender *wire.Member, msg *wire.Message) {
	if !protocol.Live(sender.State) {
		m.stats.Refused++
		return
	}
	if !m.mayAnswer(msg.Broadcasts) {
		return
	}
	answer := list{m: m, to: sender, stage: protocol.Responding, packets: 1}
	repair := repair{m: m, to: sender, packets: min(repairPackets, max(repairBudget-m.answers.repairs, fewRepairPackets))}
	requested := *protocol.FetchStage(msg) != protocol.Responding
	local := m.cfg.Members.Local()
	m.answers.lists++
	for i := range msg.Broadcasts {
		b := &msg.Broadcasts[i]
		theirs, ok := readEntry(b)
		speaker, known := m.speaker(b.Origin, b.Epoch)
		if !known && speaker.State == wire.Failed && speaker.Epoch == b.Epoch {
			m.noteEnding(&speaker, &speaker) // a verdict that this node reached alone comes without a change
		}
		switch {
		case !ok:
			m.stats.Invalid++
			continue
		case b.Origin == local.Name && b.Epoch == local.Epoch && (m.self == nil || theirs.end() > m.self.next):
			m.out.forged = m.out.forged || theirs.end() > 1
			continue
		}
		o := m.listedOrigin(b, known)
		if o == nil {
			continue
		}
		if o.listed == m.answers.lists { // a list has each origin once
			m.stats.Invalid++
			continue
		}
		o.listed = m.answers.lists
		from := theirs.next
		if from == 0 {
			theirs.known = m.atLeastKnown(o, sender.Name, theirs.known)
			from = m.beginning(o, sender.Name, theirs.known)
		}
		if !repair.send(o, from, &theirs) && o == m.self {
			m.outran = m.now
		}
		lacks := m.learn(o, &theirs)
		if theirs.next == 0 && m.knowsBeginning(o, from, theirs.known) {
			answer.addFrom(o, from)
		} else if requested && (lacks || theirs.next < o.keptFrom() || !o.counts && b.Key != "") {
			answer.add(o)
		}
	}
}

// learn notes which broadcasts of an origin exist, and reports whether this node
// lacks one that the other member has.
func (m *Machine) learn(o *origin, theirs *entry) bool {
	if theirs.next == 0 || o.adopted || o.name == m.cfg.Members.Local().Name {
		return false
	}
	waited := o.waits()
	switch {
	case o.next > 0:
	case m.full(): // the earlier ones may have been delivered before the origin was forgotten
		m.start(o, max(theirs.kept, 1))
	case theirs.begin > 0:
		m.start(o, theirs.begin)
	case o.end == 0:
		m.askBeginning(o)
	}
	o.end = max(o.end, theirs.end())
	o.gone = max(o.gone, theirs.kept)
	if o.waits() && !waited {
		o.since = m.now
		m.scheduleSweep()
	}
	if o.next == 0 {
		return false
	}
	for seq := o.next; seq < theirs.end(); seq++ {
		if seq-o.next > 8*maxHeldBytes || !o.has(seq) && theirs.has(seq) {
			return true
		}
	}
	return false
}

// repair sends a member the broadcasts that it lacks.
type repair struct {
	m       *Machine
	to      *wire.Member
	packets int // that may still begin
	msg     *wire.Message
	room    int
}

// send sends the broadcasts of one origin from a number on. It returns false if
// there is no space left.
func (r *repair) send(o *origin, from uint64, theirs *entry) bool {
	m := r.m
	if theirs.next == 0 && theirs.known == 0 && !m.isLive(o) { // it will begin with 1; see startLate
		from = 1
	}
	if !r.sendVoids(o, from, theirs) {
		return false
	}
	for _, it := range o.items[o.find(from):] {
		if !it.missing && !it.lost && !m.isOnItsWay(it) && !theirs.has(it.b.Seq) && !r.add(it.form(), it.size) {
			return false
		}
	}
	return true
}

// isOnItsWay reports whether pushes will probably bring a broadcast to a member
// that lacks it. The last ones of a burst wait for their first push.
func (m *Machine) isOnItsWay(it *item) bool {
	return it.origin == m.self && it.queued && it.sent == 0 || m.now-max(it.came, it.pushed) < m.cfg.Interval
}

// add adds a broadcast of that size. It returns false if there is no space left.
func (r *repair) add(b wire.Broadcast, size int) bool {
	if r.msg == nil || size > r.room {
		if r.packets == 0 {
			return false
		}
		r.packets--
		r.m.answers.repairs++
		r.msg = r.m.newPacket(r.to, protocol.Fetched)
		r.room = r.m.freeBytes(r.msg)
	}
	r.msg.Broadcasts = append(r.msg.Broadcasts, b)
	r.room -= size
	r.m.stats.Repaired++
	return true
}

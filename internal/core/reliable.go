package core

import (
	"time"

	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// reliableSend is a payload for one member that is sent until it is
// acknowledged.
type reliableSend struct {
	seq     uint32
	ref     wire.Ref
	name    string
	epoch   uint64
	payload []byte
	tries   int
	retryAt time.Duration
	endAt   time.Duration
}

// receivedID identifies a payload that this node has received.
type receivedID struct {
	name  string
	epoch uint64
	seq   uint32
}

// reliableQueue holds the payloads without a receipt, and the IDs of the
// received ones. It is nil until it is needed. There may be thousands of them, so
// only retransmit looks at all.
type reliableQueue struct {
	pending []reliableSend // in any order
	bySeq   map[uint32]int // the indexes of pending
	due     time.Duration  // no retryAt or endAt is earlier
	seen    map[receivedID]struct{}
	order   []receivedID // a ring with the keys of seen
	oldest  int
}

const (
	// maxReliable is the maximum number of payloads without a receipt.
	maxReliable = 1 << 14
	// maxReceivedIDs is the number of IDs that are remembered, so that no
	// payload is delivered twice. It suffices for 2,000 payloads a second
	// during SendTimeout. Each ID takes about 100 bytes.
	maxReceivedIDs = 1 << 16
	// SendTimeout is the time after which a payload fails.
	SendTimeout = 30 * time.Second
)

// SendReliable sends a payload to a member until it is acknowledged. Then, or
// when it fails, there is an event Acknowledged, NotTaken or Undelivered with
// the returned number, unless Recall was called. It returns known = false if no
// live member has that name, and queued = false if the queue is full. The
// payload must not change until the end.
func (m *Machine) SendReliable(now time.Duration, name string, payload []byte) (seq uint32, known, queued bool) {
	m.begin(now)
	ref, ok := m.table.findPeer(name)
	if !ok {
		return 0, false, false
	}
	m.makeReliable()
	if len(m.reliable.pending) >= maxReliable {
		return 0, true, false
	}
	p := reliableSend{
		seq: m.nextSeq(), ref: ref, name: m.table.name(ref), epoch: m.table.rows[ref].identity.Epoch,
		payload: payload, endAt: m.now + SendTimeout,
	}
	m.transmit(&p)
	m.reliable.bySeq[p.seq] = len(m.reliable.pending)
	m.reliable.pending = append(m.reliable.pending, p)
	m.reliable.expect(p.retryAt)
	return p.seq, true, true
}

// makeReliable creates the queue if there is none.
func (m *Machine) makeReliable() {
	if m.reliable == nil {
		m.reliable = &reliableQueue{due: noDeadline, bySeq: make(map[uint32]int)}
	}
}

// Recall ends a SendReliable without an event. The payload may have arrived.
func (m *Machine) Recall(now time.Duration, seq uint32) {
	m.begin(now)
	if p := m.reliable.find(seq); p != nil {
		m.reliable.remove(p)
	}
}

// transmit sends a payload over a stream, because it may be long. Every second
// time it goes in a packet if it fits: the network may block streams.
func (m *Machine) transmit(p *reliableSend) {
	inPacket := p.tries%2 == 1
	if m.table.rows[p.ref].flags.has(streamsBlocked) {
		inPacket = !inPacket
	}
	msg := m.out.newStream(m.table.addr(p.ref), protocol.User)
	msg.Seq, msg.Target, *protocol.TargetEpoch(msg), msg.Payload = p.seq, p.name, p.epoch, p.payload
	short := m.out.freeBytes(msg) >= 0
	if inPacket && short {
		m.out.avoidStream()
	}
	switch {
	case !m.cfg.Streams:
		p.retryAt = m.now + m.ProbeTimeout
	case short:
		p.retryAt = m.now + 2*m.ProbeTimeout<<min(p.tries, 2)
	default: // it may take long
		p.retryAt = m.now + 2*m.ProbeTimeout<<min(p.tries, 5)
	}
	p.tries++
}

// retransmit sends payloads again that were not acknowledged in time.
func (m *Machine) retransmit() {
	if m.reliable == nil || m.now < m.reliable.deadline() {
		return
	}
	due := noDeadline
	for i := len(m.reliable.pending) - 1; i >= 0; i-- { // the last one takes the place of one that ends
		p := &m.reliable.pending[i]
		switch {
		case m.now >= p.endAt || !m.table.is(p.ref, p.name, p.epoch) || !m.table.peer(p.ref):
			m.endReliable(p, Undelivered)
			continue
		case m.now >= p.retryAt:
			m.transmit(p)
		}
		due = min(due, p.retryAt, p.endAt)
	}
	// Thousands may be due one after the other. Those of a short time are looked at
	// together.
	m.reliable.due = max(due, m.now+m.ProbeTimeout/retransmitShare)
	if due == noDeadline {
		m.reliable.due = noDeadline
	}
}

// retransmitShare is the part of the probe timeout by which a payload may be sent
// again too late.
const retransmitShare = 32

func (m *Machine) endReliable(p *reliableSend, kind EventKind) {
	m.out.event(Event{Kind: kind, Seq: p.seq, By: p.name})
	m.reliable.remove(p)
}

// forsakeAfter is the number of protocol periods after which the messages to a member
// that is gone end. A healthy one refutes its failure before.
const forsakeAfter = 5

// forsake ends the messages to a member that is gone, unless it returns soon.
func (m *Machine) forsake() {
	if m.reliable != nil && len(m.reliable.pending) > 0 {
		m.reliable.expect(m.now + forsakeAfter*m.ProbeInterval)
	}
}

// retrySoon retries a payload whose stream has failed.
func (m *Machine) retrySoon(seq uint32) {
	if p := m.reliable.find(seq); p != nil {
		p.retryAt = min(p.retryAt, m.now+m.ProbeTimeout)
		m.reliable.expect(p.retryAt)
	}
}

// acknowledge sends a receipt and reports whether the payload is new. If the
// node has no space for it, there is no receipt, and the sender tries again.
func (m *Machine) acknowledge(from Path, msg *wire.Message, sender wire.Ref) bool {
	m.makeReliable()
	id := receivedID{m.table.name(sender), msg.Sender.Epoch, msg.Seq}
	_, again := m.reliable.seen[id]
	if !again {
		if m.cfg.Busy != nil && m.cfg.Busy() {
			m.stats.MessagesRefused++
			return false
		}
		m.reliable.remember(id)
	}
	m.newReceipt(from, msg, sender)
	return !again
}

func (m *Machine) newReceipt(from Path, msg *wire.Message, sender wire.Ref) *wire.Message {
	receipt := m.out.newResponse(from, protocol.Receipt)
	receipt.Seq, receipt.Target = msg.Seq, m.table.name(sender)
	return receipt
}

func (q *reliableQueue) remember(id receivedID) {
	if q.seen == nil {
		q.seen = make(map[receivedID]struct{})
	}
	if len(q.order) < maxReceivedIDs {
		q.order = append(q.order, id)
	} else {
		delete(q.seen, q.order[q.oldest])
		q.order[q.oldest] = id
		q.oldest = (q.oldest + 1) % maxReceivedIDs
	}
	q.seen[id] = struct{}{}
}

// receiveReceipt ends the transmission of a payload that has arrived.
func (m *Machine) receiveReceipt(msg *wire.Message) {
	p := m.reliable.find(msg.Seq)
	switch {
	case p == nil || p.name != msg.Sender.Name || p.epoch != msg.Sender.Epoch:
		m.stats.MessagesLate++
	case *protocol.ReceiptStatus(msg) == protocol.NotTaken:
		m.endReliable(p, NotTaken)
	default:
		m.endReliable(p, Acknowledged)
	}
}

// find returns the payload with that number, or nil. It is valid until the next
// change of the queue.
func (q *reliableQueue) find(seq uint32) *reliableSend {
	if q != nil {
		if i, ok := q.bySeq[seq]; ok {
			return &q.pending[i]
		}
	}
	return nil
}

func (q *reliableQueue) remove(p *reliableSend) {
	i, last := q.bySeq[p.seq], len(q.pending)-1
	delete(q.bySeq, p.seq)
	if i < last {
		q.pending[i] = q.pending[last]
		q.bySeq[q.pending[i].seq] = i
	}
	q.pending[last] = reliableSend{} // frees the payload
	if q.pending = q.pending[:last]; last == 0 {
		q.due = noDeadline
	}
}

// expect notes that something is due at a time.
func (q *reliableQueue) expect(at time.Duration) { q.due = min(q.due, at) }

func (q *reliableQueue) deadline() time.Duration {
	if q == nil {
		return noDeadline
	}
	return q.due
}

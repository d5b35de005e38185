package broadcast

import (
	"slices"
	"time"

	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// A payload that is larger than a packet is announced, and each member fetches
// it over a stream from the member that has announced it, together with others.

// fetch is an announced broadcast that is not here yet.
type fetch struct {
	it      *item
	seq     uint32        // of the pending request, or 0
	asked   string        // the member that it went to
	tries   int           // so far
	retryAt time.Duration // when the next request may be sent
}

const (
	// maxFetches is the maximum number of pending requests, and
	// maxFetchesFrom that of those to one member: it may hang.
	// maxFetchesTried is the maximum number of broadcasts that are requested
	// or to be requested again. Further ones wait in line.
	maxFetches      = 4
	maxFetchesFrom  = 2
	maxFetchesTried = 256
	// maxUnfetched is the number of announced broadcasts after which a
	// process waits until another member has fetched the first of them.
	// After unfetchedIntervals it goes on: they do not get streams.
	maxUnfetched       = 64
	unfetchedIntervals = 25
	// fetchTries is the maximum number of requests for one broadcast.
	fetchTries = 8
	// fetchTimeout is the number of intervals after which a request without
	// a response is repeated, from another member if another one has
	// announced the broadcast. It doubles with every third request, since a
	// large payload takes long on a slow path.
	fetchTimeout = 5
	// arrivalTimeout is that number after a part of a slow response.
	arrivalTimeout = 15
)

func (m *Machine) fetchLater(it *item) {
	if !m.cfg.Streams || int64(it.b.Size) > int64(m.cfg.PayloadBytes) {
		m.stats.Refused++
		m.lose(it)
		return
	}
	if len(m.unfetched) >= 2*m.kept.len { // most of them are no longer kept, or here
		m.unfetched = slices.DeleteFunc(m.unfetched, func(it *item) bool { return !it.missing })
	}
	m.unfetched = append(m.unfetched, it)
	if len(m.fetches) < maxFetchesTried {
		m.startFetches()
	}
}

// fetchersLag reports whether this node announces payloads faster than others
// fetch them. It looks back by maxUnfetched broadcasts, or by QueueBytes if that
// is less: large payloads would otherwise displace each other unfetched.
func (m *Machine) fetchersLag() bool {
	if m.self == nil || m.cfg.Members.Len() < 2 {
		return false
	}
	bytes := 0
	for n := uint64(1); n <= maxUnfetched; n++ {
		it := m.self.before(n)
		if it == nil {
			break
		}
		bytes += it.bytes()
		if n == maxUnfetched || bytes >= m.cfg.QueueBytes {
			return protocol.IsAnnounced(&it.b) && it.taken == 0 && m.now-it.came < m.intervals(unfetchedIntervals)
		}
	}
	return false
}

// startFetches sends requests, up to maxFetches.
func (m *Machine) startFetches() {
	m.fetches = slices.DeleteFunc(m.fetches, func(f *fetch) bool { return !f.it.missing })
	for len(m.fetches) < maxFetchesTried && len(m.unfetched) > 0 {
		if it := m.unfetched[0]; it.missing {
			m.fetches = append(m.fetches, &fetch{it: it})
		}
		m.unfetched[0] = nil
		m.unfetched = m.unfetched[1:]
	}
	var pending []uint32
	var asked []string // the member of each pending request
	for _, f := range m.fetches {
		if f.seq != 0 && !slices.Contains(pending, f.seq) {
			pending, asked = append(pending, f.seq), append(asked, f.asked)
		}
	}
	for _, f := range m.fetches {
		if len(asked) >= maxFetches {
			return
		}
		if f.seq != 0 || m.now < f.retryAt || count(asked, f.it.via) >= maxFetchesFrom {
			continue
		}
		if from, ok := m.cfg.Members.Peer(f.it.via); ok {
			m.fetchFrom(&from)
			asked = append(asked, from.Name)
		}
	}
}

func count(names []string, name string) (n int) {
	for _, s := range names {
		if s == name {
			n++
		}
	}
	return n
}

// fetchFrom requests the broadcasts that a member has announced, as many as one
// response may hold.
func (m *Machine) fetchFrom(from *wire.Member) {
	if m.seq++; m.seq == 0 {
		m.seq++
	}
	msg := m.newMessage(from.Addr, protocol.Fetch, true)
	msg.Seq = m.seq
	bytes := 0
	for _, f := range m.fetches {
		if f.seq != 0 || m.now < f.retryAt || f.it.via != from.Name {
			continue
		}
		size := f.it.bytes() + int(f.it.b.Size)
		if bytes > 0 && bytes+size > m.streamRoom() {
			break
		}
		bytes += size
		f.seq, f.asked, f.retryAt = m.seq, from.Name, m.now+m.intervals(fetchTimeout<<(f.tries/3))
		f.tries++
		msg.Broadcasts = append(msg.Broadcasts, wire.Broadcast{Origin: f.it.b.Origin, Epoch: f.it.b.Epoch, Seq: f.it.b.Seq})
	}
}

// serve responds to a stream with the requested broadcasts that are here. A short
// request must not cause gigabytes, so only the first one can be large.
func (m *Machine) serve(from step.Path, sender *wire.Member, msg *wire.Message) {
	response := m.newMessage(from.Addr, protocol.Fetched, true)
	m.out.packets[len(m.out.packets)-1].Reply = true
	response.Seq = msg.Seq
	if !protocol.Live(sender.State) {
		return
	}
	bytes := 0
	for i := range msg.Broadcasts {
		b := &msg.Broadcasts[i]
		o := m.byLife[life{b.Origin, b.Epoch}]
		if o == nil {
			continue
		}
		it := o.at(b.Seq)
		if it == nil || it.missing || it.lost || bytes > 0 && bytes+it.bytes() > m.streamRoom() {
			continue
		}
		bytes += it.bytes()
		it.taken++
		whole := it.b
		whole.Size = 0
		response.Broadcasts = append(response.Broadcasts, whole)
	}
}

// takeFetched processes the response of a stream. Its request may have been
// repeated meanwhile.
func (m *Machine) takeFetched(msg *wire.Message) {
	var origins []*origin
	for i := range msg.Broadcasts {
		b := &msg.Broadcasts[i]
		i := slices.IndexFunc(m.fetches, func(f *fetch) bool { return f.it.missing && f.it.is(b) })
		if i < 0 || !m.complete(m.fetches[i].it, b) {
			continue
		}
		m.stats.Fetched++
		it := m.fetches[i].it
		if !it.silent && !protocol.IsVoid(&it.b) {
			m.enqueue(it) // members that hear of it from here can fetch it here now
		}
		if !slices.Contains(origins, it.origin) {
			origins = append(origins, it.origin)
		}
	}
	m.requestFailed(msg.Seq) // for those that the other member does not have
	m.startFetches()
	for _, o := range origins {
		m.deliver(o)
	}
}

// is reports whether b is the same broadcast.
func (it *item) is(b *wire.Broadcast) bool {
	return b.Origin == it.b.Origin && b.Epoch == it.b.Epoch && b.Seq == it.b.Seq
}

// complete adds the payload to an announced broadcast, if b has it. A broadcast
// that was replaced meanwhile is void.
func (m *Machine) complete(it *item, b *wire.Broadcast) bool {
	if protocol.CheckBroadcast(b) != nil || !it.is(b) {
		return false
	}
	if protocol.IsVoid(b) {
		m.void(it)
		return true
	}
	if int64(len(b.Payload)) != int64(it.b.Size) || b.Channel != it.b.Channel || b.Key != it.b.Key {
		return false
	}
	it.b.Payload = append(make([]byte, 0, len(b.Payload)), b.Payload...)
	it.missing, it.came = false, m.now
	m.kept.bytes += len(it.b.Payload)
	m.shrinkKept(it)
	return true
}

// fetchFailed repeats a request after a while, or gives up.
func (m *Machine) fetchFailed(f *fetch) {
	f.seq, f.retryAt = 0, m.now+m.cfg.Interval
	if !f.it.missing || f.tries < fetchTries {
		return
	}
	m.stats.FetchesFailed++
	m.lose(f.it)
	m.deliver(f.it.origin)
}

func (m *Machine) retryFetches() {
	if len(m.fetches) == 0 {
		return
	}
	for _, f := range m.fetches {
		if f.seq != 0 && m.now >= f.retryAt {
			m.fetchFailed(f)
		}
	}
	m.startFetches()
}

// Arriving notes that a part of the response to a request has come. To repeat
// the request now would add to the load of a slow link, unless another member
// has the broadcast by now.
func (m *Machine) Arriving(now time.Duration, seq uint32) {
	m.begin(now)
	for _, f := range m.fetches {
		if f.seq == seq && f.it.via == f.asked {
			f.retryAt = max(f.retryAt, m.now+m.intervals(arrivalTimeout))
		}
	}
}

// Unsent notes that a request over a stream was not sent, or got no response.
func (m *Machine) Unsent(now time.Duration, seq uint32) {
	m.begin(now)
	m.requestFailed(seq)
}

func (m *Machine) requestFailed(seq uint32) {
	for _, f := range m.fetches {
		if f.seq == seq && seq != 0 && f.it.missing {
			m.fetchFailed(f)
		}
	}
}

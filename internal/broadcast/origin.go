package broadcast

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// life identifies a process: a member that restarts has another epoch, and
// numbers its broadcasts from 1 again.
type life struct {
	name  string
	epoch uint64
}

// origin has the broadcasts of one process that this node knows. A broadcast
// is known if its number is below next or if it is in items. This is the only
// memory that prevents a second delivery.
type origin struct {
	life
	next   uint64        // the first one neither delivered nor given up; 0 until it is known where to begin. For this node, the next to be sent
	first  uint64        // the value at which next began
	end    uint64        // behind the highest number that is known to exist
	torn   uint64        // behind the highest number that was given up
	gone   uint64        // a member that has been here for long has none below it any more
	gap    uint64        // given up since the user was told
	items  []*item       // those that are kept, in the order of their numbers
	held   int           // of them at next or above
	since  time.Duration // when the wait for next began
	keys   map[string]uint64
	voids  []span // see void.go
	listed uint64 // number of the last list that had it
	counts bool   // in the mark
	mark   uint32 // its part of Machine.mark
	index  int    // in Machine.origins

	marked uint64        // the value of next in mark
	last   time.Duration // by Machine.clock; no broadcast below next is later

	// These are for a process that has ended; see ended.go.
	replaced bool // it is not in the member list
	owed     bool // its last broadcast was sent after this node had joined
	adopted  bool // none was for this node, which only passes on their number
}

const (
	// maxAhead is the maximum number by which a broadcast may be ahead of
	// the first one that is missing. Beyond it, that one is given up.
	maxAhead = 8192
	// maxBurst is the maximum number of broadcasts that a process begins to
	// send within burstIntervals. Other members miss some until relays or
	// comparisons bring them, and have to hold the later ones meanwhile.
	maxBurst       = maxAhead / 4
	burstIntervals = 2
	// slowWindow is the maximum number of its broadcasts that a process queues
	// when it has just outrun a member. It grows by as many in each interval.
	// For slowFor intervals, the process also sends at the usual pace.
	slowWindow = 64
	slowFor    = 3
	// patience is the number of intervals for which a missing broadcast
	// delays the later ones. shortPatience applies if it is known to be
	// gone.
	patience      = 25
	shortPatience = 5
	// maxHold is the maximum number of intervals for which a broadcast that is
	// here waits for earlier ones, also if they are being fetched.
	maxHold = 40
)

// find returns the index of the first broadcast that has that number or a higher
// one.
func (o *origin) find(seq uint64) int {
	if len(o.items) == 0 || seq <= o.items[0].b.Seq {
		return 0
	}
	if i := seq - o.items[0].b.Seq; i < uint64(len(o.items)) && o.items[i].b.Seq == seq {
		return int(i) // none is missing before it
	}
	if o.items[len(o.items)-1].b.Seq < seq {
		return len(o.items)
	}
	i, _ := slices.BinarySearchFunc(o.items, seq, func(it *item, seq uint64) int { return cmp.Compare(it.b.Seq, seq) })
	return i
}

func (o *origin) at(seq uint64) *item {
	if i := o.find(seq); i < len(o.items) && o.items[i].b.Seq == seq {
		return o.items[i]
	}
	return nil
}

// before returns the broadcast that is n numbers below next, if it is kept.
func (o *origin) before(n uint64) *item { return o.at(o.next - min(n, o.next)) }

func (o *origin) has(seq uint64) bool { return seq < o.next || o.at(seq) != nil }

// firstHeld returns the first broadcast that waits for an earlier one.
func (o *origin) firstHeld() *item {
	if o.held == 0 {
		return nil
	}
	return o.items[o.find(o.next)]
}

// waits reports whether a broadcast is missing that is not being fetched.
func (o *origin) waits() bool { return o.next < o.end && o.at(o.next) == nil }

// put adds a broadcast.
func (o *origin) put(it *item) {
	o.items = slices.Insert(o.items, o.find(it.b.Seq), it)
	o.end = max(o.end, it.b.Seq+1)
}

func (o *origin) remove(it *item) {
	switch i := o.find(it.b.Seq); {
	case len(o.items) == 1:
		o.items = nil
	case i == 0:
		o.items[0] = nil
		o.items = o.items[1:]
	default:
		o.items = slices.Delete(o.items, i, i+1)
	}
}

// originOf returns the origin of a process, or nil if there is no space.
func (m *Machine) originOf(l life) *origin {
	if o := m.byLife[l]; o != nil {
		return o
	}
	if len(m.origins)+1 >= m.cfg.Origins {
		m.forgetReplaced()
	}
	if len(m.origins) >= m.cfg.Origins && !m.evict() && l.name != m.cfg.Members.Local().Name {
		m.stats.Shed++
		return nil
	}
	if m.byLife == nil {
		m.byLife = make(map[life]*origin)
	}
	l.name = strings.Clone(l.name) // it may be part of a packet
	o := &origin{life: l, counts: true, index: len(m.origins), since: m.now}
	m.origins = append(m.origins, o)
	m.byLife[l] = o
	if !m.isLive(o) {
		m.reviewAt(m.now + m.intervals(keepFor))
	}
	return o
}

// evict makes space for another origin: it forgets one that is gone, or else
// the one that has been silent for the longest time. An origin with broadcasts
// that another member may still keep is never forgotten, or they would be
// delivered again.
func (m *Machine) evict() bool {
	var worst *origin
	for _, o := range m.origins {
		switch {
		case o == m.self || len(o.items) > 0 || m.now-o.since < 2*m.intervals(keepFor):
		case worst == nil, worst.counts && !o.counts, worst.counts == o.counts && o.since < worst.since:
			worst = o
		}
	}
	if worst == nil {
		return false
	}
	m.forget(worst)
	return true
}

// full reports whether origins may have been forgotten that are still members.
func (m *Machine) full() bool { return len(m.origins) >= m.cfg.Origins }

func (m *Machine) forget(o *origin) {
	for len(o.items) > 0 {
		m.remove(o.items[0])
	}
	m.mark -= o.mark
	last := m.origins[len(m.origins)-1]
	m.origins[o.index], last.index = last, o.index
	m.origins[len(m.origins)-1] = nil
	m.origins = m.origins[:len(m.origins)-1]
	delete(m.byLife, o.life)
	if o.next > 0 && m.isOwed(o.life) { // or its delivered broadcasts would be told as missing
		m.endings[o.name] = ending{epoch: o.epoch}
	}
}

// hear processes broadcasts. repair reports that they were sent because this
// node lacks them, so that others need not get them from here.
func (m *Machine) hear(bs []wire.Broadcast, via *wire.Member, repair bool) {
	for i := range bs {
		b := &bs[i]
		if protocol.CheckBroadcast(b) != nil {
			m.stats.Invalid++
			continue
		}
		if local := m.cfg.Members.Local(); b.Origin == local.Name {
			m.hearOwn(b, &local)
			continue
		}
		// A gap is also told for a process that has long ended.
		if _, ok := m.speaker(b.Origin, b.Epoch); !ok && (!protocol.IsVoid(b) || m.byLife[life{b.Origin, b.Epoch}] == nil) {
			m.stats.Refused++
			continue
		}
		if o := m.originOf(life{b.Origin, b.Epoch}); o != nil {
			m.hearOne(o, b, via, repair)
		}
	}
}

func (m *Machine) hearOwn(b *wire.Broadcast, local *wire.Member) {
	o := m.byLife[life{b.Origin, b.Epoch}]
	switch {
	case o != nil && b.Seq < o.next:
		m.hearAgain(o, b.Seq, local)
	case b.Epoch == local.Epoch:
		m.out.forged = true
	default: // of an earlier process, or of another one with this name
		m.stats.Refused++
	}
}

func (m *Machine) hearOne(o *origin, b *wire.Broadcast, via *wire.Member, repair bool) {
	if o.has(b.Seq) {
		m.hearAgain(o, b.Seq, via)
		return
	}
	m.makeRoom(o, b.Seq)
	if o.has(b.Seq) { // it is older than all that can be delivered now
		m.stats.Duplicates++
		return
	}
	m.stats.Received++
	m.lastNews, o.adopted = m.now, false
	known := o.next > 0 || o.held > 0
	it := m.newItem(o, b, via)
	it.silent = repair
	waited := o.waits()
	if o.put(it); o.waits() && !waited {
		o.since = m.now
	}
	o.held++
	m.supersede(it)
	m.keep(it)
	if it.missing {
		m.fetchLater(it)
	} else if !repair {
		m.enqueue(it)
	}
	switch {
	case o.next > 0:
		m.deliver(o)
	case b.Seq == 1:
		m.start(o, 1)
	case !known:
		m.askBeginning(o)
	}
}

// fewQueued is the number of queued broadcasts up to which each is sent as
// often as passLimit says.
const fewQueued = 8

// hearAgain counts a repeated broadcast as sent if many wait: its sender would
// have been one of the members to send it to (the feedback of Demers et al.
// 1987). That saves a third of the bytes, but the pushes then miss 2 members in
// 100 instead of 2 in 1000, and those wait for a comparison.
func (m *Machine) hearAgain(o *origin, seq uint64, via *wire.Member) {
	m.stats.Duplicates++
	it := o.at(seq)
	if it == nil {
		return
	}
	if it.missing {
		it.via = via.Name
	}
	if it.queued && m.queue.len > fewQueued {
		m.queue.count(it, m.passLimit())
	}
}

// makeRoom gives up the broadcasts that are too far below a new one.
func (m *Machine) makeRoom(o *origin, seq uint64) {
	if o.next == 0 && len(o.items) > 0 && max(seq, o.items[len(o.items)-1].b.Seq)-min(seq, o.items[0].b.Seq) >= maxAhead {
		m.startAnyway(o)
	}
	if o.next > 0 && seq >= o.next && seq-o.next >= maxAhead {
		m.skip(o, seq-maxAhead/2)
	}
}

// expire gives up the broadcasts that have been missing for too long.
func (m *Machine) expire(o *origin) {
	for o.waits() {
		to, limit := o.end, patience
		if it := o.firstHeld(); it != nil {
			to = it.b.Seq
		}
		if o.next < o.gone {
			to, limit = min(to, o.gone), shortPatience
		}
		if m.now-o.since < m.intervals(limit) {
			return
		}
		m.skip(o, to)
	}
}

// overtake gives up the broadcasts that have delayed a complete one for maxHold.
// Otherwise a payload that no stream brings would make a small one late.
func (m *Machine) overtake(o *origin) {
	for o.next > 0 && o.held > 0 {
		held := o.items[o.find(o.next):]
		i := slices.IndexFunc(held, func(it *item) bool { return !it.missing && !protocol.IsVoid(&it.b) })
		if i < 0 || m.now-held[i].came < m.intervals(maxHold) {
			return
		}
		m.skip(o, held[i].b.Seq+1)
	}
}

// skip goes on at a number, without those below it that are missing.
func (m *Machine) skip(o *origin, to uint64) {
	for o.next < to {
		next := to
		if it := o.firstHeld(); it != nil {
			next = min(to, it.b.Seq)
		}
		if next == o.next { // it is being fetched
			m.lose(o.at(next))
		} else {
			missed := next - o.next
			m.stats.Missed += missed
			o.gap += missed
			o.next, o.torn = next, next
			o.end = max(o.end, next)
		}
		m.deliver(o)
	}
	m.updateMark(o)
}

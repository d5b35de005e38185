package broadcast

import (
	"strings"
	"time"

	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// item is one broadcast that this node knows.
type item struct {
	b       wire.Broadcast // a copy; after a fetch it has both Size and Payload
	origin  *origin
	channel *channel      // while it is queued
	size    int           // in a packet
	came    time.Duration // when it came
	pushed  time.Duration // when its origin, if that is this node, first sent it
	via     string        // the member that sent it
	missing bool          // it was announced, and its payload is not here yet
	silent  bool          // it is kept for others, but not pushed
	lost    bool          // its payload was given up here; others may have it
	queued  bool
	sent    int    // number of times
	served  uint64 // number of the last round to a member that it was sent in
	tried   uint64 // number of the last packet that it did not fit
	taken   int    // number of members that have fetched it

	prev, next   *item // in the queue
	older, newer *item // among those that are kept
}

// itemBytes is the approximate memory of an item without its texts.
const itemBytes = 320

func (it *item) bytes() int {
	return itemBytes + len(it.b.Channel) + len(it.b.Key) + len(it.b.Payload)
}

// form returns the broadcast as it is in a packet.
func (it *item) form() wire.Broadcast {
	b := it.b
	if protocol.IsAnnounced(&b) {
		b.Payload = nil
	}
	return b
}

// newItem copies a broadcast, which refers to a packet.
func (m *Machine) newItem(o *origin, b *wire.Broadcast, via *wire.Member) *item {
	it := &item{origin: o, came: m.now, via: via.Name, b: wire.Broadcast{
		Origin: o.name, Epoch: o.epoch, Seq: b.Seq, Channel: m.queue.name(b.Channel), Key: strings.Clone(b.Key), Size: b.Size,
	}}
	if len(b.Payload) > 0 {
		it.b.Payload = append(make([]byte, 0, len(b.Payload)), b.Payload...)
	}
	it.missing = protocol.IsAnnounced(&it.b)
	form := it.form()
	it.size = m.sizeOf(&form)
	if it.size > m.cfg.PacketBytes/2 && it.size > m.emptyRoom() {
		// It fitted into a packet of its sender, which has a shorter name or
		// larger packets. Others fetch it from here.
		it.b.Size = uint32(len(it.b.Payload))
		form = it.form()
		it.size = m.sizeOf(&form)
	}
	return it
}

// supersede lets the later of two broadcasts with the same channel and key
// replace the other one.
func (m *Machine) supersede(it *item) {
	if it.b.Key == "" {
		return
	}
	o, key := it.origin, it.b.Channel+"\x00"+it.b.Key
	latest, ok := o.keys[key]
	if ok && latest > it.b.Seq {
		m.stats.Replaced++
		m.void(it)
		return
	}
	if old := o.at(latest); ok && old != nil {
		m.stats.Replaced++
		m.void(old)
	}
	if o.keys == nil {
		o.keys = make(map[string]uint64)
	}
	o.keys[key] = it.b.Seq
}

// supersedeRetired lets a new broadcast of this node replace the one of its last
// epoch with the same channel and key. Members do not order the two, so they
// could otherwise deliver the old value last.
func (m *Machine) supersedeRetired(it *item) {
	c, ok := m.changes.byName[it.origin.name]
	if !ok || it.b.Key == "" {
		return
	}
	if o := m.byLife[life{it.origin.name, c.before.Epoch}]; o != nil {
		if old := o.at(o.keys[it.b.Channel+"\x00"+it.b.Key]); old != nil {
			m.stats.Replaced++
			m.void(old)
		}
	}
}

// void empties a broadcast. It still shows that nothing is missing at its
// number.
func (m *Machine) void(it *item) {
	before := it.bytes()
	it.dropKey()
	it.b.Channel, it.b.Key, it.b.Size, it.b.Payload, it.missing = "", "", 0, nil, false
	it.size = m.sizeOf(&it.b)
	saved := before - it.bytes()
	if it.queued {
		m.queue.shrink(it, saved)
	}
	if m.kept.has(it) {
		m.kept.bytes -= saved
	}
}

// lose gives up the payload of an announced broadcast. Others may have it, so
// they are not told that it is void, unless it is a question.
func (m *Machine) lose(it *item) {
	question := it.b.Channel == protocol.QuestionChannel
	if m.void(it); question {
		return
	}
	it.lost = true
	it.origin.torn = max(it.origin.torn, it.b.Seq+1)
}

func (it *item) dropKey() {
	if it.b.Key == "" {
		return
	}
	if key := it.b.Channel + "\x00" + it.b.Key; it.origin.keys[key] == it.b.Seq {
		delete(it.origin.keys, key)
	}
}

// keep has the broadcasts that other members may lack, the oldest first.
type keep struct {
	oldest, newest *item
	len, bytes     int
}

// keepFor is the number of intervals for which a broadcast is kept.
const keepFor = 50

func (k *keep) has(it *item) bool { return it == k.oldest || it.older != nil }

func (m *Machine) keep(it *item) {
	k := &m.kept
	if it.older = k.newest; k.newest != nil {
		k.newest.newer = it
	} else {
		k.oldest = it
	}
	k.newest = it
	k.len++
	k.bytes += it.bytes()
	m.shrinkKept(it)
	m.scheduleSweep()
}

// shrinkKept drops the oldest broadcasts if they take too much memory, but not
// the one that has just come.
func (m *Machine) shrinkKept(latest *item) {
	for m.kept.bytes > m.cfg.KeepBytes && m.kept.oldest != latest {
		m.drop(m.kept.oldest)
	}
}

// drop forgets a broadcast. If it still waits for an earlier one, that is given
// up first: a late delivery is better than none.
func (m *Machine) drop(it *item) {
	if o := it.origin; o != m.self && it.b.Seq >= o.next {
		if o.next == 0 {
			m.startAnyway(o)
		}
		m.skip(o, it.b.Seq+1)
	}
	if m.kept.has(it) {
		m.remove(it)
	}
}

// remove removes a broadcast from wherever it is.
func (m *Machine) remove(it *item) {
	if it.queued {
		m.stats.Shed++
		m.queue.remove(it)
	}
	k := &m.kept
	if it.older != nil {
		it.older.newer = it.newer
	} else {
		k.oldest = it.newer
	}
	if it.newer != nil {
		it.newer.older = it.older
	} else {
		k.newest = it.older
	}
	it.older, it.newer = nil, nil
	k.len--
	k.bytes -= it.bytes()
	it.dropKey()
	it.origin.remove(it)
	it.missing = false // which ends its fetch
}

package codec

import (
	"math"
	"unsafe"

	"github.com/swim-go/swim/wire"
)

// The size of an update in memory, and its minimum size in a message: a header,
// and six required fields of one byte each. The same for a broadcast.
const (
	updateBytes    = int(unsafe.Sizeof(wire.Update{}))
	minUpdateBytes = 1 + minUpdateFields

	broadcastBytes    = int(unsafe.Sizeof(wire.Broadcast{}))
	minBroadcastBytes = 1 + minBroadcastFields
)

func (r *reader) message(m *wire.Message) {
	n := r.fields(minMessageFields)
	m.Kind = uint8(r.uint(math.MaxUint8))
	m.Seq = uint32(r.uint(math.MaxUint32))
	m.Sender.Name = r.str()
	m.Sender.Epoch = r.uint(math.MaxUint64)
	m.Sender.Incarnation = uint32(r.uint(math.MaxUint32))
	if n > 5 {
		m.Target = r.str()
	}
	if n > 6 {
		m.Cursor = uint32(r.uint(math.MaxUint32))
	}
	if n > 7 {
		m.Updates = r.updates(m.Updates)
	}
	if n > 8 {
		m.Payload = r.bin()
	}
	if n > 9 {
		m.Digest = r.uint(math.MaxUint64)
	}
	if n > 10 {
		m.Broadcasts = r.broadcasts(m.Broadcasts)
	}
	if n > messageFields {
		r.skip(n - messageFields)
	}
}

// updates reads updates into the memory of us. If that does not suffice, it
// allocates more step by step: otherwise a short packet that claims to have
// many updates would cost the memory of all of them.
func (r *reader) updates(us []wire.Update) []wire.Update {
	us = us[:0]
	n := r.count(wire.MaxUpdates, minUpdateBytes)
	for i := 0; i < n && r.err == nil; i++ {
		if i == cap(us) {
			us = append(make([]wire.Update, 0, room(i, n, (len(r.data)-r.pos)/updateBytes)), us...)
		}
		us = us[:i+1]
		r.update(&us[i])
	}
	return us
}

// broadcasts reads broadcasts into the memory of bs, as updates does.
func (r *reader) broadcasts(bs []wire.Broadcast) []wire.Broadcast {
	bs = bs[:0]
	n := r.count(wire.MaxBroadcasts, minBroadcastBytes)
	for i := 0; i < n && r.err == nil; i++ {
		if i == cap(bs) {
			bs = append(make([]wire.Broadcast, 0, room(i, n, (len(r.data)-r.pos)/broadcastBytes)), bs...)
		}
		bs = bs[:i+1]
		r.broadcast(&bs[i])
	}
	return bs
}

// count reads the header of an array of up to most elements. It rejects counts
// that do not fit into the data, given that each element takes at least least
// bytes.
func (r *reader) count(most, least int) int {
	start := r.pos
	n := r.array()
	switch rest := len(r.data) - r.pos; {
	case n > most:
		r.pos = start
		r.fail(errTooLarge)
	case n > rest/least:
		r.pos = start
		r.fail(errTruncated)
	}
	return n
}

// room returns the capacity for elements if have of want were read. likely is
// the number of elements that take as much memory as there are bytes left,
// which lets real member lists grow in two or three steps. Otherwise the
// capacity doubles.
func room(have, want, likely int) int {
	return min(want, max(minRoom, 2*have, likely))
}

// minRoom is the initial capacity: about the number of elements in a packet.
const minRoom = 8

func (r *reader) update(u *wire.Update) {
	n := r.fields(minUpdateFields)
	u.Name = r.str()
	u.Addr = r.str()
	u.Meta = r.str()
	u.Epoch = r.uint(math.MaxUint64)
	u.Incarnation = uint32(r.uint(math.MaxUint32))
	u.State = wire.State(r.uint(math.MaxUint8))
	u.From, u.Age, u.Token, u.Cause = "", 0, "", 0
	if n > 6 {
		u.From = r.str()
	}
	if n > 7 {
		u.Age = uint32(r.uint(math.MaxUint32))
	}
	if n > 8 {
		u.Token = r.str()
	}
	if n > 9 {
		u.Cause = wire.Cause(r.uint(math.MaxUint8))
	}
	if n > updateFields {
		r.skip(n - updateFields)
	}
}

func (r *reader) broadcast(b *wire.Broadcast) {
	n := r.fields(minBroadcastFields)
	b.Origin = r.str()
	b.Epoch = r.uint(math.MaxUint64)
	b.Seq = r.uint(math.MaxUint64)
	b.Channel = r.str()
	b.Key = r.str()
	b.Size = uint32(r.uint(math.MaxUint32))
	b.Payload = r.bin()
	if n > broadcastFields {
		r.skip(n - broadcastFields)
	}
}

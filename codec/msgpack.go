package codec

import (
	"fmt"
	"math"

	"github.com/swim-go/swim/wire"
)

// Msgpack encodes messages as MessagePack arrays, in the format that the
// package comment describes. The zero value is ready to use.
type Msgpack struct{}

// Append appends the encoding of m to dst. It does not allocate if dst has room
// for Size bytes. It returns dst unchanged and an error if m has more than
// [wire.MaxUpdates] updates or [wire.MaxBroadcasts] broadcasts, or if its
// encoding has 4 GiB or more.
func (Msgpack) Append(dst []byte, m *wire.Message) ([]byte, error) {
	if len(m.Updates) > wire.MaxUpdates {
		return dst, fmt.Errorf("%w: %d updates, want at most %d", errTooLarge, len(m.Updates), wire.MaxUpdates)
	}
	if len(m.Broadcasts) > wire.MaxBroadcasts {
		return dst, fmt.Errorf("%w: %d broadcasts, want at most %d", errTooLarge, len(m.Broadcasts), wire.MaxBroadcasts)
	}
	fields := fieldsOf(m)
	b := append(dst, fixArray|byte(fields))
	b = appendUint(b, uint64(m.Kind))
	b = appendUint(b, uint64(m.Seq))
	b = appendStr(b, m.Sender.Name)
	b = appendUint(b, m.Sender.Epoch)
	b = appendUint(b, uint64(m.Sender.Incarnation))
	if fields > 5 {
		b = appendStr(b, m.Target)
	}
	if fields > 6 {
		b = appendUint(b, uint64(m.Cursor))
	}
	if fields > 7 {
		b = appendArray(b, len(m.Updates))
		for i := range m.Updates {
			b = appendUpdate(b, &m.Updates[i])
		}
	}
	if fields > 8 {
		b = appendBin(b, m.Payload)
	}
	if fields > 9 {
		b = appendUint(b, m.Digest)
	}
	if fields > 10 {
		b = appendArray(b, len(m.Broadcasts))
		for i := range m.Broadcasts {
			b = appendBroadcast(b, &m.Broadcasts[i])
		}
	}
	// A string that is too long for its 32-bit length makes the whole too
	// long, so one check at the end suffices.
	if n := len(b) - len(dst); uint64(n) > math.MaxUint32 {
		return dst, fmt.Errorf("%w: %d bytes, want less than 4 GiB", errTooLarge, n)
	}
	return b, nil
}

// fieldsOf returns the number of fields up to the last one that is not zero. Most messages
// are acks, which have the first ones only.
func fieldsOf(m *wire.Message) int {
	switch {
	case len(m.Broadcasts) > 0:
		return 11
	case m.Digest != 0:
		return 10
	case len(m.Payload) > 0:
		return 9
	case len(m.Updates) > 0:
		return 8
	case m.Cursor != 0:
		return 7
	case m.Target != "":
		return 6
	}
	return minMessageFields
}

// Decode replaces the content of m with the message in data. The strings and
// payloads of m refer to data. Decode checks their form, but not their meaning.
// It does not allocate if the slices of m have enough capacity, and otherwise
// in proportion to len(data). After an error, m is empty.
func (Msgpack) Decode(m *wire.Message, data []byte) error {
	m.Reset()
	r := reader{data: data}
	r.message(m)
	if r.pos < len(r.data) {
		r.fail(errTrailing)
	}
	if r.err != nil {
		m.Reset()
		return decodeError{Err: r.err, Offset: r.pos}
	}
	return nil
}

// Size returns the length of the encoding of m, or up to 13 bytes more: it
// assumes all fields, and the longest headers for the updates and the
// broadcasts. The sum of the Size of a message, and the UpdateSize of all updates
// that are added later, is therefore never too small.
func (Msgpack) Size(m *wire.Message) int {
	n := 1 +
		sizeUint(uint64(m.Kind)) +
		sizeUint(uint64(m.Seq)) +
		sizeStr(len(m.Sender.Name)) +
		sizeUint(m.Sender.Epoch) +
		sizeUint(uint64(m.Sender.Incarnation)) +
		sizeStr(len(m.Target)) +
		sizeUint(uint64(m.Cursor)) +
		maxArrayBytes +
		sizeBin(len(m.Payload)) +
		sizeUint(m.Digest) +
		maxShortArrayBytes
	for i := range m.Updates {
		n += sizeUpdate(&m.Updates[i])
	}
	for i := range m.Broadcasts {
		n += sizeBroadcast(&m.Broadcasts[i])
	}
	return n
}

// UpdateSize returns the length of the encoding of u.
func (Msgpack) UpdateSize(u *wire.Update) int { return sizeUpdate(u) }

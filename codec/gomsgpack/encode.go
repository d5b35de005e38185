package gomsgpack

import (
	"fmt"
	"math"
	"sync"

	msgpack "github.com/hashicorp/go-msgpack/v2/codec"

	"github.com/swim-go/swim/wire"
)

// Append appends the encoding of m to dst. It returns dst unchanged and an
// error if m has more than [wire.MaxUpdates] updates or [wire.MaxBroadcasts]
// broadcasts, or if its encoding has 4 GiB or more.
func (Codec) Append(dst []byte, m *wire.Message) ([]byte, error) {
	if len(m.Updates) > wire.MaxUpdates {
		return dst, fmt.Errorf("%w: %d updates, want at most %d", errTooLarge, len(m.Updates), wire.MaxUpdates)
	}
	if len(m.Broadcasts) > wire.MaxBroadcasts {
		return dst, fmt.Errorf("%w: %d broadcasts, want at most %d", errTooLarge, len(m.Broadcasts), wire.MaxBroadcasts)
	}
	e := encoders.Get().(*encoder)
	e.library.ResetBytes(&e.out)
	if err := e.library.Encode(e.message(m)); err != nil {
		return dst, fmt.Errorf("swim: cannot encode a message: %w", err)
	}
	if uint64(len(e.out)) > math.MaxUint32 {
		return dst, fmt.Errorf("%w: %d bytes, want less than 4 GiB", errTooLarge, len(e.out))
	}
	dst = append(dst, e.out...)
	if len(e.out) <= maxPooledBytes {
		e.reset()
		encoders.Put(e)
	}
	return dst, nil
}

// encoder presents a message to the library as arrays of pointers to its
// fields. Structs would not do: the library writes all their fields, and the
// format ends an array with the last one that is not zero.
type encoder struct {
	library *msgpack.Encoder
	out     []byte

	fields              []any // the memory of all arrays
	top                 []any
	updates, broadcasts [][]any
}

var encoders = sync.Pool{New: func() any {
	e := &encoder{updates: [][]any{}, broadcasts: [][]any{}} // nil would be encoded as nil
	e.library = msgpack.NewEncoderBytes(&e.out, handle)
	return e
}}

// reset drops all references to the message.
func (e *encoder) reset() {
	clear(e.fields)
	clear(e.updates)
	clear(e.broadcasts)
	e.fields, e.top, e.updates, e.broadcasts = e.fields[:0], nil, e.updates[:0], e.broadcasts[:0]
}

func (e *encoder) message(m *wire.Message) *[]any {
	for i := range m.Updates {
		e.updates = append(e.updates, e.update(&m.Updates[i]))
	}
	for i := range m.Broadcasts {
		b := &m.Broadcasts[i]
		e.broadcasts = append(e.broadcasts,
			e.array(&b.Origin, &b.Epoch, &b.Seq, &b.Channel, (*bin)(&b.Key), &b.Size, notNil(&b.Payload)))
	}
	all := e.array(&m.Kind, &m.Seq, &m.Sender.Name, &m.Sender.Epoch, &m.Sender.Incarnation,
		&m.Target, &m.Cursor, &e.updates, notNil(&m.Payload), &m.Digest, &e.broadcasts)
	e.top = trim(all, m.Target != "", m.Cursor != 0, len(m.Updates) > 0, len(m.Payload) > 0, m.Digest != 0, len(m.Broadcasts) > 0)
	return &e.top
}

func (e *encoder) update(u *wire.Update) []any {
	all := e.array(&u.Name, &u.Addr, (*bin)(&u.Meta), &u.Epoch, &u.Incarnation, (*uint8)(&u.State),
		&u.From, &u.Age, (*bin)(&u.Token), (*uint8)(&u.Cause))
	return trim(all, u.From != "", u.Age != 0, u.Token != "", u.Cause != 0)
}

// array returns a copy of fields in the memory of e.
func (e *encoder) array(fields ...any) []any {
	e.fields = append(e.fields, fields...)
	return e.fields[len(e.fields)-len(fields):]
}

// trim removes the optional fields at the end that are zero. set reports for
// each optional field whether it has another value.
func trim(fields []any, set ...bool) []any {
	for i := len(set) - 1; i >= 0 && !set[i]; i-- {
		fields = fields[:len(fields)-1]
	}
	return fields
}

var noBytes = []byte{}

// notNil returns p, or an empty slice in place of one that would be encoded as
// nil.
func notNil(p *[]byte) *[]byte {
	if *p == nil {
		return &noBytes
	}
	return p
}

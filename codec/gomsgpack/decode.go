package gomsgpack

import (
	"fmt"
	"slices"
	"sync"

	msgpack "github.com/hashicorp/go-msgpack/v2/codec"

	"github.com/swim-go/swim/wire"
)

// The library decodes arrays into these structs, by the position of the fields.
type (
	message struct {
		Kind        uint8
		Seq         uint32
		Name        string
		Epoch       uint64
		Incarnation uint32
		Target      string
		Cursor      uint32
		Updates     []update
		Payload     []byte
		Digest      uint64
		Broadcasts  []broadcast
	}
	update struct {
		Name, Addr, Meta string
		Epoch            uint64
		Incarnation      uint32
		State            uint8
		From             string
		Age              uint32
		Token            string
		Cause            uint8
	}
	broadcast struct {
		Origin       string
		Epoch, Seq   uint64
		Channel, Key string
		Size         uint32
		Payload      []byte
	}
)

// Decode replaces the content of m with the message in data. The strings and
// payloads of m are copies. Decode checks their form, but not their meaning. It
// allocates in proportion to len(data). After an error, m is empty.
func (Codec) Decode(m *wire.Message, data []byte) error {
	m.Reset()
	d := decoders.Get().(*decoder)
	err := d.decode(m, data)
	if len(data) <= maxPooledBytes {
		decoders.Put(d)
	}
	return err
}

type decoder struct {
	library  *msgpack.Decoder
	filtered []byte
	message  message // zero up to the capacity of its slices
}

var decoders = sync.Pool{New: func() any {
	return &decoder{library: msgpack.NewDecoderBytes(nil, handle)}
}}

func (d *decoder) decode(m *wire.Message, data []byte) (err error) {
	if d.filtered, err = appendFiltered(slices.Grow(d.filtered[:0], len(data)), data); err != nil {
		return err
	}
	d.library.ResetBytes(d.filtered)
	if err := d.library.Decode(&d.message); err != nil {
		d.message = message{}
		return fmt.Errorf("%w: %w", errMalformed, err)
	}
	d.message.moveTo(m)
	return nil
}

// moveTo fills the empty message m, and empties v: the library does not reset
// the fields that a short array lacks.
func (v *message) moveTo(m *wire.Message) {
	m.Kind, m.Seq, m.Target, m.Cursor, m.Digest = v.Kind, v.Seq, v.Target, v.Cursor, v.Digest
	m.Sender = wire.Sender{Name: v.Name, Epoch: v.Epoch, Incarnation: v.Incarnation}
	m.Payload = nilIfEmpty(v.Payload)
	m.Updates = slices.Grow(m.Updates, len(v.Updates))
	for _, u := range v.Updates {
		m.Updates = append(m.Updates, wire.Update{
			Member: wire.Member{
				Name: u.Name, Addr: u.Addr, Meta: u.Meta, Token: u.Token,
				Epoch: u.Epoch, Incarnation: u.Incarnation, State: wire.State(u.State),
			},
			From: u.From, Age: u.Age, Cause: wire.Cause(u.Cause),
		})
	}
	m.Broadcasts = slices.Grow(m.Broadcasts, len(v.Broadcasts))
	for _, b := range v.Broadcasts {
		b.Payload = nilIfEmpty(b.Payload)
		m.Broadcasts = append(m.Broadcasts, wire.Broadcast(b))
	}
	clear(v.Updates)
	clear(v.Broadcasts)
	*v = message{Updates: v.Updates[:0], Broadcasts: v.Broadcasts[:0]}
}

func nilIfEmpty(p []byte) []byte {
	if len(p) == 0 {
		return nil
	}
	return p
}

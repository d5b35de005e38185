package main

import (
	"encoding/base64"

	"github.com/swim-go/swim/codec"
	"github.com/swim-go/swim/wire"
)

// textCodec is the new format of this example: MessagePack in base64. Its
// messages are a third longer, and Msgpack rejects their first byte.
type textCodec struct{ binary codec.Msgpack }

func (c textCodec) Append(dst []byte, m *wire.Message) ([]byte, error) {
	data, err := c.binary.Append(nil, m)
	return base64.RawStdEncoding.AppendEncode(dst, data), err
}

func (c textCodec) Decode(m *wire.Message, text []byte) error {
	data, err := base64.RawStdEncoding.AppendDecode(nil, text)
	if err != nil {
		return err
	}
	return c.binary.Decode(m, data)
}

// Size allows a byte for rounding in each broadcast, because the node takes the
// size of a broadcast from the difference of two results.
func (c textCodec) Size(m *wire.Message) int {
	return base64.RawStdEncoding.EncodedLen(c.binary.Size(m)) + len(m.Broadcasts)
}

func (c textCodec) UpdateSize(u *wire.Update) int {
	return base64.RawStdEncoding.EncodedLen(c.binary.UpdateSize(u))
}

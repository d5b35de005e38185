// Package gomsgpack provides a codec that is built on
// github.com/hashicorp/go-msgpack/v2. To use it, set the Codec of a
// swim.Config:
//
//	cfg.Codec = gomsgpack.Codec{}
//
// It writes the same bytes as [codec.Msgpack] and accepts the same data, so the
// two share a cluster. It is slower and allocates, as BenchmarkCodecs of package
// codec shows. Programs that do not import this package do not link it.
package gomsgpack

import (
	"errors"
	"math"

	msgpack "github.com/hashicorp/go-msgpack/v2/codec"

	"github.com/swim-go/swim/codec"
	"github.com/swim-go/swim/wire"
)

// Codec encodes messages with go-msgpack, in the format that package [codec]
// describes. The zero value is ready to use.
type Codec struct{}

// Size returns an upper bound of the length of the encoding of m. It is that of
// [codec.Msgpack], so members with either codec have the same limits for
// metadata and payloads.
func (Codec) Size(m *wire.Message) int { return codec.Msgpack{}.Size(m) }

// UpdateSize returns the length of the encoding of u.
func (Codec) UpdateSize(u *wire.Update) int { return codec.Msgpack{}.UpdateSize(u) }

var (
	errTruncated = errors.New("swim: truncated message")
	errMalformed = errors.New("swim: malformed message")
	errTrailing  = errors.New("swim: bytes after the end of the message")
	errTooLarge  = errors.New("swim: message too large")
)

// handle has the options of all encoders and decoders.
var handle = func() *msgpack.MsgpackHandle {
	h := &msgpack.MsgpackHandle{WriteExt: true} // str8 and bin
	// MaxInitLen is not a limit. It is the step by which a byte slice grows,
	// with a copy each time, so a small one makes large payloads quadratic.
	// The filter has verified all lengths.
	h.MaxInitLen = math.MaxInt
	return h
}()

// maxPooledBytes is the maximum length of a message after which an encoder or
// a decoder is reused. Their buffers grow with the messages.
const maxPooledBytes = 64 << 10

// bin is a string that is encoded as bin, because it need not be text.
type bin string

func (b *bin) MarshalBinary() ([]byte, error) { return []byte(*b), nil }

func (b *bin) UnmarshalBinary(data []byte) error {
	*b = bin(data)
	return nil
}

package swimtest

import (
	"bytes"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/codec"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/wire"
)

var errBroken = errors.New("broken")

func TestGoodCodec(t *testing.T) {
	testenv.Long(t)
	TestCodec(t, func() swim.Codec { return faultyCodec{} })
}

// faultyCodec is Msgpack except for the given methods.
type faultyCodec struct {
	codec.Msgpack
	append     func(dst []byte, m *wire.Message) ([]byte, error)
	decode     func(m *wire.Message, data []byte) error
	size       func(m *wire.Message) int
	updateSize func(u *wire.Update) int
	validate   error
}

func (c faultyCodec) Append(dst []byte, m *wire.Message) ([]byte, error) {
	if c.append != nil {
		return c.append(dst, m)
	}
	return c.Msgpack.Append(dst, m)
}

func (c faultyCodec) Decode(m *wire.Message, data []byte) error {
	if c.decode != nil {
		return c.decode(m, data)
	}
	return c.Msgpack.Decode(m, data)
}

func (c faultyCodec) Size(m *wire.Message) int {
	if c.size != nil {
		return c.size(m)
	}
	return c.Msgpack.Size(m)
}

func (c faultyCodec) UpdateSize(u *wire.Update) int {
	if c.updateSize != nil {
		return c.updateSize(u)
	}
	return c.Msgpack.UpdateSize(u)
}

func (c faultyCodec) Validate() error { return c.validate }

var good codec.Msgpack

var sink []byte // keeps useless allocations from being optimized away

func TestBrokenCodecs(t *testing.T) {
	testenv.Long(t)
	made := func(c faultyCodec) func(*testing.T) func() swim.Codec {
		return always(func() swim.Codec { return c })
	}
	catches(t, codecSentences, false, slices.Concat(subtleCodecs(), []broken[func() swim.Codec]{
		{
			fault: "a field is lost", sentence: "Decode returns the message given to Append",
			also: []string{
				"One codec decodes messages of another", "Methods can be called concurrently", "Append appends to dst",
				"Append does not retain the message", "Decode replaces the content of the message",
			},
			bind: made(faultyCodec{decode: func(m *wire.Message, data []byte) error {
				err := good.Decode(m, data)
				m.Cursor = 0
				return err
			}}),
		},
		{
			fault: "bytes that are not text are lost", sentence: "Decode returns the message given to Append",
			also: []string{
				"One codec decodes messages of another", "Methods can be called concurrently", "Append appends to dst",
				"Append does not retain the message", "Decode replaces the content of the message",
			},
			bind: made(faultyCodec{decode: func(m *wire.Message, data []byte) error {
				err := good.Decode(m, data)
				for i := range m.Updates {
					m.Updates[i].Token = string(bytes.ToValidUTF8([]byte(m.Updates[i].Token), nil))
				}
				return err
			}}),
		},
		{fault: "each codec has a format of its own", sentence: "One codec decodes messages of another", bind: always(secretive())},
		{
			fault: "a codec cannot be used concurrently", sentence: "Methods can be called concurrently",
			bind: func(*testing.T) func() swim.Codec { return lonely() },
		},
		{
			fault: "Append overwrites dst", sentence: "Append appends to dst",
			bind: made(faultyCodec{append: func(dst []byte, m *wire.Message) ([]byte, error) {
				return good.Append(dst[:0], m)
			}}),
		},
		{
			fault: "Append sorts the updates", sentence: "Append does not change the message",
			also: []string{"Append does not retain the message"},
			bind: made(faultyCodec{append: func(dst []byte, m *wire.Message) ([]byte, error) {
				slices.Reverse(m.Updates)
				return good.Append(dst, m)
			}}),
		},
		{
			fault: "Append keeps the last encoding", sentence: "Append does not retain the message",
			bind: func(*testing.T) func() swim.Codec { return keeping() },
		},
		{
			fault: "encodings begin with the mark", sentence: "No encoding begins with 0xc1",
			bind: made(faultyCodec{
				append: func(dst []byte, m *wire.Message) ([]byte, error) { return good.Append(append(dst, 0xc1), m) },
				decode: func(m *wire.Message, data []byte) error {
					if len(data) == 0 || data[0] != 0xc1 {
						return errBroken
					}
					return good.Decode(m, data[1:])
				},
				size: func(m *wire.Message) int { return good.Size(m) + 1 },
			}),
		},
		{
			fault: "Decode leaves an old Target", sentence: "Decode replaces the content of the message",
			also: []string{"Methods can be called concurrently"},
			bind: made(faultyCodec{decode: func(m *wire.Message, data []byte) error {
				old := m.Target
				err := good.Decode(m, data)
				if m.Target == "" {
					m.Target = old
				}
				return err
			}}),
		},
		{
			fault: "Decode panics for empty data", sentence: "Decode does not panic",
			bind: made(faultyCodec{decode: func(m *wire.Message, data []byte) error {
				_ = data[0]
				return good.Decode(m, data)
			}}),
		},
		{
			fault: "Decode believes a length", sentence: "Decode allocates in proportion to the data",
			bind: made(faultyCodec{decode: func(m *wire.Message, data []byte) error {
				err := good.Decode(m, data)
				if err != nil && len(data) > 0 {
					sink = make([]byte, int(data[len(data)-1])<<14)
				}
				return err
			}}),
		},
		{
			fault: "Size is a hundred bytes too large", sentence: "Size is a close upper bound",
			bind: made(faultyCodec{size: func(m *wire.Message) int { return good.Size(m) + 100 }}),
		},
		{
			fault: "UpdateSize is a hundred bytes too large", sentence: "Size is a close upper bound",
			bind: made(faultyCodec{updateSize: func(u *wire.Update) int { return good.UpdateSize(u) + 100 }}),
		},
		{
			fault: "Size is too small", sentence: "Size is a close upper bound",
			also: []string{
				"Methods can be called concurrently", "UpdateSize is an upper bound",
				"Size has room for more broadcasts",
			},
			bind: made(faultyCodec{size: func(m *wire.Message) int { return good.Size(m) - 7 }}),
		},
		{
			fault: "UpdateSize is a byte too small", sentence: "UpdateSize is an upper bound",
			bind: made(faultyCodec{updateSize: func(u *wire.Update) int { return good.UpdateSize(u) - 1 }}),
		},
		{
			fault: "separators of broadcasts are not counted", sentence: "Size has room for more broadcasts",
			bind: made(faultyCodec{size: func(m *wire.Message) int {
				if len(m.Broadcasts) == 2 && m.Broadcasts[0].Origin == "" {
					return good.Size(m) - 1
				}
				return good.Size(m)
			}}),
		},
		{
			fault: "it is invalid", sentence: "Validate accepts a valid layer",
			bind: made(faultyCodec{validate: errBroken}),
		},
	}))
}

// secretive makes codecs that end each message with a number of their own.
func secretive() func() swim.Codec {
	var made byte
	return func() swim.Codec {
		made++
		own := made
		return faultyCodec{
			append: func(dst []byte, m *wire.Message) ([]byte, error) {
				data, err := good.Append(dst, m)
				return append(data, own), err
			},
			decode: func(m *wire.Message, data []byte) error {
				rest, ok := bytes.CutSuffix(data, []byte{own})
				if !ok {
					return errBroken
				}
				return good.Decode(m, rest)
			},
			size: func(m *wire.Message) int { return good.Size(m) + 1 },
		}
	}
}

// overlap finds concurrent calls of a layer.
type overlap struct{ inside, calls atomic.Int32 }

// found reports whether another call runs. The first calls sleep: on a busy
// machine, a goroutine that only yields can finish before the next one starts.
func (o *overlap) found() bool {
	defer o.inside.Add(-1)
	if o.inside.Add(1) > 1 {
		return true
	}
	if o.calls.Add(1) <= 20 {
		time.Sleep(5 * time.Millisecond)
	}
	return false
}

// lonely makes codecs whose Append fails while another call runs.
func lonely() func() swim.Codec {
	var o overlap
	return func() swim.Codec {
		return faultyCodec{append: func(dst []byte, m *wire.Message) ([]byte, error) {
			if o.found() {
				return dst, errBroken
			}
			return good.Append(dst, m)
		}}
	}
}

// keeping makes codecs that return the last encoding again for the same
// message.
func keeping() func() swim.Codec {
	var (
		mu   sync.Mutex
		last *wire.Message
		data []byte
	)
	return func() swim.Codec {
		return faultyCodec{append: func(dst []byte, m *wire.Message) ([]byte, error) {
			mu.Lock()
			defer mu.Unlock()
			var err error
			if m != last {
				last = m
				data, err = good.Append(nil, m)
			}
			return append(dst, data...), err
		}}
	}
}

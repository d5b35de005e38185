package interop

import (
	"fmt"

	msgpack "github.com/hashicorp/go-msgpack/v2/codec"

	"github.com/swim-go/swim/internal/guest"
)

// go-msgpack encodes and decodes the maps that occur only in streams. Packets
// do not use it, because it allocates for each message. Rows have the fields of
// an alive message, so record reads them too.

// handle has the default options, with which the library writes the old form of
// MessagePack that memberlist expects: no str8 and no bin.
var handle msgpack.MsgpackHandle

// appendStruct appends the struct v as a map.
func appendStruct[T any](b []byte, v *T) []byte {
	out := b[len(b):]
	msgpack.NewEncoderBytes(&out, &handle).MustEncode(v) // no value of these types fails
	return append(b, out...)
}

// readStruct decodes a map into the values that the fields of v point to.
// Unknown fields are skipped, so that later versions of memberlist may add some.
//
// The library gets only a map that has arrived in full and that skip accepts.
// If it read the stream itself, it would allocate by the lengths in it, up to
// 4 GiB for an extension, and outside of the budget.
func readStruct[T comparable](in *input, v T) {
	start := in.at
	for n := in.fields(); n > 0 && in.err == nil; n-- {
		if len(in.bytes()) == 0 {
			in.fail() // the library cannot look up an empty name
		}
		in.skip(0)
	}
	if in.err != nil {
		return
	}
	// The library accepts nil for any field, and then clears the pointer.
	decoded := v
	if err := msgpack.NewDecoderBytes(in.data[start:in.at], &handle).Decode(&decoded); err != nil || decoded != v {
		in.fail()
	}
}

// count is a number between 0 and most.
type count struct{ n, most uint64 }

// userBytes returns a count for the size of a state or a message.
func (in *input) userBytes() *count { return &count{most: uint64(in.limits().state)} }

// checkSize replaces the error of a header in which the size of a user's bytes
// exceeds the limit.
func (in *input) checkSize(size *count) {
	if size.n > size.most {
		in.err = in.limits().exceeded
	}
}

func (c *count) CodecEncodeSelf(e *msgpack.Encoder) { e.MustEncode(c.n) }

func (c *count) CodecDecodeSelf(d *msgpack.Decoder) {
	if d.MustDecode(&c.n); c.n > c.most {
		panic(errMalformed) // Decode returns it
	}
}

// flag is a bool for which the library does not also accept 0 and 1.
type flag bool

func (f *flag) CodecEncodeSelf(e *msgpack.Encoder) { e.MustEncode(bool(*f)) }

func (f *flag) CodecDecodeSelf(d *msgpack.Decoder) {
	var raw msgpack.Raw
	d.MustDecode(&raw)
	if *f = raw[0] == 0xc3; !*f && raw[0] != 0xc2 {
		panic(errMalformed)
	}
}

// pushPullHeader precedes the rows and the state of the user.
type pushPullHeader struct {
	Join                *flag
	Nodes, UserStateLen *count
}

// appendPushPull appends the type and the header of a push/pull.
func appendPushPull(b []byte, rows, stateBytes int, join bool) []byte {
	return appendStruct(append(b, typePushPull), &pushPullHeader{
		Join: (*flag)(&join), Nodes: &count{n: uint64(rows)}, UserStateLen: &count{n: uint64(stateBytes)},
	})
}

// pushPull reads the header of a push/pull. After an error all results are zero.
func (in *input) pushPull() (rows, stateBytes uint64, join bool) {
	h := pushPullHeader{Join: new(flag), Nodes: &count{most: maxRows}, UserStateLen: in.userBytes()}
	readStruct(in, h)
	if in.checkSize(h.UserStateLen); in.err != nil {
		return 0, 0, false
	}
	return h.Nodes.n, h.UserStateLen.n, bool(*h.Join)
}

// appendRow appends a row of a push/pull.
func appendRow(b []byte, name, meta string, incarnation uint32, at place, state uint32, versions string) []byte {
	r := struct {
		Addr        string
		Incarnation uint32
		Meta        *string // nil if it is empty
		Name        string
		Port        uint16
		State       uint32
		Vsn         string
	}{string(at.ip), incarnation, nil, name, at.port, state, versions}
	if meta != "" {
		r.Meta = &meta
	}
	return appendStruct(b, &r)
}

// userHeader precedes a message of a user over a stream.
type userHeader struct{ UserMsgLen *count }

// appendUserMessage appends a message of a user as it is sent over streams.
func appendUserMessage(b, payload []byte) []byte {
	b = appendStruct(append(b, typeUser), &userHeader{&count{n: uint64(len(payload))}})
	return append(b, payload...)
}

// userMessage reads a message of a user after its type.
func (in *input) userMessage() []byte {
	h := userHeader{in.userBytes()}
	readStruct(in, h)
	in.checkSize(h.UserMsgLen)
	return in.next(h.UserMsgLen.n)
}

// appendError appends an error response.
func appendError(b []byte, text string) []byte {
	return appendStruct(append(b, typeError), &struct{ Error string }{text})
}

// reportedError reads an error response after its type.
func (in *input) reportedError() error {
	var text string
	readStruct(in, struct{ Error *string }{&text})
	return &guest.Mismatch{Problem: fmt.Sprintf("the member reports: %.300q", text)}
}

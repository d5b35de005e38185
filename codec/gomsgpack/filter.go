package gomsgpack

import "github.com/swim-go/swim/wire"

// The options of go-msgpack v2.1.5 do not make it safe for data from any host:
//
//   - Nothing limits the length of a slice, and one byte of nil is an element.
//     So each byte can take a hundred in memory.
//   - MaxDepth does not count extensions. The library takes an empty one for the
//     prefix of another value, so a run of them overflows the stack, which ends
//     the process.
//   - It accepts maps and short arrays for structs, nil for numbers, and data
//     after the end.
//
// So a filter checks the types and lengths first, and removes the fields of
// later versions. The library decodes the values and checks their ranges.

// A class is a set of MessagePack types that are interchangeable.
type class uint8

const (
	other  class = 0
	number class = 1 << iota
	text
	array
	null = text | array // nil stands for an empty one of either
)

// A layout describes the array for a struct.
type layout struct {
	required int // the minimum number of fields
	fields   []class
	lists    map[int]list // by the index of the field
}

// A list describes a field that is an array of structs.
type list struct {
	of   *layout
	most uint64
}

var (
	messageLayout = layout{
		required: 5,
		fields:   []class{number, number, text, number, number, text, number, array, text, number, array},
		lists:    map[int]list{7: {&updateLayout, wire.MaxUpdates}, 10: {&broadcastLayout, wire.MaxBroadcasts}},
	}
	updateLayout = layout{
		required: 6,
		fields:   []class{text, text, text, number, number, number, text, number, text, number},
	}
	broadcastLayout = layout{
		required: 7,
		fields:   []class{text, number, number, text, text, number, text},
	}
)

// appendFiltered appends the known fields of the message in data to dst.
func appendFiltered(dst, data []byte) ([]byte, error) {
	f := filter{rest: data, out: dst}
	f.copyStruct(&messageLayout)
	if len(f.rest) > 0 {
		f.fail(errTrailing)
	}
	return f.out, f.err
}

// filter copies values from rest to out, until the first error.
type filter struct {
	rest, out []byte
	err       error
}

func (f *filter) fail(err error) {
	if f.err == nil {
		f.err = err
	}
	f.rest = nil
}

func (f *filter) copyStruct(l *layout) {
	c, n := f.next()
	if c != array || n < uint64(l.required) {
		f.fail(errMalformed)
		return
	}
	known := min(n, uint64(len(l.fields)))
	f.out = append(f.out, 0x90|byte(known)) // a fixarray
	for i, want := range l.fields[:known] {
		before := f.rest
		c, elements := f.next()
		if c&want == 0 {
			f.fail(errMalformed)
			return
		}
		f.out = append(f.out, before[:len(before)-len(f.rest)]...)
		if want == array {
			f.copyElements(l.lists[i], elements)
		}
	}
	// Nested values are counted, so that they need no stack.
	for left := n - known; left > 0 && f.err == nil; left-- {
		_, inside := f.next()
		left += inside
	}
}

func (f *filter) copyElements(l list, n uint64) {
	if n > l.most {
		f.fail(errTooLarge)
	}
	for ; n > 0 && f.err == nil; n-- {
		f.copyStruct(l.of)
	}
}

// next consumes one value, without the values in it, and returns their number.
// After an error the class is other.
func (f *filter) next() (c class, inside uint64) {
	var size uint64
	switch tag := f.length(1); {
	case tag <= 0x7f || tag >= 0xe0: // fixint
		c = number
	case tag <= 0x8f: // fixmap
		inside = 2 * (tag & 0x0f)
	case tag <= 0x9f: // fixarray
		c, inside = array, tag&0x0f
	case tag <= 0xbf: // fixstr
		c, size = text, tag&0x1f
	case tag == 0xc0:
		c = null
	case tag == 0xc1: // not used
		f.fail(errMalformed)
	case tag <= 0xc3: // bool
	case tag <= 0xc6: // bin
		c, size = text, f.length(1<<(tag-0xc4))
	case tag <= 0xc9: // ext
		size = 1 + f.length(1<<(tag-0xc7))
	case tag <= 0xcb: // float
		size = 4 << (tag - 0xca)
	case tag <= 0xd3: // uint, int
		c, size = number, 1<<(tag&3)
	case tag <= 0xd8: // fixext
		size = 1 + 1<<(tag-0xd4)
	case tag <= 0xdb: // str
		c, size = text, f.length(1<<(tag-0xd9))
	case tag <= 0xdd: // array
		c, inside = array, f.length(2<<(tag-0xdc))
	default: // map
		inside = 2 * f.length(2<<(tag-0xde))
	}
	if f.take(size); f.err != nil {
		return other, 0
	}
	return c, inside
}

// length consumes an integer of width bytes in network byte order.
func (f *filter) length(width uint64) (n uint64) {
	for _, b := range f.take(width) {
		n = n<<8 | uint64(b)
	}
	return n
}

func (f *filter) take(n uint64) (taken []byte) {
	if n > uint64(len(f.rest)) {
		f.fail(errTruncated)
		return nil
	}
	taken, f.rest = f.rest[:n], f.rest[n:]
	return taken
}

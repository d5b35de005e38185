package swimtest

import (
	"bytes"
	"encoding/hex"
	"iter"
	"math/rand/v2"
	"reflect"
	"runtime/metrics"
	"testing"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// Decode may allocate allocBytes, and allocPerByte for each byte of data. An
// update of a dozen bytes takes a hundred in memory, and sixty times as many if
// it was compressed. A codec that believes a length in the data allocates far
// more.
const (
	allocBytes   = 64 << 10
	allocPerByte = 4 << 10
)

// codecNeverPanics stops when Decode believes a length of millions: the next
// one may be in the billions, and the test would run out of memory.
func codecNeverPanics(t testing.TB, newCodec func() swim.Codec) {
	c := newCodec()
	var m wire.Message
	for data := range invalid(t, c) {
		var p any
		made := allocated(func() { p = panicOf(func() { _ = c.Decode(&m, data) }) })
		if p != nil {
			t.Fatalf("Decode of %q panicked: %v", data[:min(len(data), 100)], p)
		}
		if made > 10*mayAllocate(data) {
			return // codecAllocates reports it
		}
	}
}

// mayAllocate returns the number of bytes that Decode of data may allocate.
func mayAllocate(data []byte) uint64 { return uint64(allocBytes + allocPerByte*len(data)) }

func codecAllocates(t testing.TB, newCodec func() swim.Codec) {
	c := newCodec()
	for data := range invalid(t, c) {
		limit := mayAllocate(data)
		var made uint64
		for range 3 { // other goroutines may allocate too, but not each time
			if made = allocated(func() { _ = panicOf(func() { _ = c.Decode(new(wire.Message), data) }) }); made <= limit {
				break
			}
		}
		if made > limit {
			t.Fatalf("Decode of %d bytes, %q, allocated %d", len(data), data[:min(len(data), 100)], made)
		}
	}
}

// allocated returns the number of bytes that f allocates, within some
// kilobytes.
func allocated(f func()) uint64 {
	sample := []metrics.Sample{{Name: "/gc/heap/allocs:bytes"}}
	metrics.Read(sample)
	before := sample[0].Value.Uint64()
	f()
	metrics.Read(sample)
	return sample[0].Value.Uint64() - before
}

// invalid yields data that no correct peer sends: encodings with a length of
// millions, encodings that are truncated or altered in a few bytes, runs of
// each byte, and random bytes. The lengths are modest, so that a codec that
// believes them is found before it takes all memory. The data belongs to the
// callee.
func invalid(t testing.TB, c swim.Codec) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		encodings := [][]byte{
			encode(t, c, &wire.Message{Kind: protocol.User, Sender: sampleSender, Target: "bob", Payload: []byte("hello")}),
			encode(t, c, &wire.Message{Kind: protocol.Gossip, Sender: wire.Sender{Name: "a"}, Updates: sampleUpdates(2)[:1], Broadcasts: sampleBroadcasts(1)}),
		}
		for _, alter := range []func(data []byte, yield func([]byte) bool) bool{millions, alterations} {
			for _, data := range encodings {
				if !alter(data, yield) {
					return
				}
			}
		}
		for b := range 256 {
			if !yield(bytes.Repeat([]byte{byte(b)}, 2000)) {
				return
			}
		}
		rng := rand.New(rand.NewPCG(1, 1))
		for range 500 {
			data := make([]byte, rng.IntN(64))
			for i := range data {
				data[i] = byte(rng.Uint32())
			}
			if !yield(data) {
				return
			}
		}
	}
}

// millions replaces the bytes at each position by the number two million in the
// usual encodings. It comes closer to each number in data from the side on
// which a partial overlap makes it smaller.
func millions(data []byte, yield func([]byte) bool) bool {
	for _, littleEndian := range []string{"\xff\xff\x7f", "\xff\xff\x1f\x00", "\xff\xff\x1f\x00\x00\x00\x00\x00"} {
		for at := range data {
			if !yield(patched(data, at, littleEndian)) {
				return false
			}
		}
	}
	for _, bigEndian := range []string{"\x00\x1f\xff\xff", "\x00\x00\x00\x00\x00\x1f\xff\xff"} {
		for at := len(data) - 1; at >= 0; at-- {
			if !yield(patched(data, at, bigEndian)) {
				return false
			}
		}
	}
	return true
}

// patched returns a copy of data with patch written at the given position.
func patched(data []byte, at int, patch string) []byte {
	d := bytes.Clone(data)
	copy(d[at:], patch)
	return d
}

// alterations truncates and alters data from the last byte to the first, so
// that the least significant byte of a length comes first.
func alterations(data []byte, yield func([]byte) bool) bool {
	for at := len(data) - 1; at >= 0; at-- {
		altered := [][]byte{bytes.Clone(data[:at])}
		for _, patch := range []string{"\x00", "\x7f", "\x80", "\xff", string([]byte{data[at] ^ 1}), "\xff\xff", "\x00\xff\xff\xff", "\x7f\xff\xff\xff", "\xff\xff\xff\xff"} {
			altered = append(altered, patched(data, at, patch))
		}
		for _, d := range altered {
			if !yield(d) {
				return false
			}
		}
	}
	return yield(append(bytes.Clone(data), data...))
}

// accepts reports whether Decode takes data for a message that has another
// encoding. In some formats any bytes are the encoding of some message.
func accepts(c swim.Codec, m *wire.Message, data []byte) (accepted bool) {
	_ = panicOf(func() { // codecNeverPanics reports it
		if c.Decode(m, bytes.Clone(data)) == nil {
			again, err := c.Append(nil, m)
			accepted = err != nil || !bytes.Equal(again, data)
		}
	})
	return accepted
}

// codecRejectsGarbage allows for chance: a format that skips unknown fields
// takes some random bytes for a message.
func codecRejectsGarbage(t testing.TB, newCodec func() swim.Codec) {
	const tries = 200
	c, accepted := newCodec(), 0
	for n := range tries {
		data := noise(32 + n)
		if made := allocated(func() {
			if accepts(c, new(wire.Message), data) {
				accepted++
			}
		}); made > 10*mayAllocate(data) {
			return // codecAllocates reports it
		}
	}
	if accepted > tries/4 {
		t.Errorf("Decode returned no error for %d of %d random byte strings", accepted, tries)
	}
}

// codecRejectsTruncated makes one field long, and cuts the encoding at each
// byte. A cut between two fields may leave a valid message, as with Protocol
// Buffers, but there are fewer of those than cuts within the long field.
func codecRejectsTruncated(t testing.TB, newCodec func() swim.Codec) {
	const long = 200
	c := newCodec()
	for _, f := range messageFields() {
		if f.isNumber() || f.maxBytes() < long {
			continue
		}
		m := f.with(leastMessage(protocol.Gossip), reflect.ValueOf(hex.EncodeToString(noise(long/2))))
		data, accepted := encode(t, c, m), 0
		for n := range data {
			// A cut in padding loses nothing.
			if got := new(wire.Message); accepts(c, got, data[:n]) && difference(got, m) != "" {
				accepted++
			}
		}
		if accepted > long/4 {
			t.Fatalf("Decode returned no error for %d of %d truncations of a message with a long %s", accepted, len(data), f.name)
		}
	}
}

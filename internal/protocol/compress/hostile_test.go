package compress_test

import (
	"bytes"
	"errors"
	"runtime"
	"slices"
	"testing"

	"github.com/klauspost/compress/zstd"

	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/protocol/compress"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/wire"
)

// overheadBytes is the allocation that a rejected message may cause besides its
// buffer: the smallest buffer, and the rounding of the allocator.
const overheadBytes = 1536 + 2048

// allocated returns the number of bytes that f allocates: the minimum of a few
// runs, because the runtime also allocates.
func allocated(f func()) int {
	least := -1
	for range 3 {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		f()
		runtime.ReadMemStats(&after)
		if n := int(after.TotalAlloc - before.TotalAlloc); least < 0 || n < least {
			least = n
		}
	}
	return least
}

func TestBombs(t *testing.T) {
	for _, b := range bombs(t) {
		t.Run(b.name, func(t *testing.T) {
			message := []byte(b.data)
			var buf []byte
			if plain, err := compressor.Decompress(&buf, message, limit); !errors.Is(err, b.want) || plain != nil {
				t.Errorf("%d bytes, error %v, want %v", len(plain), err, b.want)
			}
			most := 64 // an error of package zstd
			if !b.early {
				most = compress.MaxRatio*len(message) + overheadBytes
			}
			n := allocated(func() {
				buf = nil
				_, _ = compressor.Decompress(&buf, message, limit)
			})
			if n > most {
				t.Errorf("rejecting %d bytes allocated %d, want at most %d", len(message), n, most)
			}
		})
	}
}

// TestBombsAreValidWithoutTheirFault checks the parts of the bombs: without the
// fault, they are accepted.
func TestBombsAreValidWithoutTheirFault(t *testing.T) {
	ping := string(ping)
	sized := uint32(len(ping))
	for name, frame := range map[string]string{
		"one segment": oneSegment(sized) + raw(ping, lastBlock),
		"window":      windowed(0, uint64(sized)) + raw(ping, lastBlock),
		"short":       magic + "\x20" + string(byte(sized)) + raw(ping, lastBlock),
		"empty block": oneSegment(sized) + raw("", false) + raw(ping, lastBlock),
	} {
		if got := unpack(t, []byte("\xc1\x02"+frame)); string(got) != ping {
			t.Errorf("%s: %x", name, got)
		}
	}
	plain := "text" + string(make([]byte, 1200))
	frame := oneSegment(uint32(len(plain))) + raw("text", false) + run(1200, lastBlock)
	if got := unpack(t, []byte("\xc1\x02"+frame)); string(got) != plain {
		t.Errorf("%x", got)
	}
}

// TestBombsWithoutDecoder decompresses the bombs when there is no decoder yet:
// its allocation does not depend on the frame.
func TestBombsWithoutDecoder(t *testing.T) {
	testenv.Exhaustive(t)
	const decoderBytes = 64 << 10
	for _, b := range bombs(t) {
		message := []byte(b.data)
		n := allocated(func() {
			runtime.GC()
			runtime.GC() // the second empties the pools
			var buf []byte
			_, _ = compressor.Decompress(&buf, message, limit)
		})
		if most := compress.MaxRatio*len(message) + overheadBytes + decoderBytes; n > most {
			t.Errorf("%s: rejecting %d bytes allocated %d, want at most %d", b.name, len(message), n, most)
		}
	}
}

// TestShortestUpdates decodes, almost at MaxRatio, the updates that take the
// most memory for their length.
func TestShortestUpdates(t *testing.T) {
	testenv.Sequential(t)
	m := wire.Message{Kind: protocol.Sync, Sender: alice, Updates: make([]wire.Update, 110_000)}
	noise := make([]byte, len(encode(&m))/(compress.MaxRatio-8)) // most of the compressed message
	for i, x := 0, uint32(1); i < len(noise); i++ {
		x = x*1664525 + 1013904223
		noise[i] = byte(x >> 24)
	}
	m.Payload = noise
	plain := encode(&m)
	message := packZstd(t, plain)
	if ratio := len(plain) / len(message); ratio < compress.MaxRatio*3/4 || ratio >= compress.MaxRatio {
		t.Fatalf("ratio %d: the test needs one just below %d", ratio, compress.MaxRatio)
	}
	const decoderBytes = 320 << 10 // if there is none yet
	most := allocated(func() { decode(t, plain) }) + len(plain) + overheadBytes + decoderBytes
	n := allocated(func() { decode(t, unpack(t, message)) })
	t.Logf("%d bytes decompress to %d and take %d of memory", len(message), len(plain), n)
	if n > most {
		t.Errorf("decoding %d bytes allocated %d, want at most %d", len(message), n, most)
	}
}

// valid returns compressed messages of all forms, short enough to be damaged in
// each bit.
func valid(t testing.TB) map[string][]byte {
	t.Helper()
	return map[string][]byte{
		"s2":            pack(table(8)),
		"zstd":          packZstd(t, table(40), zstd.WithEncoderCRC(false)),
		"zstd, checked": packZstd(t, table(8)),
		"zstd, runs":    []byte("\xc1\x02" + oneSegment(6) + raw("\x95\x05\x00\xa0", false) + run(2, lastBlock)),
	}
}

func TestTruncated(t *testing.T) {
	for name, message := range valid(t) {
		unpack(t, message)
		for n := 1; n < len(message); n++ {
			var buf []byte
			if plain, err := compressor.Decompress(&buf, message[:n], limit); err == nil || plain != nil {
				t.Fatalf("%s: the first %d of %d bytes are accepted", name, n, len(message))
			}
		}
	}
}

// TestFlippedBits damages each bit. Messages that are still accepted observe
// the limits.
func TestFlippedBits(t *testing.T) {
	testenv.Sequential(t)
	for name, message := range valid(t) {
		accepted := 0
		n := allocated(func() {
			accepted = 0
			for bit := range 8 * len(message) {
				flipped := slices.Clone(message)
				flipped[bit/8] ^= 1 << (bit % 8)
				var buf []byte
				plain, err := compressor.Decompress(&buf, flipped, limit)
				if err == nil {
					accepted++
				}
				if most := max(1536, compress.MaxRatio*len(message)); cap(buf) > most || len(plain) > most || len(plain) == 0 && err == nil {
					t.Fatalf("%s, bit %d: %d bytes in a buffer of %d, want at most %d", name, bit, len(plain), cap(buf), most)
				}
			}
		})
		if most := 8 * len(message) * (compress.MaxRatio*len(message) + overheadBytes); n > most {
			t.Errorf("%s: %d messages allocated %d bytes, want at most %d", name, 8*len(message), n, most)
		}
		t.Logf("%s: %d of %d are accepted", name, accepted, 8*len(message))
	}
}

// TestSuffixes appends all values of one and of two bytes.
func TestSuffixes(t *testing.T) {
	testenv.Sequential(t)
	for name, message := range valid(t) {
		var buf []byte
		for suffix := range 1 << 16 {
			long := append(slices.Clone(message), byte(suffix), byte(suffix>>8))
			_, two := compressor.Decompress(&buf, long, limit)
			_, one := compressor.Decompress(&buf, long[:len(message)+1], limit)
			if two == nil || one == nil {
				t.Fatalf("%s: accepted with %#x after it", name, suffix)
			}
		}
		if !bytes.Equal(unpack(t, message), unpackIndependently(t, message)) {
			t.Errorf("%s: not the same without a suffix", name)
		}
	}
}

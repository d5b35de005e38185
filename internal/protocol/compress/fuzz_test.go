package compress_test

import (
	"bytes"
	"testing"

	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/protocol/compress"
	"github.com/swim-go/swim/wire"
)

// FuzzDecompress checks that any input is rejected, or decompressed within the
// limits to a message that survives another round.
func FuzzDecompress(f *testing.F) {
	for _, message := range goldenFiles(f) {
		f.Add(message)
	}
	for _, message := range valid(f) {
		f.Add(message)
	}
	for _, b := range bombs(f) {
		if len(b.data) < 4<<10 {
			f.Add([]byte(b.data))
		}
	}
	const limit = 64 << 10 // small enough for the fuzzer to reach
	f.Fuzz(func(t *testing.T, message []byte) {
		var buf []byte
		plain, err := compressor.Decompress(&buf, message, limit)
		if most := max(1536, min(limit, compress.MaxRatio*len(message))); cap(buf) > most {
			t.Errorf("a buffer of %d bytes for %d, want at most %d", cap(buf), len(message), most)
		}
		if err != nil {
			return
		}
		if !bytes.Equal(unpackIndependently(t, message), plain) {
			t.Errorf("%x\ndecompressed to\n%x", message, plain)
		}
		if sent := pack(plain); !bytes.Equal(unpack(t, sent), plain) {
			t.Errorf("%x\nbecame\n%x", plain, sent)
		}
	})
}

// FuzzRoundTrip compresses messages, and damages the result.
func FuzzRoundTrip(f *testing.F) {
	f.Add(uint16(8), "rack=12", []byte("payload"), uint8(1), uint16(3), uint8(1))
	f.Add(uint16(100), "rack=12", []byte{}, uint8(0), uint16(0), uint8(0))
	f.Add(uint16(0), "", []byte("all work and no play "), uint8(60), uint16(9), uint8(0x80))
	f.Fuzz(func(t *testing.T, rows uint16, meta string, payload []byte, times uint8, at uint16, flip uint8) {
		m := wire.Message{Kind: protocol.Sync, Sender: alice, Updates: claims(int(rows % 500))}
		for i := range m.Updates {
			m.Updates[i].Meta = meta
		}
		m.Payload = bytes.Repeat(payload, int(times))
		plain := encode(&m)
		sent := pack(plain)
		checkSent(t, plain, sent)
		if got := unpack(t, sent); !bytes.Equal(got, plain) {
			t.Errorf("%x\nbecame\n%x", plain, got)
		}
		sent[int(at)%len(sent)] ^= flip
		var buf []byte
		if damaged, err := compressor.Decompress(&buf, sent, limit); err == nil && len(damaged) == 0 {
			t.Error("a damaged message became an empty one")
		}
	})
}

package compress_test

import (
	"bytes"
	"math/rand/v2"
	"sync"
	"testing"

	"github.com/swim-go/swim/internal/protocol/compress"
)

// TestPlainOutlivesMessage: the result refers neither to the packet nor to
// memory that others use.
func TestPlainOutlivesMessage(t *testing.T) {
	for _, n := range []int{8, 100} { // S2 and zstd
		plain, other := table(n), pack(table(n+5))
		packet := pack(plain)
		var mine, theirs []byte
		got, err := compressor.Decompress(&mine, packet, limit)
		if err != nil {
			t.Fatal(err)
		}
		for i := range packet {
			packet[i] = 0xaa
		}
		for range 3 {
			if _, err := compressor.Decompress(&theirs, other, limit); err != nil {
				t.Fatal(err)
			}
		}
		if !bytes.Equal(got, plain) {
			t.Fatalf("%d rows became\n%x", n, got)
		}
		if cap(got) != len(got) {
			t.Errorf("%d bytes with a capacity of %d: appending would change the buffer", len(got), cap(got))
		}
	}
}

// TestBufferIsReused decompresses messages of all sizes with one buffer, some
// of them truncated.
func TestBufferIsReused(t *testing.T) {
	rng := rand.New(rand.NewPCG(*seed, 6))
	var buf []byte
	largest := 0
	for i := range 500 {
		plain := random(rng)
		sent := pack(plain)
		if compress.Marked(sent) {
			largest = max(largest, len(plain), 1536)
		}
		if rng.IntN(4) == 0 {
			_, _ = compressor.Decompress(&buf, sent[:rng.IntN(len(sent))], limit)
		}
		before := cap(buf)
		got, err := compressor.Decompress(&buf, sent, limit)
		if err != nil || !bytes.Equal(got, plain) {
			t.Fatalf("message %d of seed %d: %v, %x\nwant %x", i, *seed, err, got, plain)
		}
		if cap(buf) < before || cap(buf) > largest {
			t.Fatalf("message %d of seed %d: buffer of %d bytes, then of %d; the longest message so far has %d",
				i, *seed, before, cap(buf), largest)
		}
	}
}

// TestGarbageReusesBuffer: a flood of garbage allocates one buffer.
func TestGarbageReusesBuffer(t *testing.T) {
	var buf []byte
	garbage := append([]byte{marked, 1, 0x80, 0x10}, make([]byte, 40)...) // claims 2,048 bytes
	if _, err := compressor.Decompress(&buf, garbage, limit); err == nil || cap(buf) != 2048 {
		t.Fatalf("error %v, and a buffer of %d bytes, want 2048", err, cap(buf))
	}
	first := &buf[:1][0]
	if _, err := compressor.Decompress(&buf, garbage, limit); err == nil || &buf[:1][0] != first {
		t.Errorf("error %v, and another buffer", err)
	}
}

func TestConcurrentUse(t *testing.T) {
	c := compress.New()
	var wg sync.WaitGroup
	for g := range uint64(4) {
		wg.Go(func() {
			rng := rand.New(rand.NewPCG(*seed, g))
			var bufs [2][]byte // the previous message is kept meanwhile
			var last, want []byte
			for i := range 150 {
				plain := random(rng)
				got, err := c.Decompress(&bufs[i%2], c.Compress(bytes.Clone(plain)), limit)
				if err != nil || !bytes.Equal(got, plain) || !bytes.Equal(last, want) {
					t.Errorf("goroutine %d, message %d of seed %d: %v, or a message changed", g, i, *seed, err)
					return
				}
				last, want = got, plain
			}
		})
	}
	wg.Wait()
}

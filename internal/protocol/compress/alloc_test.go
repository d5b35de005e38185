//go:build !race

package compress_test

import (
	"math/rand/v2"
	"testing"
)

// The race detector empties pools at random, so this is not true with it.
func TestNoAllocations(t *testing.T) {
	for name, plain := range map[string][]byte{
		"ping": ping, "packet": text(1400), "page": table(100), "large table": table(1000), "broken": text(100),
		"long noise": noise(rand.New(rand.NewPCG(1, 4)), 1<<20),
	} {
		sent := pack(plain)
		message := make([]byte, len(plain))
		var buf []byte
		for what, f := range map[string]func() error{
			"Compress":   func() error { copy(message, plain); compressor.Compress(message); return nil },
			"Decompress": func() error { _, err := compressor.Decompress(&buf, sent, limit); return err },
			"rejecting":  func() error { _, _ = compressor.Decompress(&buf, sent[:len(sent)/2], limit); return nil },
		} {
			n := testing.AllocsPerRun(100, func() {
				if err := f(); err != nil {
					t.Fatal(err)
				}
			})
			if n != 0 {
				t.Errorf("%s of %s, %d bytes, compressed %d: %v allocations, want 0", what, name, len(plain), len(sent), n)
			}
		}
	}
}

// TestBufferGrowsOnce decompresses packets of growing length.
func TestBufferGrowsOnce(t *testing.T) {
	var packets [][]byte
	for n := 450; n <= 1400; n += 50 {
		packets = append(packets, pack(text(n)))
	}
	n := testing.AllocsPerRun(20, func() {
		var buf []byte
		for _, p := range packets {
			if p[0] != marked {
				t.Fatal("the test needs compressed packets")
			}
			if _, err := compressor.Decompress(&buf, p, limit); err != nil {
				t.Fatal(err)
			}
		}
	})
	if n > 2 { // the buffer, and the pointer to it
		t.Errorf("%v allocations for %d packets, want 2", n, len(packets))
	}
}

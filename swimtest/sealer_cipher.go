package swimtest

import (
	"bytes"
	"encoding/binary"
	"testing"

	"github.com/swim-go/swim"
)

func sealerAuthenticatesAll(t testing.TB, newSealer func() swim.Sealer) {
	wantAuthenticated(t, newSealer(), newSealer(), false, 0, 1, 1400, 70_000)
}

// sealerVerifiesAgain finds a cache of the messages that were verified or
// sealed, if its key is only a part of them.
func sealerVerifiesAgain(t testing.TB, newSealer func() swim.Sealer) {
	a := newSealer()
	wantAuthenticated(t, a, newSealer(), true, 0, 1400)
	wantAuthenticated(t, a, a, true, 0, 1400)
}

// wantAuthenticated alters messages of the given sizes, and a header with a
// long name of a cluster. Long ones are altered near both ends and at samples
// between. The real message is opened first or last.
func wantAuthenticated(t testing.TB, a, b swim.Sealer, realFirst bool, sizes ...int) {
	header, accepted := noise(260), "Open accepted it"
	if realFirst {
		accepted += " after the real one; verify each message in full"
	}
	for _, n := range sizes {
		sealed, err := a.Seal(nil, noise(n), header)
		if err != nil {
			t.Fatalf("Seal of %d bytes with a header of %d: %v", n, len(header), err)
		}
		sealed = bytes.Clone(sealed)
		opens := func(sealed, header []byte) bool {
			_, err := b.Open(nil, bytes.Clone(sealed), header)
			return err == nil
		}
		if realFirst && !opens(sealed, header) {
			t.Fatalf("a message of %d bytes with a header of %d does not open", n, len(header))
		}
		flipped := func(data []byte, at int) []byte { return patched(data, at, string([]byte{data[at] ^ 1<<(at%8)})) }
		for at := range sealed {
			if at >= 64 && at < len(sealed)-64 && at%(n/32) != 0 {
				continue
			}
			if opens(flipped(sealed, at), header) || opens(sealed[:at], header) {
				t.Fatalf("a sealed message of %d bytes was altered or truncated at byte %d, but %s", len(sealed), at, accepted)
			}
		}
		for at := 0; at < len(header); at += 1 + n/10_000*5 {
			if opens(sealed, flipped(header, at)) || opens(sealed, header[:at]) {
				t.Fatalf("the header of a message of %d bytes was altered or truncated at byte %d, but %s", n, at, accepted)
			}
		}
		if !realFirst && !opens(sealed, header) {
			t.Fatalf("a message of %d bytes with a header of %d does not open", n, len(header))
		}
	}
}

// sealerVariesNonces looks for two messages with the same key stream, which the
// usual ciphers add to the content by XOR. It tries several nodes, whose
// counters may all begin at 0, and then one until a counter of 16 bits wraps.
func sealerVariesNonces(t testing.TB, newSealer func() swim.Sealer) {
	const nodes, recorded, wrapped = 3, 300, 1<<16 + 16
	type keyStream struct {
		at    int
		first uint64
	}
	seen, rng, plain := make(map[keyStream]bool), seeded(1), make([]byte, 16)
	try := func(s swim.Sealer, record bool) {
		content := rng.Uint64()
		binary.LittleEndian.PutUint64(plain, content)
		sealed := seal(t, s, plain)
		for at := 0; at+len(plain) <= len(sealed); at++ {
			k := keyStream{at, binary.LittleEndian.Uint64(sealed[at:]) ^ content}
			if seen[k] {
				t.Fatal("two messages were encrypted with the same key and nonce, which reveals both; a counter must differ between nodes and restarts, and must not wrap")
			}
			if record && k.first != 0 { // 0 if the sealer only authenticates
				seen[k] = true
			}
		}
	}
	var s swim.Sealer
	for range nodes {
		s = newSealer()
		for range recorded {
			try(s, true)
		}
	}
	for i := range countFor(wrapped-recorded, slowSealer) {
		if recorded+i < 1<<16 {
			seal(t, s, plain)
		} else {
			try(s, false)
		}
	}
}

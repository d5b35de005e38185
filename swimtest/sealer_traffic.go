package swimtest

import (
	"bytes"
	"fmt"
	"testing"

	"github.com/swim-go/swim"
)

// streamBytes is the default of Limits.StreamBytes.
const streamBytes = 16 << 20

// wantPassed fails t unless a message that from seals opens at to, and grows by
// at most Overhead.
func wantPassed(t testing.TB, when string, from, to swim.Sealer, plain []byte) {
	t.Helper()
	sealed := seal(t, from, plain)
	if added := len(sealed) - len(plain); added > from.Overhead() {
		t.Fatalf("%s, Seal added %d bytes to %d, but Overhead is %d", when, added, len(plain), from.Overhead())
	}
	wantSealed(t, when, to, sealed, plain)
}

// wantSealed is wantOpened that ends the test, and says when.
func wantSealed(t testing.TB, when string, s swim.Sealer, sealed, plain []byte) {
	t.Helper()
	if got, err := s.Open(nil, bytes.Clone(sealed), sampleHeader); err != nil {
		t.Fatalf("%s, Open of a message of %d bytes: %v", when, len(plain), err)
	} else if !bytes.Equal(got, plain) {
		t.Fatalf("%s, Open of a message of %d bytes returned %d other bytes", when, len(plain), len(got))
	}
}

// sealerOpensAny tries each size of a packet, and ends that look like padding.
func sealerOpensAny(t testing.TB, newSealer func() swim.Sealer) {
	a, b := newSealer(), newSealer()
	for n := range 1500 {
		wantPassed(t, "with random content", a, b, noise(n))
	}
	for _, n := range []int{1 << 12, 1 << 14, 1<<16 - 1, 1 << 16, 1<<16 + 1, 1 << 20, streamBytes - 1024} {
		wantPassed(t, "with random content", a, b, noise(n))
	}
	for _, last := range []byte{0, 1, 0x10, 0x80, 0xff} {
		for _, n := range []int{1, 16, 33} {
			wantPassed(t, fmt.Sprintf("if all bytes are %#x", last), a, b, bytes.Repeat([]byte{last}, n))
		}
	}
}

// sealerToleratesLoss delivers some messages only: a receiver never sees those
// for other members. It reorders within 32 messages, which a small window
// against replay covers.
func sealerToleratesLoss(t testing.TB, newSealer func() swim.Sealer) {
	const window = 32
	a, b := newSealer(), newSealer()
	for _, lost := range []int{1, 0, 2, 70, 2000} {
		for range lost {
			seal(t, a, secret(20))
		}
		wantPassed(t, fmt.Sprintf("after %d lost messages", lost), a, b, secret(20))
	}
	rng := seeded(1)
	for range 10 {
		var sealed [window][]byte
		for i := range sealed {
			sealed[i] = bytes.Clone(seal(t, a, noise(i*i*4))) // of packets and of streams
		}
		for _, i := range rng.Perm(window) {
			wantSealed(t, fmt.Sprintf("with %d messages out of order", window), b, sealed[i], noise(i*i*4))
		}
	}
}

// sealerAcceptsNewNodes has a node meet senders that count from the start, and
// receivers that have missed all before. The oldest sender is ahead by more than
// the usual windows against replay hold.
func sealerAcceptsNewNodes(t testing.TB, newSealer func() swim.Sealer) {
	a, b := newSealer(), newSealer()
	for range 200 {
		wantPassed(t, "between two nodes", a, b, secret(20))
	}
	quiet, plain := newSealer(), secret(20)
	wantPassed(t, "from a third node", quiet, b, plain)
	for i := range countFor(1<<14+1000, slowSealer) {
		if i%500 == 0 {
			wantPassed(t, fmt.Sprintf("after %d messages of one node", 200+i), a, b, plain)
		} else {
			seal(t, a, plain)
		}
	}
	wantPassed(t, "from a quiet node, after thousands of messages of another (keep a window for each sender)", quiet, b, plain)
	var all []swim.Sealer
	for i := range 70 {
		s := newSealer()
		wantPassed(t, fmt.Sprintf("from new node %d", i+1), s, b, secret(20))
		wantPassed(t, "at a new node", a, s, secret(20))
		all = append(all, s)
	}
	for _, s := range append(all, a) {
		wantPassed(t, "from an earlier node, after new ones", s, b, secret(20))
	}
}

// sealerSurvivesForgeries finds a record against replay that is updated before
// the message is verified.
func sealerSurvivesForgeries(t testing.TB, newSealer func() swim.Sealer) {
	a, b := newSealer(), newSealer()
	for range 2 { // from an unknown sender and from a known one
		sealed := bytes.Clone(seal(t, a, secret(40)))
		altered(sealed, func(_ string, form []byte) { _, _ = b.Open(nil, form, sampleHeader) })
		_, _ = b.Open(nil, bytes.Clone(sealed), []byte("another header"))
		wantSealed(t, "after altered copies", b, sealed, secret(40))
	}
}

// rollout is the optional method of a sealer that is being introduced.
type rollout interface{ Plain() (accept, send bool) }

// sealerPlainAgrees includes the sender, which sends packets to itself.
func sealerPlainAgrees(t testing.TB, newSealer func() swim.Sealer) {
	sent, rejected := false, false
	for range 4 {
		accept, send := false, false
		if r, ok := newSealer().(rollout); ok {
			accept, send = r.Plain()
		}
		sent, rejected = sent || send, rejected || !accept
	}
	if sent && rejected {
		t.Error("by Plain, a node sends unsealed messages that it or another node does not accept")
	}
}

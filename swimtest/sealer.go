package swimtest

import (
	"bytes"
	"slices"
	"sync"
	"testing"

	"github.com/swim-go/swim"
)

// TestSealer tests that a sealer satisfies the contract of [swim.Sealer]. Each
// call of newSealer makes the sealer of another node in the same cluster.
//
// The suite finds mistakes in the use of a cipher. It cannot judge the cipher,
// or find every tag that is too short: use 16 bytes. It ends with a small
// cluster, in which sealers see the real clock.
//
// The suite has no sealer with another key, so a sealer that ignores its key can
// pass. Test that yourself:
//
//	sealed, _ := sealerWith(otherKey).Seal(nil, []byte("hello"), nil)
//	if _, err := sealerWith(key).Open(nil, sealed, nil); err == nil {
//		t.Error("a message of another key opens")
//	}
//
// If messages name their key, repeat it with a key of zeros under a number that
// the receiver has no key for.
func TestSealer(t *testing.T, newSealer func(t *testing.T) swim.Sealer) {
	runWatched(t, sealerSentences, func(t *testing.T) func() swim.Sealer {
		return func() swim.Sealer { return newSealer(t) }
	})
}

const (
	saysSealer = "Sealer encrypts and authenticates messages."
	saysSeal   = "Seal appends the sealed form of plain to dst."
	saysOpen   = "Open appends the content of a sealed message to dst."
	saysHeader = "The header is authenticated but not encrypted."
)

var sealerSentences = []sentence[func() swim.Sealer]{
	{
		name:  "A node opens messages of another node",
		says:  saysOpen,
		check: sealerOpens,
	},
	{
		name:  "A node opens its own messages",
		says:  saysOpen,
		check: sealerOpensItsOwn,
	},
	{
		name:  "Seal appends to dst",
		says:  saysSeal,
		check: sealerAppends,
	},
	{
		name:  "Open appends to dst",
		says:  saysOpen,
		check: sealerOpensIntoDst,
	},
	{
		name:  "The header is authenticated",
		says:  saysHeader,
		check: sealerAuthenticatesHeader,
	},
	{
		name:  "Open rejects altered messages",
		says:  saysSealer,
		check: sealerRejectsAltered,
	},
	{
		name:  "Open reveals nothing of altered messages",
		says:  saysSealer,
		check: sealerRevealsNothing,
	},
	{
		name:  "Open rejects other data",
		says:  saysSealer,
		check: sealerRejectsOther,
	},
	{
		name:  "Seal does not change plain or header",
		says:  saysSeal,
		check: sealerChangesNothing,
	},
	{
		name:  "Overhead is the maximum",
		says:  "Overhead returns the maximum number of bytes that Seal adds.",
		check: sealerOverhead,
	},
	{
		name:  "Methods can be called concurrently",
		says:  "Allow concurrent calls of all methods.",
		check: sealerConcurrent,
	},
	{
		name:  "Messages of any size and content open",
		says:  saysOpen,
		check: sealerOpensAny,
		broad: true,
	},
	{
		name:  "Messages can be lost and reordered",
		says:  "Messages may be lost or reordered, and come from new or restarted nodes.",
		check: sealerToleratesLoss,
		broad: true,
	},
	{
		name:  "New and restarted nodes are understood",
		says:  "Messages may be lost or reordered, and come from new or restarted nodes.",
		check: sealerAcceptsNewNodes,
		broad: true,
	},
	{
		name:  "A forgery does not block the real message",
		says:  saysOpen,
		check: sealerSurvivesForgeries,
		broad: true,
	},
	{
		name:  "Results share no memory with arguments or each other",
		says:  "Results share no memory with the arguments, except dst.",
		check: sealerResultsLast,
		broad: true,
	},
	{
		name:  "Spare capacity is neither trusted nor overwritten",
		says:  saysSeal,
		check: sealerMindsCapacity,
		broad: true,
	},
	{
		name:  "Each byte is authenticated at any size",
		says:  saysSealer,
		check: sealerAuthenticatesAll,
		broad: true,
	},
	{
		name:  "A tag cannot be guessed",
		says:  saysSealer,
		check: sealerResistsGuesses,
		broad: true,
	},
	{
		name:  "A tag cannot be made without a key",
		says:  saysSealer,
		check: sealerNeedsKey,
		broad: true,
	},
	{
		name:  "An opened message vouches for no other",
		says:  saysSealer,
		check: sealerVerifiesAgain,
		broad: true,
	},
	{
		name:  "No nonce is used twice",
		says:  saysSealer,
		check: sealerVariesNonces,
		broad: true,
	},
	{
		name:  "Unsealed messages are sent only if accepted",
		says:  "Return true for send only if accept is true.",
		check: sealerPlainAgrees,
		broad: true,
	},
	valid(func(newSealer func() swim.Sealer) any { return newSealer() }),
	worksInCluster(saysSealer, installSealer),
}

var sampleHeader = []byte("a header")

// secret returns a message of n bytes that repeats the same 16 bytes.
func secret(n int) []byte { return bytes.Repeat([]byte("attack at dawn; "), n/16+1)[:n] }

// sealedBytes are the sizes of messages, among them those of packets and
// streams.
var sealedBytes = []int{0, 1, 15, 16, 17, 1400, 100_000}

func seal(t testing.TB, s swim.Sealer, plain []byte) []byte {
	t.Helper()
	sealed, err := s.Seal(nil, plain, sampleHeader)
	if err != nil {
		t.Fatalf("Seal of %d bytes: %v", len(plain), err)
	}
	return sealed
}

// wantOpened fails t if Open does not return plain.
func wantOpened(t testing.TB, s swim.Sealer, sealed, plain []byte) {
	t.Helper()
	if got, err := s.Open(nil, bytes.Clone(sealed), sampleHeader); err != nil || !bytes.Equal(got, plain) {
		t.Errorf("Open of a message of %d bytes returned %d different bytes, %v", len(plain), len(got), err)
	}
}

func sealerOpens(t testing.TB, newSealer func() swim.Sealer) {
	a, b := newSealer(), newSealer()
	for _, n := range sealedBytes {
		wantOpened(t, b, seal(t, a, secret(n)), secret(n))
		wantOpened(t, a, seal(t, b, secret(n)), secret(n))
	}
}

// A node uses one header for all packets, and seals a message for several
// members.
func sealerChangesNothing(t testing.TB, newSealer func() swim.Sealer) {
	s, header, plain := newSealer(), bytes.Clone(sampleHeader), secret(1400)
	sealed, err := s.Seal(nil, plain, header)
	if err != nil {
		t.Fatalf("Seal: %v", err)
	}
	if !bytes.Equal(plain, secret(1400)) {
		t.Error("Seal changed plain")
	}
	_, _ = newSealer().Open(nil, sealed, header)
	if !bytes.Equal(header, sampleHeader) {
		t.Error("Seal or Open changed the header")
	}
}

// A node sends packets to itself, to check that it can receive.
func sealerOpensItsOwn(t testing.TB, newSealer func() swim.Sealer) {
	a := newSealer()
	for _, n := range sealedBytes {
		wantOpened(t, a, seal(t, a, secret(n)), secret(n))
	}
}

func sealerAppends(t testing.TB, newSealer func() swim.Sealer) {
	const before = "before"
	a, b := newSealer(), newSealer()
	for _, n := range sealedBytes {
		for _, room := range []int{0, n + a.Overhead()} {
			dst := append(make([]byte, 0, len(before)+room), before...)
			sealed, err := a.Seal(dst, secret(n), sampleHeader)
			if err != nil {
				t.Fatalf("Seal of %d bytes: %v", n, err)
			}
			rest, kept := bytes.CutPrefix(sealed, []byte(before))
			if !kept {
				t.Fatalf("Seal of %d bytes overwrote the content of dst", n)
			}
			wantOpened(t, b, rest, secret(n))
		}
	}
}

func sealerOpensIntoDst(t testing.TB, newSealer func() swim.Sealer) {
	const before = "before"
	a, b := newSealer(), newSealer()
	for _, n := range sealedBytes {
		for _, room := range []int{0, n + a.Overhead()} {
			dst := append(make([]byte, 0, len(before)+room), before...)
			got, err := b.Open(dst, seal(t, a, secret(n)), sampleHeader)
			if err != nil || string(got) != before+string(secret(n)) {
				t.Errorf("Open of %d bytes did not append them to dst: %d bytes, %v", n, len(got), err)
			}
		}
	}
}

func sealerAuthenticatesHeader(t testing.TB, newSealer func() swim.Sealer) {
	a, b := newSealer(), newSealer()
	for _, header := range []string{"", "a headeR", "a heade", "a header!", "A header"} {
		if _, err := b.Open(nil, seal(t, a, secret(100)), []byte(header)); err == nil {
			t.Errorf("a message sealed with the header %q was opened with %q", sampleHeader, header)
		}
	}
}

// altered calls check with altered forms of a sealed message: truncated,
// extended and with one bit changed. change describes the form.
func altered(sealed []byte, check func(change string, form []byte)) {
	for at := range sealed {
		form := bytes.Clone(sealed)
		form[at] ^= 1 << (at % 8)
		check("one bit was changed", form)
		check("it was truncated", bytes.Clone(sealed[:at]))
	}
	check("it was extended", append(bytes.Clone(sealed), 0))
}

func sealerRejectsAltered(t testing.TB, newSealer func() swim.Sealer) {
	a, b := newSealer(), newSealer()
	altered(seal(t, a, secret(40)), func(change string, form []byte) {
		if _, err := b.Open(nil, form, sampleHeader); err == nil {
			t.Fatalf("%s, but Open accepted the message", change)
		}
	})
}

func sealerRevealsNothing(t testing.TB, newSealer func() swim.Sealer) {
	const before = "before"
	a, b := newSealer(), newSealer()
	plain := secret(40)
	altered(seal(t, a, plain), func(change string, form []byte) {
		room := append(make([]byte, 0, 200), before...)
		got, err := b.Open(room, form, sampleHeader)
		if err == nil {
			return // sealerRejectsAltered reports it
		}
		if len(got) > len(before) {
			t.Fatalf("%s, and Open returned %d bytes with its error", change, len(got))
		}
		if all := room[:cap(room)]; bytes.Contains(all, plain[:16]) {
			t.Fatalf("%s, and Open returned an error but left the content in the memory of dst", change)
		}
	})
}

func sealerRejectsOther(t testing.TB, newSealer func() swim.Sealer) {
	s, rng := newSealer(), seeded(1)
	for n := range 300 {
		random := make([]byte, n)
		for i := range random {
			random[i] = byte(rng.Uint32())
		}
		for _, data := range [][]byte{random, make([]byte, n), bytes.Repeat([]byte{0xff}, n)} {
			var err error
			if p := panicOf(func() { _, err = s.Open(nil, data, sampleHeader) }); p != nil {
				t.Fatalf("Open of %d bytes that are not a sealed message panicked: %v", n, p)
			}
			if err == nil {
				t.Fatalf("Open accepted %d bytes that are not a sealed message", n)
			}
		}
	}
}

func sealerOverhead(t testing.TB, newSealer func() swim.Sealer) {
	s := newSealer()
	for _, n := range slices.Concat(sealedBytes, []int{31, 32, 33, 255, 256, 65535, 65536}) {
		if added := len(seal(t, s, secret(n))) - n; added > s.Overhead() {
			t.Errorf("Seal added %d bytes to %d, but Overhead is %d", added, n, s.Overhead())
		}
	}
}

func sealerConcurrent(t testing.TB, newSealer func() swim.Sealer) {
	a, b := newSealer(), newSealer()
	var wg sync.WaitGroup
	for i := range 4 {
		spawn(t, &wg, func() {
			for n := range 50 {
				plain := secret(100*i + n)
				sealed, err := a.Seal(nil, plain, sampleHeader)
				if err != nil {
					t.Errorf("concurrent Seal: %v", err)
					return
				}
				if got, err := b.Open(nil, sealed, sampleHeader); err != nil || !bytes.Equal(got, plain) {
					t.Errorf("concurrent Open of a message of %d bytes returned %d different bytes, %v", len(plain), len(got), err)
					return
				}
				if a.Overhead() != b.Overhead() {
					t.Error("Overhead differs between the nodes of a cluster")
					return
				}
			}
		})
	}
	wg.Wait()
}

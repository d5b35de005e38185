package security

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/protocol/envelope"
)

// sealers are the constructors, for tests that apply to all of them.
var sealers = []struct {
	name string
	make func(*Keyring) *KeyedSealer
}{
	{"HMAC", NewHMAC},
	{"AESGCM", NewAESGCM},
	{"XChaCha20Poly1305", NewSealer},
}

// eachSealer runs test once per sealer, as a maker of those.
func eachSealer(t *testing.T, test func(t *testing.T, sealer func(...Key) *KeyedSealer)) {
	for _, s := range sealers {
		t.Run(s.name, func(t *testing.T) {
			test(t, func(keys ...Key) *KeyedSealer { return s.make(ringOf(t, keys...)) })
		})
	}
}

// keyOf returns one of 255 keys.
func keyOf(n byte) Key {
	return newKey(bytes.Repeat([]byte{n}, keyBytes))
}

// ringOf returns a keyring of these, or of keyOf(1).
func ringOf(t testing.TB, keys ...Key) *Keyring {
	t.Helper()
	if len(keys) == 0 {
		keys = []Key{keyOf(1)}
	}
	ring := NewKeyring(keys[0], keys[1:]...)
	if err := ring.check(); err != nil {
		t.Fatal(err)
	}
	return ring
}

// header is the authenticated header of an envelope.
var header = []byte("a header")

func sealOf(t testing.TB, s *KeyedSealer, plain string) []byte {
	t.Helper()
	sealed, err := s.Seal(nil, []byte(plain), header)
	if err != nil {
		t.Fatal(err)
	}
	return sealed
}

// expect opens a copy of sealed and wants that error, or none.
func expect(t testing.TB, s *KeyedSealer, sealed []byte, want error) {
	t.Helper()
	plain, err := s.Open(nil, slices.Clone(sealed), header)
	if !errors.Is(err, want) {
		t.Errorf("opens with %v, want %v", err, want)
	}
	if err != nil && (!errors.Is(err, envelope.ErrOpen) || plain != nil) {
		t.Errorf("refused with %v and %q, want ErrOpen and nothing", err, plain)
	}
}

// count sets the counters of s, as if the last messages had been number counter
// of their sessions.
func (s *KeyedSealer) count(counter uint64) {
	for lane := range s.sending {
		s.sending[lane].counter = counter
	}
}

// forgetCounters makes s accept all counters of the known sessions again.
func (s *KeyedSealer) forgetCounters() {
	for _, known := range s.received.known {
		known.windows = nil
	}
}

// sessions returns the number of sessions that s knows and has forgotten.
func (s *KeyedSealer) sessions() (known int, forgotten uint64) {
	s.received.mu.Lock()
	defer s.received.mu.Unlock()
	return len(s.received.known), s.received.forgotten.count
}

// The parts of a sealed message.
func counterOf(sealed []byte) uint64 { return binary.BigEndian.Uint64(sealed[16:]) & sessionMessages }
func stampOf(sealed []byte) uint32   { return binary.BigEndian.Uint32(sealed[24:]) }
func sessionOf(sealed []byte) string { return fmt.Sprintf("%x", sealed[4:12]) }

// fakeClock is the clock of one machine.
type fakeClock struct {
	unix int64
	mono time.Duration
}

func newClock() *fakeClock { return &fakeClock{unix: 1_700_000_000} }

func (c *fakeClock) read() (int64, time.Duration) { return c.unix, c.mono }

// pass lets time pass, and set sets the wall clock.
func (c *fakeClock) pass(d time.Duration) {
	c.unix += int64(d / time.Second)
	c.mono += d
}
func (c *fakeClock) set(by time.Duration) { c.unix += int64(by / time.Second) }

// on puts sealers on a clock.
func (c *fakeClock) on(sealers ...*KeyedSealer) {
	for _, s := range sealers {
		s.received.clock.read = c.read
	}
}

func seal(t testing.TB, e *envelope.Envelope, plain string) []byte {
	t.Helper()
	packet, err := e.Seal(nil, []byte(plain))
	if err != nil {
		t.Fatal(err)
	}
	return packet
}

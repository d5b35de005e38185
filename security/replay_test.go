package security

import (
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/swim-go/swim/internal/protocol/envelope"
)

func TestReplayAtOnceAndLater(t *testing.T) {
	eachSealer(t, func(t *testing.T, sealer func(...Key) *KeyedSealer) {
		synctest.Test(t, func(t *testing.T) { // by the clock that users have
			a, b := sealer(), sealer()
			first, second := sealOf(t, a, "1"), sealOf(t, a, "2")
			expect(t, b, second, nil)
			expect(t, b, first, nil)
			for range 3 {
				for _, packet := range [][]byte{first, second} {
					expect(t, b, packet, envelope.ErrReplay)
				}
				time.Sleep(time.Hour)
			}
			expect(t, b, sealOf(t, a, "3"), nil)
		})
	})
}

func TestReplayAfterTheKeyWasRetired(t *testing.T) {
	eachSealer(t, func(t *testing.T, sealer func(...Key) *KeyedSealer) {
		old, next := keyOf(1), keyOf(2)
		a, b := sealer(old), (*KeyedSealer)(nil)
		ring := ringOf(t, old, next)
		for _, s := range sealers {
			if strings.HasSuffix(t.Name(), s.name) {
				b = s.make(ring)
			}
		}
		opened, kept := sealOf(t, a, "opened"), sealOf(t, a, "kept back")
		expect(t, b, opened, nil)
		change(t, ring.Use(next.ID()), ring.Remove(old.ID()))
		expect(t, b, opened, envelope.ErrKey)
		expect(t, b, kept, envelope.ErrKey)
		// If the key is added again, opened messages stay opened.
		change(t, ring.Add(old))
		expect(t, b, opened, envelope.ErrReplay)
		expect(t, b, kept, nil)
	})
}

func change(t testing.TB, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// A packet that did not reach its receiver opens there while it is recent, from
// whichever address, and not later.
func TestReceiverThatNeverSawTheSession(t *testing.T) {
	for _, test := range []struct {
		age  time.Duration
		want error
	}{
		{0, nil},
		{defaultMaxSkew, nil},
		{defaultMaxSkew + time.Second, envelope.ErrSkew},
		{time.Hour, envelope.ErrSkew},
		{365 * 24 * time.Hour, envelope.ErrSkew},
		{-defaultMaxSkew, nil},
		{-defaultMaxSkew - time.Second, envelope.ErrSkew},
	} {
		a, b := NewHMAC(ringOf(t)), NewHMAC(ringOf(t))
		sending, receiving := newClock(), newClock()
		sending.on(a)
		receiving.on(b)
		receiving.set(test.age)
		packet := sealOf(t, a, "a message")
		expect(t, b, packet, test.want)
		if test.want == nil {
			expect(t, b, packet, envelope.ErrReplay)
		}
	}
}

// The time of a packet has 32 bits, which are enough if it is within 68 years.
func TestTimeWraps(t *testing.T) {
	a, b := NewHMAC(ringOf(t)), NewHMAC(ringOf(t))
	clock := &fakeClock{unix: 1<<32 - 2}
	clock.on(a, b)
	for range 5 {
		packet := sealOf(t, a, "a message")
		expect(t, b, packet, nil)
		expect(t, b, packet, envelope.ErrReplay)
		stranger := NewHMAC(ringOf(t))
		expect(t, b, sealOf(t, stranger, "by the clock of this machine"), envelope.ErrSkew)
		stranger = NewHMAC(ringOf(t))
		clock.on(stranger)
		expect(t, b, sealOf(t, stranger, "by the same clock"), nil)
		clock.pass(time.Second)
	}
}

func TestReordering(t *testing.T) {
	seed := uint64(time.Now().UnixNano())
	rng := rand.New(rand.NewPCG(seed, 0))
	a, b := NewHMAC(ringOf(t)), NewHMAC(ringOf(t))
	packets := make([][]byte, 2*windowMessages)
	for i := range packets {
		packets[i] = sealOf(t, a, fmt.Sprint(i))
	}
	// Each is late by less than the window.
	for begin := 0; begin < len(packets); begin += windowMessages / 2 {
		part := packets[begin : begin+windowMessages/2]
		rng.Shuffle(len(part), func(i, j int) { part[i], part[j] = part[j], part[i] })
	}
	for i, packet := range packets {
		if _, err := b.Open(nil, packet, header); err != nil {
			t.Fatalf("seed %d: packet %d: %v", seed, i, err)
		}
	}
	for i, packet := range packets {
		if _, err := b.Open(nil, packet, header); !errors.Is(err, envelope.ErrReplay) {
			t.Fatalf("seed %d: packet %d again: %v", seed, i, err)
		}
	}
}

func TestTooLateForTheWindow(t *testing.T) {
	a, b := NewHMAC(ringOf(t)), NewHMAC(ringOf(t))
	late := sealOf(t, a, "late")
	var last []byte
	for range windowMessages {
		last = sealOf(t, a, "in time")
	}
	expect(t, b, last, nil)
	expect(t, b, late, envelope.ErrReplay)
}

// A frame that takes a while finds its place, however many packets overtake it.
func TestBulkIsNotOvertaken(t *testing.T) {
	eachSealer(t, func(t *testing.T, sealer func(...Key) *KeyedSealer) {
		a, b := sealer(), sealer()
		frame := sealOf(t, a, string(make([]byte, bulkBytes+1)))
		other := sealOf(t, a, string(make([]byte, bulkBytes+1)))
		packet := sealOf(t, a, string(make([]byte, bulkBytes)))
		if sessionOf(frame) == sessionOf(packet) || sessionOf(frame) != sessionOf(other) {
			t.Fatal("want a session of packets and one of frames")
		}
		for range 2 * windowMessages {
			expect(t, b, sealOf(t, a, "a packet"), nil)
		}
		for _, late := range [][]byte{other, frame} {
			expect(t, b, late, nil)
			expect(t, b, late, envelope.ErrReplay)
		}
	})
}

func TestForgeriesEnterNoTable(t *testing.T) {
	eachSealer(t, func(t *testing.T, sealer func(...Key) *KeyedSealer) {
		a, b := sealer(), sealer()
		for i := range 100 {
			forged := sealOf(t, a, "a message")
			forged[4] ^= byte(1 + i) // an unknown session
			expect(t, b, forged, envelope.ErrForged)
		}
		if got, _ := b.sessions(); got != 0 {
			t.Errorf("%d sessions of forgers are kept", got)
		}
	})
}

func TestMaxSkew(t *testing.T) {
	for _, test := range []struct{ set, want time.Duration }{
		{0, 2 * time.Minute},
		{-1, time.Second},
		{time.Millisecond, time.Second},
		{1500 * time.Millisecond, 2 * time.Second},
		{time.Hour, time.Hour},
		{24*time.Hour + 1, 24 * time.Hour},
		{math.MaxInt64, 24 * time.Hour},
	} {
		to, clock := NewHMAC(ringOf(t)), newClock()
		clock.on(to)
		to.SetMaxSkew(test.set)
		for _, late := range []time.Duration{test.want, test.want + time.Second} {
			then := *clock
			then.unix -= int64(late / time.Second)
			from := NewHMAC(ringOf(t))
			then.on(from)
			var want error
			if late > test.want {
				want = envelope.ErrSkew
			}
			expect(t, to, sealOf(t, from, "late"), want)
		}
	}
}

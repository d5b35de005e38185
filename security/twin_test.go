package security

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/protocol/envelope"
)

var longMessage = strings.Repeat(" ", bulkBytes+1)

// Nodes that know each other by messages of one size need no clock for the
// other size either.
func TestOtherSizeAfterClockStep(t *testing.T) {
	for _, step := range []time.Duration{5 * time.Minute, -5 * time.Minute, 365 * 24 * time.Hour} {
		for _, sizes := range [][2]string{{"short", longMessage}, {longMessage, "short"}} {
			t.Run(fmt.Sprint(step, " ", len(sizes[0])), func(t *testing.T) {
				p := newPair(t)
				for _, plain := range sizes {
					for _, way := range [][2]*KeyedSealer{{p.a, p.b}, {p.b, p.a}} {
						sealed := sealOf(t, way[0], plain)
						expect(t, way[1], sealed, nil)
						expect(t, way[1], sealed, envelope.ErrReplay)
					}
					p.aTime.set(step)
					p.pass(10 * time.Minute)
				}
			})
		}
	}
}

// A known twin lets no old message in, whether it has been heard since or not.
func TestTwinAdmitsNothingOld(t *testing.T) {
	for _, step := range []time.Duration{0, time.Hour} {
		for _, talks := range []bool{false, true} {
			p := newPair(t)
			before := sealOf(t, p.a, longMessage)
			p.pass(time.Hour)
			p.talk(t, nil, nil)
			p.bTime.set(step)
			withheld := sealOf(t, p.a, longMessage)
			if p.pass(defaultMaxSkew + time.Second); talks {
				p.talk(t, nil, nil)
			}
			expect(t, p.b, before, envelope.ErrSkew)
			expect(t, p.b, withheld, envelope.ErrSkew)
			expect(t, p.b, sealOf(t, p.a, longMessage), nil)
			expect(t, p.b, before, envelope.ErrSkew)
			expect(t, p.b, withheld, envelope.ErrSkew)
		}
	}
}

// The sender's time is recent by its own clock, and the session is forgotten
// because the receiver's is ahead.
func TestTwinReopensNothingForgotten(t *testing.T) {
	p := newPair(t)
	p.talk(t, nil, nil)
	long := sealOf(t, p.a, longMessage)
	expect(t, p.b, long, nil)
	p.bTime.set(time.Hour)
	p.bTime.pass(defaultMaxSkew + time.Second) // the sender's clock stands still
	p.talk(t, nil, nil)
	if table := &p.b.received; !table.makeRoom(table.stamp()) {
		t.Fatal("no session was forgotten")
	}
	expect(t, p.b, long, envelope.ErrSkew)
}

// An attacker invents the twin of a session, with a time in the future.
func TestPoisonedTwin(t *testing.T) {
	ring, clock, future := ringOf(t, keyOf(1)), newClock(), newClock()
	a, b, evil := NewHMAC(ring), NewHMAC(ring), NewHMAC(ringOf(t, keyOf(1)))
	clock.on(a, b)
	future.on(evil)
	future.set(365 * 24 * time.Hour)
	first := sealOf(t, a, "hello")
	expect(t, b, first, nil)
	evil.random = func(s []byte) { copy(s, first[sessionAt:]) }
	expect(t, b, sealOf(t, evil, longMessage), nil)
	change(t, ring.Add(keyOf(2)))
	change(t, ring.Use(keyOf(2).ID()))
	change(t, ring.Remove(keyOf(1).ID()))
	expect(t, b, sealOf(t, a, longMessage), nil)
}

package security

import (
	"strings"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/protocol/envelope"
)

// pair is two nodes, each with its clock.
type pair struct {
	a, b         *KeyedSealer
	aTime, bTime *fakeClock
}

func newPair(t *testing.T) *pair {
	p := &pair{NewAESGCM(ringOf(t)), NewAESGCM(ringOf(t)), newClock(), newClock()}
	p.aTime.on(p.a)
	p.bTime.on(p.b)
	return p
}

func (p *pair) pass(d time.Duration) {
	p.aTime.pass(d)
	p.bTime.pass(d)
}

// talk sends a packet in each direction, and expects the given errors.
func (p *pair) talk(t *testing.T, aToB, bToA error) {
	t.Helper()
	expect(t, p.b, sealOf(t, p.a, "from a"), aToB)
	expect(t, p.a, sealOf(t, p.b, "from b"), bToA)
}

// meets exchanges packets between a and a new node with the correct clock of b.
func (p *pair) meets(t *testing.T, fromA, toA error) {
	t.Helper()
	c := NewAESGCM(ringOf(t))
	p.bTime.on(c)
	expect(t, c, sealOf(t, p.a, "from a"), fromA)
	expect(t, p.a, sealOf(t, c, "to a"), toA)
}

func TestKnownSessionsNeedNoClock(t *testing.T) {
	for _, jump := range []time.Duration{
		time.Second, time.Minute, time.Hour, 365 * 24 * time.Hour,
		-time.Second, -time.Minute, -time.Hour, -365 * 24 * time.Hour,
	} {
		p := newPair(t)
		p.talk(t, nil, nil)
		p.aTime.set(jump)
		for range 20 {
			p.talk(t, nil, nil)
			p.pass(10 * time.Second)
		}
		p.aTime.set(-jump)
		for range 20 {
			p.talk(t, nil, nil)
			p.pass(10 * time.Second)
		}
		p.meets(t, nil, nil)
	}
}

// If a correct clock is set back, the node continues from the old time, so new
// nodes still accept its packets.
func TestClockSetBackIsNotFollowed(t *testing.T) {
	p := newPair(t)
	p.talk(t, nil, nil)
	p.aTime.set(-time.Hour)
	for range 59 {
		p.pass(time.Minute)
		p.talk(t, nil, nil)
		p.meets(t, nil, nil)
	}
	before := sealOf(t, p.a, "")
	p.aTime.set(time.Hour)
	p.meets(t, nil, nil)
	p.talk(t, nil, nil)
	if sessionOf(before) != sessionOf(sealOf(t, p.a, "")) {
		t.Error("a new session, though the clock is right again")
	}
}

// If a clock was ahead since the boot, no peer has accepted the node when the
// clock is corrected.
func TestClockPutRightIsFollowed(t *testing.T) {
	p := newPair(t)
	p.aTime.set(2 * time.Hour)
	for range 3 {
		p.talk(t, envelope.ErrSkew, envelope.ErrSkew)
		expect(t, p.a, sealOf(t, p.a, "to itself"), nil) // which vouches for no clock
		p.pass(time.Minute)
	}
	before := sealOf(t, p.a, "")
	p.aTime.set(-2 * time.Hour)
	p.talk(t, nil, nil)
	p.meets(t, nil, nil)
	if sessionOf(before) == sessionOf(sealOf(t, p.a, "")) {
		t.Error("the session goes on, and its times went back")
	}
}

// aheadPair returns two nodes that have run for a day with clocks that are two
// hours ahead.
func aheadPair(t *testing.T) *pair {
	p := newPair(t)
	p.aTime.set(2 * time.Hour)
	p.bTime.set(2 * time.Hour)
	p.talk(t, nil, nil)
	p.pass(24 * time.Hour)
	p.talk(t, nil, nil)
	return p
}

// Both clocks are corrected. A new node gets in at its second attempt, and the other
// node follows the first. Nothing opens again.
func TestCorrectedClocksAreFollowed(t *testing.T) {
	p := aheadPair(t)
	old := sealOf(t, p.a, "old")
	expect(t, p.b, old, nil)
	p.aTime.set(-2 * time.Hour)
	p.bTime.set(-2 * time.Hour)
	p.meets(t, envelope.ErrSkew, envelope.ErrSkew)
	p.pass(time.Second)
	p.meets(t, envelope.ErrSkew, nil)
	p.meets(t, nil, nil)
	p.talk(t, nil, nil)
	if got := int64(stampOf(sealOf(t, p.b, ""))); got != p.bTime.unix {
		t.Errorf("the other node sends the time %d, want %d", got, p.bTime.unix)
	}
	expect(t, p.b, old, envelope.ErrReplay)
}

// One clock is corrected, soon after the two nodes have met. The other node still
// opens its messages of both sizes.
func TestPeerOfACorrectedClock(t *testing.T) {
	p := newPair(t)
	p.aTime.set(2 * time.Hour)
	p.bTime.set(2 * time.Hour)
	p.talk(t, nil, nil)
	p.aTime.set(-2 * time.Hour)
	right := NewAESGCM(ringOf(t))
	p.aTime.on(right)
	expect(t, p.a, sealOf(t, right, ""), envelope.ErrSkew)
	p.pass(time.Second)
	expect(t, p.a, sealOf(t, right, ""), nil)
	p.talk(t, nil, nil)
	expect(t, p.b, sealOf(t, p.a, strings.Repeat("x", 2*bulkBytes)), nil)
}

// Without a peer that agrees, a clock that was set back is followed after an hour.
func TestClockIsFollowedInTheEnd(t *testing.T) {
	p := aheadPair(t)
	p.aTime.set(-2 * time.Hour)
	for _, step := range []struct{ pass, ahead time.Duration }{{0, 2 * time.Hour}, {59 * time.Minute, 2 * time.Hour}, {2 * time.Minute, 0}} {
		p.pass(step.pass)
		if got := int64(stampOf(sealOf(t, p.a, ""))) - p.aTime.unix; got != seconds(step.ahead) {
			t.Errorf("after %v more it is %d s ahead, want %v", step.pass, got, step.ahead)
		}
	}
}

// A sender is rolled back, and uses its counters again. Its new messages open once,
// and those of its lost future do not open again.
func TestSenderThatWasRolledBack(t *testing.T) {
	p := newPair(t)
	p.talk(t, nil, nil)
	saved := p.a.sending
	var future [][]byte
	for range 5 {
		p.pass(time.Second)
		future = append(future, sealOf(t, p.a, "future"))
		expect(t, p.b, future[len(future)-1], nil)
	}
	p.a.sending = saved
	p.talk(t, envelope.ErrReplay, nil) // within the same second, it may be one
	p.pass(time.Second)
	again := sealOf(t, p.a, "again")
	expect(t, p.b, again, nil)
	expect(t, p.b, again, envelope.ErrReplay)
	for _, sealed := range future {
		expect(t, p.b, sealed, envelope.ErrSkew)
	}
	p.a.Renew()
	if next := sealOf(t, p.a, ""); sessionOf(next) == sessionOf(again) {
		t.Error("the session goes on after Renew")
	}
	p.talk(t, nil, nil)
}

func TestTimesOfASessionNeverGoBack(t *testing.T) {
	p := newPair(t)
	p.talk(t, nil, nil)
	last := sealOf(t, p.a, "")
	for i, jump := range []time.Duration{
		-time.Second, -time.Minute, time.Minute, -time.Hour, time.Minute, -time.Minute,
		3 * time.Hour, -time.Hour, -48 * time.Hour, 0, 0, 0,
	} {
		p.aTime.set(jump)
		for range 50 {
			next := sealOf(t, p.a, "")
			if sessionOf(next) == sessionOf(last) && (stampOf(next) < stampOf(last) || counterOf(next) != counterOf(last)+1) {
				t.Fatalf("jump %d: time %d after %d, counter %d after %d", i,
					stampOf(next), stampOf(last), counterOf(next), counterOf(last))
			}
			last = next
			p.pass(time.Duration(i) * 7 * time.Second)
		}
	}
}

// A packet kept back from before the receiver's clock was set back is refused
// after, as it would have been without that.
func TestReceiverSetBackTakesNothingOld(t *testing.T) {
	p := newPair(t)
	p.talk(t, nil, nil)
	stranger := NewAESGCM(ringOf(t))
	p.aTime.on(stranger)
	kept := sealOf(t, stranger, "kept back")
	p.pass(time.Hour)
	p.bTime.set(-time.Hour)
	expect(t, p.b, kept, envelope.ErrSkew)
	p.talk(t, nil, nil)
}

// Set back by less than peers tolerate, a clock stands still until it is right
// again.
func TestClockSetBackALittleStandsStill(t *testing.T) {
	p := newPair(t)
	before := sealOf(t, p.a, "")
	p.aTime.set(-time.Minute)
	for range 6 {
		after := sealOf(t, p.a, "")
		if sessionOf(after) != sessionOf(before) || stampOf(after) != stampOf(before) {
			t.Errorf("at %d in session %s, want %d in %s", stampOf(after), sessionOf(after), stampOf(before), sessionOf(before))
		}
		p.pass(10 * time.Second)
	}
	p.pass(time.Second)
	if after := sealOf(t, p.a, ""); stampOf(after) != stampOf(before)+1 || sessionOf(after) != sessionOf(before) {
		t.Errorf("at %d, want %d", stampOf(after), stampOf(before)+1)
	}
}

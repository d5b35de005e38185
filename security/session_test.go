package security

import (
	"strings"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/protocol/envelope"
)

// crowd is a receiver with room for four sessions, all on one clock.
type crowd struct {
	t     *testing.T
	clock *fakeClock
	node  *KeyedSealer
}

func newCrowd(t *testing.T) *crowd {
	c := &crowd{t, newClock(), NewHMAC(ringOf(t))}
	c.clock.on(c.node)
	c.node.received.max = 4
	return c
}

// peer returns a sender with a session of its own.
func (c *crowd) peer() *KeyedSealer {
	p := NewHMAC(ringOf(c.t))
	c.clock.on(p)
	return p
}

func (c *crowd) hear(from *KeyedSealer, want error) []byte {
	c.t.Helper()
	packet := sealOf(c.t, from, "a message")
	expect(c.t, c.node, packet, want)
	return packet
}

func TestFullTableRefusesNewSessionsAlone(t *testing.T) {
	c := newCrowd(t)
	var peers []*KeyedSealer
	for range 4 {
		peers = append(peers, c.peer())
		c.hear(peers[len(peers)-1], nil)
	}
	late := c.peer()
	for range 3 {
		c.hear(late, envelope.ErrSessions)
		for _, p := range peers {
			c.hear(p, nil)
		}
		c.clock.pass(defaultMaxSkew)
	}
	if known, forgotten := c.node.sessions(); known != 4 || forgotten != 0 {
		t.Errorf("%d known, %d forgotten", known, forgotten)
	}
}

func TestForgottenSessionStaysReplayed(t *testing.T) {
	c := newCrowd(t)
	gone := c.peer()
	packets := [][]byte{c.hear(gone, nil), c.hear(gone, nil)}
	others := []*KeyedSealer{c.peer(), c.peer(), c.peer()}
	c.clock.pass(defaultMaxSkew + time.Second)
	for _, p := range others {
		c.hear(p, nil)
	}
	c.hear(c.peer(), nil) // takes the place of the one that is gone
	if known, forgotten := c.node.sessions(); known != 4 || forgotten != 1 {
		t.Fatalf("%d known, %d forgotten; want one forgotten", known, forgotten)
	}
	for range 3 {
		for _, packet := range packets {
			expect(t, c.node, packet, envelope.ErrSkew)
		}
		c.clock.set(-defaultMaxSkew)
	}
}

// Not even a clock that is set back, and is believed in the end, brings the
// times of a forgotten session into range again.
func TestForgottenSessionStaysReplayedAfterATurn(t *testing.T) {
	c := newCrowd(t)
	gone, then := c.peer(), c.clock.unix
	packet := c.hear(gone, nil)
	others := []*KeyedSealer{c.peer(), c.peer(), c.peer()}
	c.clock.pass(defaultMaxSkew + time.Second)
	for _, p := range append(others, c.peer()) {
		c.hear(p, nil)
	}
	if _, forgotten := c.node.sessions(); forgotten != 1 {
		t.Fatal("nothing was forgotten")
	}
	c.clock.set(-2 * time.Hour)
	expect(t, c.node, packet, envelope.ErrSkew)
	c.clock.pass(time.Hour + time.Second)
	c.clock.unix = then
	expect(t, c.node, packet, envelope.ErrSkew)
	if known, forgotten := c.node.sessions(); known != 4 || forgotten != 1 {
		t.Errorf("%d known, %d forgotten: room was sought for a replay", known, forgotten)
	}
}

// A forgotten session can be admitted again, and only its new messages open.
func TestForgottenSessionComesBack(t *testing.T) {
	c := newCrowd(t)
	back := c.peer()
	packets := [][]byte{c.hear(back, nil), c.hear(back, nil)}
	c.clock.pass(defaultMaxSkew + time.Second)
	var others []*KeyedSealer
	for range 4 {
		others = append(others, c.peer())
		c.hear(others[len(others)-1], nil)
	}
	if _, forgotten := c.node.sessions(); forgotten != 1 {
		t.Fatal("nothing was forgotten")
	}
	c.hear(back, envelope.ErrSessions)
	c.clock.pass(defaultMaxSkew + time.Second)
	first, second := sealOf(t, back, "late"), sealOf(t, back, "in time")
	expect(t, c.node, second, nil)
	expect(t, c.node, first, nil)
	for _, packet := range packets {
		// The new window does not know these counters; the time rejects
		// them.
		expect(t, c.node, packet, envelope.ErrSkew)
	}
	expect(t, c.node, second, envelope.ErrReplay)
}

// Only one clock says that a session is over: that is not enough to forget it.
func TestSessionIsForgottenByBothClocksOnly(t *testing.T) {
	for name, spoil := range map[string]func(c *crowd){
		"our clock was set forward":      func(c *crowd) { c.clock.set(time.Hour) },
		"the senders' clocks were ahead": func(c *crowd) { c.clock.pass(defaultMaxSkew + time.Second) },
	} {
		t.Run(name, func(t *testing.T) {
			c := newCrowd(t)
			ahead := *c.clock
			ahead.set(defaultMaxSkew)
			var peers []*KeyedSealer
			for range 4 {
				p := c.peer()
				ahead.on(p)
				peers = append(peers, p)
			}
			for range 3 { // so that it is the last packet that counts
				for _, p := range peers {
					c.hear(p, nil)
				}
				ahead.pass(5 * time.Minute)
				c.clock.pass(5 * time.Minute)
			}
			for _, p := range peers {
				c.hear(p, nil)
			}
			spoil(c)
			c.hear(c.peer(), envelope.ErrSessions)
			for _, p := range peers {
				c.hear(p, nil)
			}
		})
	}
}

func TestSessionEndsWithItsCounter(t *testing.T) {
	eachSealer(t, func(t *testing.T, sealer func(...Key) *KeyedSealer) {
		a, b := sealer(), sealer()
		before := sealOf(t, a, "1")
		expect(t, b, before, nil)
		a.count(sessionMessages - 1)
		last, next := sealOf(t, a, "the last"), sealOf(t, a, "the next")
		if counterOf(last) != sessionMessages || sessionOf(last) != sessionOf(before) {
			t.Errorf("the last of a session is %d of %s", counterOf(last), sessionOf(last))
		}
		if counterOf(next) != 1 || sessionOf(next) == sessionOf(before) {
			t.Errorf("the next is %d of %s, want 1 of another session", counterOf(next), sessionOf(next))
		}
		for _, packet := range [][]byte{next, last} {
			expect(t, b, packet, nil)
			expect(t, b, packet, envelope.ErrReplay)
		}
	})
}

func TestEachSealerHasItsSession(t *testing.T) {
	ring := ringOf(t)
	seen := make(map[string]bool)
	for range 100 {
		seen[sessionOf(sealOf(t, NewAESGCM(ring), ""))] = true
	}
	if len(seen) != 100 {
		t.Errorf("%d sessions of 100 sealers", len(seen))
	}
}

// Copies of a running process, such as a virtual machine that is resumed twice
// from one snapshot, continue with the same session, counter and time, but use
// no nonce twice.
func TestCopiesRepeatNoNonce(t *testing.T) {
	eachSealer(t, func(t *testing.T, sealer func(...Key) *KeyedSealer) {
		clock := newClock()
		seen := make(map[string]bool)
		for range 2 {
			s := sealer()
			clock.on(s)
			random := s.random
			s.random = func(b []byte) { // the session is from before the snapshot
				if random(b); len(b) == len(sessionID{}) {
					copy(b, "the same")
				}
			}
			for i := range 1000 {
				sealed := sealOf(t, s, strings.Repeat(" ", i%2*(bulkBytes+1)))
				seen[string(sealed[sessionAt:prefixBytes])] = true
			}
		}
		if len(seen) != 2000 {
			t.Errorf("%d nonces of 2000 messages", len(seen))
		}
	})
}

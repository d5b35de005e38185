package security

import (
	"testing"
	"time"

	"github.com/swim-go/swim/internal/protocol/envelope"
)

// As SECURITY.md says, a packet that did not reach its receiver opens there
// until its sender has sent some thousand others.
func TestNeverReceivedPacketsExpireInARotation(t *testing.T) {
	ringA, ringB := ringOf(t, keyOf(1)), ringOf(t, keyOf(1))
	a, b := NewSealer(ringA), NewSealer(ringB)
	expect(t, b, sealOf(t, a, "1"), nil)
	never := sealOf(t, a, "held back, or meant for another")
	for _, r := range []*Keyring{ringA, ringB} {
		change(t, r.Add(keyOf(2)))
	}
	for _, r := range []*Keyring{ringA, ringB} {
		change(t, r.Use(keyOf(2).ID()))
	}
	a.count(1 << 30) // a month later
	expect(t, b, sealOf(t, a, "now"), nil)
	expect(t, b, never, envelope.ErrReplay)
}

// A session stays known while one of its keys can still open packets.
func TestForgottenOnlyIfAllItsKeysAreRetired(t *testing.T) {
	c := newCrowd(t)
	ring := ringOf(t, keyOf(1), keyOf(2))
	c.node = NewHMAC(ring)
	c.clock.on(c.node)
	c.node.received.max = 4
	// The clock of this member is ahead by almost the maximum skew.
	peerRing := ringOf(t, keyOf(1), keyOf(2))
	peer := NewHMAC(peerRing)
	ahead := newClock()
	*ahead = *c.clock
	ahead.on(peer)
	ahead.pass(110 * time.Second)
	first := sealOf(t, peer, "debit")
	expect(t, c.node, first, nil)
	// Its last packets are of the other key, and its clock is an hour ahead
	// by then.
	change(t, peerRing.Use(keyOf(2).ID()))
	ahead.pass(time.Hour)
	expect(t, c.node, sealOf(t, peer, "x"), nil)
	change(t, ring.Remove(keyOf(2).ID())) // back to the first
	for range 3 {
		c.hear(c.peer(), nil)
	}
	c.clock.pass(defaultMaxSkew + time.Second)
	for range 4 {
		_, _ = c.node.Open(nil, sealOf(t, c.peer(), "makes room"), header)
	}
	c.node.received.max = 8
	if _, err := c.node.Open(nil, append([]byte(nil), first...), header); err == nil {
		t.Errorf("what opened before opens again")
	}
}

package security

import (
	"math/rand/v2"
	"runtime"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/protocol/envelope"
	"github.com/swim-go/swim/internal/test/testenv"
)

// newChurn returns a crowd with a table of the full size.
func newChurn(t *testing.T) *crowd {
	c := newCrowd(t)
	c.node.received.max = maxSessions
	return c
}

// churn lets a process start, send and end in each of the given minutes, and
// calls each after it.
func (c *crowd) churn(minutes int, each ...func()) {
	c.t.Helper()
	process := c.peer()
	for range minutes {
		c.clock.pass(time.Minute)
		process.Renew()
		c.hear(process, nil)
		c.hear(process, nil)
		for _, f := range each {
			f()
		}
	}
}

func (c *crowd) knows(sealed []byte) bool {
	return c.node.received.known[sessionID(sealed[sessionAt:])] != nil
}

// forgetting is the number of minutes of churn that make a node forget a session.
const forgetting = int(leastSilence/time.Minute) + spareSessions + 5

func TestTableIsFlatUnderChurn(t *testing.T) {
	c := newChurn(t)
	c.churn(forgetting)
	before, _ := c.node.sessions()
	c.churn(2 * forgetting)
	if after, _ := c.node.sessions(); after != before || after > forgetting {
		t.Errorf("%d sessions, and %d some hours before", after, before)
	}
}

func TestQuietSessionsAreSmallAndEndedOnesTakeNothing(t *testing.T) {
	testenv.Sequential(t)
	const senders = 2000
	ring, clock := ringOf(t), newClock()
	node, process, stays := NewAESGCM(ring), NewAESGCM(ring), NewAESGCM(ring)
	clock.on(node, process, stays)
	runtime.GC() // empties the pools, together with the next one
	before := heap()
	for range senders {
		process.Renew()
		for range 2 {
			expect(t, node, sealOf(t, process, ""), nil)
		}
	}
	for _, step := range []struct {
		silence time.Duration
		bytes   int64
	}{{quietAfter + time.Second, senders * 250}, {leastSilence, 64 << 10}} {
		clock.pass(step.silence)
		expect(t, node, sealOf(t, stays, ""), nil)
		if got := heap() - before; got > step.bytes {
			t.Errorf("%d bytes after %v of silence, want at most %d", got, step.silence, step.bytes)
		}
	}
	runtime.KeepAlive(node)
}

func TestQuietSessionOpensOnlyLaterMessages(t *testing.T) {
	c := newChurn(t)
	quiet := c.peer()
	old := [][]byte{c.hear(quiet, nil), sealOf(t, quiet, "withheld"), c.hear(quiet, nil)}
	c.churn(6)
	first, second := sealOf(t, quiet, "late"), sealOf(t, quiet, "in time")
	for _, next := range [][]byte{second, first} {
		for _, packet := range old {
			expect(t, c.node, packet, envelope.ErrReplay)
		}
		expect(t, c.node, next, nil)
		old = append(old, next)
	}
}

// A sender returns from a partition, and the clocks are set back to its old
// messages. Those stay out even if its tombstone has left the ring.
func TestEndedSessionStaysReplayed(t *testing.T) {
	for _, minutes := range testenv.Sample([]int{forgetting, forgetting + maxTombstones}) {
		for _, returns := range []bool{false, true} {
			c := newChurn(t)
			gone, then := c.peer(), c.clock.unix
			old := [][]byte{c.hear(gone, nil), sealOf(t, gone, longMessage)}
			expect(t, c.node, old[1], nil)
			if c.churn(minutes); c.knows(old[0]) || c.knows(old[1]) {
				t.Fatal("the sessions are known")
			}
			if returns {
				expect(t, c.node, c.hear(gone, nil), envelope.ErrReplay)
			}
			for range 3 {
				for _, packet := range old {
					expect(t, c.node, packet, envelope.ErrSkew)
				}
				c.clock.pass(vouchedFor + time.Second)
				c.clock.unix = then
			}
			if c.node.received.clock.last.unix != then {
				t.Error("the clock was not followed")
			}
		}
	}
}

// All clocks were ahead while sessions were forgotten, and are corrected.
func TestForgettingLocksOutNoCorrectedClock(t *testing.T) {
	c := newChurn(t)
	early, late := c.peer(), c.peer()
	expect(t, c.node, sealOf(t, early, longMessage), nil)
	c.churn(2*forgetting, func() { c.hear(early, nil) })
	c.hear(late, nil)
	c.clock.set(-24 * time.Hour)
	for _, s := range []*KeyedSealer{c.node, early, late} {
		s.received.clock.vouched = true // so that it keeps its sessions
		s.received.stamp()
		if !s.received.clock.follow(c.clock.unix, false, defaultMaxSkew) {
			t.Fatal("a clock was not followed")
		}
	}
	for _, s := range []*KeyedSealer{early, late, c.peer()} {
		c.hear(s, nil)
		expect(t, c.node, sealOf(t, s, longMessage), nil)
	}
}

func TestSenderWithAWrongClockStaysKnown(t *testing.T) {
	for _, step := range []time.Duration{-time.Hour, time.Hour, 365 * 24 * time.Hour} {
		c, own := newChurn(t), newClock()
		wrong := c.peer()
		own.on(wrong)
		c.hear(wrong, nil)
		c.clock.pass(max(-step, 0))
		own.pass(max(step, 0))
		old := c.hear(wrong, nil)
		c.churn(2*forgetting, func() { own.pass(time.Minute) })
		c.hear(wrong, nil)
		expect(t, c.node, old, envelope.ErrReplay)
	}
}

// Its clock stood still too.
func TestPausedSenderStaysKnownWithLittleChurn(t *testing.T) {
	c := newChurn(t)
	c.churn(forgetting)
	paused, own := c.peer(), *c.clock
	own.on(paused)
	c.hear(paused, nil)
	c.churn(spareSessions-1, func() { c.clock.pass(24 * time.Hour) })
	c.hear(paused, nil)
}

// The sender's clock ran ahead, and agrees again.
func TestSessionWithFutureTimesStaysKnown(t *testing.T) {
	c := newChurn(t)
	sender := c.peer()
	c.hear(sender, nil)
	ahead, own := c.peer(), *c.clock
	own.on(ahead)
	own.set(24 * time.Hour)
	ahead.sending = sender.sending
	c.hear(ahead, nil)
	sender.sending = ahead.sending
	c.hear(sender, nil)
	c.churn(forgetting)
	c.hear(sender, nil)
}

func TestSilentTwinOfARunningSenderStaysKnown(t *testing.T) {
	c := newChurn(t)
	var peers []*KeyedSealer
	for range 2 * spareSessions {
		peers = append(peers, c.peer())
		expect(t, c.node, sealOf(t, peers[len(peers)-1], longMessage), nil)
	}
	for range 12 {
		c.clock.pass(leastSilence / 2)
		for _, p := range peers {
			c.hear(p, nil)
		}
	}
	if _, forgotten := c.node.sessions(); forgotten != 0 {
		t.Errorf("%d sessions of running senders were forgotten", forgotten)
	}
}

func TestNodeWithAWrongClockForgetsNothing(t *testing.T) {
	c, own := newChurn(t), newClock()
	own.on(c.node)
	var peers []*KeyedSealer
	for range 2 * spareSessions {
		peers = append(peers, c.peer())
		c.hear(peers[len(peers)-1], nil)
	}
	own.set(time.Hour)
	own.pass(2 * leastSilence)
	c.clock.pass(2 * leastSilence)
	for _, p := range peers {
		c.hear(p, nil)
	}
}

// The clock has gone wrong in steps that are too small to notice, while the
// node was cut off.
func TestNodeWithADriftedClockForgetsNothing(t *testing.T) {
	c, own := newChurn(t), newClock()
	own.on(c.node)
	var peers []*KeyedSealer
	for range 2 * spareSessions {
		peers = append(peers, c.peer())
		c.hear(peers[len(peers)-1], nil)
	}
	for range 3 {
		own.pass(leastSilence)
		c.clock.pass(leastSilence)
		own.set(defaultMaxSkew / 2)
		c.hear(c.node, nil)
	}
	for _, p := range peers {
		c.hear(p, nil)
	}
}

// The node hears two random members in each probe interval, so many are silent
// for longer than leastSilence.
func TestLargeClusterStaysKnown(t *testing.T) {
	testenv.Sequential(t)
	for _, members := range testenv.Sample([]int{3000, 10_000}) {
		c, rng := newChurn(t), rand.New(rand.NewPCG(testenv.Seed(t), 0))
		process, sessions := c.peer(), make([][lanes]sending, members)
		for range 2 * members {
			c.clock.pass(time.Second)
			for range 2 {
				member := &sessions[rng.IntN(members)]
				process.sending = *member
				c.hear(process, nil)
				*member = process.sending
			}
		}
		if _, forgotten := c.node.sessions(); forgotten != 0 {
			t.Errorf("%d of %d running members were forgotten", forgotten, members)
		}
	}
}

package core_test

import (
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/core/params"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// The end of a payload depends on the state of its receiver as users see it,
// and not on the time of its next attempt.
func TestLettersEndWithTheirReceiver(t *testing.T) {
	const s, timeout = time.Second, params.SendTimeout
	type stage func(b *bench, seq uint32)
	told := func(u wire.Update) stage { return func(b *bench, _ uint32) { b.gossip("c", u) } }
	old, restarted := claim("b", 0, wire.Failed, "c"), claim("b", 0, wire.Alive, "")
	old.Age, restarted.Epoch = 10, 2
	var (
		fails    = told(claim("b", 0, wire.Failed, "c"))
		refutes  = func(b *bench, _ uint32) { b.answer("b", claim("b", 1, wire.Alive, "")) }
		leaves   = told(claim("b", 0, wire.Left, ""))
		refuses  = func(b *bench, seq uint32) { b.m.Unsent(b.now, seq, step.PortClosed) }
		replaced = told(claim("e", 0, wire.Alive, "")) // the table is full, so e takes the row of b
	)
	for name, test := range map[string]struct {
		steps []stage // 200 ms apart
		want  time.Duration
	}{
		"it fails":                           {[]stage{fails}, 5 * s},
		"an old verdict arrives":             {[]stage{told(old)}, 5 * s},
		"it refutes":                         {[]stage{fails, refutes}, timeout},
		"it fails again":                     {[]stage{fails, refutes, told(claim("b", 1, wire.Failed, "c"))}, 5*s + 2*s/5},
		"it fails, and its port refuses":     {[]stage{fails, refuses}, s / 5},
		"its port refuses, and it fails":     {[]stage{refuses, fails}, s / 5},
		"its port refuses, but it lives":     {[]stage{refuses}, timeout},
		"it leaves":                          {[]stage{leaves}, s / 2},
		"it refutes a forged departure":      {[]stage{leaves, refutes}, timeout},
		"it restarts":                        {[]stage{told(restarted)}, s / 2},
		"it fails, and another gets its row": {[]stage{fails, replaced}, s/5 + s/2},
	} {
		for _, start := range []time.Duration{0, 16 * s, 28 * s} {
			b := newBench(t, func(c *core.Config) { c.MaxMembers = 4 })
			b.meet("b", "c", "d")
			seq, _, _ := b.m.SendReliable(b.now, "b", make([]byte, 2*budget))
			var ended time.Duration
			run := func(d time.Duration) {
				for end := b.now + d; b.now < end && ended == 0; {
					b.tickByTick(b.now+s/100, func() { ended = max(ended, b.watchLetter(name)) })
				}
			}
			run(start)
			for _, stage := range test.steps {
				stage(b, seq)
				run(s / 5)
			}
			run(2 * timeout)
			if want := min(start+test.want, timeout); ended < want || ended > want+s/50 {
				t.Errorf("%s at %v: given up at %v, want %v", name, start, ended, want)
			}
		}
	}
}

// watchLetter acks the pings of the last input. It returns the time if a
// payload to b has failed, and otherwise 0.
func (b *bench) watchLetter(name string) (ended time.Duration) {
	if b.count(step.Undelivered) > 0 {
		ended = b.now
	}
	for _, p := range b.packets {
		if p.Msg.Kind == protocol.User && p.To != addr("b") {
			b.t.Errorf("%s: the payload goes to %q", name, p.To)
		}
	}
	for _, p := range of(protocol.Ping, b.packets) {
		if m, _ := b.m.Member(p.Msg.Target); m.State == wire.Alive && p.Msg.Target != "self" {
			b.receiveFrom(step.Path{Addr: p.To}, m.Name, wire.Message{
				Kind: protocol.Ack, Seq: p.Msg.Seq, Sender: wire.Sender{Name: m.Name, Epoch: m.Epoch, Incarnation: m.Incarnation},
			})
		}
	}
	return ended
}

// A member that has refuted its failure gets the payload at once, however long
// the next attempt would have waited.
func TestLetterIsSentAgainAfterARefutation(t *testing.T) {
	b := newBench(t)
	b.meet("b", "c", "d")
	seq, _, _ := b.m.SendReliable(b.now, "b", make([]byte, 2*budget))
	b.keepWell(16 * time.Second)
	b.gossip("c", claim("b", 0, wire.Failed, "c"))
	b.keepWell(4 * time.Second)
	b.gossip("b", claim("b", 1, wire.Alive, ""))
	if refuted, again := b.now, b.next(protocol.User); again.at > refuted+time.Second {
		t.Errorf("sent again after %v", again.at-refuted)
	}
	if b.receive("b", wire.Message{Kind: protocol.Receipt, Seq: seq, Target: "self"}); b.count(step.Acknowledged) != 1 {
		t.Errorf("the receipt causes %+v", b.events)
	}
}

// A verdict that a node has reached alone counts as any other.
func TestLettersOfANodeThatIsAlone(t *testing.T) {
	b := newBench(t)
	b.meet("b")
	b.m.SendReliable(b.now, "b", nil)
	b.m.EndedUnseen(b.now, "b", 1)
	if _, known, _ := b.m.SendReliable(b.now, "b", nil); known || b.state("b") != wire.Failed {
		t.Errorf("b is %v, and a payload for it is queued: %v", b.state("b"), known)
	}
	ended := 0
	b.tickByTick(5*time.Second+100*time.Millisecond, func() { ended += b.count(step.Undelivered) })
	if ended != 1 {
		t.Errorf("%d payloads have failed after five periods, want 1", ended)
	}
}

// The host of a member whose streams are blocked always refuses them. That does
// not show that its process has ended.
func TestLetterOutlastsARefusalOfBlockedStreams(t *testing.T) {
	b := newBench(t, func(c *core.Config) { c.SyncInterval = 10 * time.Second })
	b.meet("b", "c", "d")
	for b.now < time.Minute && !b.m.StreamsBlocked("b") {
		for _, p := range b.until(b.now + 50*time.Millisecond) {
			switch {
			case p.Msg.Kind == protocol.Ping:
				b.ack(p.Packet)
			case p.Msg.Kind == protocol.Compare && !p.Stream:
				b.receive("b", wire.Message{Kind: protocol.Comparison, Seq: p.Msg.Seq, Payload: []byte{0}})
			}
		}
	}
	seq, _, _ := b.m.SendReliable(b.now, "b", make([]byte, 2*budget))
	b.m.Unsent(b.now, seq, step.PortClosed)
	b.gossip("c", claim("b", 0, wire.Failed, "c"))
	b.tickByTick(b.now+4*time.Second, func() {
		if b.count(step.Undelivered) > 0 {
			t.Errorf("given up; streams are blocked: %v", b.m.StreamsBlocked("b"))
		}
	})
}

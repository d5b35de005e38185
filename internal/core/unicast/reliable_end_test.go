package unicast_test

import (
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/core/params"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/test/coretest"
	"github.com/swim-go/swim/wire"
)

// The end of a payload depends on the state of its receiver as users see it,
// and not on the time of its next attempt.
func TestLettersEndWithTheirReceiver(t *testing.T) {
	const s, timeout = time.Second, params.SendTimeout
	type stage func(b *coretest.Bench, seq uint32)
	told := func(u wire.Update) stage { return func(b *coretest.Bench, _ uint32) { b.Gossip("c", u) } }
	old, restarted := coretest.Update("b", 0, wire.Failed, "c"), coretest.Update("b", 0, wire.Alive, "")
	old.Age, restarted.Epoch = 10, 2
	var (
		fails    = told(coretest.Update("b", 0, wire.Failed, "c"))
		refutes  = func(b *coretest.Bench, _ uint32) { b.Answer("b", coretest.Update("b", 1, wire.Alive, "")) }
		leaves   = told(coretest.Update("b", 0, wire.Left, ""))
		refuses  = func(b *coretest.Bench, seq uint32) { b.M.Unsent(b.Now, seq, step.PortClosed) }
		replaced = told(coretest.Update("e", 0, wire.Alive, "")) // the table is full, so e takes the row of b
	)
	for name, test := range map[string]struct {
		steps []stage // 200 ms apart
		want  time.Duration
	}{
		"it fails":                           {[]stage{fails}, 5 * s},
		"an old verdict arrives":             {[]stage{told(old)}, 5 * s},
		"it refutes":                         {[]stage{fails, refutes}, timeout},
		"it fails again":                     {[]stage{fails, refutes, told(coretest.Update("b", 1, wire.Failed, "c"))}, 5*s + 2*s/5},
		"it fails, and its port refuses":     {[]stage{fails, refuses}, s / 5},
		"its port refuses, and it fails":     {[]stage{refuses, fails}, s / 5},
		"its port refuses, but it lives":     {[]stage{refuses}, timeout},
		"it leaves":                          {[]stage{leaves}, s / 2},
		"it refutes a forged departure":      {[]stage{leaves, refutes}, timeout},
		"it restarts":                        {[]stage{told(restarted)}, s / 2},
		"it fails, and another gets its row": {[]stage{fails, replaced}, s/5 + s/2},
	} {
		for _, start := range []time.Duration{0, 16 * s, 28 * s} {
			b := coretest.New(t, func(c *core.Config) { c.MaxMembers = 4 })
			b.Meet("b", "c", "d")
			seq := b.M.SendReliable(b.Now, "b", make([]byte, 2*coretest.Budget))
			var ended time.Duration
			run := func(d time.Duration) {
				for end := b.Now + d; b.Now < end && ended == 0; {
					b.TickByTick(b.Now+s/100, func() { ended = max(ended, watchLetter(b, name)) })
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
func watchLetter(b *coretest.Bench, name string) (ended time.Duration) {
	if b.Count(step.Undelivered) > 0 {
		ended = b.Now
	}
	for _, p := range b.Packets {
		if p.Msg.Kind == protocol.User && p.To != coretest.Addr("b") {
			b.T.Errorf("%s: the payload goes to %q", name, p.To)
		}
	}
	for _, p := range coretest.Of(protocol.Ping, b.Packets) {
		if m, _ := b.M.Member(p.Msg.Target); m.State == wire.Alive && p.Msg.Target != "self" {
			b.ReceiveFrom(step.Path{Addr: p.To}, m.Name, wire.Message{
				Kind: protocol.Ack, Seq: p.Msg.Seq, Sender: wire.Sender{Name: m.Name, Epoch: m.Epoch, Incarnation: m.Incarnation},
			})
		}
	}
	return ended
}

// A member that has refuted its failure gets the payload at once, however long
// the next attempt would have waited.
func TestLetterIsSentAgainAfterARefutation(t *testing.T) {
	b := coretest.New(t)
	b.Meet("b", "c", "d")
	seq := b.M.SendReliable(b.Now, "b", make([]byte, 2*coretest.Budget))
	b.KeepWell(16 * time.Second)
	b.Gossip("c", coretest.Update("b", 0, wire.Failed, "c"))
	b.KeepWell(4 * time.Second)
	b.Gossip("b", coretest.Update("b", 1, wire.Alive, ""))
	if refuted, again := b.Now, b.Next(protocol.User); again.At > refuted+time.Second {
		t.Errorf("sent again after %v", again.At-refuted)
	}
	if b.Receive("b", wire.Message{Kind: protocol.Receipt, Seq: seq, Target: "self"}); b.Count(step.Acknowledged) != 1 {
		t.Errorf("the receipt causes %+v", b.Events)
	}
}

// A verdict that a node has reached alone counts as any other.
func TestLettersOfANodeThatIsAlone(t *testing.T) {
	b := coretest.New(t)
	b.Meet("b")
	b.M.SendReliable(b.Now, "b", nil)
	b.M.EndedUnseen(b.Now, "b", 1)
	if b.M.SendReliable(b.Now, "b", nil) != 0 || b.State("b") != wire.Failed {
		t.Fatalf("b is %v, or takes messages", b.State("b"))
	}
	ended := 0
	b.TickByTick(5*time.Second+100*time.Millisecond, func() { ended += b.Count(step.Undelivered) })
	if ended != 1 {
		t.Errorf("%d payloads have failed after five periods, want 1", ended)
	}
}

// The host of a member whose streams are blocked always refuses them. That does
// not show that its process has ended.
func TestLetterOutlastsARefusalOfBlockedStreams(t *testing.T) {
	b := coretest.New(t, func(c *core.Config) { c.SyncInterval = 10 * time.Second })
	b.Meet("b", "c", "d")
	for b.Now < time.Minute && !b.M.StreamsBlocked("b") {
		for _, p := range b.Until(b.Now + 50*time.Millisecond) {
			switch {
			case p.Msg.Kind == protocol.Ping:
				b.Ack(p.Packet)
			case p.Msg.Kind == protocol.Compare && !p.Stream:
				b.Receive("b", wire.Message{Kind: protocol.Comparison, Seq: p.Msg.Seq, Payload: []byte{0}})
			}
		}
	}
	seq := b.M.SendReliable(b.Now, "b", make([]byte, 2*coretest.Budget))
	b.M.Unsent(b.Now, seq, step.PortClosed)
	b.Gossip("c", coretest.Update("b", 0, wire.Failed, "c"))
	b.TickByTick(b.Now+4*time.Second, func() {
		if b.Count(step.Undelivered) > 0 {
			t.Errorf("given up; streams are blocked: %v", b.M.StreamsBlocked("b"))
		}
	})
}

// After a very long pause, the receiver may have forgotten a message, and would
// deliver it again.
func TestNothingRevivesAMessageAfterALongPause(t *testing.T) {
	for name, input := range map[string]func(*coretest.Bench, uint32){
		"its stream fails": func(b *coretest.Bench, seq uint32) { b.M.Unsent(b.Now, seq, step.GivenUp) },
		"its receiver returns": func(b *coretest.Bench, _ uint32) {
			b.M.Ended(b.Now, "a", 1)
			b.Answer("a", coretest.Update("a", 1, wire.Alive, ""))
		},
	} {
		b := coretest.New(t)
		b.Meet("a", "b")
		seq := b.M.SendReliable(b.Now, "a", []byte("once"))
		b.M.Resumed(b.Now, 3*time.Hour)
		input(b, seq)
		sent, ended := 0, 0
		b.TickByTick(b.Now+2*time.Second, func() {
			sent += len(coretest.Of(protocol.User, b.Packets))
			ended += b.Count(step.Undelivered)
		})
		if sent != 0 || ended != 1 {
			t.Errorf("%s: sent again %d times, and ended %d times", name, sent, ended)
		}
	}
}

package coretest

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/sim"
	"github.com/swim-go/swim/wire"
)

// SuspectingWith returns a Bench with eight members, of which c has accused b.
func SuspectingWith(t *testing.T, options ...func(*core.Config)) *Bench {
	t.Helper()
	b := New(t, options...)
	for _, name := range []string{"b", "c", "d", "e", "f", "g", "h", "i"} {
		b.Meet(name)
	}
	b.Gossip("c", Update("b", 3, wire.Suspect, "c"))
	b.Want("b", wire.Suspect, 3)
	return b
}

// Comparing configures periodic comparisons.
func Comparing(c *core.Config) { c.SyncInterval, c.ProbeInterval = 10*time.Second, time.Hour }

// Compare responds to a Compare as "seed".
func (b *Bench) Compare(seq, cursor uint32, payload ...byte) {
	b.T.Helper()
	b.Receive("seed", wire.Message{Kind: protocol.Comparison, Seq: seq, Cursor: cursor, Payload: payload})
}

// Epoch2 returns u for the next process of its member.
func Epoch2(u wire.Update) wire.Update {
	u.Epoch = 2
	return u
}

// Respond sends acks in packets, as a response to the pings that follow an ack over
// a stream.
func (b *Bench) Respond(names ...string) {
	b.T.Helper()
	for _, name := range names {
		b.Receive(name, wire.Message{Kind: protocol.Ack, Seq: 1 << 20, Target: name})
	}
}

// Numbered returns n names, from "m0" on.
func Numbered(n int) (names []string) {
	for i := range n {
		names = append(names, fmt.Sprint("m", i))
	}
	return names
}

// NoProbes configures a Machine without probes of its own.
func NoProbes(c *core.Config) { c.ProbeInterval = time.Hour }

// Fails advances until a member has failed, while another one sends ten packets
// a second. It returns the time and the packets sent.
func (b *Bench) Fails(name, other string) (time.Duration, []Sent) {
	b.T.Helper()
	var all []Sent
	for end := b.Now + time.Hour; b.State(name) != wire.Failed; {
		if b.Now > end {
			b.T.Fatalf("%s is held for %v after an hour", name, b.State(name))
		}
		step := b.Until(max(b.Now, min(b.M.Deadline(), b.Now+100*time.Millisecond)))
		all = append(all, step...)
		b.RespondAsRelay(other, step)
	}
	return b.Now, all
}

// PacketsOnly configures a Machine without streams, which sends its list in
// pages.
func PacketsOnly(c *core.Config) { c.Streams = false }

// Ended returns the events that end a join.
func (b *Bench) Ended() (events []step.Event) {
	for _, e := range b.Events {
		if e.Kind == step.Synced || e.Kind == step.Unanswered || e.Kind == step.Looped {
			events = append(events, e)
		}
	}
	return events
}

// AnswerSeedProbe responds to the seed probe with which a join in packets has begun.
func (b *Bench) AnswerSeedProbe() {
	b.T.Helper()
	b.Receive("seed", wire.Message{Kind: protocol.Comparison, Seq: b.Only(protocol.Compare).Msg.Seq})
}

// Count returns the number of events of a kind after the last input.
func (b *Bench) Count(kind step.EventKind) (n int) {
	for _, e := range b.Events {
		if e.Kind == kind {
			n++
		}
	}
	return n
}

// KeepWell advances the time and acks all pings. No final probe reaches its suspect.
func (b *Bench) KeepWell(d time.Duration) {
	b.T.Helper()
	for end := b.Now + d; b.Now < end; {
		for _, s := range b.Until(min(b.Now+50*time.Millisecond, end)) {
			if s.Msg.Kind == protocol.Ping {
				b.Ack(s.Packet)
			} else if s.Msg.Kind == protocol.PingReq {
				b.NackSuspects(s.To[len("at "):], []Sent{s})
			}
		}
	}
}

// Leave calls Leave and returns the receivers of the notices.
func (b *Bench) Leave() []step.Packet {
	b.T.Helper()
	b.M.Leave(b.Now)
	b.Collect()
	return Of(protocol.Ping, b.Packets)
}

// ClusterOf starts n nodes, n0 to n<n-1>, and waits until they agree.
func ClusterOf(t *testing.T, s *sim.Sim, n int) {
	t.Helper()
	s.Start("n0")
	for i := 1; i < n; i++ {
		s.Join(s.Start(fmt.Sprint("n", i)), "n0")
		s.Run(s.Now() + 100*time.Millisecond)
	}
	if !s.RunUntil(time.Minute, func() bool { return sim.Disagreement(s) == "" }) {
		t.Fatal(sim.Disagreement(s))
	}
}

// AckStream responds to the next ping over a stream.
func (b *Bench) AckStream() {
	b.T.Helper()
	p := b.Next(protocol.Ping)
	for !p.Stream {
		p = b.Next(protocol.Ping)
	}
	b.ReceiveFrom(step.Path{Addr: p.To, Stream: true}, p.Msg.Target, wire.Message{
		Kind: protocol.Ack, Seq: p.Msg.Seq, Target: p.Msg.Target,
	})
}

// Idle is a MemberSelector without probes.
type Idle struct{ InOrder }

func (*Idle) Next(*rand.Rand) (wire.Ref, bool) { return 0, false }

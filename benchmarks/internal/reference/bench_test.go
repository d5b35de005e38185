package reference

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/swim-go/swim/codec"
	"github.com/swim-go/swim/disseminator"
	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

const ms = time.Millisecond

// bench is one Machine, named "self". The test is all of its peers.
type bench struct {
	*Machine
	t   testing.TB
	now time.Duration
}

// newBench returns a Machine that knows the named members, and has told that.
func newBench(t testing.TB, p Params, names ...string) *bench {
	t.Helper()
	var size codec.Msgpack
	b := &bench{t: t, Machine: New(p, core.Config{
		Name: "self", Addr: addr("self"), Epoch: 1, Seed: 1, PacketBytes: 1390, Streams: true,
		Selector: new(inOrder), Disseminator: new(disseminator.Piggyback),
		MessageSize: size.Size, UpdateSize: size.UpdateSize,
		Intern: func(id step.Identity) *step.Identity { return &id },
	}, 0)}
	for _, name := range names {
		b.hears("other", claim(name, 0, wire.Alive, ""))
	}
	b.forget(append(names, "self")...)
	return b
}

// quiet returns the numbers of the evaluation without memberlist's additions.
func quiet(parts Lifeguard) Params {
	p := Evaluation(5)
	p.Lifeguard, p.Memberlist = parts, Memberlist{}
	return p
}

func addr(name string) string { return "at " + name }

func claim(name string, incarnation uint32, s wire.State, from string) wire.Update {
	return wire.Update{From: from, Member: wire.Member{Name: name, Addr: addr(name), Epoch: 1, Incarnation: incarnation, State: s}}
}

// inOrder chooses members in the order in which they were added.
type inOrder struct {
	refs []wire.Ref
	next int
}

func (s *inOrder) Add(ref wire.Ref, _ wire.Member, _ *rand.Rand) { s.refs = append(s.refs, ref) }

func (s *inOrder) Remove(ref wire.Ref) {
	s.refs = slices.DeleteFunc(s.refs, func(r wire.Ref) bool { return r == ref })
}

func (s *inOrder) Next(*rand.Rand) (wire.Ref, bool) {
	if len(s.refs) == 0 {
		return 0, false
	}
	s.next++
	return s.refs[(s.next-1)%len(s.refs)], true
}

func (s *inOrder) Pick(dst []wire.Ref, n int, _ wire.Purpose, except wire.Ref, _ *rand.Rand) []wire.Ref {
	for _, ref := range s.refs {
		if ref != except && n > 0 {
			dst = append(dst, ref)
			n--
		}
	}
	return dst
}

// forget drops the claims about members that wait to be sent.
func (b *bench) forget(names ...string) {
	for _, name := range names {
		b.cfg.Disseminator.Forget(name)
	}
}

// hears gives the Machine claims from a member.
func (b *bench) hears(from string, claims ...wire.Update) {
	b.receives(from, wire.Message{Kind: protocol.Gossip, Updates: claims})
}

func (b *bench) receives(from string, msg wire.Message) {
	msg.Sender = wire.Sender{Name: from, Epoch: 1}
	b.Receive(b.now, step.Path{Addr: addr(from)}, &msg)
}

func (b *bench) acks(from string, seq uint32, target string) {
	b.receives(from, wire.Message{Kind: protocol.Ack, Seq: seq, Target: target})
}

// sent is a packet and when it was sent.
type sent struct {
	at time.Duration
	step.Packet
	msg wire.Message
}

// last returns the packets of the last input that are of one kind.
func (b *bench) last(kind uint8) (all []sent) {
	for _, p := range b.Packets() {
		if p.Msg.Kind == kind {
			msg := *p.Msg
			msg.Updates = slices.Clone(msg.Updates)
			all = append(all, sent{b.now, p, msg})
		}
	}
	return all
}

// runs lets time pass, and returns the packets of one kind that are sent meanwhile.
func (b *bench) runs(until time.Duration, kind uint8) (all []sent) {
	b.t.Helper()
	for b.Deadline() <= until {
		b.now = max(b.now, b.Deadline())
		b.Tick(b.now)
		if b.Deadline() <= b.now {
			b.t.Fatalf("after the Tick at %v the deadline is %v", b.now, b.Deadline())
		}
		all = append(all, b.last(kind)...)
	}
	b.now = until
	return all
}

// next lets time pass until packets of a kind are sent, and returns them.
func (b *bench) next(kind uint8) []sent {
	b.t.Helper()
	for range 1000 {
		if all := b.runs(max(b.now, b.Deadline()), kind); len(all) > 0 {
			return all
		}
	}
	b.t.Fatalf("no %v is sent", kind)
	return nil
}

// answers lets time pass and answers each ping, until a member fails or an hour has
// passed. It returns when that is.
func (b *bench) answersUntilFailed(name string) time.Duration {
	b.t.Helper()
	for b.state(name) != wire.Failed && b.now < time.Hour {
		for _, ping := range b.runs(max(b.now, b.Deadline()), protocol.Ping) {
			b.acks(ping.msg.Target, ping.msg.Seq, ping.msg.Target)
		}
	}
	return b.now
}

func (b *bench) state(name string) wire.State {
	m, _ := b.Member(name)
	return m.State
}

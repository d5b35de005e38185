package core_test

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/selector"
	"github.com/swim-go/swim/wire"
)

// maxFuzzed is the maximum number of members.
const maxFuzzed = 8

// prey returns a Machine with all kinds of pending work: it knows b, c and d,
// suspects c, has declared e failed, pings b, relays to d, and joins through x.
func prey(t *testing.T, streams bool) *bench {
	b := newBench(t, func(c *core.Config) {
		c.Streams, c.MaxMembers, c.Selector = streams, maxFuzzed, new(selector.RoundRobin)
		c.SyncInterval, c.ForgetAfter = 5*time.Second, 10*time.Second
	})
	b.wild, b.private = true, make(map[string]bool)
	b.meet("b", "c", "d")
	b.next(protocol.Ping)
	b.gossip("b", claim("c", 0, wire.Suspect, "b"), claim("e", 3, wire.Failed, "b"))
	b.receive("b", wire.Message{Kind: protocol.PingReq, Seq: 4, Target: "d"})
	b.m.Join(b.now, addr("x"))
	b.collect()
	return b
}

// sane fails if the Machine is in a state that no input may cause.
func (b *bench) sane(before wire.Member, left bool) {
	b.t.Helper()
	if n := len(b.table()); n > maxFuzzed {
		b.t.Fatalf("%d members, and %d are allowed", n, maxFuzzed)
	}
	if len(b.packets) > 300 || len(b.events) > 64 {
		b.t.Fatalf("%d packets and %d events of one input", len(b.packets), len(b.events))
	}
	now := b.m.Local()
	if now.Name != "self" || now.Addr != addr("self") || (now.State == wire.Left) != left || now.State != wire.Alive && now.State != wire.Left {
		b.t.Fatalf("it holds itself for %+v", now)
	}
	if now.Epoch < before.Epoch || now.Epoch == before.Epoch && now.Incarnation < before.Incarnation {
		b.t.Fatalf("its own incarnation was lowered: %+v after %+v", now, before)
	}
	if health := b.m.Health(); health < 0 || health > 8 {
		b.t.Fatalf("health %d", health)
	}
}

// wantOrder fails if a change lowers a belief. It leaves out the states that only the users
// of this node see: the row of the member has another one, and the next change begins there.
func (b *bench) wantOrder(e *step.Event) {
	b.t.Helper()
	if e.Kind != step.Changed {
		return
	}
	name := cmp.Or(e.After.Name, e.Before.Name)
	private := e.Private || b.private[name]
	b.private[name] = e.Private
	if !private && e.Before.State != 0 && e.After.State != 0 && !wire.Supersedes(&e.After, &e.Before) {
		b.t.Fatalf("a belief was lowered: %+v", e)
	}
}

// FuzzReceive passes arbitrary bytes as packets.
func FuzzReceive(f *testing.F) {
	seed := newBench(f)
	claims := []wire.Update{
		claim("b", 1, wire.Suspect, "c"), claim("self", 0, wire.Failed, "b"), claim("y", 9, wire.Left, ""),
		epoch2(claim("c", 0, wire.Alive, "")),
	}
	for kind := uint8(1); protocol.ValidKind(kind); kind++ {
		for _, target := range []string{"self", "d"} {
			for _, sender := range []string{"b", "c", "self", "z"} {
				data, err := seed.codec.Append(nil, &wire.Message{
					Kind: kind, Seq: 4, Target: target, Sender: wire.Sender{Name: sender, Epoch: 1}, Updates: claims, Payload: []byte("p"),
				})
				if err != nil {
					f.Fatal(err)
				}
				f.Add(data, false)
				f.Add(data, true)
			}
		}
	}
	f.Fuzz(func(t *testing.T, data []byte, stream bool) {
		b := prey(t, stream)
		for range 2 {
			before := b.m.Local()
			b.receiveBytes(step.Path{Addr: addr("b"), Stream: stream}, append([]byte(nil), data...))
			b.sane(before, false)
		}
		for range 20 {
			before := b.m.Local()
			b.until(b.now + time.Second)
			b.sane(before, false)
		}
	})
}

// FuzzSequence turns bytes into a sequence of messages, commands and times.
func FuzzSequence(f *testing.F) {
	for seed := range uint64(32) {
		rng := rand.New(rand.NewPCG(seed, 0))
		data := make([]byte, 600)
		for i := range data {
			data[i] = byte(rng.Uint32())
		}
		f.Add(data)
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		if len(data) > 2000 {
			return
		}
		p := &script{data: data}
		b := prey(t, p.below(2) == 0)
		left := false
		for p.more() {
			before := b.m.Local()
			switch p.below(12) {
			case 0:
				b.until(b.now + time.Duration(p.below(256))*100*time.Millisecond)
			case 1:
				b.until(max(b.m.Deadline(), b.now))
			case 2:
				b.now += time.Duration(p.below(256)) * time.Second // a pause
			case 3:
				b.command(p, &left)
			default:
				msg, from := p.message(b)
				b.receiveFrom(from, msg.Sender.Name, msg)
			}
			b.sane(before, left)
		}
	})
}

// command runs one of the node's commands.
func (b *bench) command(p *script, left *bool) {
	switch p.below(6) {
	case 0:
		b.m.SetMeta(b.now, fmt.Sprint("v", p.below(256)))
	case 1:
		b.m.Join(b.now, addr(p.name()))
	case 2:
		b.m.Send(b.now, p.name(), []byte("payload"))
	case 3:
		b.m.Unsent(b.now, p.seq(b), step.Dropped)
	case 4:
		b.m.Abandon(b.now, p.seq(b))
	case 5:
		b.m.Leave(b.now)
		*left = true
	}
	b.collect()
}

// script reads small choices from the fuzzer's bytes.
type script struct{ data []byte }

func (p *script) more() bool { return len(p.data) > 0 }

func (p *script) below(n int) int {
	if len(p.data) == 0 {
		return 0
	}
	v := int(p.data[0])
	p.data = p.data[1:]
	return v % n
}

func (p *script) name() string {
	return []string{"b", "c", "d", "e", "self", "x", "y", "z", "u", "v", "w", "t", "s", "r", "q"}[p.below(15)]
}

// seq usually returns a number with a pending request.
func (p *script) seq(b *bench) uint32 {
	if n := len(b.packets); n > 0 && p.below(4) > 0 {
		return b.packets[p.below(n)].Msg.Seq
	}
	return uint32(p.below(256))
}

func (p *script) message(b *bench) (wire.Message, step.Path) {
	msg := wire.Message{
		Kind: uint8(1 + p.below(8)), Seq: p.seq(b), Target: p.name(), Cursor: uint32(p.below(20)),
		Sender: wire.Sender{Name: p.name(), Epoch: uint64(p.below(3)), Incarnation: uint32(p.below(4))},
	}
	for range p.below(5) {
		u := claim(p.name(), uint32(p.below(4)), wire.Alive+wire.State(p.below(4)), p.name())
		u.Epoch, u.Age, u.Addr = uint64(1+p.below(3)), uint32(p.below(15)), addr(p.name())
		switch p.below(16) {
		case 0:
			u.Incarnation = 1<<32 - 1 - u.Incarnation
		case 1:
			u.Epoch = 1<<61 - u.Epoch
		case 2:
			u.From = ""
		}
		msg.Updates = append(msg.Updates, u)
	}
	return msg, step.Path{Addr: addr(p.name()), Stream: p.below(4) == 0}
}

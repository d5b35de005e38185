package core_test

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/test/coretest"
	"github.com/swim-go/swim/selector"
	"github.com/swim-go/swim/wire"
)

// maxFuzzed is the maximum number of members.
const maxFuzzed = 8

// prey returns a Machine with all kinds of pending work: it knows b, c and d,
// suspects c, has declared e failed, pings b, relays to d, and joins through x.
func prey(t *testing.T, streams bool) *coretest.Bench {
	b := coretest.New(t, func(c *core.Config) {
		c.Streams, c.MaxMembers, c.Selector = streams, maxFuzzed, new(selector.RoundRobin)
		c.SyncInterval, c.ForgetAfter = 5*time.Second, 10*time.Second
	})
	b.Wild, b.Private = true, make(map[string]bool)
	b.Meet("b", "c", "d")
	b.Next(protocol.Ping)
	b.Gossip("b", coretest.Update("c", 0, wire.Suspect, "b"), coretest.Update("e", 3, wire.Failed, "b"))
	b.Receive("b", wire.Message{Kind: protocol.PingReq, Seq: 4, Target: "d"})
	b.M.Join(b.Now, coretest.Addr("x"))
	b.Collect()
	return b
}

// sane fails if the Machine is in a state that no input may cause.
func sane(b *coretest.Bench, before wire.Member, left bool) {
	b.T.Helper()
	if n := len(b.Table()); n > maxFuzzed {
		b.T.Fatalf("%d members, and %d are allowed", n, maxFuzzed)
	}
	if len(b.Packets) > 300 || len(b.Events) > 64 {
		b.T.Fatalf("%d packets and %d events of one input", len(b.Packets), len(b.Events))
	}
	now := b.M.Local()
	if now.Name != "self" || now.Addr != coretest.Addr("self") || (now.State == wire.Left) != left || now.State != wire.Alive && now.State != wire.Left {
		b.T.Fatalf("it holds itself for %+v", now)
	}
	if now.Epoch < before.Epoch || now.Epoch == before.Epoch && now.Incarnation < before.Incarnation {
		b.T.Fatalf("its own incarnation was lowered: %+v after %+v", now, before)
	}
	if health := b.M.Health(); health < 0 || health > 8 {
		b.T.Fatalf("health %d", health)
	}
}

// FuzzReceive passes arbitrary bytes as packets.
func FuzzReceive(f *testing.F) {
	seed := coretest.New(f)
	claims := []wire.Update{
		coretest.Update("b", 1, wire.Suspect, "c"), coretest.Update("self", 0, wire.Failed, "b"), coretest.Update("y", 9, wire.Left, ""),
		coretest.Epoch2(coretest.Update("c", 0, wire.Alive, "")),
	}
	for kind := uint8(1); protocol.ValidKind(kind); kind++ {
		for _, target := range []string{"self", "d"} {
			for _, sender := range []string{"b", "c", "self", "z"} {
				data, err := seed.Codec.Append(nil, &wire.Message{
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
			before := b.M.Local()
			b.ReceiveBytes(step.Path{Addr: coretest.Addr("b"), Stream: stream}, append([]byte(nil), data...))
			sane(b, before, false)
		}
		for range 20 {
			before := b.M.Local()
			b.Until(b.Now + time.Second)
			sane(b, before, false)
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
			before := b.M.Local()
			switch p.below(12) {
			case 0:
				b.Until(b.Now + time.Duration(p.below(256))*100*time.Millisecond)
			case 1:
				b.Until(max(b.M.Deadline(), b.Now))
			case 2:
				b.Now += time.Duration(p.below(256)) * time.Second // a pause
			case 3:
				command(b, p, &left)
			default:
				msg, from := p.message(b)
				b.ReceiveFrom(from, msg.Sender.Name, msg)
			}
			sane(b, before, left)
		}
	})
}

// command runs one of the node's commands.
func command(b *coretest.Bench, p *script, left *bool) {
	switch p.below(6) {
	case 0:
		b.M.SetMeta(b.Now, fmt.Sprint("v", p.below(256)))
	case 1:
		b.M.Join(b.Now, coretest.Addr(p.name()))
	case 2:
		b.M.Send(b.Now, p.name(), []byte("payload"))
	case 3:
		b.M.Unsent(b.Now, p.seq(b), step.Dropped)
	case 4:
		b.M.Abandon(b.Now, p.seq(b))
	case 5:
		b.M.Leave(b.Now)
		*left = true
	}
	b.Collect()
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
func (p *script) seq(b *coretest.Bench) uint32 {
	if n := len(b.Packets); n > 0 && p.below(4) > 0 {
		return b.Packets[p.below(n)].Msg.Seq
	}
	return uint32(p.below(256))
}

func (p *script) message(b *coretest.Bench) (wire.Message, step.Path) {
	msg := wire.Message{
		Kind: uint8(1 + p.below(8)), Seq: p.seq(b), Target: p.name(), Cursor: uint32(p.below(20)),
		Sender: wire.Sender{Name: p.name(), Epoch: uint64(p.below(3)), Incarnation: uint32(p.below(4))},
	}
	for range p.below(5) {
		u := coretest.Update(p.name(), uint32(p.below(4)), wire.Alive+wire.State(p.below(4)), p.name())
		u.Epoch, u.Age, u.Addr = uint64(1+p.below(3)), uint32(p.below(15)), coretest.Addr(p.name())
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
	return msg, step.Path{Addr: coretest.Addr(p.name()), Stream: p.below(4) == 0}
}

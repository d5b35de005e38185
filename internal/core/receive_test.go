package core_test

import (
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core/params"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/test/coretest"
	"github.com/swim-go/swim/wire"
)

// Some pings only carry updates. Their acks are late after a period, not at once.
func TestPromptAckIsNotLate(t *testing.T) {
	for name, ping := range map[string]func(*coretest.Bench) step.Packet{
		"the check of a failure": func(b *coretest.Bench) step.Packet {
			b.Gossip("b", coretest.Update("a", 0, wire.Failed, "b"))
			return b.Only(protocol.Ping)
		},
		"a ping to a failed member": func(b *coretest.Bench) step.Packet {
			b.M.Ended(b.Now, "a", 1)
			p := b.Next(protocol.Ping)
			for ; p.Msg.Target != "a"; p = b.Next(protocol.Ping) {
				b.Ack(p.Packet)
			}
			return p.Packet
		},
	} {
		for delay, want := range map[time.Duration]uint64{0: 0, 2 * time.Second: 1} {
			b := coretest.New(t)
			b.Meet("a", "b", "c")
			p := ping(b)
			b.KeepWell(delay)
			before := b.M.Stats().MessagesLate
			b.Ack(p)
			if got := b.M.Stats().MessagesLate - before; got != want {
				t.Errorf("%s, acked after %v: %d late, want %d", name, delay, got, want)
			}
		}
	}
}

// Many requests begin and end while a probe, a relay and a user's ping wait.
func TestSlowAcksCountUnderLoad(t *testing.T) {
	b := coretest.New(t)
	b.Meet("slow", "fast", "asker")
	relay := func(target string) step.Packet {
		b.Receive("asker", wire.Message{Kind: protocol.PingReq, Seq: 1, Target: target})
		return b.Only(protocol.Ping)
	}
	ping := func(target string) step.Packet {
		b.M.Ping(b.Now, target)
		b.Collect()
		return b.Only(protocol.Ping)
	}
	waiting := []step.Packet{b.Next(protocol.Ping).Packet, relay("slow"), ping("slow")}
	for range 2 * params.MaxRelays {
		b.Ack(relay("fast"))
		b.Ack(ping("fast"))
		b.M.SendReliable(b.Now, "fast", nil)
		b.M.Probe(b.Now, "fast", 1)
		b.Collect()
		b.Ack(b.Only(protocol.Ping))
		b.M.Tick(b.Now)
	}
	acked := b.M.Stats().ProbesAcked
	b.Ack(waiting[0])
	if b.M.Stats().ProbesAcked != acked+1 {
		t.Error("the probe has missed its ack")
	}
	b.Ack(waiting[1])
	b.Only(protocol.Ack)
	b.Ack(waiting[2])
	if b.Count(step.Acknowledged) != 1 {
		t.Error("the user's ping has missed its ack")
	}
}

// Second acks to recent probes are common. Only overdue acks of two members are a
// congestion, in which this node probes less often.
func TestOnlyOverdueAcksAreACongestion(t *testing.T) {
	for delay, want := range map[time.Duration]time.Duration{0: time.Second, 3 * time.Second: 2 * time.Second} {
		b := coretest.New(t)
		b.Meet("a", "b", "c", "d")
		probe := func() coretest.Sent {
			p := b.Next(protocol.Ping)
			b.Ack(p.Packet)
			return p
		}
		first, second := probe(), probe()
		b.KeepWell(delay)
		b.Ack(first.Packet)
		b.Ack(second.Packet)
		first, second = probe(), probe()
		if got := second.At - first.At; got != want {
			t.Errorf("second acks after %v: the period is %v, want %v", delay, got, want)
		}
	}
}

package main

import (
	"fmt"
	"strconv"
	"time"

	"github.com/swim-go/swim/benchmarks/internal/report"
	"github.com/swim-go/swim/codec"
	"github.com/swim-go/swim/disseminator"
	"github.com/swim-go/swim/internal/broadcast"
	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/core/params"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/selector"
	"github.com/swim-go/swim/wire"
)

// relays measures the number of broadcasts that one node can pass on in a
// second.
func relays(b *bench) {
	b.Title("how many broadcasts of %d bytes one node passes on a second", payloadBytes)
	b.Note("Twenty thousand a second arrive as bytes. A broadcast is relayed when it has gone out as often as each node sends one:")
	b.Note("3·⌈log10(n+1)⌉ times, at least 6. The limit is the number of packets, not the processor. The CPU time depends on the machine and its load.")
	for _, members := range []int{64, 1000, 5000} {
		r := measureRelay(members, 2*time.Second)
		add := b.adder("relay", fmt.Sprintf("n=%d", members))
		add("relayed", r.perSecond, "/s", "", "")
		add("sent a second, packets", r.packets, "/s", "", "")
		add("processor for one that is relayed", r.cost, "µs", "", "")
		b.Flush()
	}
}

// relayed is the result for one size of cluster.
type relayed struct {
	perSecond float64
	packets   float64 // a second
	cost      float64 // µs
}

// comesIn is the time between two packets, each with perPacket broadcasts.
const (
	comesIn   = 250 * time.Microsecond
	perPacket = 5

	packetBytes = 1390
)

func relayAddr(i int) string { return fmt.Sprintf("10.0.%d.%d:7946", i>>8, i&255) }

// newRelay returns the broadcasts of a node that knows the members m0 to
// m<members-1>.
func newRelay(members int) *broadcast.Machine {
	var c codec.Msgpack
	params := params.LAN()
	params.SyncInterval = 0 // it would get no response
	m := core.New(core.Config{
		Params: params, Name: "self", Addr: "10.1.0.0:7946", Epoch: 1, Seed: 1,
		Selector: new(selector.RoundRobin), Disseminator: new(disseminator.Piggyback),
		MessageSize: c.Size, UpdateSize: c.UpdateSize, PacketBytes: packetBytes, Streams: true, MaxMembers: 1 << 16,
	}, 0)
	table := make([]wire.Update, members)
	for i := range table {
		table[i].Member = wire.Member{Name: fmt.Sprint("m", i), Addr: relayAddr(i), Epoch: 1, State: wire.Alive}
	}
	m.Receive(0, step.Path{Addr: relayAddr(0), Stream: true}, &wire.Message{
		Kind: protocol.SyncReply, Seq: 1, Sender: wire.Sender{Name: "m0", Epoch: 1}, Updates: table,
	})
	return broadcast.New(broadcast.Config{
		Members: m, Interval: params.GossipInterval, Fanout: params.GossipFanout, RetransmitMult: params.RetransmitMult,
		MessageSize: c.Size, PacketBytes: packetBytes, Streams: true, Limits: broadcast.DefaultLimits(),
	}, 0)
}

func measureRelay(members int, length time.Duration) (r relayed) {
	var c codec.Msgpack
	var in wire.Message
	var data, out []byte
	m := newRelay(members)
	fed := wire.Message{Kind: protocol.Broadcast, Sender: wire.Sender{Name: "m0", Epoch: 1}}
	for range perPacket {
		fed.Broadcasts = append(fed.Broadcasts, wire.Broadcast{Origin: "m1", Epoch: 1, Channel: "chat", Payload: make([]byte, payloadBytes)})
	}
	must := func(err error) {
		if err != nil { // a bug: the codec cannot read its own bytes
			report.Exit(err)
		}
	}
	packets, seq := 0, uint64(0)
	send := func() {
		for _, p := range m.Packets() {
			var err error
			out, err = c.Append(out[:0], p.Msg)
			must(err)
			packets++
		}
	}
	began := time.Now()
	for now := time.Duration(0); now < length; {
		for i := range fed.Broadcasts {
			seq++
			fed.Broadcasts[i].Seq = seq
		}
		var err error
		data, err = c.Append(data[:0], &fed)
		must(err)
		must(c.Decode(&in, data))
		m.Receive(now, step.Path{Addr: relayAddr(0)}, &in)
		send()
		for now += comesIn; m.Deadline() <= now; {
			m.Tick(max(m.Deadline(), 0))
			send()
		}
	}
	took := time.Since(began)
	times := 3 * len(strconv.Itoa(members+1)) // λ·⌈log10(n+1)⌉
	passed := float64(m.Stats().Passed) / float64(times)
	r.perSecond, r.packets = passed/length.Seconds(), float64(packets)/length.Seconds()
	if passed > 0 {
		r.cost = float64(took.Microseconds()) / passed
	}
	return r
}

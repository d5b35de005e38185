package broadcast_test

import (
	"fmt"
	"strconv"
	"testing"
	"time"

	"github.com/swim-go/swim/codec"
	"github.com/swim-go/swim/disseminator"
	"github.com/swim-go/swim/internal/broadcast"
	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/core/params"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/selector"
	"github.com/swim-go/swim/wire"
)

// Broadcasts that hashicorp/memberlist v0.7.0 relays in a second with its
// defaults: it sends one packet of news to three members each 200 ms.
const (
	relayedByMemberlist         = 19.0
	relayedByMemberlistWithMeta = 4.7
)

// perPacket is the number of broadcasts of 200 bytes in each packet of a relay.
const perPacket = 5

// relay is the broadcasts of a node that gets packets with new ones by m1, as m0
// passes them on. Its messages go through the codec in both directions.
type relay struct {
	t       testing.TB
	m       *broadcast.Machine
	now     time.Duration
	codec   codec.Msgpack
	fed, in wire.Message
	seq     uint64
	data    []byte
	out     []byte
}

func newRelay(t testing.TB, size int) *relay {
	r := &relay{t: t, fed: wire.Message{Kind: protocol.Broadcast, Sender: wire.Sender{Name: "m0", Epoch: 1}}}
	params := params.LAN()
	members := core.New(core.Config{
		Params: params, Name: "self", Addr: "self", Epoch: 1, Seed: 1,
		Selector: new(selector.RoundRobin), Disseminator: new(disseminator.Piggyback),
		MessageSize: r.codec.Size, UpdateSize: r.codec.UpdateSize, PacketBytes: budget, Streams: true, MaxMembers: 1 << 16,
	}, 0)
	table := make([]wire.Update, size)
	for i := range table {
		table[i].Member = wire.Member{Name: fmt.Sprint("m", i), Addr: fmt.Sprint("10.0.0.1:", i), Epoch: 1, State: wire.Alive}
	}
	members.Receive(0, step.Path{Addr: "m0", Stream: true}, &wire.Message{
		Kind: protocol.SyncReply, Seq: 1, Sender: wire.Sender{Name: "m0", Epoch: 1}, Updates: table,
	})
	r.m = broadcast.New(broadcast.Config{
		Members: members, Interval: params.GossipInterval, Fanout: params.GossipFanout, RetransmitMult: params.RetransmitMult,
		MessageSize: r.codec.Size, PacketBytes: budget, Streams: true, Limits: broadcast.DefaultLimits(),
	}, 0)
	for range perPacket {
		r.fed.Broadcasts = append(r.fed.Broadcasts, wire.Broadcast{Origin: "m1", Epoch: 1, Channel: "chat", Payload: make([]byte, 200)})
	}
	return r
}

// next encodes a packet with new broadcasts.
func (r *relay) next() {
	for i := range r.fed.Broadcasts {
		r.seq++
		r.fed.Broadcasts[i].Seq = r.seq
	}
	r.data, _ = r.codec.Append(r.data[:0], &r.fed)
}

// receive processes the last packet again.
func (r *relay) receive() {
	if err := r.codec.Decode(&r.in, r.data); err != nil {
		r.t.Fatal(err)
	}
	r.m.Receive(r.now, step.Path{Addr: "m0"}, &r.in)
	r.send()
}

func (r *relay) send() {
	for _, p := range r.m.Packets() {
		r.out, _ = r.codec.Append(r.out[:0], p.Msg)
	}
}

// until advances the time.
func (r *relay) until(end time.Duration) {
	for r.m.Deadline() <= end {
		r.now = max(r.now, r.m.Deadline())
		r.m.Tick(r.now)
		r.send()
	}
	r.now = end
}

// relayLimit returns the number of broadcasts a second that a node passes on as
// often as it should, when twenty thousand come in.
func relayLimit(t testing.TB, size int) float64 {
	r := newRelay(t, size)
	times := 3 * len(strconv.Itoa(size+1)) // λ·⌈log10(n+1)⌉
	const duration = 2 * time.Second
	for r.now < duration {
		r.next()
		r.receive()
		r.until(r.now + 250*time.Microsecond)
	}
	return float64(r.m.Stats().Passed) / float64(times) / duration.Seconds()
}

// BenchmarkRelay measures the processor time of a broadcast that comes in and is
// passed on. relayed/s is what the limit of packets allows if more come in.
func BenchmarkRelay(b *testing.B) {
	for _, size := range []int{64, 1000, 5000} {
		b.Run(fmt.Sprint(size, " members"), func(b *testing.B) {
			limit := relayLimit(b, size)
			r := newRelay(b, size)
			relayed := 0
			b.ReportAllocs()
			for b.Loop() {
				r.next()
				r.receive()
				relayed += perPacket
				r.until(r.now + 10*time.Millisecond) // 500 a second
			}
			if s := r.m.Stats(); s.Delivered != uint64(relayed) || s.Passed == 0 {
				b.Fatalf("%d received; %+v", relayed, s)
			}
			b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(relayed), "ns/broadcast")
			b.ReportMetric(limit, "relayed/s")
			b.ReportMetric(relayedByMemberlist, "memberlist/s")
			b.ReportMetric(relayedByMemberlistWithMeta, "memberlist-with-metadata/s")
		})
	}
}

// One node relays many times what memberlist does.
func TestRelayCapacity(t *testing.T) {
	testenv.Long(t)
	for _, size := range []int{64, 1000} {
		limit := relayLimit(t, size)
		t.Logf("%d members: %.0f broadcasts of 200 bytes a second; memberlist %.0f", size, limit, relayedByMemberlist)
		if limit < 20*relayedByMemberlist {
			t.Errorf("%d members: %.0f a second", size, limit)
		}
	}
}

// Repeated broadcasts and the marks in pings cost no memory.
func TestSteadyTrafficAllocatesNothing(t *testing.T) {
	r := newRelay(t, 100)
	r.next()
	for range 10 {
		r.receive()
	}
	if n := testing.AllocsPerRun(1000, r.receive); n != 0 {
		t.Errorf("%v allocations for a packet of duplicates", n)
	}
	sender := wire.Sender{Name: "m0", Epoch: 1}
	if n := testing.AllocsPerRun(1000, func() { r.m.CompareMark(r.now, &sender, r.m.Mark()) }); n != 0 {
		t.Errorf("%v allocations for the mark in a ping", n)
	}
}

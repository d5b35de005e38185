package broadcast_test

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/swim-go/swim/codec"
	"github.com/swim-go/swim/internal/broadcast"
	"github.com/swim-go/swim/internal/core/params"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// budget is the maximum size of a packet in these tests.
const budget = 1390

// members is a membership that only the test changes.
type members struct {
	self   wire.Member
	others []wire.Member
	places map[string]int // in others
	// blocked is the result of PacketsBlocked.
	blocked bool
}

func (m *members) Local() wire.Member { return m.self }

func (m *members) Peer(name string) (wire.Member, bool) {
	if name == m.self.Name {
		return m.self, true
	}
	i := m.find(name)
	if i < 0 {
		return wire.Member{}, false
	}
	return m.others[i], true
}

func (m *members) find(name string) int {
	if i, ok := m.places[name]; ok {
		return i
	}
	return -1
}

// Peers returns the first n live members.
func (m *members) Peers(dst []wire.Member, n int) []wire.Member {
	for i := range m.others {
		if protocol.Live(m.others[i].State) && n > 0 {
			dst = append(dst, m.others[i])
			n--
		}
	}
	return dst
}

func (m *members) Len() int {
	n := 1
	for i := range m.others {
		if protocol.Live(m.others[i].State) {
			n++
		}
	}
	return n
}

func (m *members) PacketsBlocked() bool      { return m.blocked }
func (m *members) BlocksPackets(string) bool { return m.blocked }

// bench drives one Machine by hand, through the codec: a string that refers to a
// packet is overwritten after the input.
type bench struct {
	t          testing.TB
	m          *broadcast.Machine
	members    members
	now        time.Duration
	codec      codec.Msgpack
	packets    []step.Packet
	deliveries []broadcast.Delivery
}

func newBench(t testing.TB, options ...func(*broadcast.Config)) *bench {
	b := &bench{t: t, members: members{self: wire.Member{Name: "self", Addr: addr("self"), Epoch: 1, State: wire.Alive}, places: map[string]int{}}}
	lan := params.LAN()
	cfg := broadcast.Config{
		Members: &b.members, Interval: lan.GossipInterval, ForgetAfter: lan.ForgetAfter, Fanout: lan.GossipFanout, RetransmitMult: lan.RetransmitMult,
		MessageSize: b.codec.Size, PacketBytes: budget, Streams: true, Limits: broadcast.DefaultLimits(),
	}
	for _, option := range options {
		option(&cfg)
	}
	b.m = broadcast.New(cfg, 0)
	return b
}

func addr(name string) string { return "at " + name }

// meet adds live members.
func (b *bench) meet(names ...string) {
	b.t.Helper()
	for _, name := range names {
		b.change(name, 1, wire.Alive)
	}
}

// change adds or changes a member.
func (b *bench) change(name string, epoch uint64, state wire.State) {
	b.t.Helper()
	var before wire.Member
	after := wire.Member{Name: name, Addr: addr(name), Epoch: epoch, State: state}
	if i := b.members.find(name); i < 0 {
		b.members.places[name] = len(b.members.others)
		b.members.others = append(b.members.others, after)
	} else {
		before, b.members.others[i] = b.members.others[i], after
	}
	b.m.MemberChanged(b.now, &before, &after)
	b.collect()
}

// receive hands over a packet of a member.
func (b *bench) receive(sender string, msg wire.Message) {
	b.t.Helper()
	b.receiveFrom(step.Path{Addr: addr(sender)}, sender, msg)
}

func (b *bench) receiveFrom(from step.Path, sender string, msg wire.Message) {
	b.t.Helper()
	if msg.Sender.Name == "" {
		msg.Sender = wire.Sender{Name: sender, Epoch: 1}
	}
	data, err := b.codec.Append(nil, &msg)
	if err != nil {
		b.t.Fatal(err)
	}
	var decoded wire.Message
	if err := b.codec.Decode(&decoded, data); err != nil {
		b.t.Fatal(err)
	}
	b.m.Receive(b.now, from, &decoded)
	b.collect()
	for i := range data {
		data[i] = 0xff
	}
}

// collect copies the outputs of the last input.
func (b *bench) collect() {
	b.t.Helper()
	b.packets, b.deliveries = nil, slices.Clone(b.m.Deliveries())
	for _, p := range b.m.Packets() {
		data, err := b.codec.Append(nil, p.Msg)
		if err != nil {
			b.t.Fatal(err)
		}
		if !p.Stream && len(data) > budget {
			b.t.Fatalf("a packet of %d bytes, and %d are allowed: %+v", len(data), budget, p.Msg)
		}
		p.Msg = new(wire.Message)
		if err := b.codec.Decode(p.Msg, data); err != nil {
			b.t.Fatal(err)
		}
		b.packets = append(b.packets, p)
		b.inspect(p.To)
		for i := range p.Msg.Broadcasts {
			b.inspect(p.Msg.Broadcasts[i].Origin, p.Msg.Broadcasts[i].Channel, p.Msg.Broadcasts[i].Key)
		}
	}
	for i := range b.deliveries {
		b.inspect(b.deliveries[i].From.Name, b.deliveries[i].Channel)
	}
}

func (b *bench) inspect(texts ...string) {
	b.t.Helper()
	for _, text := range texts {
		if strings.Contains(text, "\xff") {
			b.t.Fatalf("at %v an output refers to a packet: %q", b.now, texts)
		}
	}
}

// sent is a packet with its time.
type sent struct {
	at time.Duration
	step.Packet
}

// compareMark hands over the mark in a ping of a member.
func (b *bench) compareMark(sender string, mark uint32) {
	b.t.Helper()
	b.m.CompareMark(b.now, &wire.Sender{Name: sender, Epoch: 1}, mark)
	b.collect()
}

// until advances the time and returns the packets sent meanwhile.
func (b *bench) until(end time.Duration) []sent {
	b.t.Helper()
	var all []sent
	for b.m.Deadline() <= end {
		b.now = max(b.m.Deadline(), b.now)
		b.m.Tick(b.now)
		if b.m.Deadline() <= b.now {
			b.t.Fatalf("after its Tick at %v the deadline is %v", b.now, b.m.Deadline())
		}
		b.collect()
		for _, p := range b.packets {
			all = append(all, sent{b.now, p})
		}
	}
	b.now = end
	return all
}

// tickByTick advances the time and calls f after each input.
func (b *bench) tickByTick(end time.Duration, f func()) {
	b.t.Helper()
	for b.m.Deadline() <= end {
		b.until(max(b.m.Deadline(), b.now))
		f()
	}
	b.until(end)
}

// next advances the time until a packet of that kind is sent.
func (b *bench) next(kind uint8) sent {
	b.t.Helper()
	for end := b.now + time.Hour; b.m.Deadline() < end; {
		for _, s := range b.until(b.m.Deadline()) {
			if s.Msg.Kind == kind {
				return s
			}
		}
	}
	b.t.Fatalf("no %v is sent within an hour", protocol.KindName(kind))
	panic("unreachable")
}

// only returns the packet of that kind after the last input, and fails unless
// there is exactly one.
func (b *bench) only(kind uint8) step.Packet {
	b.t.Helper()
	found := of(kind, b.packets)
	if len(found) != 1 {
		b.t.Fatalf("%d packets of kind %s, want 1", len(found), protocol.KindName(kind))
	}
	return found[0]
}

func of(kind uint8, packets []step.Packet) (found []step.Packet) {
	for _, p := range packets {
		if p.Msg.Kind == kind {
			found = append(found, p)
		}
	}
	return found
}

// spoken is a broadcast of a member, whose payload is its number.
func spoken(origin string, seq uint64) wire.Broadcast {
	return wire.Broadcast{Origin: origin, Epoch: 1, Seq: seq, Channel: "chat", Payload: fmt.Appendf(nil, "%s %d", origin, seq)}
}

// push hands over broadcasts in a packet of a member.
func (b *bench) push(sender string, bs ...wire.Broadcast) {
	b.t.Helper()
	b.receive(sender, wire.Message{Kind: protocol.Broadcast, Broadcasts: bs})
}

// delivered returns the payloads after the last input.
func (b *bench) delivered() (texts []string) {
	for _, d := range b.deliveries {
		if d.Missed == 0 {
			texts = append(texts, string(d.Payload))
		}
		if d.From.Name == "" || d.Missed == 0 && d.Channel == "" {
			b.t.Errorf("delivered %+v", d)
		}
	}
	return texts
}

func (b *bench) wantDelivered(texts ...string) {
	b.t.Helper()
	if got := b.delivered(); !slices.Equal(got, texts) {
		b.t.Errorf("at %v %q was delivered, want %q", b.now, got, texts)
	}
}

// passed returns the pushed broadcasts, by address.
func passed(all []sent) map[string][]wire.Broadcast {
	to := map[string][]wire.Broadcast{}
	for _, p := range all {
		if p.Msg.Kind == protocol.Broadcast {
			to[p.To] = append(to[p.To], p.Msg.Broadcasts...)
		}
	}
	return to
}

func (b *bench) broadcast(channel, key string, payload []byte) {
	b.t.Helper()
	if result := b.m.Broadcast(b.now, channel, key, payload); result != broadcast.Queued {
		b.t.Fatalf("at %v the result of a broadcast is %d", b.now, result)
	}
	b.collect()
}

// know is an entry of a list: the sender has all below next, and can send the
// last kept ones. It began with number 1.
func know(origin string, next uint64, kept uint32, bits ...byte) wire.Broadcast {
	b := wire.Broadcast{Origin: origin, Epoch: 1, Seq: next, Size: kept}
	if next > 0 {
		b.Payload = append(binary.AppendUvarint(nil, next-1), bits...)
	}
	return b
}

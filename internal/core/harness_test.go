package core_test

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/swim-go/swim/codec"
	"github.com/swim-go/swim/disseminator"
	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/core/params"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// budget is the maximum packet size in these tests.
const budget = 1390

// bench is a Machine named "self" whose peers are simulated by the test.
// Messages arrive as bytes that are overwritten after the outputs are copied,
// so a reference to them that the Machine keeps is found.
type bench struct {
	t       testing.TB
	m       *core.Machine
	news    *disseminator.Piggyback
	now     time.Duration
	codec   codec.Msgpack
	msg     wire.Message    // scratch
	wild    bool            // messages may contain 0xff themselves
	private map[string]bool // if wild, the members whose last change only the users saw
	pinged  step.Packet     // scratch for tests

	// Outputs of the last input, copied.
	packets []step.Packet
	events  []step.Event
}

// newBench returns a Machine at time 0 that knows only itself.
func newBench(t testing.TB, options ...func(*core.Config)) *bench {
	b := &bench{t: t, news: new(disseminator.Piggyback)}
	cfg := core.Config{
		Params: params.LAN(), Name: "self", Addr: addr("self"), Epoch: 1, Seed: 1,
		Selector: new(inOrder), Disseminator: b.news,
		MessageSize: b.codec.Size, UpdateSize: b.codec.UpdateSize,
		PacketBytes: budget, Streams: true, MaxMembers: 1 << 16,
	}
	cfg.SyncInterval = 0
	for _, option := range options {
		option(&cfg)
	}
	b.m = core.New(cfg, 0)
	return b
}

// addr returns the address of a name in these tests.
func addr(name string) string { return "at " + name }

// inOrder is a selector that returns members in the order in which they were
// added.
type inOrder struct {
	refs []wire.Ref
	next int
}

func (s *inOrder) Add(ref wire.Ref, _ wire.Member, _ *rand.Rand) {
	if !slices.Contains(s.refs, ref) {
		s.refs = append(s.refs, ref)
	}
}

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

// claim returns an update with default values for the other fields.
func claim(name string, incarnation uint32, s wire.State, from string) wire.Update {
	return wire.Update{From: from, Member: wire.Member{
		Name: name, Addr: addr(name), Epoch: 1, Incarnation: incarnation, State: s,
	}}
}

// unanswered returns u as an accuser sends it that has heard nothing from the
// host.
func unanswered(u wire.Update) wire.Update {
	u.Cause = wire.Silent
	return u
}

// proved returns a verdict as a watcher sends it, which needs no check. Other
// updates stay as they are.
func proved(u wire.Update) wire.Update {
	if u.State == wire.Failed {
		u.Cause = wire.Ended
	}
	return u
}

// meet adds live members and removes the waiting updates about them.
func (b *bench) meet(names ...string) {
	b.t.Helper()
	for _, name := range names {
		b.receive("stranger", wire.Message{Kind: protocol.SyncReply, Seq: 1, Updates: []wire.Update{claim(name, 0, wire.Alive, "")}})
		if m, ok := b.m.Member(name); !ok || m != claim(name, 0, wire.Alive, "").Member {
			b.t.Fatalf("%s was introduced and is held for %+v", name, m)
		}
		b.news.Forget(name)
	}
}

// gossip passes updates from sender.
func (b *bench) gossip(sender string, claims ...wire.Update) {
	b.t.Helper()
	b.receive(sender, wire.Message{Kind: protocol.Gossip, Updates: claims})
}

// answer passes updates in a message that shows that sender hears this node.
func (b *bench) answer(sender string, claims ...wire.Update) {
	b.t.Helper()
	b.receive(sender, wire.Message{Kind: protocol.Receipt, Seq: b.m.NewSeq(), Updates: claims})
}

// receive passes a message from sender, by packet.
func (b *bench) receive(sender string, msg wire.Message) {
	b.t.Helper()
	b.receiveFrom(step.Path{Addr: addr(sender)}, sender, msg)
}

func (b *bench) receiveFrom(from step.Path, sender string, msg wire.Message) {
	b.t.Helper()
	if msg.Sender == (wire.Sender{}) {
		msg.Sender = wire.Sender{Name: sender, Epoch: 1}
	}
	data, err := b.codec.Append(nil, &msg)
	if err != nil {
		b.t.Fatal(err)
	}
	if !b.receiveBytes(from, data) {
		b.t.Fatal("what was encoded cannot be decoded")
	}
}

// receiveBytes decodes a message, passes it and overwrites the bytes. It
// returns false if they are invalid.
func (b *bench) receiveBytes(from step.Path, data []byte) bool {
	if b.codec.Decode(&b.msg, data) != nil {
		return false
	}
	b.m.Receive(b.now, from, &b.msg)
	b.collect()
	table := b.table()
	for i := range data {
		data[i] = 0xff
	}
	for m := range b.m.Members() {
		if m != table[0] {
			b.t.Fatalf("the table holds views: %+v became %+v", table[0], m)
		}
		table = table[1:]
	}
	return true
}

// table returns a copy of the member list.
func (b *bench) table() []wire.Member {
	table := slices.Collect(b.m.Members())
	for i := range table {
		m := &table[i]
		m.Name, m.Addr, m.Meta = strings.Clone(m.Name), strings.Clone(m.Addr), strings.Clone(m.Meta)
	}
	return table
}

// collect copies the outputs of the last input.
func (b *bench) collect() {
	b.packets, b.events = nil, slices.Clone(b.m.Events())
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
		b.inspect(p.To, p.Msg.Target, p.Msg.Sender.Name)
		for i := range p.Msg.Updates {
			u := &p.Msg.Updates[i]
			b.inspect(u.Name, u.Addr, u.Meta, u.From)
		}
	}
	for i := range b.events {
		if b.wild {
			b.wantOrder(&b.events[i])
		}
		b.inspect(b.events[i].By, b.events[i].Before.Name, b.events[i].After.Name, b.events[i].After.Addr)
	}
}

// inspect fails if an output has overwritten bytes.
func (b *bench) inspect(texts ...string) {
	for _, text := range texts {
		if !b.wild && strings.Contains(text, "\xff") {
			b.t.Helper()
			b.t.Fatalf("at %v an output holds a view of a packet: %q", b.now, texts)
		}
	}
}

// sent is a packet with its time.
type sent struct {
	at time.Duration
	step.Packet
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

// tickByTick advances the time and calls f after each input, while its events can
// be seen.
func (b *bench) tickByTick(end time.Duration, f func()) {
	b.t.Helper()
	for b.m.Deadline() <= end {
		b.until(max(b.m.Deadline(), b.now))
		f()
	}
	b.until(end)
}

// among advances the time while another member sends a packet every 100 ms, and
// is the relay of all last calls.
func (b *bench) among(other string, end time.Duration) (all []sent) {
	b.t.Helper()
	for b.now < end {
		step := b.until(min(b.now+100*time.Millisecond, end))
		all = append(all, step...)
		b.control(other, step)
	}
	return append(all, b.until(end)...)
}

// control passes a packet from a member, and its nack for each last call.
func (b *bench) control(relay string, all []sent) {
	b.t.Helper()
	b.gossip(relay)
	b.nackSuspects(relay, all)
}

// nackSuspects passes the nack of a relay for each request to ping a suspect.
func (b *bench) nackSuspects(relay string, all []sent) {
	b.t.Helper()
	for _, p := range of(protocol.PingReq, plain(all)) {
		if p.Msg.Target != relay && b.state(p.Msg.Target) == wire.Suspect {
			nack := wire.Message{Kind: protocol.Nack, Seq: p.Msg.Seq, Target: p.Msg.Target}
			b.receiveFrom(step.Path{Addr: addr(relay), Identity: relay}, relay, nack)
		}
	}
}

// next advances the time until a packet of that kind is sent, for at most an
// hour.
func (b *bench) next(kind uint8) sent {
	b.t.Helper()
	for end := b.now + time.Hour; b.m.Deadline() < end; {
		for _, s := range b.until(b.m.Deadline()) {
			if s.Msg.Kind == kind {
				return s
			}
		}
	}
	b.t.Fatalf("no %v is sent within an hour", kind)
	panic("unreachable")
}

// only returns the packet of that kind after the last input, and fails unless
// there is exactly one.
func (b *bench) only(kind uint8) step.Packet {
	b.t.Helper()
	found := of(kind, b.packets)
	if len(found) != 1 {
		b.t.Fatalf("%d packets of %v, want 1, in %v", len(found), kind, describe(b.packets))
	}
	return found[0]
}

// of returns the packets of a kind.
func of(kind uint8, packets []step.Packet) (found []step.Packet) {
	for _, p := range packets {
		if p.Msg.Kind == kind {
			found = append(found, p)
		}
	}
	return found
}

func plain(all []sent) (packets []step.Packet) {
	for _, s := range all {
		packets = append(packets, s.Packet)
	}
	return packets
}

func describe(packets []step.Packet) (text []string) {
	for _, p := range packets {
		text = append(text, protocol.KindName(p.Msg.Kind)+" to "+p.To)
	}
	return text
}

// held returns a member as the users see it, but without a private suspicion.
func (b *bench) held(name string) wire.Member {
	m, _ := b.m.Member(name)
	if m.State == wire.Suspect {
		m, _ = b.m.Peer(name)
	}
	return m
}

// state returns the state of a member, or 0 if it is unknown.
func (b *bench) state(name string) wire.State { return b.held(name).State }

// want fails unless a member has that state and incarnation.
func (b *bench) want(name string, s wire.State, incarnation uint32) {
	b.t.Helper()
	if m := b.held(name); m.State != s || m.Incarnation != incarnation {
		b.t.Errorf("at %v %s is held for %v at incarnation %d, want %v at %d", b.now, name, m.State, m.Incarnation, s, incarnation)
	}
}

// wantRow is like want, but ignores that a member has yet to answer.
func (b *bench) wantRow(name string, s wire.State, incarnation uint32) {
	b.t.Helper()
	if m, _ := b.m.Peer(name); m.State != s || m.Incarnation != incarnation {
		b.t.Errorf("at %v the row of %s is %v at incarnation %d, want %v at %d", b.now, name, m.State, m.Incarnation, s, incarnation)
	}
}

// ack responds to a ping as its target.
func (b *bench) ack(p step.Packet) {
	b.t.Helper()
	b.receive(p.Msg.Target, wire.Message{Kind: protocol.Ack, Seq: p.Msg.Seq, Target: p.Msg.Target})
}

// suspectByProbe lets the next probe fail and returns the name of its target.
func (b *bench) suspectByProbe() string {
	b.t.Helper()
	name := b.next(protocol.Ping).Msg.Target
	for b.state(name) == wire.Alive {
		b.until(b.m.Deadline())
	}
	if b.state(name) != wire.Suspect {
		b.t.Fatalf("%s is held for %v after a failed probe", name, b.state(name))
	}
	return name
}

// about returns the updates about a member in the packets.
func about(name string, packets []step.Packet) (claims []wire.Update) {
	for _, p := range packets {
		for _, u := range p.Msg.Updates {
			if u.Name == name {
				claims = append(claims, u)
			}
		}
	}
	return claims
}

// Package coretest drives one core.Machine by hand, for the tests of package
// core and of its parts.
package coretest

import (
	"cmp"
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

// Budget is the maximum packet size in these tests.
const Budget = 1390

// Bench is a Machine named "self" whose peers are simulated by the test.
// Messages arrive as bytes that are overwritten after the outputs are copied,
// so a reference to them that the Machine keeps is found.
type Bench struct {
	T       testing.TB
	M       *core.Machine
	News    *disseminator.Piggyback
	Now     time.Duration
	Codec   codec.Msgpack
	msg     wire.Message    // scratch
	Wild    bool            // messages may contain 0xff themselves
	Private map[string]bool // if Wild, the members whose last change only the users saw
	Pinged  step.Packet     // scratch for tests

	// Outputs of the last input, copied.
	Packets []step.Packet
	Events  []step.Event
}

// New returns a Machine at time 0 that knows only itself.
func New(t testing.TB, options ...func(*core.Config)) *Bench {
	b := &Bench{T: t, News: new(disseminator.Piggyback)}
	cfg := core.Config{
		Params: params.LAN(), Name: "self", Addr: Addr("self"), Epoch: 1, Seed: 1,
		Selector: new(InOrder), Disseminator: b.News,
		MessageSize: b.Codec.Size, UpdateSize: b.Codec.UpdateSize,
		PacketBytes: Budget, Streams: true, MaxMembers: 1 << 16,
	}
	cfg.SyncInterval = 0
	for _, option := range options {
		option(&cfg)
	}
	b.M = core.New(cfg, 0)
	return b
}

// Addr returns the address of a name in these tests.
func Addr(name string) string { return "at " + name }

// InOrder is a selector that returns members in the order in which they were
// added.
type InOrder struct {
	refs []wire.Ref
	next int
}

func (s *InOrder) Add(ref wire.Ref, _ wire.Member, _ *rand.Rand) {
	if !slices.Contains(s.refs, ref) {
		s.refs = append(s.refs, ref)
	}
}

func (s *InOrder) Remove(ref wire.Ref) {
	s.refs = slices.DeleteFunc(s.refs, func(r wire.Ref) bool { return r == ref })
}

func (s *InOrder) Next(*rand.Rand) (wire.Ref, bool) {
	if len(s.refs) == 0 {
		return 0, false
	}
	s.next++
	return s.refs[(s.next-1)%len(s.refs)], true
}

func (s *InOrder) Pick(dst []wire.Ref, n int, _ wire.Purpose, except wire.Ref, _ *rand.Rand) []wire.Ref {
	for _, ref := range s.refs {
		if ref != except && n > 0 {
			dst = append(dst, ref)
			n--
		}
	}
	return dst
}

// Update returns an update with default values for the other fields.
func Update(name string, incarnation uint32, s wire.State, from string) wire.Update {
	return wire.Update{From: from, Member: wire.Member{
		Name: name, Addr: Addr(name), Epoch: 1, Incarnation: incarnation, State: s,
	}}
}

// Unanswered returns u as an accuser sends it that has heard nothing from the
// host.
func Unanswered(u wire.Update) wire.Update {
	u.Cause = wire.Silent
	return u
}

// Proved returns a verdict as a watcher sends it, which needs no check. Other
// updates stay as they are.
func Proved(u wire.Update) wire.Update {
	if u.State == wire.Failed {
		u.Cause = wire.Ended
	}
	return u
}

// Meet adds live members and removes the waiting updates about them.
func (b *Bench) Meet(names ...string) {
	b.T.Helper()
	for _, name := range names {
		b.Receive("stranger", wire.Message{Kind: protocol.SyncReply, Seq: 1, Updates: []wire.Update{Update(name, 0, wire.Alive, "")}})
		if m, ok := b.M.Member(name); !ok || m != Update(name, 0, wire.Alive, "").Member {
			b.T.Fatalf("%s was introduced and is held for %+v", name, m)
		}
		b.News.Forget(name)
	}
}

// Gossip passes updates from sender.
func (b *Bench) Gossip(sender string, claims ...wire.Update) {
	b.T.Helper()
	b.Receive(sender, wire.Message{Kind: protocol.Gossip, Updates: claims})
}

// Answer passes updates in a message that shows that sender hears this node.
func (b *Bench) Answer(sender string, claims ...wire.Update) {
	b.T.Helper()
	b.Receive(sender, wire.Message{Kind: protocol.Receipt, Seq: NewSeq(b.M, b.Now), Updates: claims})
}

// Receive passes a message from sender, by packet.
func (b *Bench) Receive(sender string, msg wire.Message) {
	b.T.Helper()
	b.ReceiveFrom(step.Path{Addr: Addr(sender)}, sender, msg)
}

func (b *Bench) ReceiveFrom(from step.Path, sender string, msg wire.Message) {
	b.T.Helper()
	if msg.Sender == (wire.Sender{}) {
		msg.Sender = wire.Sender{Name: sender, Epoch: 1}
	}
	data, err := b.Codec.Append(nil, &msg)
	if err != nil {
		b.T.Fatal(err)
	}
	if !b.ReceiveBytes(from, data) {
		b.T.Fatal("what was encoded cannot be decoded")
	}
}

// ReceiveBytes decodes a message, passes it and overwrites the bytes. It
// returns false if they are invalid.
func (b *Bench) ReceiveBytes(from step.Path, data []byte) bool {
	if b.Codec.Decode(&b.msg, data) != nil {
		return false
	}
	b.M.Receive(b.Now, from, &b.msg)
	b.Collect()
	table := b.Table()
	for i := range data {
		data[i] = 0xff
	}
	for m := range b.M.Members() {
		if m != table[0] {
			b.T.Fatalf("the table holds views: %+v became %+v", table[0], m)
		}
		table = table[1:]
	}
	return true
}

// Table returns a copy of the member list.
func (b *Bench) Table() []wire.Member {
	table := slices.Collect(b.M.Members())
	for i := range table {
		m := &table[i]
		m.Name, m.Addr, m.Meta = strings.Clone(m.Name), strings.Clone(m.Addr), strings.Clone(m.Meta)
	}
	return table
}

// Collect copies the outputs of the last input.
func (b *Bench) Collect() {
	b.Packets, b.Events = nil, slices.Clone(b.M.Events())
	for _, p := range b.M.Packets() {
		data, err := b.Codec.Append(nil, p.Msg)
		if err != nil {
			b.T.Fatal(err)
		}
		if !p.Stream && len(data) > Budget {
			b.T.Fatalf("a packet of %d bytes, and %d are allowed: %+v", len(data), Budget, p.Msg)
		}
		p.Msg = new(wire.Message)
		if err := b.Codec.Decode(p.Msg, data); err != nil {
			b.T.Fatal(err)
		}
		b.Packets = append(b.Packets, p)
		b.inspect(p.To, p.Msg.Target, p.Msg.Sender.Name)
		for i := range p.Msg.Updates {
			u := &p.Msg.Updates[i]
			b.inspect(u.Name, u.Addr, u.Meta, u.From)
		}
	}
	for i := range b.Events {
		if b.Wild {
			b.wantOrder(&b.Events[i])
		}
		b.inspect(b.Events[i].By, b.Events[i].Before.Name, b.Events[i].After.Name, b.Events[i].After.Addr)
	}
}

// inspect fails if an output has overwritten bytes.
func (b *Bench) inspect(texts ...string) {
	for _, text := range texts {
		if !b.Wild && strings.Contains(text, "\xff") {
			b.T.Helper()
			b.T.Fatalf("at %v an output holds a view of a packet: %q", b.Now, texts)
		}
	}
}

// Sent is a packet with its time.
type Sent struct {
	At time.Duration
	step.Packet
}

// Until advances the time and returns the packets sent meanwhile.
func (b *Bench) Until(end time.Duration) []Sent {
	b.T.Helper()
	var all []Sent
	for b.M.Deadline() <= end {
		b.Now = max(b.M.Deadline(), b.Now)
		b.M.Tick(b.Now)
		if b.M.Deadline() <= b.Now {
			b.T.Fatalf("after its Tick at %v the deadline is %v", b.Now, b.M.Deadline())
		}
		b.Collect()
		for _, p := range b.Packets {
			all = append(all, Sent{b.Now, p})
		}
	}
	b.Now = end
	return all
}

// TickByTick advances the time and calls f after each input, while its events can
// be seen.
func (b *Bench) TickByTick(end time.Duration, f func()) {
	b.T.Helper()
	for b.M.Deadline() <= end {
		b.Until(max(b.M.Deadline(), b.Now))
		f()
	}
	b.Until(end)
}

// Among advances the time while another member sends a packet every 100 ms, and
// is the relay of all final probes.
func (b *Bench) Among(other string, end time.Duration) (all []Sent) {
	b.T.Helper()
	for b.Now < end {
		step := b.Until(min(b.Now+100*time.Millisecond, end))
		all = append(all, step...)
		b.RespondAsRelay(other, step)
	}
	return append(all, b.Until(end)...)
}

// RespondAsRelay passes a packet from a member, and its nack for each final probe.
func (b *Bench) RespondAsRelay(relay string, all []Sent) {
	b.T.Helper()
	b.Gossip(relay)
	b.NackSuspects(relay, all)
}

// NackSuspects passes the nack of a relay for each request to ping a suspect.
func (b *Bench) NackSuspects(relay string, all []Sent) {
	b.T.Helper()
	for _, p := range Of(protocol.PingReq, Plain(all)) {
		if p.Msg.Target != relay && b.State(p.Msg.Target) == wire.Suspect {
			nack := wire.Message{Kind: protocol.Nack, Seq: p.Msg.Seq, Target: p.Msg.Target}
			b.ReceiveFrom(step.Path{Addr: Addr(relay), Identity: relay}, relay, nack)
		}
	}
}

// Next advances the time until a packet of that kind is sent, for at most an
// hour.
func (b *Bench) Next(kind uint8) Sent {
	b.T.Helper()
	for end := b.Now + time.Hour; b.M.Deadline() < end; {
		for _, s := range b.Until(b.M.Deadline()) {
			if s.Msg.Kind == kind {
				return s
			}
		}
	}
	b.T.Fatalf("no %v is sent within an hour", kind)
	panic("unreachable")
}

// Only returns the packet of that kind after the last input, and fails unless
// there is exactly one.
func (b *Bench) Only(kind uint8) step.Packet {
	b.T.Helper()
	found := Of(kind, b.Packets)
	if len(found) != 1 {
		b.T.Fatalf("%d packets of %v, want 1, in %v", len(found), kind, Describe(b.Packets))
	}
	return found[0]
}

// Of returns the packets of a kind.
func Of(kind uint8, packets []step.Packet) (found []step.Packet) {
	for _, p := range packets {
		if p.Msg.Kind == kind {
			found = append(found, p)
		}
	}
	return found
}

// Plain returns packets without their times.
func Plain(all []Sent) (packets []step.Packet) {
	for _, s := range all {
		packets = append(packets, s.Packet)
	}
	return packets
}

// Describe returns the kind and the receiver of each packet.
func Describe(packets []step.Packet) (text []string) {
	for _, p := range packets {
		text = append(text, protocol.KindName(p.Msg.Kind)+" to "+p.To)
	}
	return text
}

// Held returns a member as the users see it, but without a private suspicion.
func (b *Bench) Held(name string) wire.Member {
	m, _ := b.M.Member(name)
	if m.State == wire.Suspect {
		m, _ = b.M.Peer(name)
	}
	return m
}

// State returns the state of a member, or 0 if it is unknown.
func (b *Bench) State(name string) wire.State { return b.Held(name).State }

// Want fails unless a member has that state and incarnation.
func (b *Bench) Want(name string, s wire.State, incarnation uint32) {
	b.T.Helper()
	if m := b.Held(name); m.State != s || m.Incarnation != incarnation {
		b.T.Errorf("at %v %s is held for %v at incarnation %d, want %v at %d", b.Now, name, m.State, m.Incarnation, s, incarnation)
	}
}

// WantRow is like Want, but ignores that a member has yet to answer.
func (b *Bench) WantRow(name string, s wire.State, incarnation uint32) {
	b.T.Helper()
	if m, _ := b.M.Peer(name); m.State != s || m.Incarnation != incarnation {
		b.T.Errorf("at %v the row of %s is %v at incarnation %d, want %v at %d", b.Now, name, m.State, m.Incarnation, s, incarnation)
	}
}

// Ack responds to a ping as its target.
func (b *Bench) Ack(p step.Packet) {
	b.T.Helper()
	b.Receive(p.Msg.Target, wire.Message{Kind: protocol.Ack, Seq: p.Msg.Seq, Target: p.Msg.Target})
}

// SuspectByProbe lets the next probe fail and returns the name of its target.
func (b *Bench) SuspectByProbe() string {
	b.T.Helper()
	name := b.Next(protocol.Ping).Msg.Target
	for b.State(name) == wire.Alive {
		b.Until(b.M.Deadline())
	}
	if b.State(name) != wire.Suspect {
		b.T.Fatalf("%s is held for %v after a failed probe", name, b.State(name))
	}
	return name
}

// About returns the updates about a member in the packets.
func About(name string, packets []step.Packet) (claims []wire.Update) {
	for _, p := range packets {
		for _, u := range p.Msg.Updates {
			if u.Name == name {
				claims = append(claims, u)
			}
		}
	}
	return claims
}

// NewSeq makes a Machine send a request, and returns its number.
func NewSeq(m *core.Machine, now time.Duration) uint32 { return m.Knock(now, "nowhere") }

// wantOrder fails if a change lowers a belief. It leaves out the states that only the users
// of this node see: the row of the member has another one, and the next change begins there.
func (b *Bench) wantOrder(e *step.Event) {
	b.T.Helper()
	if e.Kind != step.Changed {
		return
	}
	name := cmp.Or(e.After.Name, e.Before.Name)
	private := e.Private || b.Private[name]
	b.Private[name] = e.Private
	if !private && e.Before.State != 0 && e.After.State != 0 && !wire.Supersedes(&e.After, &e.Before) {
		b.T.Fatalf("a belief was lowered: %+v", e)
	}
}

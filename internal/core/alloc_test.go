package core_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/swim-go/swim/codec"
	"github.com/swim-go/swim/disseminator"
	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/core/params"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/test/coretest"
	"github.com/swim-go/swim/selector"
	"github.com/swim-go/swim/wire"
)

// engine is a Machine with the default layers and a codec, as in a node. It
// makes no copies.
type engine struct {
	t     testing.TB
	m     *core.Machine
	now   time.Duration
	codec codec.Msgpack
	in    wire.Message
	out   []byte
	reply wire.Message
	data  []byte
}

// newEngine returns one that knows m0 to m<n-1> and has no waiting updates.
func newEngine(t testing.TB, name string, n int) *engine {
	e := &engine{t: t, out: make([]byte, 0, 1<<20)}
	params := params.LAN()
	params.SyncInterval = 0
	e.m = core.New(core.Config{
		Params: params, Name: name, Addr: coretest.Addr(name), Epoch: 1, Seed: 1,
		Selector: new(selector.RoundRobin), Disseminator: new(disseminator.Piggyback),
		MessageSize: e.codec.Size, UpdateSize: e.codec.UpdateSize,
		PacketBytes: coretest.Budget, Streams: true, MaxMembers: 1 << 17,
	}, 0)
	e.receive(step.Path{Addr: "a stream", Stream: true}, e.encode(&wire.Message{
		Kind: protocol.SyncReply, Seq: 1, Sender: wire.Sender{Name: "m0", Epoch: 1}, Updates: tableOf(n),
	}))
	if n > 0 {
		e.period() // allocates the memory for later ones
	}
	if e.m.Len() != n+1 {
		t.Fatalf("knows %d", e.m.Len())
	}
	return e
}

func tableOf(n int) (table []wire.Update) {
	for i := range n {
		table = append(table, coretest.Update(fmt.Sprint("m", i), 0, wire.Alive, ""))
	}
	return table
}

func (e *engine) encode(m *wire.Message) []byte {
	data, err := e.codec.Append(nil, m)
	if err != nil {
		e.t.Fatal(err)
	}
	return data
}

// receive does the same with a packet as a node, and returns the number of
// responses.
func (e *engine) receive(from step.Path, data []byte) int {
	if err := e.codec.Decode(&e.in, data); err != nil {
		e.t.Fatal(err)
	}
	e.m.Receive(e.now, from, &e.in)
	return e.send()
}

func (e *engine) tick() int {
	e.now = max(e.m.Deadline(), e.now)
	e.m.Tick(e.now)
	return e.send()
}

func (e *engine) send() int {
	packets := e.m.Packets()
	for i := range packets {
		var err error
		if e.out, err = e.codec.Append(e.out[:0], packets[i].Msg); err != nil {
			e.t.Fatal(err)
		}
	}
	return len(packets)
}

// period advances to the next probe and acks it.
func (e *engine) period() {
	probes, end := e.m.Stats().Probes, e.now+time.Hour
	for e.m.Stats().Probes == probes {
		if e.tick(); e.now > end {
			e.t.Fatal("no probe within an hour")
		}
	}
	for _, p := range e.m.Packets() {
		if p.Msg.Kind != protocol.Ping || p.Stream {
			continue
		}
		e.reply = wire.Message{Kind: protocol.Ack, Seq: p.Msg.Seq, Target: p.Msg.Target, Sender: wire.Sender{Name: p.Msg.Target, Epoch: 1}}
		e.data, _ = e.codec.Append(e.data[:0], &e.reply)
		e.receive(step.Path{Addr: p.To}, e.data)
		return
	}
}

var fromM0 = step.Path{Addr: coretest.Addr("m0")}

func (e *engine) ping() []byte {
	return e.encode(&wire.Message{Kind: protocol.Ping, Seq: 7, Target: "self", Sender: wire.Sender{Name: "m0", Epoch: 1}})
}

// eight returns a packet with eight updates about known members, equal except
// for the incarnation.
func (e *engine) eight(incarnation uint32) []byte {
	updates := tableOf(8)
	for i := range updates {
		updates[i].Incarnation = incarnation
	}
	return e.encode(&wire.Message{Kind: protocol.Gossip, Sender: wire.Sender{Name: "m0", Epoch: 1}, Updates: updates})
}

func TestPingToAckAllocatesNothing(t *testing.T) {
	e := newEngine(t, "self", 100)
	data := e.ping()
	if n := testing.AllocsPerRun(1000, func() {
		if e.receive(fromM0, data) != 1 {
			t.Fatal("not one answer")
		}
	}); n != 0 {
		t.Errorf("%v allocations", n)
	}
}

func TestEightKnownClaimsAllocateNothing(t *testing.T) {
	e := newEngine(t, "self", 100)
	data := e.eight(0)
	if n := testing.AllocsPerRun(1000, func() {
		if e.receive(fromM0, data) != 0 {
			t.Fatal("answered")
		}
	}); n != 0 {
		t.Errorf("%v allocations", n)
	}
}

// Updates of known members allocate nothing once the queues have grown.
func TestEightNewClaimsAllocateNothing(t *testing.T) {
	e := newEngine(t, "self", 100)
	var packets [][]byte
	for i := range uint32(600) {
		packets = append(packets, e.eight(i+1))
	}
	i := 0
	next := func() {
		e.receive(fromM0, packets[i])
		e.tick()
		i++
	}
	for range 90 {
		next()
	}
	if n := testing.AllocsPerRun(500, next); n != 0 {
		t.Errorf("%v allocations", n)
	}
	if got := e.m.Stats().ClaimsApplied; got < 8*500 {
		t.Errorf("%d claims applied", got)
	}
}

// A quiet cluster allocates nothing: a period with a ping and an ack.
func TestAQuietPeriodAllocatesNothing(t *testing.T) {
	e := newEngine(t, "self", 100)
	before := e.m.Stats().ProbesAcked
	if n := testing.AllocsPerRun(300, e.period); n != 0 || e.m.Stats().ProbesAcked != before+301 {
		t.Errorf("%v allocations in a period; %+v", n, e.m.Stats())
	}
}

// A payload in each ping and ack allocates nothing.
func TestAckPayloadAllocatesNothing(t *testing.T) {
	e := newEngine(t, "self", 8)
	e.m.SetAckPayload(e.now, make([]byte, params.MaxAckPayloadBytes))
	ping := e.encode(&wire.Message{Kind: protocol.Ping, Seq: 7, Target: "self", Sender: wire.Sender{Name: "m1", Epoch: 1}})
	from := step.Path{Addr: coretest.Addr("m1"), Bytes: len(ping)}
	if n := testing.AllocsPerRun(100, func() {
		if e.receive(from, ping) != 1 {
			t.Fatal("not answered")
		}
	}); n != 0 {
		t.Errorf("%v allocations", n)
	}
	if err := e.codec.Decode(&e.reply, e.out); err != nil || len(e.reply.Payload) != params.MaxAckPayloadBytes {
		t.Errorf("the ack is %+v, %v", e.reply, err)
	}
}

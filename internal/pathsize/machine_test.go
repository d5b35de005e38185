package pathsize

import (
	"fmt"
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
	"github.com/swim-go/swim/selector"
	"github.com/swim-go/swim/wire"
)

const safeBytes, packetBytes = 500, 1390

var (
	msgpack codec.Msgpack
	peer    = wire.Member{Name: "b", Addr: "at b", Epoch: 1, State: wire.Alive}
)

// newMachine returns the Machine of a node that knows peer.
func newMachine() *Machine {
	cfg := &core.Config{
		Params: params.LAN(), Name: "a", Addr: "at a", Epoch: 1, Selector: new(selector.RoundRobin), Disseminator: new(disseminator.Piggyback),
		MessageSize: msgpack.Size, UpdateSize: msgpack.UpdateSize, PacketBytes: packetBytes, Streams: true, MaxMembers: 8,
		Mark: func() uint32 { return 0 },
	}
	members := core.New(*cfg, 0)
	members.Receive(0, step.Path{Addr: peer.Addr}, &wire.Message{Kind: protocol.SyncReply, Sender: wire.Sender{Name: "b", Epoch: 1}, Updates: []wire.Update{{Member: peer}}})
	return new(New(cfg, members, safeBytes))
}

// withUpdates returns a packet to peer with one update for each size of metadata.
func withUpdates(kind uint8, sizes ...int) *step.Packet {
	msg := &wire.Message{Kind: kind, Seq: 7, Target: "b"}
	for i, size := range sizes {
		msg.Updates = append(msg.Updates, wire.Update{Member: wire.Member{Name: fmt.Sprint(i), Meta: strings.Repeat("x", size)}})
	}
	return &step.Packet{To: peer.Addr, Msg: msg}
}

// outline describes the packets of the last input.
func outline(m *Machine) string {
	var lines []string
	for _, p := range m.Packets() {
		line := fmt.Sprint(protocol.KindName(p.Msg.Kind), " ", len(p.Msg.Updates)+len(p.Msg.Broadcasts))
		switch {
		case p.Stream:
			line += " stream"
		case m.IsLong(p.Msg):
			line += " long"
		}
		lines = append(lines, line)
	}
	return strings.Join(lines, ", ")
}

func TestOnlyLostLongPingsProveANarrowPath(t *testing.T) {
	const round = 2 * checkPairs
	for name, test := range map[string]struct {
		passes func(ping int, long bool) bool
		ackBy  string
		pings  int
		narrow bool
	}{
		"wide":           {func(int, bool) bool { return true }, "b", 1, false},
		"narrow":         {func(_ int, long bool) bool { return !long }, "b", 1 + 3*round, true},
		"silent":         {func(int, bool) bool { return false }, "b", 1 + round, false},
		"late long ack":  {func(i int, long bool) bool { return !long || i > 2*round }, "b", 1 + 3*round, false},
		"few short acks": {func(i int, long bool) bool { return !long && i <= round }, "b", 1 + checkRounds*round, false},
		"another member": {func(_ int, long bool) bool { return !long }, "c", 1 + round, false},
	} {
		m, long, now := newMachine(), withUpdates(protocol.Gossip, 300, 300), time.Minute
		if m.Deadline() != noDeadline || m.Split(now, long) {
			t.Fatal("a new Machine checks or splits")
		}
		var found []Narrow
		pings := 0
		for m.Deadline() != noDeadline && pings < 1000 {
			now = m.Deadline()
			if path, ok := m.Tick(now); ok {
				found = append(found, path)
			}
			for _, p := range m.Packets() {
				if test.passes(pings, msgpack.Size(p.Msg) > packetBytes-8) {
					m.ReceiveAck(&wire.Message{Kind: protocol.Ack, Seq: p.Msg.Seq, Sender: wire.Sender{Name: test.ackBy}})
				}
				pings++
			}
		}
		want := []Narrow{{"b", "at b", time.Minute - 2*m.cfg.ProbeInterval}}
		if pings != test.pings || m.Checking() || slices.Equal(found, want) != test.narrow || m.Split(now, long) != test.narrow {
			t.Errorf("%s: %d pings, want %d; found %v", name, pings, test.pings, found)
		}
		if m.Split(now+narrowTime, long) {
			t.Errorf("%s: long packets are not tried again", name)
		}
	}
}

func TestOneCheckInEachPeriod(t *testing.T) {
	m, long := newMachine(), withUpdates(protocol.Gossip, 600)
	long.To = "at no member"
	m.Split(0, long)
	if m.Tick(0); m.Checking() || m.Deadline() != noDeadline {
		t.Fatalf("an address without a member is checked: %s", outline(m))
	}
	if m.Split(1, long); m.Deadline() != m.cfg.ProbeInterval {
		t.Errorf("the next check is at %v", m.Deadline())
	}
}

func TestSplit(t *testing.T) {
	broadcasts := &step.Packet{To: peer.Addr, Msg: &wire.Message{Kind: protocol.Broadcast}}
	for _, size := range []int{150, 150, 600} {
		broadcasts.Msg.Broadcasts = append(broadcasts.Msg.Broadcasts, wire.Broadcast{Payload: make([]byte, size)})
	}
	for want, p := range map[string]*step.Packet{
		"ping 2, gossip 1":                           withUpdates(protocol.Ping, 180, 180, 180),
		"sync 1, sync-reply 1 long":                  withUpdates(protocol.Sync, 150, 600),
		"gossip 1 long, ping 1 stream, gossip 1":     withUpdates(protocol.Gossip, 600, 150),
		"broadcast 2, broadcast 1 long, broadcast 1": broadcasts,
	} {
		m := newMachine()
		m.narrowUntil = time.Hour
		if !m.Split(0, p) || outline(m) != want {
			t.Fatalf("%q, want %q", outline(m), want)
		}
		first, last := m.Packets()[0].Msg, m.Packets()[len(m.Packets())-1].Msg
		if p.Msg.Kind == protocol.Ping && (first.Seq != 7 || last.Seq != 0 || *protocol.Receiver(last) != protocol.NameHash("b")) {
			t.Errorf("a ping is split into %+v and %+v", first, last)
		}
		if p == broadcasts && (last.Broadcasts[0].Size != 600 || len(p.Msg.Broadcasts[2].Payload) != 600) {
			t.Errorf("the announcement is %+v", last.Broadcasts[0])
		}
	}
}

func TestStreamsWithUpdatesAreLimited(t *testing.T) {
	m, streams := newMachine(), 0
	m.narrowUntil = time.Hour
	for now := time.Duration(0); now < m.cfg.ProbeInterval; now += time.Millisecond {
		m.Split(now, withUpdates(protocol.Gossip, 600))
		streams += strings.Count(outline(m), "stream")
	}
	if streams != updateStreams {
		t.Errorf("%d streams in a period, want %d", streams, updateStreams)
	}
}

func TestSizedPingsHaveTheirEncodedSize(t *testing.T) {
	m, last := newMachine(), uint32(protocol.FirstSizedSeq)
	for _, size := range []int{100, 1232, 9000} {
		seq := m.PingSized(peer, size, msgpack.Append)
		ping := m.Packets()[0].Msg
		if data, _ := msgpack.Append(nil, ping); len(data) != size || ping.Seq != seq || seq <= last {
			t.Errorf("size %d: %d bytes with Seq %#x", size, len(data), seq)
		}
		last = seq
	}
}

package main

import (
	"context"
	"encoding/binary"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"reflect"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/benchmarks/internal/peer"
	"github.com/swim-go/swim/codec"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/protocol/envelope"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/transport"
	"github.com/swim-go/swim/wire"
)

func TestPaceHoldsItsRate(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		defer cancel()
		calls := 0
		pace(ctx, 1000, func(i int) {
			if i != calls {
				t.Fatalf("call %d has number %d", calls, i)
			}
			if calls++; calls == 500 {
				time.Sleep(3 * time.Second) // the calls catch up afterwards
			}
		})
		if calls < 9990 || calls > 10000 {
			t.Errorf("%d calls in 10 s at 1000 a second", calls)
		}
	})
}

// The packets of each flood are accepted or refused as its name says.
func TestPackets(t *testing.T) {
	v := &victim{name: "victim", rng: rand.New(rand.NewPCG(1, 0))}
	head := envelope.New("", nil)
	open := func(packet []byte) (m wire.Message, err error) {
		plain, err := head.Open(nil, packet)
		if err != nil {
			return m, err
		}
		if err := (codec.Msgpack{}).Decode(&m, plain); err != nil {
			return m, err
		}
		for i := range m.Updates {
			err = errors.Join(err, protocol.CheckUpdate(&m.Updates[i]))
		}
		return m, errors.Join(err, protocol.CheckMessage(&m))
	}
	for name, c := range map[string]struct {
		make func(*victim) ([][]byte, error)
		ok   func(wire.Message, error) bool
	}{
		"random":  {randomPackets, func(_ wire.Message, err error) bool { return err != nil }},
		"foreign": {foreignPackets, func(_ wire.Message, err error) bool { return errors.Is(err, envelope.ErrCluster) }},
		"pings": {pingPackets, func(m wire.Message, err error) bool {
			return err == nil && m.Kind == protocol.Ping && m.Target == v.name
		}},
		"joins": {joinPackets, func(m wire.Message, err error) bool {
			return err == nil && m.Kind == protocol.Sync && len(m.Updates) == 1
		}},
	} {
		packets, err := c.make(v)
		if err != nil || len(packets) != variety {
			t.Fatalf("%s: %d packets, %v", name, len(packets), err)
		}
		for _, p := range packets {
			if len(p) > packetBytes {
				t.Fatalf("%s: %d bytes", name, len(p))
			}
			if m, err := open(p); !c.ok(m, err) {
				t.Fatalf("%s: %+v, %v", name, m, err)
			}
		}
	}
}

// All requests are valid messages.
func TestRequestsAreValid(t *testing.T) {
	all := requests(swim.Member{Name: "v", Addr: "a"}, swim.Member{Name: "o", Addr: "b"})
	seen := make(map[uint8]bool)
	for _, r := range all {
		if err := protocol.CheckMessage(&r.message); err != nil {
			t.Errorf("%s: %v", r.name, err)
		}
		seen[r.message.Kind] = true
	}
	for k := protocol.Ping; protocol.ValidKind(k); k++ {
		if !seen[k] {
			t.Errorf("no request of kind %v", k)
		}
	}
}

func TestShedTakesAllOfDrops(t *testing.T) {
	var c counts
	s := swim.Stats{Drops: swim.Drops{OtherCluster: 7}}
	c.take("", reflect.ValueOf(s.Drops), func(string) bool { return true })
	if len(c) != reflect.TypeFor[swim.Drops]().NumField() {
		t.Errorf("%d counters of %d", len(c), reflect.TypeFor[swim.Drops]().NumField())
	}
	none := make(counts, len(c))
	if grown := c.since(none); len(grown) != 1 || grown[0] != (count{"OtherCluster", 7}) {
		t.Errorf("grown: %v", grown)
	}
	nested := counts{}
	nested.take("", reflect.ValueOf(struct {
		A struct{ B, UpdatesInvalid uint64 }
		S string
	}{}), refuses)
	if len(nested) != 1 || nested[0].name != "A.UpdatesInvalid" {
		t.Errorf("nested: %v", nested)
	}
}

func TestSlowStreamClaimsMoreThanItSends(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	v := &victim{addr: l.Addr().String()}
	held := make(chan struct{})
	go func() { defer close(held); hold(ctx, v, time.Millisecond) }()
	conn, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	var head [8]byte
	if _, err := io.ReadFull(conn, head[:]); err != nil {
		t.Fatal(err)
	}
	if got := binary.BigEndian.Uint32(head[:]); got != claimedBytes {
		t.Errorf("it claims %d bytes", got)
	}
	cancel()
	<-held
	_ = conn.Close()
}

// answers is a connection on which some packets arrive before the deadline.
type answers struct {
	net.PacketConn
	packets []string
}

func (a *answers) ReadFrom(b []byte) (int, net.Addr, error) {
	if len(a.packets) == 0 {
		return 0, nil, os.ErrDeadlineExceeded
	}
	n := copy(b, a.packets[0])
	a.packets = a.packets[1:]
	return n, nil, nil
}

func TestAllAnswersCount(t *testing.T) {
	if packets, bytes, err := collect(&answers{packets: []string{"one", "three"}}); packets != 2 || bytes != 8 || err != nil {
		t.Errorf("%d packets, %d bytes, %v", packets, bytes, err)
	}
}

func TestDraw(t *testing.T) {
	node, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer node.Close()
	if _, _, err := draw(t.Context(), node.LocalAddr().String(), func(string) ([]byte, error) { return []byte("ask"), nil }, 0); err != nil {
		t.Error(err)
	}
	var b [16]byte
	if n, _, err := node.ReadFrom(b[:]); err != nil || string(b[:n]) != "ask" {
		t.Errorf("the node got %q, %v", b[:n], err)
	}
}

func TestPlanIsChecked(t *testing.T) {
	good := plan{nodes: 16, rate: 100_000, streams: 300}
	if err := good.check(); err != nil {
		t.Error(err)
	}
	for _, p := range []plan{{4, 1, 1, 0, 0}, {16, 0, 1, 0, 0}, {16, 2_000_000, 1, 0, 0}, {16, 1, 0, 0, 0}} {
		if p.check() == nil {
			t.Errorf("%+v passes", p)
		}
	}
}

// The command fails if, and only if, a running node is accused. Among invented
// members, only its failure counts.
func TestAccused(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		network := transport.NewMemoryNetwork(1)
		c, err := new(plan{nodes: minNodes}).form(t.Context(), &peer.Swim{Listen: func(name string) (swim.Transport, error) { return network.Listen(name) }})
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		if _, _, err := peer.Known(c.Kill(t.Context(), doomed)); err != nil {
			t.Fatal(err)
		}
		expect := func(when string, plain, inventing error) {
			t.Helper()
			if err := accused(c, false); !errors.Is(err, plain) {
				t.Errorf("%s: %v, want %v", when, err, plain)
			}
			if err := accused(c, true); !errors.Is(err, inventing) {
				t.Errorf("%s, among invented members: %v, want %v", when, err, inventing)
			}
		}
		expect("only one was killed", nil, nil)
		network.Isolate(c.Nodes[1].Addr())
		for i := 0; i < 1000 && c.Suspicions() == 0; i++ {
			time.Sleep(10 * time.Millisecond)
		}
		expect("one that runs is suspect", errAccused, nil)
		time.Sleep(time.Minute)
		expect("one that runs has failed", errAccused, errAccused)
	})
}

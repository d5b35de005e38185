package interop

import (
	"bytes"
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/wire"
)

var errNo = errors.New("no")

func TestARefusedMemberIsNotDelivered(t *testing.T) {
	var asked Peer
	b := newBenchWith(t, Config{Callbacks: Callbacks{Alive: func(p Peer) error {
		asked = p
		return errNo
	}}})
	if got := b.receives(aliveC); len(got) != 1 || got[0].Kind != 0 {
		t.Errorf("got %+v, want one corrupt message", got)
	}
	if asked.Name != "c" || asked.IP.String() != "127.7.1.3" || asked.Port != 17946 || asked.Meta != "meta" || string(asked.Versions[:]) != versionsOfB {
		t.Errorf("was asked about %+v", asked)
	}
}

func TestAConflictChangesNothing(t *testing.T) {
	var told []string
	b := newBenchWith(t, Config{Callbacks: Callbacks{Conflict: func(existing, other Peer) {
		told = append(told, existing.Name+" "+existing.IP.String()+" "+other.IP.String())
	}}})
	b.members["c"] = wire.Member{Name: "c", Addr: "127.7.1.9:1", Epoch: 9, State: wire.Alive}
	b.receives(aliveC)
	b.receives(appendAlive(nil, "b", "", 9, home(7), versionsOfB))
	if got := strings.Join(told, ", "); got != "c 127.7.1.9 127.7.1.3, b 127.7.1.2 127.7.1.7" {
		t.Errorf("told %q", got)
	}
}

// Members of memberlist answer before they decide. So the joining side gets the
// list, although this node takes none of its members.
func TestARefusedJoinIsAnswered(t *testing.T) {
	b := newBenchWith(t, Config{Callbacks: Callbacks{Merge: func([]Peer) error { return errNo }}})
	b.host.Members = func() []wire.Member { return []wire.Member{b.members["b"]} }
	out, err := b.peer.DialStream(t.Context(), ownAddr)
	if err != nil {
		t.Fatal(err)
	}
	in, err := b.AcceptStream()
	if err != nil {
		t.Fatal(err)
	}
	go func() {
		_, _ = out.Write(appendRow(appendPushPull(nil, 1, 0, true), "x", "", 1, home(10), stateAlive, versionsOfB))
	}()
	read := make(chan error, 1)
	go func() {
		var m wire.Message
		read <- b.readFrame(in, &m)
		_ = in.Close()
	}()
	var answer bytes.Buffer
	_, _ = answer.ReadFrom(out)
	if err := <-read; !errors.Is(err, errNo) {
		t.Errorf("the node gets %v, want the refusal", err)
	}
	all, err := b.readTable(&input{data: answer.Bytes(), at: 1})
	if err != nil || len(all.rows) != 1 || all.rows[0].Name != "b" {
		t.Errorf("answered %+v, %v", all, err)
	}
}

func TestVersionsHaveToMatch(t *testing.T) {
	for versions, ok := range map[string]bool{
		"\x01\x05\x02\x00\x00\x00": true,
		"\x03\x05\x04\x00\x00\x00": false, // we speak 2
		"\x01\x01\x01\x00\x00\x00": false, // it does not understand 2
		"\x01\x05\x02\x02\x05\x04": false, // we speak 0 of the program's protocol
	} {
		m := memberC()
		m.Token = versions
		if err := newBench(t).checkVersions([]row{{Member: m}}); (err == nil) != ok {
			t.Errorf("%x: %v", versions, err)
		}
	}
}

func TestAnyLabel(t *testing.T) {
	for _, label := range []string{"", "red", "blue"} {
		from, to := newBenchWith(t, Config{Label: label}), newBenchWith(t, Config{Label: "blue", AnyLabel: true})
		if got := to.receives(from.wrap(aliveC)); len(got) != 1 || got[0].Kind != protocol.Gossip {
			t.Errorf("a packet with the label %q gives %+v", label, got)
		}
	}
}

// The queue of broadcasts sends the newest message first, so they are taken in the
// reverse order.
func TestMessagesOfAPacket(t *testing.T) {
	b := newBench(t)
	var told []string
	b.host.Message = func(name, _ string, payload []byte) { told = append(told, name+":"+string(payload)) }
	if err := b.Gossip(peerAddr, []byte("3"), []byte("2"), []byte("1")); err != nil {
		t.Fatal(err)
	}
	p := make([]byte, maxPacketBytes)
	n, _, err := b.peer.ReadPacket(p)
	if err != nil {
		t.Fatal(err)
	}
	if b.receives(p[:n]); strings.Join(told, " ") != "a:1 a:2 a:3" {
		t.Errorf("delivered %q", told)
	}
	if err := b.Gossip(peerAddr, make([]byte, b.Room()-PayloadOverhead)); err != nil {
		t.Errorf("a payload that fills the packet: %v", err)
	}
	if err := b.Gossip(peerAddr, make([]byte, packetBytes)); err != nil {
		t.Errorf("a payload that needs a longer packet: %v", err)
	}
}

func TestPingAnAddress(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		b := newBench(t)
		go func() {
			p := make([]byte, maxPacketBytes)
			n, _, _ := b.peer.ReadPacket(p)
			in := input{data: p[:n], at: 1}
			time.Sleep(3 * time.Millisecond)
			_ = b.peer.WritePacket(appendAck(nil, in.record().seq, []byte("payload")), ownAddr)
			_, _, _ = b.ReadPacket(make([]byte, 1500))
		}()
		rtt, payload, err := b.Ping(t.Context(), "x", peerAddr)
		if rtt < 3*time.Millisecond || string(payload) != "payload" || err != nil {
			t.Errorf("got %v, %q, %v", rtt, payload, err)
		}
		_ = b.Close()
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, _, err := b.Ping(ctx, "x", peerAddr); err == nil {
			t.Error("a ping without a response gives no error")
		}
	})
}

// A failed member that responds may be a new process that knows no other.
func TestAFailedMemberIsJoinedAgain(t *testing.T) {
	b := newBench(t)
	var joined string
	b.host.Rejoin = func(m wire.Member) { joined = m.Addr }
	b.members["a"] = wire.Member{Name: "a", Addr: peerAddr, Epoch: 9, State: wire.Failed}
	b.sends(wire.Message{Kind: protocol.Ping, Seq: 6, Target: "a"})
	if got := b.receives(appendAck(nil, 6, nil)); len(got) != 0 || joined != peerAddr {
		t.Errorf("got %+v and joined %q", got, joined)
	}
}

// The state of the other side may be about messages that arrive before it.
func TestMessagesWaitForAJoin(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		var j joins
		var told []string
		pass := func(text string) { j.pass(func() { told = append(told, text) }) }
		u := &Transport{}
		end := u.Join("x")
		u.joins.pass(func() { told = append(told, "before the request") })
		u.joins.startHold()
		u.joins.pass(func() { told = append(told, "message") })
		u.joins.setMerge("x", func() { told = append(told, "state") })
		end()
		pass("no join")
		if got := strings.Join(told, ", "); got != "before the request, state, message, no join" {
			t.Errorf("the order is %q", got)
		}

		told = nil
		end = u.Join("x")
		u.joins.startHold()
		u.joins.pass(func() { told = append(told, "message") })
		time.Sleep(2 * holdTime)
		synctest.Wait()
		if len(told) != 1 {
			t.Error("a slow join delays messages")
		}
		end()
	})
}

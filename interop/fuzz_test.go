package interop

import (
	"bytes"
	"context"
	"encoding/binary"
	"io"
	"net"
	"net/netip"
	"reflect"
	"testing"
	"testing/iotest"
	"time"

	"github.com/swim-go/swim/internal/guest"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/transport"
	"github.com/swim-go/swim/wire"
)

// fuzzed returns a transport whose node knows b, which it is, and c.
func fuzzed(t testing.TB, cfg Config) *Transport {
	m, err := transport.NewMemoryNetwork(1).Listen(ownAddr)
	if err != nil {
		t.Fatal(err)
	}
	members := map[string]wire.Member{"b": {Name: "b", Addr: ownAddr, Epoch: 7, Incarnation: 3, State: wire.Alive}, "c": memberC()}
	u := listen(t, m, cfg)
	u.Meet(guest.Host{
		Name: "b", Watches: true,
		Member: func(name string) (wire.Member, bool) {
			m, ok := members[name]
			return m, ok
		},
		Members: func() []wire.Member { return []wire.Member{members["b"], members["c"]} },
		Warn:    func(string, ...any) {},
	})
	return u
}

// fuzzedSeq is the number of the request to which the seeds respond.
const fuzzedSeq = 5

// addAsides adds each operation, and an unknown one, in each message that can
// have an aside.
func addAsides(f *testing.F) {
	look := appendAccusation(nil, typeSuspect, "c", memberC().Incarnation+1, "c")[1:] // has the fields of one
	for op := opWatch; op <= opEnded+1; op++ {
		for _, data := range [][]byte{nil, look, make([]byte, 32)} {
			for _, message := range [][]byte{
				appendPing(nil, fuzzedSeq, "b", "c", home(3)), appendAck(nil, fuzzedSeq, nil), appendNack(nil, fuzzedSeq),
				appendAccusation(nil, typeDead, "c", 1, "b"),
			} {
				f.Add(appendAside(mark(message, 1, takesAsides|keepsWatches), aside{op, data}))
			}
		}
	}
}

// FuzzPacket decodes packets. Each alive message that reaches the node has to
// survive the way back, because the others compare it byte for byte.
func FuzzPacket(f *testing.F) {
	for _, g := range goldens {
		f.Add(unhex(f, g.hex))
	}
	f.Add(aliveC)
	f.Add(unhex(f, "09 82 a4416c676f 00 a3427566 b7 0005083a05254c1e366fc29001566a4a99384ede180808"))
	f.Add(unhex(f, "07 02 0012 001d 0282a75061796c6f6164c0a55365714e6f28 0583a446726f6da162ab496e6361726e6174696f6e01a44e6f6465a162"))
	f.Add(unhex(f, "0c ada37255 08 68656c6c6f"))
	addAsides(f)
	u := fuzzed(f, Config{})
	u.requests.add(request{seq: fuzzedSeq, kind: protocol.Ping, target: "c", to: peerAddr})
	f.Fuzz(func(t *testing.T, packet []byte) {
		u.waiting = nil
		_ = u.receive(packet, peerAddr)
		for _, w := range u.waiting {
			var m wire.Message
			if err := u.open(&m, w.data); err != nil {
				t.Fatalf("the node cannot decode a message: %v", err)
			}
			for i := range m.Updates {
				checkPassedOn(t, u, &m, i)
			}
			if m.Kind == protocol.Look || m.Kind == protocol.Looked {
				checkLook(t, u, &m)
			}
		}
	})
}

// checkLook checks that a look is from another member, about the process that the
// node knows, and changes no member by itself.
func checkLook(t *testing.T, u *Transport, m *wire.Message) {
	target, known := u.host.Member(m.Target)
	if m.Sender.Name != "c" || !known || *protocol.TargetEpoch(m) != target.Epoch || len(m.Updates) > 0 {
		t.Fatalf("the node got %+v", m)
	}
}

func checkPassedOn(t *testing.T, u *Transport, m *wire.Message, i int) {
	if m.Kind != protocol.Gossip { // the check of an address is not passed on
		return
	}
	sent, err := u.appendUpdate(nil, &m.Updates[i])
	if err != nil {
		t.Fatalf("cannot pass on %+v: %v", m.Updates[i], err)
	}
	in := input{data: sent, at: 1}
	r := in.record()
	if in.err != nil || r.node != m.Updates[i].Name || r.incarnation != m.Updates[i].Incarnation+1 {
		t.Fatalf("%+v became %+v, %v", m.Updates[i], r, in.err)
	}
	if ended := m.Updates[i].Cause == wire.Ended; ended != (r.aside.op == opEnded) {
		t.Fatalf("%+v was passed on with the aside %+v", m.Updates[i], r.aside)
	}
	if sent[0] == typeAlive && (len(r.versions) != versionBytes || r.versions[0] == 0) {
		t.Fatalf("an alive message with the versions %x was passed on", r.versions)
	}
}

// FuzzStream decodes messages over streams. The result must not depend on how
// many bytes arrive at a time.
func FuzzStream(f *testing.F) {
	f.Add(unhex(f, joinOfB))
	f.Add(append(unhex(f, "09 82 a4416c676f 00 a3427566"), appendBytes(nil, pack(unhex(f, joinOfB)))...))
	f.Add(unhex(f, "0881 aa557365724d73674c656e 05 68656c6c6f"))
	f.Add(append([]byte{typeError, 0x81}, appendBytes(appendBytes(nil, "Error"), "no")...))
	f.Add(inCompression(1))
	addAsides(f)
	u := fuzzed(f, Config{})
	decode := func(in *input) (kind byte, all table, message []byte, ok bool) {
		kind, in, err := u.readInput(in, true)
		if err != nil {
			return 0, all, nil, false
		}
		if kind == typePushPull {
			all, err = u.readTable(in)
			return kind, all, nil, err == nil
		}
		message = in.userMessage()
		return kind, all, message, in.err == nil
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		kind, all, message, ok := decode(&input{data: data})
		kind2, all2, message2, ok2 := decode(&input{more: iotest.OneByteReader(bytes.NewReader(data)), most: maxStreamBytes})
		if ok != ok2 || ok && (kind != kind2 || !reflect.DeepEqual(all, all2) || !bytes.Equal(message, message2)) {
			t.Errorf("type %d, %+v, %q, %v at once, and %d, %+v, %q, %v byte by byte", kind, all, message, ok, kind2, all2, message2, ok2)
		}
		for _, request := range []uint8{0, protocol.Ping, protocol.Sync, protocol.Watch} {
			whole := translate(t, u, request, bytes.NewReader(data))
			if single := translate(t, u, request, iotest.OneByteReader(bytes.NewReader(data))); !bytes.Equal(whole, single) {
				t.Errorf("after request %d the node reads %x at once, and %x byte by byte", request, whole, single)
			}
		}
	})
}

// recorded are sockets with one stream, from which fixed bytes are read.
type recorded struct {
	Sockets
	net.Conn
	data io.Reader
}

func (r recorded) AcceptStream() (net.Conn, error)                      { return r, nil }
func (r recorded) DialStream(context.Context, string) (net.Conn, error) { return r, nil }
func (r recorded) Read(p []byte) (int, error)                           { return r.data.Read(p) }
func (recorded) Write(p []byte) (int, error)                            { return len(p), nil }
func (recorded) RemoteAddr() net.Addr {
	return net.TCPAddrFromAddrPort(netip.MustParseAddrPort(peerAddr))
}
func (recorded) SetDeadline(time.Time) error      { return nil }
func (recorded) SetReadDeadline(time.Time) error  { return nil }
func (recorded) SetWriteDeadline(time.Time) error { return nil }
func (recorded) Close() error                     { return nil }

// translate returns the message that the node reads from a stream with the given
// bytes: the response to its request of a kind, or the peer's request for kind 0.
func translate(t *testing.T, u *Transport, kind uint8, data io.Reader) []byte {
	defer func(s Sockets) { u.sockets = s }(u.sockets)
	u.sockets = recorded{Sockets: u.sockets, data: data}
	conn, _ := u.AcceptStream()
	if kind != 0 {
		conn, _ = u.DialStream(t.Context(), peerAddr)
		b := bench{T: t, Transport: u}
		if _, err := conn.Write(b.frame(wire.Message{Kind: kind, Seq: fuzzedSeq, Target: "c"})); err != nil {
			t.Fatal(err)
		}
	}
	frame, _ := io.ReadAll(conn)
	if _ = conn.Close(); u.streamBytes.Load() != 0 {
		t.Fatalf("%d bytes of the budget are not given back", u.streamBytes.Load())
	}
	if len(frame) == 0 {
		return nil
	}
	message := frame[frameHeadBytes:][:binary.BigEndian.Uint32(frame)]
	if err := u.open(new(wire.Message), bytes.Clone(message)); err != nil {
		t.Fatalf("the node cannot decode a message: %v", err)
	}
	return message
}

// FuzzSealed opens packets and streams with a label and keys. Only the last one
// of the corpus has a valid box.
func FuzzSealed(f *testing.F) {
	f.Add(unhex(f, "f404626c7565 00"))
	f.Add(unhex(f, "f404626c7565 0a0000002f 01022faabdb83c"))
	f.Add(unhex(f, "f404626c7565 011685ee6b895ff4fd424dca85608ae5e78ce231f545e0dd91ef9b62d41ae860cbfdf4e1fdde"))
	u := fuzzed(f, Config{Label: "blue", Keys: [][]byte{otherKey, capturedKey}})
	f.Fuzz(func(t *testing.T, data []byte) {
		content, err := u.unwrap(bytes.Clone(data))
		if err == nil && len(content) > len(data)-u.overhead() {
			t.Errorf("%d bytes contain %d", len(data), len(content))
		}
		_, _, _ = u.readInput(&input{data: data}, true)
	})
}

package interop

import (
	"errors"
	"net"
	"testing"

	"github.com/swim-go/swim/internal/guest"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/transport"
	"github.com/swim-go/swim/wire"
)

// bench has a transport at 127.7.1.2:17946, between a node that knows some
// members and a peer at 127.7.1.1:17946.
type bench struct {
	*testing.T
	*Transport
	peer    *transport.Memory
	members map[string]wire.Member
}

const ownAddr, peerAddr = "127.7.1.2:17946", "127.7.1.1:17946"

func newBench(t *testing.T) *bench { return newBenchWith(t, Config{}) }

// listen returns a transport over m.
func listen(t testing.TB, m Sockets, cfg Config) *Transport {
	t.Helper()
	transport, err := over(m, cfg)
	if err != nil {
		t.Fatal(err)
	}
	return transport
}

func newBenchWith(t *testing.T, cfg Config) *bench {
	network := transport.NewMemoryNetwork(1)
	endpoint := func(addr string) *transport.Memory {
		m, err := network.Listen(addr)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = m.Close() })
		return m
	}
	b := &bench{T: t, peer: endpoint(peerAddr), members: map[string]wire.Member{
		"a": {Name: "a", Addr: peerAddr, Epoch: 7, State: wire.Alive},
		"b": {Name: "b", Addr: ownAddr, Epoch: 7, Incarnation: 3, State: wire.Alive},
	}}
	b.Transport = listen(t, endpoint(ownAddr), cfg)
	b.sources.add(peerAddr, "a")
	b.Meet(guest.Host{Name: "b", Member: func(name string) (wire.Member, bool) {
		m, ok := b.members[name]
		return m, ok
	}})
	return b
}

// receives returns the messages that the node gets for a packet of the peer.
func (b *bench) receives(packet []byte) (got []wire.Message) {
	b.Helper()
	// A ping without a name marks the end.
	for _, p := range [][]byte{packet, b.wrap(appendPing(nil, 99, "", "", home(1)))} {
		if err := b.peer.WritePacket(p, ownAddr); err != nil {
			b.Fatal(err)
		}
	}
	p := make([]byte, 1401)
	for {
		n, from, err := b.ReadPacket(p)
		if err != nil {
			b.Fatal(err)
		}
		var m wire.Message
		if err := b.open(&m, append([]byte{}, p[:n]...)); err != nil {
			m = wire.Message{} // the node counts it as corrupt
		}
		if from != peerAddr && m.Kind != protocol.Ping { // a ping names the address for its ack
			b.Fatal(from)
		}
		if m.Kind == protocol.Ping && m.Seq == 99 {
			return got
		}
		got = append(got, m)
	}
}

// sends returns the packets that the peer gets for a message of the node.
func (b *bench) sends(m wire.Message) (packets [][]byte) {
	b.Helper()
	m.Sender = wire.Sender{Name: "b", Epoch: 7, Incarnation: 3}
	data, err := b.seal(nil, &m)
	if err != nil {
		b.Fatal(err)
	}
	if err := b.WritePacket(data, peerAddr); err != nil {
		b.Fatal(err)
	}
	clear(data) // as the node uses its buffer again
	_ = b.sockets.WritePacket([]byte("end"), peerAddr)
	p := make([]byte, maxPacketBytes)
	for {
		n, _, err := b.peer.ReadPacket(p)
		if err != nil {
			b.Fatal(err)
		}
		if string(p[:n]) == "end" {
			return packets
		}
		packets = append(packets, append([]byte{}, p[:n]...))
	}
}

// exchange opens a stream from the peer, sends a request and returns the message
// that the node gets, and a function that answers it.
func (b *bench) exchange(request []byte) (m wire.Message, answer func(wire.Message) ([]byte, error)) {
	b.Helper()
	out, err := b.peer.DialStream(b.Context(), ownAddr)
	if err != nil {
		b.Fatal(err)
	}
	in, err := b.AcceptStream()
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() { _ = errors.Join(out.Close(), in.Close()) })
	go func() { _, _ = out.Write(request) }()
	if err := b.readFrame(in, &m); err != nil {
		b.Fatal(err)
	}
	return m, func(response wire.Message) ([]byte, error) {
		done := make(chan error, 1)
		go func() {
			_, err := in.Write(b.frame(response))
			done <- errors.Join(err, in.Close())
		}()
		var all []byte
		p := make([]byte, 1<<16)
		for {
			n, err := out.Read(p)
			all = append(all, p[:n]...)
			if err != nil {
				return all, <-done
			}
		}
	}
}

func (b *bench) frame(m wire.Message) []byte {
	data, err := b.seal(make([]byte, frameHeadBytes), &m)
	if err != nil {
		b.Fatal(err)
	}
	size := len(data) - frameHeadBytes
	data[2], data[3] = byte(size>>8), byte(size)
	return data
}

func (b *bench) readFrame(conn net.Conn, m *wire.Message) error {
	p, size := make([]byte, 1<<16), 0
	for {
		n, err := conn.Read(p[size:])
		if size += n; size > frameHeadBytes && size == frameHeadBytes+(int(p[2])<<8|int(p[3])) {
			return b.open(m, p[frameHeadBytes:size])
		}
		if err != nil {
			return err
		}
	}
}

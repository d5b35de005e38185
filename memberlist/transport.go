package memberlist

import (
	"net"
	"time"
)

// Packet is a received packet.
type Packet struct {
	Buf  []byte
	From net.Addr
	// Timestamp is the time at which it arrived.
	Timestamp time.Time
}

// Transport carries packets, which may get lost, and streams. Addresses have the
// form host:port.
type Transport interface {
	// FinalAdvertiseAddr returns the address at which others reach this node.
	// ip and port are from the Config, and may be empty.
	FinalAdvertiseAddr(ip string, port int) (net.IP, int, error)
	// WriteTo sends a packet and returns the time at which it was sent.
	WriteTo(b []byte, addr string) (time.Time, error)
	// PacketCh returns the channel of received packets.
	PacketCh() <-chan *Packet
	// DialTimeout opens a stream.
	DialTimeout(addr string, timeout time.Duration) (net.Conn, error)
	// StreamCh returns the channel of streams that others have opened.
	StreamCh() <-chan net.Conn
	// Shutdown releases all resources.
	Shutdown() error
}

// NodeAwareTransport is a [Transport] that is told the names of nodes, where they
// are known.
type NodeAwareTransport interface {
	Transport
	WriteToAddress(b []byte, addr Address) (time.Time, error)
	DialAddressTimeout(addr Address, timeout time.Duration) (net.Conn, error)
}

// IngestionAwareTransport is not used.
//
// Deprecated: declare such an interface in the program that needs it.
type IngestionAwareTransport interface {
	IngestPacket(conn net.Conn, addr net.Addr, now time.Time, shouldClose bool) error
	IngestStream(conn net.Conn) error
}

// nameless makes a NodeAwareTransport of a Transport.
type nameless struct{ Transport }

func (t nameless) WriteToAddress(b []byte, addr Address) (time.Time, error) {
	return t.WriteTo(b, addr.Addr)
}

func (t nameless) DialAddressTimeout(addr Address, timeout time.Duration) (net.Conn, error) {
	return t.DialTimeout(addr.Addr, timeout)
}

// inlet has the channels of a Transport.
type inlet struct {
	packets chan *Packet
	streams chan net.Conn
	closed  chan struct{}
}

func newInlet() inlet {
	return inlet{make(chan *Packet), make(chan net.Conn), make(chan struct{})}
}

// PacketCh returns the channel of received packets.
func (i *inlet) PacketCh() <-chan *Packet { return i.packets }

// StreamCh returns the channel of streams that others have opened.
func (i *inlet) StreamCh() <-chan net.Conn { return i.streams }

// pass passes a packet on, unless the transport is shut down.
func (i *inlet) pass(p *Packet) {
	select {
	case i.packets <- p:
	case <-i.closed:
	}
}

// passStream passes a stream on, or closes it if the transport is shut down.
func (i *inlet) passStream(conn net.Conn) {
	select {
	case i.streams <- conn:
	case <-i.closed:
		_ = conn.Close()
	}
}

// ingestPacket reads one packet from a stream until its end.
func (i *inlet) ingestPacket(conn net.Conn, addr net.Addr, now time.Time, shouldClose bool) error {
	if shouldClose {
		defer conn.Close()
	}
	buf, err := readAll(conn)
	if err != nil {
		return err
	}
	i.pass(&Packet{Buf: buf, From: addr, Timestamp: now})
	return nil
}

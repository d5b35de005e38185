package peer

import (
	"context"
	"net"
	"strconv"
	"sync"
	"time"

	"github.com/hashicorp/memberlist"

	"github.com/swim-go/swim/transport"
)

// fabric is an endpoint in memory as a transport of memberlist. Each packet has
// a buffer of its own size, since memberlist keeps it; over sockets memberlist
// allocates 64 KiB for each.
type fabric struct {
	*transport.Memory
	packets chan *memberlist.Packet
	streams chan net.Conn
	ended   chan struct{}
	running sync.WaitGroup
	ending  sync.Once
}

var _ memberlist.NodeAwareTransport = (*fabric)(nil)

func newFabric(m *transport.Memory) *fabric {
	f := &fabric{
		Memory: m, packets: make(chan *memberlist.Packet), streams: make(chan net.Conn),
		ended: make(chan struct{}),
	}
	f.running.Go(f.readPackets)
	f.running.Go(f.acceptStreams)
	return f
}

// endpoint is the address of an endpoint in memory as a net.Addr.
type endpoint string

func (endpoint) Network() string  { return "memory" }
func (e endpoint) String() string { return string(e) }

func (f *fabric) readPackets() {
	buf := make([]byte, 64<<10)
	for {
		n, from, err := f.ReadPacket(buf)
		if err != nil {
			return
		}
		p := &memberlist.Packet{Buf: append([]byte(nil), buf[:n]...), From: endpoint(from), Timestamp: time.Now()}
		select {
		case f.packets <- p:
		case <-f.ended:
			return
		}
	}
}

func (f *fabric) acceptStreams() {
	for {
		c, err := f.AcceptStream()
		if err != nil {
			return
		}
		select {
		case f.streams <- c:
		case <-f.ended:
			_ = c.Close()
			return
		}
	}
}

// FinalAdvertiseAddr and the methods below implement
// memberlist.NodeAwareTransport.
func (f *fabric) FinalAdvertiseAddr(string, int) (net.IP, int, error) {
	host, port, err := net.SplitHostPort(f.Addr())
	if err != nil {
		return nil, 0, err
	}
	p, err := strconv.Atoi(port)
	return net.ParseIP(host).To4(), p, err
}

func (f *fabric) WriteTo(b []byte, addr string) (time.Time, error) {
	return time.Now(), f.WritePacket(b, addr)
}

func (f *fabric) WriteToAddress(b []byte, to memberlist.Address) (time.Time, error) {
	return f.WriteTo(b, to.Addr)
}

func (f *fabric) PacketCh() <-chan *memberlist.Packet { return f.packets }

func (f *fabric) StreamCh() <-chan net.Conn { return f.streams }

func (f *fabric) DialTimeout(addr string, timeout time.Duration) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	return f.DialStream(ctx, addr)
}

func (f *fabric) DialAddressTimeout(to memberlist.Address, timeout time.Duration) (net.Conn, error) {
	return f.DialTimeout(to.Addr, timeout)
}

func (f *fabric) Shutdown() error {
	f.ending.Do(func() { close(f.ended) })
	err := f.Close()
	f.running.Wait()
	return err
}

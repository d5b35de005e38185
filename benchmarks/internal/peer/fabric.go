package peer

import (
	"context"
	"net"
	"strconv"
	"sync"
	"time"
)

// fabric is an endpoint in memory as a transport of memberlist. Each packet has
// a buffer of its own size, since memberlist keeps it; over sockets memberlist
// allocates 64 KiB for each. P and A are the types Packet and Address of either
// module.
type fabric[P ~packet, A ~address] struct {
	dialer
	packets chan *P
	streams chan net.Conn
	ended   chan struct{}
	running sync.WaitGroup
	ending  sync.Once
}

type packet = struct {
	Buf       []byte
	From      net.Addr
	Timestamp time.Time
}

type address = struct{ Addr, Name string }

func newFabric[P ~packet, A ~address](d dialer) *fabric[P, A] {
	f := &fabric[P, A]{
		dialer: d, packets: make(chan *P), streams: make(chan net.Conn),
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

func (f *fabric[P, A]) readPackets() {
	buf := make([]byte, 64<<10)
	for {
		n, from, err := f.ReadPacket(buf)
		if err != nil {
			return
		}
		p := &P{Buf: append([]byte(nil), buf[:n]...), From: endpoint(from), Timestamp: time.Now()}
		select {
		case f.packets <- p:
		case <-f.ended:
			return
		}
	}
}

func (f *fabric[P, A]) acceptStreams() {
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
func (f *fabric[P, A]) FinalAdvertiseAddr(string, int) (net.IP, int, error) {
	host, port, err := net.SplitHostPort(f.Addr())
	if err != nil {
		return nil, 0, err
	}
	p, err := strconv.Atoi(port)
	return net.ParseIP(host).To4(), p, err
}

func (f *fabric[P, A]) WriteTo(b []byte, addr string) (time.Time, error) {
	return time.Now(), f.WritePacket(b, addr)
}

func (f *fabric[P, A]) WriteToAddress(b []byte, to A) (time.Time, error) {
	return f.WriteTo(b, address(to).Addr)
}

func (f *fabric[P, A]) PacketCh() <-chan *P { return f.packets }

func (f *fabric[P, A]) StreamCh() <-chan net.Conn { return f.streams }

func (f *fabric[P, A]) DialTimeout(addr string, timeout time.Duration) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	return f.DialStream(ctx, addr)
}

func (f *fabric[P, A]) DialAddressTimeout(to A, timeout time.Duration) (net.Conn, error) {
	return f.DialTimeout(address(to).Addr, timeout)
}

func (f *fabric[P, A]) Shutdown() error {
	f.ending.Do(func() { close(f.ended) })
	err := f.Close()
	f.running.Wait()
	return err
}

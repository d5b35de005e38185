package memberlist

import (
	"context"
	"net"
	"slices"
	"sync"
	"time"
)

// sockets gives a Transport the methods that package interop needs.
type sockets struct {
	NodeAwareTransport
	addr    string // that the node announces
	timeout time.Duration
	metrics meter
	nameAt  func(addr string) string

	writes    chan struct{} // has a token for each pending write
	writeTime time.Duration
	spare     spareDials

	mu    sync.Mutex
	given []*Address     // by the callers of pending calls
	late  map[string]int // the number of writes in the background, by address

	close  sync.Once
	closed chan struct{}
	err    error
}

func (s *sockets) Addr() string { return s.addr }

// Datagrams reports whether the Transport is a NetTransport. Another one may send
// its packets through a proxy of its streams, and may wait when it does.
func (s *sockets) Datagrams() bool {
	_, ok := s.NodeAwareTransport.(*NetTransport)
	return ok
}

// address returns an address with the name of the node there, if it is known.
func (s *sockets) address(to string) Address {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, a := range slices.Backward(s.given) {
		if a.Addr == to && a.Name != "" {
			return *a
		}
	}
	return Address{to, s.nameAt(to)}
}

// use notes the name of an address until end is called.
func (s *sockets) use(a Address) (end func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.given = append(s.given, &a)
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.given = slices.DeleteFunc(s.given, func(other *Address) bool { return other == &a })
	}
}

func (s *sockets) ReadPacket(p []byte) (n int, from string, err error) {
	packet, from, err := s.NextPacket()
	return copy(p, packet), from, err
}

func (s *sockets) NextPacket() (p []byte, from string, err error) {
	select {
	case packet := <-s.PacketCh():
		if packet == nil {
			return nil, "", net.ErrClosed
		}
		s.metrics.count(len(packet.Buf), "udp", "received")
		return packet.Buf, orUnknown(packet.From).String(), nil
	case <-s.closed:
		return nil, "", net.ErrClosed
	}
}

// orUnknown returns addr, or a placeholder if the transport has given none.
func orUnknown(addr net.Addr) net.Addr {
	if addr == nil {
		return &MockAddress{addr: "unknown"}
	}
	return addr
}

// maxWrites is the maximum number of pending writes. Further ones wait.
const maxWrites = 256

// WritePacket sends p, which the caller does not use again. A write that takes
// longer than writeTime goes on in the background. The node has one writer, so a
// transport that dials a vanished host would otherwise delay all acks and probes.
func (s *sockets) WritePacket(p []byte, to string) error {
	s.metrics.count(len(p), "udp", "sent")
	a := s.address(to)
	if s.Datagrams() {
		_, err := s.WriteToAddress(p, a)
		return err
	}
	select {
	case s.writes <- struct{}{}:
	case <-s.closed:
		return net.ErrClosed
	}
	written := make(chan error, 1)
	go func() {
		_, err := s.WriteToAddress(p, a)
		<-s.writes
		written <- err
	}()
	timer := time.NewTimer(s.writeTime)
	defer timer.Stop()
	select {
	case err := <-written:
		return err
	case <-timer.C:
		s.countLate(to, 1)
		go func() {
			<-written
			s.countLate(to, -1)
		}()
		return nil
	}
}

func (s *sockets) countLate(to string, change int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.late[to] += change; s.late[to] == 0 {
		delete(s.late, to)
	}
}

// blocked reports whether a write to an address goes on in the background.
func (s *sockets) blocked(to string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.late[to] > 0
}

func (s *sockets) DialStream(ctx context.Context, to string) (net.Conn, error) {
	timeout := s.timeout
	if end, ok := ctx.Deadline(); ok {
		timeout = min(timeout, time.Until(end))
	}
	return s.dial(ctx, to, timeout, func(time.Duration) {})
}

// dial opens a stream, and calls ended when the Transport has returned.
func (s *sockets) dial(ctx context.Context, to string, timeout time.Duration, ended func(took time.Duration)) (net.Conn, error) {
	// A Transport cannot cancel a dial, and Shutdown must not wait for one.
	opened, failed, a := make(chan net.Conn), make(chan error, 1), s.address(to)
	go func() {
		began := time.Now()
		conn, err := s.DialAddressTimeout(a, timeout)
		took := time.Since(began)
		if ended(took); err != nil {
			failed <- err
			return
		}
		s.spare.note(to, took)
		select {
		case opened <- conn:
		case <-ctx.Done():
			_ = conn.Close()
		}
	}()
	select {
	case conn := <-opened:
		s.metrics.count(1, "tcp", "connect")
		return &countedConn{conn, s.metrics}, nil
	case err := <-failed:
		return nil, err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func (s *sockets) AcceptStream() (net.Conn, error) {
	select {
	case conn, ok := <-s.StreamCh():
		if !ok {
			return nil, net.ErrClosed
		}
		s.metrics.count(1, "tcp", "accept")
		return &countedConn{conn, s.metrics}, nil
	case <-s.closed:
		return nil, net.ErrClosed
	}
}

func (s *sockets) Close() error {
	s.close.Do(func() {
		defer close(s.closed)
		go s.drain(s.PacketCh(), s.StreamCh())
		s.err = s.Shutdown()
	})
	return s.err
}

// drain drops packets and streams until the transport has ended. Its Shutdown may
// wait for goroutines that send to its channels.
func (s *sockets) drain(packets <-chan *Packet, streams <-chan net.Conn) {
	for {
		select {
		case p := <-packets:
			if p == nil {
				packets = nil
			}
		case conn := <-streams:
			if conn == nil {
				streams = nil
			} else {
				_ = conn.Close()
			}
		case <-s.closed:
			return
		}
	}
}

// countedConn counts the bytes that are sent.
type countedConn struct {
	net.Conn
	metrics meter
}

func (c *countedConn) RemoteAddr() net.Addr { return orUnknown(c.Conn.RemoteAddr()) }

func (c *countedConn) Write(p []byte) (int, error) {
	c.metrics.count(len(p), "tcp", "sent")
	return c.Conn.Write(p)
}

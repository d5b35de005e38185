package memberlist

import (
	"context"
	"net"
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

	mu     sync.Mutex
	joined map[string]string // the names of addresses to join

	close  sync.Once
	closed chan struct{}
	err    error
}

func (s *sockets) Addr() string { return s.addr }

// address returns an address with the name of the node there, if it is known.
func (s *sockets) address(to string) Address {
	s.mu.Lock()
	name := s.joined[to]
	s.mu.Unlock()
	if name == "" {
		name = s.nameAt(to)
	}
	return Address{to, name}
}

// join notes the name of an address until end is called.
func (s *sockets) join(a Address) (end func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.joined[a.Addr] = a.Name
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		delete(s.joined, a.Addr)
	}
}

func (s *sockets) ReadPacket(p []byte) (n int, from string, err error) {
	select {
	case packet, ok := <-s.PacketCh():
		if !ok {
			return 0, "", net.ErrClosed
		}
		s.metrics.count(len(packet.Buf), "udp", "received")
		return copy(p, packet.Buf), packet.From.String(), nil
	case <-s.closed:
		return 0, "", net.ErrClosed
	}
}

func (s *sockets) WritePacket(p []byte, to string) error {
	s.metrics.count(len(p), "udp", "sent")
	_, err := s.WriteToAddress(p, s.address(to))
	return err
}

func (s *sockets) DialStream(ctx context.Context, to string) (net.Conn, error) {
	timeout := s.timeout
	if end, ok := ctx.Deadline(); ok {
		timeout = min(timeout, time.Until(end))
	}
	conn, err := s.DialAddressTimeout(s.address(to), timeout)
	if err != nil {
		return nil, err
	}
	s.metrics.count(1, "tcp", "connect")
	return &countedConn{conn, s.metrics}, nil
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
		close(s.closed)
		s.err = s.Shutdown()
	})
	return s.err
}

// countedConn counts the bytes that are sent.
type countedConn struct {
	net.Conn
	metrics meter
}

func (c *countedConn) Write(p []byte) (int, error) {
	c.metrics.count(len(p), "tcp", "sent")
	return c.Conn.Write(p)
}

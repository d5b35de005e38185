package scenario

import (
	"bytes"
	"io"
	"net"
	"os"
	"slices"
	"time"
)

// stream is one end of a stream. Data and the end of the stream wait at the
// reader while the link is cut, as if TCP repeated them afterwards. A host that
// vanishes meanwhile repeats no data.
type stream struct {
	net.Conn
	socket *socket
	peer   *host
	woken  chan struct{} // has a token after a change of closed or readBy
	boot   int           // of the peer, when the stream was opened

	held    []byte // belongs to the reader, as does stalled
	stalled bool   // the data in hand waits for the link

	closed bool // guarded by net.mu, as is readBy
	readBy time.Time
}

func (s *socket) newStream(c net.Conn, err error) (net.Conn, error) {
	if err != nil {
		return nil, err
	}
	n := s.net
	n.mu.Lock()
	defer n.mu.Unlock()
	n.open++
	end := &stream{Conn: c, socket: s, peer: n.hosts[c.RemoteAddr().String()], woken: make(chan struct{}, 1)}
	if end.peer != nil {
		end.boot = end.peer.boot
	}
	s.streams = append(s.streams, end)
	return end, nil
}

func (c *stream) Read(p []byte) (n int, err error) {
	if len(c.held) > 0 {
		if err := c.awaitLink(); err != nil {
			return 0, err
		}
		n = copy(p, c.held)
		c.held = c.held[n:]
		return n, nil
	}
	n, err = c.Conn.Read(p)
	if err := c.awaitLink(); err != nil {
		c.held = bytes.Clone(p[:n])
		return 0, err
	}
	return n, err
}

// awaitLink waits until data can pass from the peer, or reading has to end.
func (c *stream) awaitLink() error {
	for n := c.socket.net; ; {
		n.mu.Lock()
		isCut := n.between(c.peer, c.socket.host).noStreams
		lost := c.stalled && c.peer != nil && c.peer.boot != c.boot
		closed, readBy, changed := c.closed || c.socket.closed, c.readBy, n.changed
		n.mu.Unlock()
		var timeout <-chan time.Time
		switch c.stalled = isCut || lost; {
		case !isCut && lost:
			return io.EOF
		case !isCut:
			return nil
		case closed:
			return &net.OpError{Op: "read", Err: net.ErrClosed}
		case readBy.IsZero():
		case time.Until(readBy) <= 0:
			return &net.OpError{Op: "read", Err: os.ErrDeadlineExceeded}
		default:
			timeout = time.After(time.Until(readBy))
		}
		select {
		case <-changed:
		case <-c.woken:
		case <-timeout:
		}
	}
}

func (c *stream) Write(p []byte) (int, error) {
	written, err := c.Conn.Write(p)
	n := c.socket.net
	n.mu.Lock()
	defer n.mu.Unlock()
	n.sent++
	if err != nil && !os.IsTimeout(err) && !c.closed && n.between(c.peer, c.socket.host).noStreams {
		return len(p), nil // the peer's reset does not arrive
	}
	return written, err
}

// Unwrap saves the node a slow search by reflection.
func (c *stream) Unwrap() any       { return c.Conn }
func (c *stream) CloseWrite() error { return c.Conn.(interface{ CloseWrite() error }).CloseWrite() }

func (c *stream) Close() error {
	c.wake(func() {
		if s := c.socket; !c.closed {
			c.closed = true
			s.net.open--
			s.streams = slices.DeleteFunc(s.streams, func(other *stream) bool { return other == c })
		}
	})
	return c.Conn.Close()
}

func (c *stream) SetDeadline(t time.Time) error {
	c.wake(func() { c.readBy = t })
	return c.Conn.SetDeadline(t)
}

func (c *stream) SetReadDeadline(t time.Time) error {
	c.wake(func() { c.readBy = t })
	return c.Conn.SetReadDeadline(t)
}

// wake applies a change, and lets a waiting reader check again.
func (c *stream) wake(apply func()) {
	c.socket.net.mu.Lock()
	defer c.socket.net.mu.Unlock()
	apply()
	select {
	case c.woken <- struct{}{}:
	default:
	}
}

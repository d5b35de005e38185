package quic

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http/httptrace"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	quicgo "github.com/quic-go/quic-go"
)

// DialStream opens a stream to an "ip:port", and returns when the peer has taken
// it. The error wraps syscall.ECONNREFUSED if the host reports a closed UDP port,
// or refuses TCP just after it has closed a stream of [Config.TCPStreams]. Over
// TCP, only the first Read shows that the peer has rejected this side.
//
// Streams also have the methods PeerIdentity() string, Expires() time.Time and
// CloseWrite() error.
func (t *Transport) DialStream(ctx context.Context, to string) (net.Conn, error) {
	if t.closed() {
		return nil, errClosed
	}
	addr, err := t.target(to)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, t.config.Timeout)
	defer cancel()
	began := time.Now()
	var s net.Conn
	if t.tcp != nil {
		s, err = t.dialEither(ctx, addr)
	} else {
		t.presumeAccepted(ctx, addr)
		s, err = t.dialQUIC(ctx, addr)
	}
	switch {
	case err == nil:
		return t.noted(s), nil
	case t.closed():
		return nil, errClosed
	case ctx.Err() != nil, isTimeout(err): // the dial may be older than ctx
		return nil, fmt.Errorf("swim: no response from %s: %w; %s", addr, cmp.Or(ctx.Err(), err), t.socket.advice(addr, began))
	}
	return nil, fmt.Errorf("swim: dial %s: %w", addr, err)
}

// dialQUIC opens a QUIC stream.
func (t *Transport) dialQUIC(ctx context.Context, addr netip.AddrPort) (net.Conn, error) {
	// A connection may turn out to be that of an earlier process, or one that the
	// peer has ended.
	const attempts = 3
	for attempt := 1; ; attempt++ {
		c, err := t.connTo(ctx, addr)
		if err != nil {
			return nil, err
		}
		s, err := c.openStream(ctx)
		if err == nil {
			return s, nil
		}
		if !c.hasEnded() && c.replaced.Err() == nil || attempt == attempts {
			return nil, err
		}
	}
}

// noted tells transport.TrackIdentities of a stream, and returns it.
func (t *Transport) noted(s net.Conn) net.Conn {
	t.noteStream(s.RemoteAddr().String(), s.(interface{ PeerIdentity() string }).PeerIdentity())
	return s
}

// presumeAccepted tells a node that the host has accepted the stream, in the way
// of a net.Dialer, unless the last dial has failed. The node then gives a silent
// peer the time of a paused process. Nothing tells one from a vanished host here,
// and a late verdict is better than a false one.
func (t *Transport) presumeAccepted(ctx context.Context, addr netip.AddrPort) {
	t.mu.Lock()
	f, failed := t.failures[addr]
	t.mu.Unlock()
	if failed && time.Since(f.at) < t.config.Timeout {
		return
	}
	if trace := httptrace.ContextClientTrace(ctx); trace != nil && trace.ConnectDone != nil {
		trace.ConnectDone("udp", addr.String(), nil)
	}
}

// connTo returns a connection to an address, and dials it if there is none or the
// peer is silent on it.
func (t *Transport) connTo(ctx context.Context, addr netip.AddrPort) (*conn, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	began, maxAge := time.Now(), t.config.retryTime()
	var stillRefused <-chan time.Time
	for err := errReplaced; ctx.Err() == nil && !t.closed(); {
		c := t.current(addr)
		if c != nil {
			if c.silence(time.Now()); !c.stalled {
				return c, nil
			}
		}
		if err != nil && err != errReplaced {
			return nil, err
		}
		if stillRefused == nil && time.Since(t.lastRefusal(addr)) < refusalHolds {
			// A new process gets a packet of the dial in that time.
			maxAge, stillRefused = maxAge/4, time.After(maxAge/2)
		}
		d := t.dial(addr, maxAge)
		t.mu.Unlock()
		select {
		case <-d.done:
			if err = d.err; err == errRefused && d.began.Before(began) { // it may have been before a restart
				err = errReplaced
			}
		case <-stillRefused:
			if err = errRefused; t.Connecting(addr.String()) {
				err = errReplaced
			}
		case <-ctx.Done():
		}
		t.mu.Lock()
		if err == nil && t.current(addr) == nil { // the peer must not cause a loop of handshakes
			return nil, errHungUp
		}
	}
	return nil, errSilent
}

// AcceptStream waits for the next stream of a peer. After an error that does not
// wrap [net.ErrClosed], it can be called again.
func (t *Transport) AcceptStream() (net.Conn, error) {
	if t.closed() {
		return nil, errClosed
	}
	var overTCP <-chan opened
	if t.tcp != nil {
		overTCP = t.tcp.incoming
	}
	select {
	case s := <-t.backlog:
		return t.noted(s), nil
	case o := <-overTCP:
		if o.err != nil {
			return nil, o.err
		}
		return t.noted(o.stream), nil
	case <-t.closing.Done():
		return nil, errClosed
	}
}

// opening is the first byte in each direction. QUIC tells the peer of a stream
// only with its first data.
var opening = []byte{0}

func (c *conn) openStream(ctx context.Context) (*stream, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(c.replaced, cancel)()
	t := c.transport
	t.mu.Lock()
	c.pingUntilDone(ctx) // a dead peer frees no place for a stream
	t.mu.Unlock()
	q, err := c.quic.OpenStreamSync(ctx)
	if err != nil {
		return nil, c.explain(err)
	}
	t.mu.Lock()
	s := c.newStream(q)
	if c.port != portAbsent {
		s.renewal = time.Now().Add(retestAfter)
	}
	t.mu.Unlock()
	stop := context.AfterFunc(ctx, func() { _ = s.Close() })
	if _, err = s.Write(opening); err == nil {
		_, err = s.Read(nil)
	}
	if !stop() {
		err = ctx.Err()
	}
	if err != nil {
		_ = s.Close()
		return nil, err
	}
	return s, nil
}

// acceptStreams moves the streams of the peer to the backlog, or resets them.
func (c *conn) acceptStreams() {
	t := c.transport
	for {
		q, err := c.quic.AcceptStream(context.Background())
		if err != nil {
			return
		}
		t.mu.Lock()
		if t.closed() || len(t.backlog) == cap(t.backlog) || q.TryWriteAll(opening) != nil {
			t.stats.Refused++
			q.CancelRead(codeFull)
			q.CancelWrite(codeFull)
		} else {
			t.backlog <- c.newStream(q)
		}
		t.mu.Unlock()
	}
}

// newStream registers a stream. The caller holds Transport.mu.
func (c *conn) newStream(q *quicgo.Stream) *stream {
	s := &stream{conn: c, quic: q}
	c.streams[s] = struct{}{}
	c.use()
	c.schedule(c.used)
	return s
}

func (c *conn) hasEnded() bool {
	c.transport.mu.Lock()
	defer c.transport.mu.Unlock()
	return c.err != nil
}

// explain returns the error of a call on the connection or one of its streams.
// If the connection has ended, that is its first reason, and no later call gets
// the connection.
func (c *conn) explain(err error) error {
	if !errors.Is(err, net.ErrClosed) {
		return explain(err)
	}
	c.transport.mu.Lock()
	defer c.transport.mu.Unlock()
	c.end(explain(err))
	return c.err
}

// stream is a QUIC stream as a net.Conn.
type stream struct {
	conn    *conn
	quic    *quicgo.Stream
	closed  atomic.Bool
	renewal time.Time // zero unless the stream stands in for one over TCP

	reading sync.Mutex
	opened  bool // the peer's opening has been read

	// quic-go forbids a Close during a Write, so CloseWrite ends the Write with
	// a deadline, and waits for it.
	writing   sync.Mutex
	deadlines sync.Mutex // keeps other calls from replacing that deadline
	finished  atomic.Bool
}

func (s *stream) Read(p []byte) (n int, err error) {
	s.reading.Lock()
	defer s.reading.Unlock()
	if s.closed.Load() {
		return 0, net.ErrClosed
	}
	if !s.opened {
		if _, err := io.ReadFull(s.quic, make([]byte, len(opening))); err != nil {
			return 0, s.explain(err, &s.closed)
		}
		s.opened = true
	}
	if len(p) > 0 {
		n, err = s.quic.Read(p)
	}
	return n, s.explain(err, &s.closed)
}

func (s *stream) Write(p []byte) (int, error) {
	s.writing.Lock()
	defer s.writing.Unlock()
	if s.finished.Load() {
		return 0, net.ErrClosed
	}
	t := s.conn.transport
	t.mu.Lock()
	s.conn.expect(time.Now())
	t.mu.Unlock()
	n, err := s.quic.Write(p)
	return n, s.explain(err, &s.finished)
}

// explain returns the error of a Read or Write in a direction that this side may
// have closed.
func (s *stream) explain(err error, closed *atomic.Bool) error {
	switch {
	case err == nil, err == io.EOF:
		return err
	case closed.Load():
		return net.ErrClosed
	}
	return s.conn.explain(err)
}

// CloseWrite ends the direction to the peer, which reads io.EOF after all data.
func (s *stream) CloseWrite() error {
	s.deadlines.Lock()
	s.finished.Store(true)
	_ = s.quic.SetWriteDeadline(time.Unix(1, 0))
	s.deadlines.Unlock()
	s.writing.Lock()
	defer s.writing.Unlock()
	_ = s.quic.Close() // fails only if the peer reads no more
	return nil
}

// Close does not wait for the peer. Data that was written is still delivered.
func (s *stream) Close() error {
	if s.closed.Swap(true) {
		return nil
	}
	_ = s.CloseWrite()
	s.quic.CancelRead(codeClosed)
	c := s.conn
	c.transport.mu.Lock()
	defer c.transport.mu.Unlock()
	delete(c.streams, s)
	c.use()
	c.schedule(c.used)
	c.wakeWriter()
	return nil
}

func (s *stream) SetDeadline(t time.Time) error {
	return errors.Join(s.SetReadDeadline(t), s.SetWriteDeadline(t))
}

func (s *stream) SetReadDeadline(t time.Time) error { return s.quic.SetReadDeadline(t) }

func (s *stream) SetWriteDeadline(t time.Time) error {
	s.deadlines.Lock()
	defer s.deadlines.Unlock()
	if s.finished.Load() {
		return nil
	}
	return s.quic.SetWriteDeadline(t)
}

func (s *stream) LocalAddr() net.Addr  { return s.conn.quic.LocalAddr() }
func (s *stream) RemoteAddr() net.Addr { return net.UDPAddrFromAddrPort(s.conn.addr) }

// PeerIdentity returns the result of Config.Identity for the peer.
func (s *stream) PeerIdentity() string { return s.conn.identity }

// Expires returns the time at which the connection of the stream ends. It is
// earlier if TCP has failed, so that a node soon moves its watch back there.
func (s *stream) Expires() time.Time {
	if !s.renewal.IsZero() && s.renewal.Before(s.conn.expires) {
		return s.renewal
	}
	return s.conn.expires
}

package port

import (
	"context"
	"errors"
	"fmt"
	"math"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/swim-go/swim/internal/layer/unwrap"
)

// The node uses the streams of a Transport only through a conn, because a
// net.Conn promises little: its type need not be comparable, its peer may be
// unknown, and its Close may wait for a peer that has vanished.

const (
	// maxClosing is the maximum number of streams of one direction that wait in
	// Close. No further streams are opened meanwhile.
	maxClosing = 1024
	// closeTime is the maximum time that Node.Close waits for these streams.
	closeTime = time.Second
)

// errClosing is a shortage of this node, and says nothing about a peer.
var errClosing = fmt.Errorf("swim: %d streams of the Transport wait in Close: %w", maxClosing, syscall.EMFILE)

// closers counts the goroutines that close the streams of one direction.
type closers struct {
	running atomic.Int64
	idle    chan struct{} // receives when none is left
}

func newClosers() *closers { return &closers{idle: make(chan struct{}, 1)} }

func (c *closers) full() bool { return c.running.Load() >= maxClosing }

func (c *closers) done() {
	if c.running.Add(-1) == 0 {
		select {
		case c.idle <- struct{}{}:
		default:
		}
	}
}

// wait returns when none is left, or when ctx ends.
func (c *closers) wait(ctx context.Context) {
	for c.running.Load() > 0 && ctx.Err() == nil {
		select {
		case <-c.idle:
		case <-ctx.Done():
		}
	}
}

// conn is a stream of the Transport whose Close returns at once.
type conn struct {
	net.Conn
	closers *closers
	closed  atomic.Bool
	// works reports that Close has work that the caller has to wait for: the
	// transport of a guest calls the user there.
	works bool

	// The results of traceStream.
	origin net.Conn // a stream in a field of Conn that knows the peer, or nil
	name   string   // of the peer in an identity cache, if traced is set
	traced bool

	mu               sync.Mutex // orders deadlines, so that none undoes the deadline of Close
	reading, writing atomic.Int32
}

// dialStream opens a stream.
func (p *Port) dialStream(ctx context.Context, to string) (*conn, error) {
	if p.closingOut.full() {
		return nil, errClosing
	}
	stream, err := p.layers.Streams.DialStream(ctx, to)
	if err != nil {
		return nil, err
	}
	return p.traceStream(&conn{Conn: stream, closers: p.closingOut, works: p.layers.Guest != nil}), nil
}

// acceptStream waits for the next stream of a peer.
func (p *Port) acceptStream() (*conn, error) {
	if p.closingIn.full() {
		return nil, errClosing
	}
	stream, err := p.layers.Streams.AcceptStream()
	if err != nil {
		return nil, err
	}
	return p.traceStream(&conn{Conn: stream, closers: p.closingIn}), nil
}

// AwaitClosers waits until all streams are closed, or for closeTime. The other
// goroutines of the node have ended.
func (p *Port) AwaitClosers() {
	ctx, cancel := context.WithTimeout(context.Background(), closeTime)
	defer cancel()
	p.closingIn.wait(ctx)
	p.closingOut.wait(ctx)
}

// Close ends all calls, and closes the stream in the background.
func (c *conn) Close() error {
	c.closers.running.Add(1) // before a concurrent call can return
	if c.closed.Swap(true) {
		c.closers.done()
		return nil
	}
	if c.works {
		c.finish()
	} else {
		go c.finish()
	}
	return nil
}

func (c *conn) finish() {
	defer c.closers.done()
	c.interrupt()
	_ = c.Conn.Close()
}

// interrupt ends the calls that are blocked. It sets no other deadline, since
// Close may have to flush data or to wait for a response.
func (c *conn) interrupt() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.reading.Load() > 0 {
		_ = c.Conn.SetReadDeadline(longAgo)
	}
	if c.writing.Load() > 0 {
		_ = c.Conn.SetWriteDeadline(longAgo)
	}
}

// longAgo is a deadline that ends a blocked call.
var longAgo = time.Unix(1, 0)

func (c *conn) Read(p []byte) (int, error)  { return c.move(&c.reading, net.Conn.Read, p) }
func (c *conn) Write(p []byte) (int, error) { return c.move(&c.writing, net.Conn.Write, p) }

// move counts a call before it looks at closed: then either the call sees a
// Close, or Close sees the call.
func (c *conn) move(calls *atomic.Int32, call func(net.Conn, []byte) (int, error), p []byte) (int, error) {
	calls.Add(1)
	defer calls.Add(-1)
	if c.closed.Load() {
		return 0, net.ErrClosed
	}
	n, err := call(c.Conn, p)
	if err != nil && c.closed.Load() && errors.Is(err, os.ErrDeadlineExceeded) {
		err = net.ErrClosed
	}
	return n, err
}

func (c *conn) SetDeadline(t time.Time) error      { return c.set(net.Conn.SetDeadline, t) }
func (c *conn) SetReadDeadline(t time.Time) error  { return c.set(net.Conn.SetReadDeadline, t) }
func (c *conn) SetWriteDeadline(t time.Time) error { return c.set(net.Conn.SetWriteDeadline, t) }

func (c *conn) set(deadline func(net.Conn, time.Time) error, t time.Time) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed.Load() {
		return net.ErrClosed
	}
	return deadline(c.Conn, t)
}

// RemoteAddr is never nil.
func (c *conn) RemoteAddr() net.Addr {
	if addr := c.Conn.RemoteAddr(); addr != nil {
		return addr
	}
	return &net.UnixAddr{Name: "unknown"}
}

// The optional methods of a stream. A stream may know their results only after
// its first Read, so they are looked up when they are needed.
type (
	peerIdentifier interface{ PeerIdentity() string }
	expirer        interface{ Expires() time.Time }
	halfCloser     interface{ CloseWrite() error }
	keepAliver     interface {
		SetKeepAliveConfig(net.KeepAliveConfig) error
	}
)

// fact returns an optional method that a stream inherits from the streams in
// it.
func fact[T any](c *conn) (T, bool) {
	if t, ok := unwrap.Find[T](c.Conn); ok {
		return t, true
	}
	return unwrap.Find[T](c.origin)
}

// expiry returns the time by which the peer has to be verified again, or the
// zero time.
func (c *conn) expiry() time.Time {
	if e, ok := fact[expirer](c); ok {
		return e.Expires()
	}
	return time.Time{}
}

// life returns the time from now until the expiry.
func (c *conn) life() time.Duration {
	if end := c.expiry(); !end.IsZero() {
		return time.Until(end)
	}
	return math.MaxInt64
}

func (c *conn) setKeepAlive(config net.KeepAliveConfig) {
	if k, ok := fact[keepAliver](c); ok {
		_ = k.SetKeepAliveConfig(config)
	}
}

// closeWrite tells the peer that no more data follows, if the stream can. The
// method of a wrapped stream would overtake data in the wrapper.
func (c *conn) closeWrite() {
	if h, ok := c.Conn.(halfCloser); ok {
		_ = h.CloseWrite()
	}
}

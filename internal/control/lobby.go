package control

import (
	"bytes"
	"io"
	"net"
	"net/http"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// The limits of each listener on connections.
const (
	// maxWaiting is the maximum number of connections without a request under
	// way. Each has at least graceTime to send one.
	maxWaiting = 256
	graceTime  = 50 * time.Millisecond
	// maxHeaderBytes is the maximum size of a header with its URL, which may
	// name a thousand queries. maxHeadersBytes is the budget for all headers.
	maxHeaderBytes  = 96 << 10
	maxHeadersBytes = 4 << 20
	// bufferBytes is the size of the kernel's buffers for TCP. They would grow
	// to megabytes, which count as memory of a container.
	bufferBytes = 32 << 10
)

var (
	errLobbyFull   = Busy("%d connections have no request, which is the limit, so the oldest is closed; close unused connections", maxWaiting)
	errHeadersFull = Busy("long headers have reached their limit of %d MiB; retry, or send fewer cookies", maxHeadersBytes>>20)
	errLongHeader  = Errorf(http.StatusRequestHeaderFieldsTooLarge,
		"the header has more than the limit of %d KiB; send fewer cookies, or a shorter URL", maxHeaderBytes>>10)
)

// lobby is a Listener that limits the connections without a request. It closes
// the oldest one, and never the newest, which may bring a health check.
type lobby struct {
	net.Listener
	refused func(limit error)
	headers budget

	mu      sync.Mutex
	waiting []*conn // the oldest first
}

func newLobby(l net.Listener, refused func(error)) *lobby {
	return &lobby{Listener: l, refused: refused, headers: budget{limit: maxHeadersBytes}}
}

func (l *lobby) Accept() (net.Conn, error) {
	for oldest, grace := l.excess(); oldest != nil || grace > 0; oldest, grace = l.excess() {
		if time.Sleep(grace); oldest == nil {
			continue
		}
		// After a response, a client expects a close and no other response.
		if l.refused(errLobbyFull); !oldest.used.Load() && !oldest.hasRequest.Load() {
			oldest.refuse(errLobbyFull)
		}
		_ = oldest.Close()
	}
	accepted, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	if tcp, ok := accepted.(*net.TCPConn); ok {
		_, _ = tcp.SetReadBuffer(bufferBytes), tcp.SetWriteBuffer(bufferBytes)
	}
	c := &conn{Conn: accepted, lobby: l, header: share{of: &l.headers}}
	l.add(c)
	return c, nil
}

// excess removes the oldest connection if there are too many, or returns the
// time that it has left.
func (l *lobby) excess() (oldest *conn, grace time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.waiting) <= maxWaiting {
		return nil, 0
	}
	oldest = l.waiting[0]
	if grace = graceTime - time.Since(oldest.since); grace > 0 {
		return nil, grace
	}
	l.waiting = slices.Delete(l.waiting, 0, 1)
	return oldest, 0
}

func (l *lobby) add(c *conn) {
	l.mu.Lock()
	defer l.mu.Unlock()
	c.since, l.waiting = time.Now(), append(l.waiting, c)
}

// remove reports whether c was still in the lobby.
func (l *lobby) remove(c *conn) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	i := slices.Index(l.waiting, c)
	if i >= 0 {
		l.waiting = slices.Delete(l.waiting, i, i+1)
	}
	return i >= 0
}

// conn is a connection that limits its headers while they arrive.
type conn struct {
	net.Conn
	lobby      *lobby
	since      time.Time   // in the lobby, whose mu guards it
	used       atomic.Bool // it has had a response
	hasRequest atomic.Bool // its header has ended, and its response has not
	refusal    sync.Once

	// Package http never reads, or reports a state, concurrently.
	header      share
	headerBytes int
}

func (c *conn) changed(state http.ConnState) {
	switch state {
	case http.StateIdle:
		c.header.release()
		c.headerBytes = 0
		c.used.Store(true)
		c.hasRequest.Store(false)
	case http.StateClosed:
		c.lobby.remove(c)
		c.header.release()
	}
}

func (c *conn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if n == len(p) {
		// A client that keeps sending would otherwise take whole time slices,
		// and hundreds of those delay a health check by seconds.
		runtime.Gosched()
	}
	if n == 0 || c.hasRequest.Load() {
		return n, err
	}
	limit := errHeadersFull
	if c.headerBytes += n; c.headerBytes > maxHeaderBytes {
		limit = errLongHeader
	} else if c.header.grow(n + entryBytes*bytes.Count(p[:n], []byte("\n"))) {
		return n, err
	}
	c.lobby.refused(limit)
	c.refuse(limit)
	// A close with unread input is a reset, which can discard the response.
	_ = c.SetReadDeadline(time.Now().Add(graceTime))
	_, _ = io.Copy(io.Discard, c.Conn)
	_ = c.Close()
	return 0, io.EOF
}

// refuse responds to a request that package http has not read, unless the
// connection has been refused before.
func (c *conn) refuse(limit error) {
	c.refusal.Do(func() {
		body, _ := line(Failure{limit.Error()})
		var whole bytes.Buffer
		_ = (&http.Response{
			ProtoMajor: 1, ProtoMinor: 1, StatusCode: statusOf(limit), Close: true,
			Header: http.Header{"Content-Type": {"application/json"}},
			Body:   io.NopCloser(bytes.NewReader(body)), ContentLength: int64(len(body)),
		}).Write(&whole)
		_ = c.SetWriteDeadline(time.Now().Add(time.Second))
		_, _ = c.Write(whole.Bytes()) // the client has gone
	})
}

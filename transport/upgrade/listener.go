package upgrade

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"time"
)

const (
	// maxWaiting is the maximum number of connections that wait for Accept.
	// Further requests get the status 429. All members of a cluster of 1,000
	// may connect at once.
	maxWaiting = 1024
	// maxWait is the maximum time to write the response and to wait for
	// Accept. After it, the connection is closed.
	maxWait = 5 * time.Second

	// stopped tells the status 503 of a closed Listener from that of a proxy.
	// Dialers of other versions compare it.
	stopped = "swim: the node has stopped"

	switching = "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: " + protocol + "\r\n\r\n"
)

var errClosed = fmt.Errorf("swim: upgrade.Listener is closed: %w", net.ErrClosed)

// Listener is an [http.Handler] that takes over the connections of a [Dialer],
// and a [net.Listener] that returns them. [NewListener] returns one. Its
// methods can be called concurrently.
//
// The connections no longer belong to the server: its timeouts, Shutdown and
// Close do not end them. Their RemoteAddr is that of the socket. Headers such as
// X-Forwarded-For are ignored, because any client can set them. Behind a proxy,
// a listener for the PROXY protocol below the server restores the addresses.
//
// Middleware that wraps the [http.ResponseWriter] needs a method Unwrap or
// Hijack. [http.TimeoutHandler] has neither.
type Listener struct {
	addr    net.Addr
	conns   chan net.Conn // unbuffered, so that Close leaves none behind
	waiting chan struct{} // has one element for each request that is served
	closing context.Context
	end     context.CancelFunc
}

// NewListener returns a Listener for the server that listens at addr.
func NewListener(addr net.Addr) *Listener {
	l := &Listener{addr: addr, conns: make(chan net.Conn), waiting: make(chan struct{}, maxWaiting)}
	l.closing, l.end = context.WithCancel(context.Background())
	return l
}

// ServeHTTP passes the connection of a request to Accept. Other requests than
// those of a [Dialer] get the status 426, and all get 503 after Close.
func (l *Listener) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.Method != http.MethodGet || r.ProtoMajor != 1 || r.ProtoMinor < 1 || r.ContentLength != 0 || !upgrades(r.Header) {
		w.Header().Set("Connection", "Upgrade")
		w.Header().Set("Upgrade", protocol)
		http.Error(w, "swim: want GET over HTTP/1.1 with Connection: Upgrade and Upgrade: "+protocol, http.StatusUpgradeRequired)
		return
	}
	if l.closing.Err() != nil {
		http.Error(w, stopped, http.StatusServiceUnavailable)
		return
	}
	select {
	case l.waiting <- struct{}{}:
		defer func() { <-l.waiting }()
	default:
		http.Error(w, "swim: too many connections wait for the node", http.StatusTooManyRequests)
		return
	}
	conn, buffered, err := http.NewResponseController(w).Hijack()
	if err != nil {
		http.Error(w, "swim: cannot take over the connection: "+err.Error(), http.StatusInternalServerError)
		return
	}
	if !l.offer(withBuffered(conn, buffered.Reader)) {
		_ = conn.Close()
	}
}

// offer responds to the request, and reports whether Accept has taken the
// connection.
func (l *Listener) offer(conn net.Conn) bool {
	end := time.Now().Add(maxWait)
	_ = conn.SetDeadline(end)
	if _, err := io.WriteString(conn, switching); err != nil {
		return false
	}
	_ = conn.SetDeadline(time.Time{})
	ctx, cancel := context.WithDeadline(l.closing, end)
	defer cancel()
	select {
	case l.conns <- conn:
		return true
	case <-ctx.Done():
		return false
	}
}

// Accept waits for the next connection. It has no deadlines. All errors wrap
// [net.ErrClosed].
func (l *Listener) Accept() (net.Conn, error) {
	select {
	case conn := <-l.conns:
		return conn, nil
	case <-l.closing.Done():
		return nil, errClosed
	}
}

// Close ends Accept and closes the connections that wait for it. The server
// keeps running.
func (l *Listener) Close() error {
	l.end()
	return nil
}

// Addr returns the address that NewListener has got.
func (l *Listener) Addr() net.Addr { return l.addr }

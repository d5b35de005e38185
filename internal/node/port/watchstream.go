package port

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"sync"
	"time"

	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/net/sockerr"
	"github.com/swim-go/swim/internal/node/cause"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/watch"
	"github.com/swim-go/swim/wire"
)

// A watch is an idle stream whose end shows that a process has ended; see
// package watch. Such streams have a budget of their own.

const (
	// maxWatchers is the maximum number of members that watch this node. On
	// average there are three, and five times as many after many have joined.
	maxWatchers = 32
	// goodbye is the byte that a node sends before it closes a watch on
	// purpose.
	goodbye = 'b'
)

// keepAlive keeps the entry of an idle stream in firewalls and address
// translators. In large clouds they forget an entry after 350 seconds or more.
var keepAlive = net.KeepAliveConfig{Enable: true, Idle: 2 * time.Minute, Interval: 10 * time.Second, Count: 3}

// Watch is the stream to a member that this node watches.
type Watch struct {
	conn   *conn
	direct bool // both processes see the same socket; see socketEnds
}

// Close ends the watch.
func (w *Watch) Close() { _ = w.conn.Close() }

// Greet opens a stream for an action, and returns it if the process responds
// within the time limit.
func (p *Port) Greet(a watch.Action, self wire.Sender, limit time.Duration) (greeted *Watch, result watch.Result, epoch uint64) {
	ctx, cancel := context.WithTimeout(p.Context, limit)
	defer cancel()
	accepted := &acceptance{report: func() {}}
	conn, err := p.dialStream(accepted.trace(ctx, a.Addr), a.Addr)
	if err != nil {
		return nil, dialResult(ctx, err, accepted.noted.Load()), 0
	}
	conn.works = false // a watch is closed under the lock
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	epoch, ends, err := p.askGreeting(ctx, conn, a, self)
	if !stop() || err != nil {
		_ = conn.Close()
		return nil, greetResult(ctx, err), 0
	}
	conn.setKeepAlive(keepAlive)
	return &Watch{conn, ends != "" && ends == p.socketEnds(conn, true)}, watch.Greeted, epoch
}

// askGreeting says which process this node wants to watch, and returns the
// epoch of the process that responds, and the ends of the socket that it sees.
func (p *Port) askGreeting(ctx context.Context, conn *conn, a watch.Action, self wire.Sender) (epoch uint64, ends string, err error) {
	request := &wire.Message{Kind: protocol.Watch, Seq: max(a.ID, 1), Target: a.Name, Sender: self}
	*protocol.TargetEpoch(request) = a.Epoch
	if a.Kind == watch.Greet {
		*protocol.WatchPurpose(request) = protocol.GreetingOnly
	}
	message, err := p.encodeFrame(ctx, nil, request)
	if err == nil {
		err = p.writeFrame(conn, message)
	}
	if err != nil {
		return 0, "", err
	}
	frame, err := p.readFrame(ctx, conn)
	if err != nil {
		return 0, "", err
	}
	defer frame.free()
	if err := rejectionIn(frame.first()); err != nil {
		return 0, "", err
	}
	from := step.Path{Addr: a.Addr, Stream: true, Identity: p.identity(conn)}
	err = p.withMessage(ctx, frame, from, func(in *Inbound) error {
		if in.Msg.Kind != protocol.Watched || in.Msg.Sender.Name != a.Name || protocol.CheckMessage(&in.Msg) != nil || !from.Allows(a.Name) {
			return cause.ErrRejected
		}
		epoch, ends = in.Msg.Sender.Epoch, string(in.Msg.Payload)
		return nil
	})
	return epoch, ends, err
}

// dialResult returns the result of a stream that did not open. If the host has
// accepted it, a handshake has failed, such as that of TLS.
func dialResult(ctx context.Context, err error, accepted bool) watch.Result {
	switch {
	case cause.PortClosed(err):
		return watch.Refused
	case accepted && ctx.Err() != nil:
		return watch.Hung
	case accepted && isClosed(err):
		return watch.Dropped
	case ctx.Err() != nil, sockerr.Of(err) == sockerr.Unreachable:
		return watch.Silent
	}
	return watch.Unable
}

func greetResult(ctx context.Context, err error) watch.Result {
	switch {
	case cause.Of(err) == cause.ErrWatch: // perhaps by another process
		return watch.Dropped
	case errors.Is(err, cause.ErrRejected): // by a process, which lives
		return watch.Rejected
	case ctx.Err() != nil:
		return watch.Hung
	}
	return watch.Dropped
}

// Wait waits until the other side of a watch closes it, or it has to be
// renewed.
func (w *Watch) Wait() watch.End {
	conn := w.conn
	if end := conn.expiry(); !end.IsZero() {
		// Well before the other side ends it: after a goodbye, the member
		// would not be watched for a while.
		_ = conn.SetReadDeadline(end.Add(-time.Until(end) / 3))
	}
	var b [1]byte
	switch n, err := io.ReadFull(conn, b[:]); {
	case n == 1 && b[0] == goodbye:
		return watch.Goodbye
	case errors.Is(err, io.EOF) && w.direct: // crypto/tls reports that with or without its closing alert
		return watch.DirectFIN
	case errors.Is(err, io.EOF):
		return watch.FIN
	case errors.Is(err, os.ErrDeadlineExceeded):
		return watch.Expired
	}
	return watch.Reset
}

// hold keeps the stream of a watcher open until one of the two nodes ends, or
// the stream expires.
func (p *Port) hold(watcher string, conn *conn) {
	defer closeWith(p.Context, conn)()
	_ = conn.SetDeadline(conn.expiry())
	if p.watchers.enter(watcher, conn) {
		defer p.watchers.leave(watcher, conn)
		defer context.AfterFunc(p.watchers.dismissed, func() { endHold(conn) })()
		var b [1]byte
		_, _ = io.ReadFull(conn, b[:]) // the watcher sends nothing
	} else {
		p.Counters.WatchesFull.Add(1)
	}
	_ = conn.SetWriteDeadline(time.Now().Add(rejectTime))
	_, _ = conn.Write([]byte{goodbye})
}

// DismissWatcher closes the stream of a member that has gone. If its host has
// vanished, nothing else would. If it lives, a stream that ends without a
// goodbye would be the end of this node.
func (p *Port) DismissWatcher(name string) { p.watchers.dismiss(name) }

// DismissWatchers says goodbye to the present watchers. A node that is leaving
// dismisses later watchers too: the end of its process is no crash.
func (p *Port) DismissWatchers(leaving bool) {
	if leaving {
		p.watchers.dismissAll()
	} else {
		p.watchers.dismissPresent()
	}
}

// watchers has the streams of the members that watch this node.
type watchers struct {
	dismissed  context.Context // ends with dismissAll
	dismissAll context.CancelFunc

	mu     sync.Mutex
	byName map[string]*conn
}

func newWatchers() *watchers {
	w := new(watchers)
	w.dismissed, w.dismissAll = context.WithCancel(context.Background())
	return w
}

// enter adds a stream. It replaces an earlier stream of the same member, so
// that a host that repeats requests does not use up the budget.
func (w *watchers) enter(name string, c *conn) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	before := w.byName[name]
	if before == nil && len(w.byName) >= maxWatchers {
		return false
	}
	if before != nil {
		endHold(before)
	}
	if w.byName == nil {
		w.byName = make(map[string]*conn)
	}
	w.byName[name] = c
	return true
}

func (w *watchers) leave(name string, conn *conn) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.byName[name] == conn {
		delete(w.byName, name)
	}
}

func (w *watchers) dismiss(name string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if conn := w.byName[name]; conn != nil {
		endHold(conn)
	}
}

func (w *watchers) dismissPresent() {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, conn := range w.byName {
		endHold(conn)
	}
}

// endHold lets hold say goodbye and close a stream.
func endHold(conn *conn) { _ = conn.SetReadDeadline(longAgo) }

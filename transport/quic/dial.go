package quic

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"time"
)

var (
	// errReplaced ends a dial in favour of another dial or a connection.
	errReplaced = errors.New("swim: the dial was replaced")
	// errShed ends a dial or a connection to make room for another.
	errShed = fmt.Errorf("swim: closed to make room for another connection: %w", context.Canceled)
)

// dial is an attempt to connect to an address. Transport.mu guards it.
type dial struct {
	addr     netip.AddrPort
	began    time.Time // the earliest time of its first packet
	queue    queue
	answered bool // the peer has shown a valid certificate
	cancel   context.CancelCauseFunc
	done     chan struct{}
	err      error // set before done is closed
}

// failure records that a peer was not merely silent: its port was closed, or one
// side did not accept the other.
type failure struct {
	at      time.Time
	refused bool // its port was closed
	cheap   bool // the peer has begun no handshake
}

// dial returns the dial of an address, and begins one if needed. The caller holds
// t.mu.
//
// QUIC doubles the time between its attempts. An old dial would find a peer that
// has come back seconds late, so one without a response is replaced after maxAge.
func (t *Transport) dial(addr netip.AddrPort, maxAge time.Duration) *dial {
	old := t.dials[addr]
	if old != nil && (old.answered || time.Since(old.began) < maxAge) {
		return old
	}
	ctx, cancel := context.WithCancelCause(t.closing)
	d := &dial{addr: addr, began: later(time.Now(), t.lastRefusal(addr).Add(redialPause)), cancel: cancel, done: make(chan struct{})}
	if old != nil {
		d.queue, old.queue = old.queue, queue{}
		t.endDial(old, errReplaced)
	}
	if len(t.dials) >= maxDials {
		t.shedDial()
	}
	t.dials[addr] = d
	go t.runDial(ctx, d, time.Until(d.began))
	return d
}

// redial dials an address of which the connection is silent.
func (t *Transport) redial(addr netip.AddrPort) {
	if !t.closed() && !t.backsOff(addr) {
		t.dial(addr, t.config.retryTime())
	}
}

func (t *Transport) shedDial() {
	var oldest *dial
	for _, d := range t.dials {
		if oldest == nil || d.began.Before(oldest.began) {
			oldest = d
		}
	}
	t.stats.Shed++
	t.endDial(oldest, errShed)
}

// endDial gives a dial its result, unless it has one. The caller holds t.mu.
func (t *Transport) endDial(d *dial, err error) {
	if t.dials[d.addr] != d {
		return
	}
	delete(t.dials, d.addr)
	t.stats.Unsent += uint64(len(d.queue.packets))
	d.queue, d.err = queue{}, err
	d.cancel(err)
	close(d.done)
}

func (t *Transport) runDial(ctx context.Context, d *dial, pause time.Duration) {
	time.Sleep(pause)
	ctx, cancel := context.WithTimeout(ctx, t.config.Timeout)
	defer cancel()
	defer time.AfterFunc(leastPatience, func() { t.seekRefusal(d.addr) }).Stop()
	c, err := t.connect(ctx, d)
	err = explain(err)
	t.report(d.addr.String(), err)

	t.mu.Lock()
	defer t.mu.Unlock()
	if err == nil {
		if err = t.adopt(c); err != nil {
			go hangUp(c.quic, err)
		}
	}
	if err != nil && t.dials[d.addr] == d && !isTimeout(err) {
		t.noteFailure(d.addr, failure{at: time.Now(), cheap: err == errPeerFull && !d.answered})
		// Streams that wait on a silent connection have to learn of a rejection.
		if old := t.current(d.addr); old != nil && errors.Is(err, errUnverified) && old.silence(time.Now()) > 0 && old.stalled {
			old.giveWay()
		}
	}
	t.endDial(d, err)
}

// connect opens a connection and waits for the hello of the peer. In TLS 1.3 a
// client ends its handshake before the server has checked its certificate, so only
// the hello shows that packets will be read.
func (t *Transport) connect(ctx context.Context, d *dial) (*conn, error) {
	remote := net.UDPAddrFromAddrPort(d.addr)
	config, err := t.clientConfig(remote)
	if err != nil {
		return nil, err
	}
	verify := config.VerifyConnection
	config.VerifyConnection = func(s tls.ConnectionState) error {
		if verify != nil {
			if err := verify(s); err != nil {
				return err
			}
		}
		t.mu.Lock()
		defer t.mu.Unlock()
		d.answered = true
		return nil
	}
	q, err := t.endpoint.Dial(ctx, remote, config, t.settings)
	if err != nil {
		return nil, err
	}
	c, err := t.identify(q, d.addr)
	if err == nil {
		err = c.writeHello()
	}
	if err == nil {
		err = c.readHello(ctx)
	}
	if err != nil {
		hangUp(q, err)
	}
	return c, err
}

// noteFailure records a failure. The caller holds t.mu.
func (t *Transport) noteFailure(addr netip.AddrPort, f failure) {
	dropAny(t.failures, maxFailures)
	t.failures[addr] = f
}

// dropAny makes room for an entry in a table with a limit.
func dropAny[V any](table map[netip.AddrPort]V, limit int) {
	for addr := range table {
		if len(table) < limit {
			break
		}
		delete(table, addr)
	}
}

// backsOff reports whether packets must not cause another handshake yet. A dial
// that is refused costs its host nothing, and finds a restart at once.
func (t *Transport) backsOff(addr netip.AddrPort) bool {
	f, ok := t.failures[addr]
	return ok && !f.cheap && time.Since(f.at) < t.config.retryTime()
}

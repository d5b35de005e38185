package transport

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"time"
)

const (
	// maxNewcomers is the maximum number of incoming connections without a
	// preamble, including TLS handshakes, and of streams that wait to be
	// accepted. All members of a cluster of 1,000 may connect at once.
	maxNewcomers = 1024

	// maxAcceptPause is the maximum pause after an error of the system,
	// such as too many open files.
	maxAcceptPause = time.Second
)

// errBusy: an incoming connection exceeds a limit.
var errBusy = errors.New("swim: too many connections")

// AcceptStream waits for the next incoming stream. It has no deadlines, and its
// peer may not be a member. Streams that are not accepted within
// TCPConfig.Timeout are closed. Errors wrap [net.ErrClosed], except those of a
// TCPConfig.Listener that has failed for a second.
func (t *TCP) AcceptStream() (net.Conn, error) {
	if t.closed() {
		return nil, t.closedError()
	}
	for {
		select {
		case s := <-t.streams:
			if t.pool.leaveLobby(s.newcomer) {
				return t.secure.noted(s.Conn), nil
			}
		case err := <-t.acceptErrors:
			return nil, err
		case <-t.closing.Done():
			return nil, t.closedError()
		}
	}
}

// accept accepts connections until t or its listener is closed.
func (t *TCP) accept() {
	pause := time.Duration(0)
	for {
		raw, err := t.listener.Accept()
		if err == nil && raw == nil {
			err = errNoConn
		}
		switch {
		case t.closed():
			if err == nil {
				_ = raw.Close()
			}
			return
		case errors.Is(err, net.ErrClosed):
			err = fmt.Errorf("swim: TCPConfig.Listener was closed before its transport: %w", err)
			t.trouble(t.addr.String(), err)
			t.close(err)
			return
		case err != nil:
			pause = min(max(2*pause, time.Millisecond), maxAcceptPause)
			t.acceptFailed(err, pause == maxAcceptPause)
			select {
			case <-time.After(pause):
			case <-t.closing.Done():
				return
			}
			continue
		}
		pause = 0
		if t.pool.foreign {
			c := newForeignConn(raw)
			go t.welcomeForeign(c, t.pool.enterLobby(c, netip.Addr{}))
		} else {
			peer := addrPort(raw.RemoteAddr())
			go t.welcome(t.pool.enterLobby(raw, peer.Addr()), peer)
		}
	}
}

// acceptFailed reports an error of the listener. A lasting one also goes to a
// waiting AcceptStream, so that a node logs it if Trouble is not set.
func (t *TCP) acceptFailed(err error, lasting bool) {
	err = fmt.Errorf("swim: accepting a connection: %w", err)
	t.trouble(t.addr.String(), err)
	if lasting {
		select {
		case t.acceptErrors <- err:
		default:
		}
	}
}

// welcomeForeign finds the address of a connection of TCPConfig.Listener, and
// welcomes it. RemoteAddr may wait for the peer, as with the PROXY protocol, so
// the connection is in the lobby without a host until then.
func (t *TCP) welcomeForeign(c *foreignConn, n *newcomer) {
	ctx, cancel := context.WithTimeout(t.closing, t.config.Timeout)
	stop := context.AfterFunc(ctx, func() { _ = c.Close() })
	c.findPeer()
	err := c.clearDeadlines()
	if !stop() {
		err = fmt.Errorf("swim: waiting for RemoteAddr: %w", os.ErrDeadlineExceeded)
	}
	cancel()
	if !t.pool.leaveLobby(n) {
		err = errShed
	}
	if err != nil {
		t.refuse(c, c.peer, err)
		return
	}
	t.welcome(t.pool.enterLobby(c, c.peer.Addr()), c.peer)
}

// welcome admits or refuses a connection in the lobby.
func (t *TCP) welcome(n *newcomer, peer netip.AddrPort) {
	if err := t.admit(n, peer); err != nil {
		t.refuse(n.raw, peer, err)
	}
}

// refuse closes an incoming connection that was not used.
func (t *TCP) refuse(raw net.Conn, peer netip.AddrPort, err error) {
	if errors.Is(err, errBusy) {
		reset(raw)
	} else {
		_ = raw.Close()
	}
	t.ended(peer.String(), err)
}

// admit serves a connection for packets until its end, or waits until a stream
// is accepted. An error means that the connection was not used.
func (t *TCP) admit(n *newcomer, peer netip.AddrPort) error {
	stop := context.AfterFunc(t.closing, func() { _ = n.raw.Close() })
	defer stop()
	c, kind, err := t.handshake(n.raw)
	if err == nil && kind == forStream {
		return t.offer(c, n, stop)
	}
	switch stays := t.pool.leaveLobby(n); {
	case !stays:
		return errShed
	case err != nil:
		return err
	case kind != forPackets:
		return fmt.Errorf("%w: it begins as the answer to one", errPreamble)
	}
	s := t.newSession(peer, false)
	s.socket = isSocket(n.raw, peer)
	if !t.pool.accept(s, t.now()) {
		s.end(errBusy)
		return errBusy
	}
	t.counters.accepted.Add(1)
	answer := preamble(packetsAccepted)
	if _, err := c.Write(answer[:]); err != nil {
		s.end(err)
	}
	s.serve(c)
	return nil
}

// handshake reads the purpose of an incoming connection, after the TLS
// handshake.
func (t *TCP) handshake(raw net.Conn) (c *carrier, kind byte, err error) {
	_ = raw.SetDeadline(time.Now().Add(t.config.Timeout))
	c = &carrier{Conn: raw, raw: raw}
	if t.secure != nil {
		if c, err = t.secure.accept(t.closing, raw); err != nil {
			return nil, 0, err
		}
	}
	kind, err = readPreamble(c)
	if err != nil && !errors.Is(err, os.ErrDeadlineExceeded) && !errors.Is(err, errPreamble) {
		err = fmt.Errorf("%w: %w", errPreamble, err)
	}
	return c, kind, err
}

// offeredStream is a stream that waits to be accepted. AcceptStream removes it
// from the lobby, so that it is not closed afterwards.
type offeredStream struct {
	net.Conn
	newcomer *newcomer
}

// offer passes a stream to AcceptStream.
func (t *TCP) offer(c *carrier, n *newcomer, stop func() bool) (err error) {
	// Close must not close the stream from now on.
	if !stop() {
		err = errClosed
	} else if err = c.raw.SetDeadline(time.Time{}); err == nil {
		timer := time.NewTimer(t.config.Timeout)
		defer timer.Stop()
		select {
		case t.streams <- offeredStream{c.stream(), n}:
			return nil
		case <-n.replaced:
		case <-timer.C:
			err = fmt.Errorf("%w: the stream was not accepted in time", errBusy)
		case <-t.closing.Done():
			err = errClosed
		}
	}
	if !t.pool.leaveLobby(n) {
		return errShed
	}
	return err
}

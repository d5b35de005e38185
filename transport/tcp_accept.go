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
	// accepted.
	maxNewcomers = 512

	// maxAcceptPause is the maximum pause after an error of the system,
	// such as too many open files.
	maxAcceptPause = time.Second
)

// errBusy: an incoming connection exceeds a limit.
var errBusy = errors.New("swim: too many connections")

// AcceptStream waits for the next incoming stream. It has no deadlines, and its
// peer may not be a member. Streams that are not accepted within
// TCPConfig.Timeout are closed. All errors wrap [net.ErrClosed].
func (t *TCP) AcceptStream() (net.Conn, error) {
	if t.closed() {
		return nil, errClosed
	}
	for {
		select {
		case s := <-t.streams:
			if t.pool.leaveLobby(s.newcomer) {
				return s.Conn, nil
			}
		case <-t.closing.Done():
			return nil, errClosed
		}
	}
}

// accept accepts connections until t is closed.
func (t *TCP) accept() {
	pause := time.Duration(0)
	for {
		raw, err := t.listener.AcceptTCP()
		switch {
		case t.closed():
			if err == nil {
				_ = raw.Close()
			}
			return
		case err != nil:
			pause = min(max(2*pause, time.Millisecond), maxAcceptPause)
			t.ended(t.addr.String(), fmt.Errorf("swim: accepting a connection: %w", err))
			select {
			case <-time.After(pause):
			case <-t.closing.Done():
				return
			}
			continue
		}
		pause = 0
		peer := addrPort(raw.RemoteAddr())
		n := t.pool.enterLobby(raw, peer.Addr())
		go func() {
			if err := t.admit(n, peer); err != nil {
				t.refuse(raw, peer, err)
			}
		}()
	}
}

// refuse closes an incoming connection that was not used.
func (t *TCP) refuse(raw *net.TCPConn, peer netip.AddrPort, err error) {
	if errors.Is(err, errBusy) {
		// Reset it: otherwise the system would keep its state for a
		// minute.
		_ = raw.SetLinger(0)
	}
	_ = raw.Close()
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
func (t *TCP) handshake(raw *net.TCPConn) (c *carrier, kind byte, err error) {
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

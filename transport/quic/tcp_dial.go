package quic

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"syscall"
	"time"
)

const (
	// justEnded is the time after the end of a TCP stream in which a failure of
	// its port is reported. A node collects the proof of a kill for that long.
	// Later, another process may have the address, and lack the option.
	justEnded = time.Second
	// restartWait is the time in which such a process can show itself even so.
	// It takes at least as long to start, so the first dials do not wait.
	restartWait = 25 * time.Millisecond
)

// dialEither opens a stream over TCP if the peer has that port, or else over QUIC.
func (t *Transport) dialEither(ctx context.Context, addr netip.AddrPort) (net.Conn, error) {
	c, state := t.portOf(addr)
	known := state == portOpen || state == portUntested && t.sinceEnd(addr) < justEnded
	if !known { // the silence of the port would say nothing about the host
		t.presumeAccepted(ctx, addr)
	}
	if c == nil && !known {
		if _, err := t.connTo(ctx, addr); err != nil {
			return nil, err
		}
		c, state = t.portOf(addr)
	}
	if state == portAbsent || state == portBlocked {
		return t.dialQUIC(ctx, addr)
	}
	return t.race(ctx, addr, c)
}

// race dials the TCP port, and QUIC too if that fails or is slow. c is the
// connection to the peer, or nil. The caller ends ctx afterwards.
func (t *Transport) race(ctx context.Context, addr netip.AddrPort, c *conn) (net.Conn, error) {
	deadline, _ := ctx.Deadline()
	fallback := time.NewTimer(min(t.config.retryTime(), time.Until(deadline)/2))
	defer fallback.Stop()
	var (
		overTCP, overQUIC <-chan opened
		tcpErr, quicErr   error
		giveUp            <-chan time.Time
	)
	overTCP = begin(ctx, func() (net.Conn, error) { return t.dialTCP(ctx, addr, c) })
	for tcpErr == nil || quicErr == nil {
		select {
		case o := <-overTCP:
			if tcpErr = o.err; tcpErr == nil {
				t.notePort(c, portOpen)
				return o.stream, nil
			}
			if !isUnreachable(tcpErr) { // the host is up, and its process may lack the port
				t.notePort(c, portUntested)
				t.presumeAccepted(ctx, addr)
			}
			switch since := t.sinceEnd(addr); {
			case since < restartWait:
				return nil, tcpErr
			case since < justEnded:
				t.seekSuccessor(addr)
			}
			fallback.Reset(0)
			giveUp = time.After(restartWait)
		case <-fallback.C:
			if overQUIC == nil {
				overQUIC = begin(ctx, func() (net.Conn, error) { return t.dialQUIC(ctx, addr) })
			}
		case o := <-overQUIC:
			if quicErr = o.err; quicErr == nil {
				if o.stream.(*stream).conn == c {
					if t.notePort(c, portBlocked); tcpErr == nil {
						go t.retryTCP(c)
					}
				}
				return o.stream, nil
			}
		case <-giveUp:
			if t.sinceEnd(addr) < justEnded && !t.Connecting(addr.String()) {
				return nil, tcpErr
			}
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
	return nil, quicErr
}

// retryTCP gives a port that was slower than QUIC the whole timeout. After a pause
// or a cut, either may respond first.
func (t *Transport) retryTCP(c *conn) {
	ctx, cancel := context.WithTimeout(c.quic.Context(), t.config.Timeout)
	defer cancel()
	if s, err := t.dialTCP(ctx, c.addr, c); err == nil {
		t.notePort(c, portOpen)
		_ = s.Close()
	}
}

// opened is the result of a dial or an accept.
type opened struct {
	stream net.Conn
	err    error
}

// begin runs a dial in the background. It closes a stream that is not taken by
// the end of ctx.
func begin(ctx context.Context, dial func() (net.Conn, error)) <-chan opened {
	result := make(chan opened)
	go func() {
		s, err := dial()
		select {
		case result <- opened{s, err}:
		case <-ctx.Done():
			if err == nil {
				_ = s.Close()
			}
		}
	}()
	return result
}

// dialTCP opens a stream to the TCP port of the peer of c, which may be nil. A
// translator may lead that port to another member.
func (t *Transport) dialTCP(ctx context.Context, addr netip.AddrPort, c *conn) (net.Conn, error) {
	raw, err := t.tcp.tls.DialStream(ctx, addr.String())
	if err != nil {
		return nil, err
	}
	s := t.newTCPStream(raw, addr)
	if c != nil && s.PeerIdentity() != c.identity {
		_ = s.Close()
		return nil, fmt.Errorf("swim: the TCP port belongs to %.64q, and the UDP port to %.64q", s.PeerIdentity(), c.identity)
	}
	return s, nil
}

// sinceEnd returns the time since a TCP stream to an address has ended. It is
// very long if none has, or if a process has made a connection since.
func (t *Transport) sinceEnd(addr netip.AddrPort) time.Duration {
	t.mu.Lock()
	defer t.mu.Unlock()
	return time.Since(t.tcp.ends[addr])
}

// seekSuccessor dials an address, since a new process does not respond on the
// connection of its predecessor.
func (t *Transport) seekSuccessor(addr netip.AddrPort) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.closed() {
		t.dial(addr, leastPatience)
	}
}

// isUnreachable reports whether a dial has failed as one to a vanished host does.
func isUnreachable(err error) bool {
	return isTimeout(err) || errors.Is(err, syscall.EHOSTUNREACH) || errors.Is(err, syscall.ENETUNREACH)
}

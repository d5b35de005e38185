package quic

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"sync"

	quicgo "github.com/quic-go/quic-go"
)

var errFull = errors.New("swim: all connections have streams; raise quic.Config.MaxConnections")

// handshakeKey is the key of the function, in the context of an incoming
// connection, that ends its handshake with a result.
type handshakeKey struct{}

// needsRetry reports whether a new peer has to prove its address, which costs it
// a round trip and this side no memory.
func (t *Transport) needsRetry(net.Addr) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.stats.Handshakes < retryAbove {
		return false
	}
	t.stats.Retries++
	return true
}

// beginHandshake reserves a place for an incoming handshake, until the hello of
// the peer arrives or the connection ends.
func (t *Transport) beginHandshake(ctx context.Context, peer *quicgo.ClientInfo) (context.Context, error) {
	addr := addrPort(peer.RemoteAddr)
	host := hostOf(addr)
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.closed() || t.stats.Handshakes >= maxHandshakes || t.handshakes[host] >= maxHandshakesPerHost {
		t.stats.Refused++
		return nil, errors.New("too many handshakes")
	}
	t.stats.Handshakes++
	t.handshakes[host]++
	var once sync.Once
	finish := func(err error) { once.Do(func() { t.endHandshake(addr, err) }) }
	context.AfterFunc(ctx, func() { finish(context.Cause(ctx)) })
	return context.WithValue(ctx, handshakeKey{}, finish), nil
}

func (t *Transport) endHandshake(addr netip.AddrPort, err error) {
	host := hostOf(addr)
	t.mu.Lock()
	t.stats.Handshakes--
	if t.handshakes[host]--; t.handshakes[host] == 0 {
		delete(t.handshakes, host)
	}
	t.mu.Unlock()
	t.report(addr.String(), asRejection(err))
}

func (t *Transport) accept(listener *quicgo.Listener) {
	for {
		q, err := listener.Accept(context.Background())
		if err != nil { // the socket is closed or broken: the node has to know
			_ = t.Close()
			return
		}
		go t.admit(q)
	}
}

// admit waits for the hello of a peer that has completed the TLS handshake, and
// responds if there is room for the connection.
func (t *Transport) admit(q *quicgo.Conn) {
	ctx, cancel := context.WithTimeout(t.closing, t.config.Timeout)
	defer cancel()
	c, err := t.identify(q, addrPort(q.RemoteAddr()))
	if err == nil {
		err = c.readHello(ctx)
	}
	if err == nil {
		t.mu.Lock()
		err = t.adopt(c)
		t.mu.Unlock()
	}
	q.Context().Value(handshakeKey{}).(func(error))(err)
	if err != nil {
		hangUp(q, err)
	}
}

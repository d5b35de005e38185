package quic

import (
	"crypto/tls"
	"math/rand/v2"
	"net"
	"net/netip"
	"time"

	quicgo "github.com/quic-go/quic-go"
)

// serverConfig returns the configuration for an incoming connection.
func (t *Transport) serverConfig(hello *tls.ClientHelloInfo) (*tls.Config, error) {
	return t.withProtocols(t.mutual.ServerConfig(hello))
}

// clientConfig returns the configuration for a connection to remote.
func (t *Transport) clientConfig(remote net.Addr) (*tls.Config, error) {
	return t.withProtocols(t.mutual.ClientConfig(endpoints{local: t.socket.LocalAddr(), remote: remote}))
}

func (t *Transport) withProtocols(c *tls.Config, err error) (*tls.Config, error) {
	if err != nil {
		return nil, err
	}
	c.NextProtos = []string{protocol}
	if t.tcp != nil {
		c.NextProtos = []string{protocolWithTCP, protocol}
	}
	return c, nil
}

// endpoints is the Conn of a tls.ClientHelloInfo. As in incoming handshakes, it
// only has addresses.
type endpoints struct{ local, remote net.Addr }

func (e endpoints) LocalAddr() net.Addr            { return e.local }
func (e endpoints) RemoteAddr() net.Addr           { return e.remote }
func (endpoints) Read([]byte) (int, error)         { return 0, net.ErrClosed }
func (endpoints) Write([]byte) (int, error)        { return 0, net.ErrClosed }
func (endpoints) Close() error                     { return nil }
func (endpoints) SetDeadline(time.Time) error      { return nil }
func (endpoints) SetReadDeadline(time.Time) error  { return nil }
func (endpoints) SetWriteDeadline(time.Time) error { return nil }

// leastUse is the minimum time before a connection is renewed. Shortly before a
// certificate expires, half of the rest would cause ever more handshakes.
const leastUse = time.Second

// identify returns the conn for a completed TLS handshake.
//
// Its age is random, so that connections which were opened together do not end
// together. A node renews a watch after two thirds of the time that is left. By
// then the connection is retired, so the new watch gets another; and the peer,
// with its own random age, has not ended the old one.
func (t *Transport) identify(q *quicgo.Conn, addr netip.AddrPort) (*conn, error) {
	state := q.ConnectionState().TLS
	identity, until, err := t.mutual.Identify(state)
	if err != nil {
		return nil, unverified{err}
	}
	now, maxAge := time.Now(), t.config.MaxAge
	age := min(maxAge-rand.N(maxAge/8+1), until.Sub(now))
	c := &conn{
		transport: t, quic: q, addr: addr, from: addr.String(), identity: identity,
		renewAt: now.Add(max(age/2, min(leastUse, maxAge/2))), expires: now.Add(age),
	}
	if state.NegotiatedProtocol == protocolWithTCP {
		c.port = portUntested
	}
	return c, nil
}

package quic

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/netip"
	"time"

	"github.com/swim-go/swim/transport"
)

// With Config.TCPStreams, a transport.TLS has the TCP port. What the TCP port of
// a peer does is evidence only if it belongs to that process and is reachable.
// Otherwise a member without the option, or behind a firewall, would look killed
// or vanished in each pause. So the state of the port belongs to a QUIC
// connection, and thereby to one process: the handshake tells whether both sides
// have the option, and a TCP connection then tests the path.

// portState is what a connection knows about the TCP port of its peer.
type portState uint8

const (
	portAbsent   portState = iota // one side lacks the option
	portUntested                  // streams try it, but its silence means nothing
	portOpen                      // it has accepted a connection
	portBlocked                   // it has failed while the peer lived
)

const (
	// retestAfter is the time after which a stream causes another test of a
	// blocked port.
	retestAfter = time.Minute
	// maxEnds is the maximum number of addresses in tcpPort.ends.
	maxEnds = 1024
)

// tcpPort is the TCP side of a Transport. The Transport has no field of type
// *transport.TLS, because a node would take it for a wrapper then.
type tcpPort struct {
	tls      *transport.TLS
	incoming chan opened // unbuffered: the limits of tls hold the others
	// ends has the last time at which a peer's host has closed a stream of this
	// side. Transport.mu guards it.
	ends map[netip.AddrPort]time.Time
}

// listenTCP listens on the TCP port with the address of a UDP socket.
func listenTCP(c Config, udp net.Addr) (*tcpPort, error) {
	streams, err := transport.ListenTLS(transport.TLSConfig{
		// No peer sends packets there, and 0 would be the default.
		TCPConfig: transport.TCPConfig{Bind: udp.String(), Timeout: c.Timeout, MaxIncoming: 1},
		TLS:       withoutProtocols(c.TLS), Identity: c.Identity, MaxAge: c.MaxAge,
	})
	if err != nil {
		return nil, err
	}
	return &tcpPort{tls: streams, incoming: make(chan opened), ends: make(map[netip.AddrPort]time.Time)}, nil
}

// withoutProtocols returns a copy of c without NextProtos, in which members may
// differ.
func withoutProtocols(c *tls.Config) *tls.Config {
	c = c.Clone()
	c.NextProtos = nil
	return c
}

// acceptTCP passes the streams of the TCP port to AcceptStream, and also its
// errors, such as a lack of file descriptors, which a node logs.
func (t *Transport) acceptTCP() {
	for {
		s, err := t.tcp.tls.AcceptStream()
		if errors.Is(err, net.ErrClosed) {
			return
		} else if err == nil {
			s = t.newTCPStream(s, netip.AddrPort{})
		}
		select {
		case t.tcp.incoming <- opened{s, err}:
		case <-t.closing.Done():
		}
	}
}

// testPort finds out whether the TCP port of the peer accepts connections. It
// needs no handshake for that. The caller holds Transport.mu.
func (c *conn) testPort() {
	t := c.transport
	c.tested = time.Now()
	dialer := net.Dialer{Timeout: t.config.Timeout, KeepAlive: -1}
	if own := addrPort(t.socket.LocalAddr()).Addr(); !own.IsUnspecified() {
		dialer.LocalAddr = net.TCPAddrFromAddrPort(netip.AddrPortFrom(own, 0))
	}
	go func() {
		state := portBlocked
		if test, err := dialer.DialContext(c.quic.Context(), "tcp", c.from); err == nil {
			state, _ = portOpen, test.Close()
		}
		t.mu.Lock()
		defer t.mu.Unlock()
		c.port = state
	}()
}

// portOf returns the newest connection to an address, or nil, and the state of
// the TCP port there. It tests a blocked port again if that is due.
func (t *Transport) portOf(addr netip.AddrPort) (*conn, portState) {
	t.mu.Lock()
	defer t.mu.Unlock()
	conns := t.conns[addr]
	if len(conns) == 0 {
		return nil, portUntested
	}
	c := conns[len(conns)-1]
	if c.port == portBlocked && time.Since(c.tested) >= retestAfter {
		c.testPort()
	}
	return c, c.port
}

// notePort records what a stream has found of the TCP port. c may be nil.
func (t *Transport) notePort(c *conn, state portState) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if c != nil && c.port != portAbsent {
		c.port, c.tested = state, time.Now()
	}
}

// tlsStream is a stream of transport.TLS.
type tlsStream interface {
	net.Conn
	PeerIdentity() string
	Expires() time.Time
	CloseWrite() error
	SetKeepAliveConfig(net.KeepAliveConfig) error
}

// tcpStream is a tlsStream that ends with its Transport and its age, as a QUIC
// stream does.
type tcpStream struct {
	tlsStream
	transport *Transport
	dialed    netip.AddrPort // zero if the peer has opened it
	release   func()
}

func (t *Transport) newTCPStream(raw net.Conn, dialed netip.AddrPort) *tcpStream {
	s := &tcpStream{tlsStream: raw.(tlsStream), transport: t, dialed: dialed}
	// A node ends a watch itself when it expires, and has a byte to send then.
	life, cancel := context.WithDeadline(t.closing, s.Expires().Add(closeLinger))
	stop := context.AfterFunc(life, func() { _ = raw.Close() })
	s.release = func() { stop(); cancel() }
	return s
}

func (s *tcpStream) Read(p []byte) (int, error) {
	n, err := s.tlsStream.Read(p)
	if t := s.transport; errors.Is(err, io.EOF) && s.dialed.IsValid() {
		t.mu.Lock()
		defer t.mu.Unlock()
		dropAny(t.tcp.ends, maxEnds)
		t.tcp.ends[s.dialed] = time.Now()
	}
	return n, err
}

func (s *tcpStream) Close() error {
	s.release()
	return s.tlsStream.Close()
}

// Unwrap lets a node find the other methods of the stream.
func (s *tcpStream) Unwrap() any { return s.tlsStream }

package quic

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"time"

	quicgo "github.com/quic-go/quic-go"
)

// Config configures a [Transport]. TLS is required; other zero fields have their
// defaults.
type Config struct {
	// Bind is the address to listen on: "ip:port", "host:port", or
	// ":port" for all addresses. Port 0 selects a free one. Default:
	// 127.0.0.1:7946, or a free port of 127.0.0.1 if that one is taken.
	// Templates are not allowed. For all addresses, the one to announce is
	// chosen once: call swim.Node.SetAdvertise if it changes.
	Bind string
	// TLS has the certificate of this node and the authorities of the
	// cluster. It is copied, and means the same as in transport.TLSConfig.
	//
	// The certificate is in Certificates, or returned by GetCertificate,
	// and must be valid for servers and clients. The authorities are in
	// RootCAs, and for incoming connections in ClientCAs, if that is set.
	// ServerName, if set, is a name that all certificates must have.
	// VerifyPeerCertificate and VerifyConnection get the verified chains of
	// each peer, whichever side opens the connection. MinVersion,
	// ClientAuth, NextProtos and session resumption are set for you.
	// GetConfigForClient applies only to incoming connections, and its result
	// inherits the checks that it lacks. Change authorities with SetTLS.
	TLS *tls.Config
	// Identity returns the name of a peer from its verified certificate, or
	// "" if its name is not to be checked. An error rejects the peer.
	// Default: the first DNS name, and an error without one.
	Identity func(*x509.Certificate) (string, error)
	// MaxAge is the maximum duration of a connection and its streams. It
	// ends earlier if the peer's certificate expires. After half of its
	// time, new packets and streams use a new connection. Default 1h.
	MaxAge time.Duration
	// MaxConnections is the maximum number of connections. One serves both
	// directions. For another one, the one without streams that was idle
	// for longest is closed. Default 2048.
	MaxConnections int
	// IdleTimeout is the time without packets after which a connection
	// without streams is closed. Default 5m.
	IdleTimeout time.Duration
	// Timeout is the maximum time to open a connection or a stream, and for
	// which a packet waits. After a fifth of it, which has to exceed two
	// round trips, the next packet or stream replaces a dial that has got no
	// response. Default 5s.
	Timeout time.Duration
	// TCPStreams also listens on the TCP port with the same number, and
	// carries streams there, over TLS with the same certificates and checks.
	// Then a node finds a crash at once, and not after seconds, and tells a
	// vanished host from a paused process. Packets stay on QUIC.
	//
	// Streams use QUIC to a peer that lacks the option, or whose TCP port
	// cannot be reached, so members can differ. MaxConnections does not count
	// TCP streams: the Limits of the node apply to them, and the defaults of
	// transport.TCPConfig to their handshakes. Default false.
	TCPStreams bool
}

// The limits of a Transport.
const (
	// maxPacketBytes is the maximum size of a packet, as in package transport.
	maxPacketBytes = 65507
	// maxQueuedPackets and maxQueuedBytes limit the packets that wait for one
	// dial or connection; the oldest are dropped.
	maxQueuedPackets = 128
	maxQueuedBytes   = 512 << 10
	// maxUnconfirmed is the maximum number of packets that are repeated over
	// the connection that replaces a silent one.
	maxUnconfirmed = 8
	// maxInboxPackets and maxInboxBytes limit the packets that wait for
	// ReadPacket; newer ones are dropped.
	maxInboxPackets = 1024
	maxInboxBytes   = 4 << 20

	// retryAbove is the number of incoming handshakes from which on a peer
	// first has to prove its address. Forged sources get no more than that.
	retryAbove = 32
	// maxHandshakes is the maximum number of incoming handshakes, and
	// maxHandshakesPerHost that of an IPv4 address or an IPv6 /64.
	maxHandshakes        = 512
	maxHandshakesPerHost = 128
	// maxDials is the maximum number of outgoing handshakes; the oldest ends.
	maxDials = 512
	// maxFailures is the maximum number of failed dials that are remembered.
	maxFailures = 1024
	// maxKnocks is the maximum number of sockets that wait for a refusal.
	maxKnocks = 64
	// maxPerPeer is the maximum number of connections with one address. One
	// that was replaced stays until its streams end.
	maxPerPeer = 8

	// maxStreams is the maximum number of streams that a peer opens on one
	// connection, and maxBacklog that of all that wait for AcceptStream.
	// All members of a cluster of 1,000 may open one at once.
	maxStreams = 100
	maxBacklog = 1024
	// firstWindow is the number of bytes that a peer can send over a stream
	// that is not read. It grows up to maxWindow while the stream is read.
	firstWindow = 64 << 10
	maxWindow   = 1 << 20
	// connectionWindow exceeds the first windows of all streams, so that unread
	// streams do not block packets.
	connectionWindow = (2*maxStreams + 1) * firstWindow

	// closeLinger is the maximum time that Close waits for peers.
	closeLinger = 250 * time.Millisecond
)

var errConfig = errors.New("swim: invalid transport configuration")

func (c Config) withDefaults() Config {
	c.MaxAge = cmp.Or(c.MaxAge, time.Hour)
	c.MaxConnections = cmp.Or(c.MaxConnections, 2048)
	c.IdleTimeout = cmp.Or(c.IdleTimeout, 5*time.Minute)
	c.Timeout = cmp.Or(c.Timeout, 5*time.Second)
	return c
}

// check returns an error for each invalid field, except for Bind and TLS.
func (c Config) check() error {
	var wrong []error
	if c.MaxConnections < 0 {
		wrong = append(wrong, fmt.Errorf("%w: MaxConnections is %d: want 1 or more, or 0 for the default", errConfig, c.MaxConnections))
	}
	for _, f := range []struct {
		name  string
		value time.Duration
	}{{"MaxAge", c.MaxAge}, {"IdleTimeout", c.IdleTimeout}, {"Timeout", c.Timeout}} {
		if f.value != 0 && f.value < time.Millisecond {
			wrong = append(wrong, fmt.Errorf("%w: %s is %v: want 1ms or more, or 0 for the default", errConfig, f.name, f.value))
		}
	}
	return errors.Join(wrong...)
}

// retryTime returns the time after which a dial that failed or got no response
// is repeated.
func (c Config) retryTime() time.Duration { return c.Timeout / 5 }

// settings returns the configuration of quic-go.
func (c Config) settings() *quicgo.Config {
	const century = 100 * 365 * 24 * time.Hour // keeps sums from overflowing
	timeout := min(c.Timeout, century/4)
	return &quicgo.Config{
		Versions:             []quicgo.Version{quicgo.Version1},
		EnableDatagrams:      true,
		HandshakeIdleTimeout: timeout,
		MaxIdleTimeout:       min(c.IdleTimeout, century) + 2*timeout + maxSilence, // conn.check comes first
		// The least size passes every tunnel. A larger one would cost probes
		// on each connection, and lose packets if the path changes.
		InitialPacketSize:              1200,
		DisablePathMTUDiscovery:        true,
		MaxIncomingStreams:             maxStreams,
		MaxIncomingUniStreams:          1,
		InitialStreamReceiveWindow:     firstWindow,
		MaxStreamReceiveWindow:         maxWindow,
		InitialConnectionReceiveWindow: connectionWindow,
		MaxConnectionReceiveWindow:     connectionWindow,
	}
}

package transport

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"sync/atomic"
	"time"

	"github.com/swim-go/swim/internal/layer/idcache"
)

// TLS is a [TCP] over TLS 1.3, in which both sides need a certificate of the
// cluster's authority. [ListenTLS] returns one; the zero TLS is closed. Its
// methods can be called concurrently.
//
// The names and addresses in certificates are not checked here, because packets
// go to addresses, which certificates rarely have. Instead, a TLS reports the
// name of each peer: ReadPacketIdentity returns that of a sender, and streams
// have a method PeerIdentity() string. A node rejects members that use another
// name, also behind a wrapper of the transport.
//
// Sessions are not resumed, so each connection checks the current certificates.
// Receiving a packet allocates once, in crypto/tls.
type TLS struct{ TCP }

// ListenTLS listens like [ListenTCP]. TCPConfig.Timeout includes the TLS
// handshake.
func ListenTLS(c TLSConfig) (*TLS, error) {
	k := &credentials{MutualTLS: MutualTLS{Identity: c.Identity}, maxAge: c.MaxAge}
	if k.maxAge == 0 {
		k.maxAge = time.Hour
	}
	err := k.SetTLS(c.TLS)
	if c.MaxAge < 0 {
		err = errors.Join(err, fmt.Errorf("%w: MaxAge is %v: want more than 0, or 0 for the default", errConfig, c.MaxAge))
	}
	if err = errors.Join(err, c.check()); err != nil {
		return nil, err
	}
	t := new(TLS)
	t.secure = k
	if err := t.listen(c.TCPConfig); err != nil {
		return nil, err
	}
	k.idCache = idcache.Open(t, t.Addr())
	go t.accept()
	return t, nil
}

// ReadPacketIdentity is like ReadPacket, and also returns the name of the
// sender: the result of TLSConfig.Identity for its certificate.
func (t *TLS) ReadPacketIdentity(p []byte) (n int, from, identity string, err error) {
	return t.read(p)
}

// SetTLS replaces TLSConfig.TLS for all new connections, for example to rotate
// certificates. Open connections last for up to TLSConfig.MaxAge. To replace
// the authority, first add the new one on all nodes, then replace all
// certificates, then remove the old authority. After an error, nothing has
// changed.
//
// c replaces the checks too: give it the ServerName and the callbacks that are
// to stay. An empty certificate or an empty pool of authorities is an error.
func (t *TLS) SetTLS(c *tls.Config) error {
	if t.secure == nil {
		return errClosed
	}
	return t.secure.SetTLS(c)
}

// OnRejection sets the function that is called when either side of a connection
// rejects the other, for example because a certificate has expired. A node calls
// it to log the cause; programs use TCPConfig.Trouble.
func (t *TLS) OnRejection(f func(peer string, err error)) {
	if t.secure != nil {
		t.secure.rejected.Store(&f)
	}
}

// errAged: the peer has to present its certificate again.
var errAged = fmt.Errorf("%w: the connection has reached its age", errIdle)

// credentials verify the two ends of TLS connections.
type credentials struct {
	MutualTLS
	maxAge   time.Duration
	idCache  *idcache.Cache
	rejected atomic.Pointer[func(peer string, err error)]
}

// report passes on the error of a connection if it is a rejection. k may be nil.
func (k *credentials) report(peer string, err error) {
	if k == nil || !isRejection(err) {
		return
	}
	if f := k.rejected.Load(); f != nil && *f != nil {
		(*f)(peer, err)
	}
}

// noted puts a stream into the identity cache, and returns it. k is nil without TLS.
func (k *credentials) noted(stream net.Conn) net.Conn {
	if s, ok := stream.(*tlsStream); ok {
		k.idCache.NoteStream(fmt.Sprint(s.RemoteAddr()), s.PeerIdentity())
	}
	return stream
}

func (k *credentials) dial(ctx context.Context, raw net.Conn) (*carrier, error) {
	config, err := k.ClientConfig(raw)
	if err != nil {
		return nil, err
	}
	return k.shake(ctx, raw, tls.Client(raw, config))
}

// accept does not use ServerConfig: crypto/tls needs the keys for an encrypted
// hello before it calls GetConfigForClient.
func (k *credentials) accept(ctx context.Context, raw net.Conn) (*carrier, error) {
	return k.shake(ctx, raw, tls.Server(raw, k.sides.Load().server))
}

// shake makes the handshake and identifies the peer.
func (k *credentials) shake(ctx context.Context, raw net.Conn, conn *tls.Conn) (*carrier, error) {
	if err := conn.HandshakeContext(ctx); err != nil {
		return nil, unverified(err)
	}
	identity, until, err := k.Identify(conn.ConnectionState())
	if err != nil {
		return nil, err
	}
	return &carrier{Conn: conn, raw: raw, identity: identity, expires: time.Now().Add(k.lifetime(until))}, nil
}

// lifetime returns the maximum duration of a connection to a peer whose
// certificate expires at until. It is random, so that connections which were
// opened together do not end together.
func (k *credentials) lifetime(until time.Time) time.Duration {
	age := k.maxAge - rand.N(k.maxAge/4+1)
	return min(age, time.Until(until))
}

// tlsStream is a stream with the identity of its peer.
type tlsStream struct {
	*tls.Conn
	carrier *carrier
	// ending is set by the call that sends the closing alert. That may block, and
	// crypto/tls would make a second call wait for it.
	ending atomic.Bool
}

// CloseWrite sends the closing alert.
func (s *tlsStream) CloseWrite() error {
	if s.ending.Swap(true) {
		return nil
	}
	return s.Conn.CloseWrite()
}

// Close closes the stream; see foreignConn.awaitClose.
func (s *tlsStream) Close() error {
	if foreign, ok := s.carrier.raw.(*foreignConn); ok {
		defer foreign.awaitClose()
	}
	if s.ending.Swap(true) {
		return s.carrier.raw.Close()
	}
	return s.Conn.Close()
}

// PeerIdentity returns the result of TLSConfig.Identity for the peer.
func (s *tlsStream) PeerIdentity() string { return s.carrier.identity }

// Expires returns the time by which the peer has to be verified again.
func (s *tlsStream) Expires() time.Time { return s.carrier.expires }

// SetKeepAliveConfig configures the connection below TLS.
func (s *tlsStream) SetKeepAliveConfig(c net.KeepAliveConfig) error {
	return setKeepAlive(s.carrier.raw, c)
}

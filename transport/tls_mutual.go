package transport

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"sync/atomic"
	"time"

	"github.com/swim-go/swim/internal/layer/idcache"
)

// MutualTLS verifies peers by the rules of [TLS], for a transport of your own.
// The zero MutualTLS rejects all peers until SetTLS succeeds. Its methods can be
// called concurrently. The module transport/quic uses it in this way:
//
//   - SetTLS before the first connection, and for each renewal.
//   - ServerConfig and ClientConfig for each connection.
//   - Identify after each handshake, for the results of ReadPacketIdentity and
//     PeerIdentity. Close the connection by the time that it returns, or sooner
//     for a revocation to take effect. Return that time from the method Expires
//     of its streams.
//   - [ExplainHandshake] with each error, and the function of OnRejection with
//     each rejection.
//   - [TrackIdentities], so that names are also checked behind wrappers.
type MutualTLS struct {
	// Identity means the same as in [TLSConfig]. Set it before the first use.
	Identity func(*x509.Certificate) (string, error)

	sides atomic.Pointer[sides]
}

var errNoTLS = fmt.Errorf("%w: MutualTLS has no certificate: call SetTLS", errConfig)

// SetTLS sets the configuration for all later handshakes. c means the same as
// TLSConfig.TLS, and replaces an earlier one as in [TLS.SetTLS]. After an error,
// nothing has changed.
func (m *MutualTLS) SetTLS(c *tls.Config) error {
	s, err := newSides(c)
	if err == nil && m.sides.Load() != nil {
		err = checkRenewal(c)
	}
	if err == nil {
		m.sides.Store(s)
	}
	return err
}

// ServerConfig returns a new configuration for one incoming connection. Use it as
// the GetConfigForClient of a tls.Config.
func (m *MutualTLS) ServerConfig(hello *tls.ClientHelloInfo) (*tls.Config, error) {
	s := m.sides.Load()
	if s == nil {
		return nil, errNoTLS
	}
	// crypto/tls does not call the GetConfigForClient of a result.
	if choose := s.server.GetConfigForClient; choose != nil {
		if chosen, err := choose(hello); chosen != nil || err != nil {
			return chosen, err
		}
	}
	return s.server.Clone(), nil
}

// ClientConfig returns a new configuration for one outgoing connection. conn is
// only passed to GetCertificate, as the Conn of its argument.
//
// The result may verify the peer in VerifyConnection alone, so a function that
// replaces that one has to call it.
func (m *MutualTLS) ClientConfig(conn net.Conn) (*tls.Config, error) {
	s := m.sides.Load()
	if s == nil {
		return nil, errNoTLS
	}
	return clientSide(s.given, conn), nil
}

// Identify returns the name of the peer, and the time at which the first of its
// certificates expires. s is the state after a handshake with a configuration of
// m. An error rejects the peer: close the connection.
func (m *MutualTLS) Identify(s tls.ConnectionState) (name string, expires time.Time, err error) {
	chain := s.PeerCertificates
	if !s.HandshakeComplete || len(chain) == 0 {
		return "", time.Time{}, unverified(errNoCertificate)
	}
	identify := m.Identity
	if identify == nil {
		identify = firstDNSName
	}
	if name, err = identify(chain[0]); err != nil {
		return "", time.Time{}, unverified(rejected(chain, err))
	}
	return name, firstExpiry(chain), nil
}

// ExplainHandshake takes an error of a TLS handshake, of [MutualTLS.Identify], or
// of the first Read of a client, which learns only then that it was rejected. It
// reports whether one side has rejected the other, as opposed to a connection that
// broke or was no TLS. explained wraps err, and names a rejected certificate.
func ExplainHandshake(err error) (rejection bool, explained error) {
	if err != nil && !errors.Is(err, errUnverified) {
		err = unverified(err)
	}
	return isRejection(err), err
}

// TrackIdentities lets a node check the names that a transport of your own has
// verified, even if a wrapper hides ReadPacketIdentity or PeerIdentity. Call it
// once when t listens; t should be a pointer. Then call packet before each
// packet is returned, stream with the RemoteAddr of each stream that is dialed
// or accepted, and stop in Close. All three can be called concurrently.
func TrackIdentities(t interface{ Addr() string }) (packet func(p []byte, from, identity string), stream func(remote, identity string), stop func()) {
	l := idcache.Open(t, t.Addr())
	return l.NotePacket, l.NoteStream, l.Close
}

// firstExpiry returns the time at which the first certificate of an accepted peer
// expires. An intermediate one that has expired already was not needed.
func firstExpiry(chain []*x509.Certificate) time.Time {
	first, now := chain[0].NotAfter, time.Now()
	for _, c := range chain[1:] {
		if c.NotAfter.After(now) && c.NotAfter.Before(first) {
			first = c.NotAfter
		}
	}
	return first
}

package quic

import (
	"crypto/ecdsa"
	"crypto/fips140"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"slices"
	"time"

	quicgo "github.com/quic-go/quic-go"
)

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
	chain := q.ConnectionState().TLS.PeerCertificates
	if len(chain) == 0 {
		return nil, unverified(errNoCertificate)
	}
	identity, err := t.config.Identity(chain[0])
	if err != nil {
		return nil, unverified(rejected(chain, err))
	}
	now, maxAge := time.Now(), t.config.MaxAge
	age := min(maxAge-rand.N(maxAge/8+1), firstExpiry(chain).Sub(now))
	return &conn{
		transport: t, quic: q, addr: addr, from: addr.String(), identity: identity,
		renewAt: now.Add(max(age/2, min(leastUse, maxAge/2))), expires: now.Add(age),
	}, nil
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

// verifyUnnamed makes client accept a server with any name. crypto/tls can only
// skip all of its verification, and then gives the user's callbacks no chains:
// a revocation check would find nothing to reject. So this does the same steps
// in the same order.
func verifyUnnamed(client *tls.Config) {
	verifyPeer, verifyConnection := client.VerifyPeerCertificate, client.VerifyConnection
	client.InsecureSkipVerify, client.VerifyPeerCertificate = true, nil
	client.VerifyConnection = func(s tls.ConnectionState) (err error) {
		if s.VerifiedChains, err = verifyChain(client, s.PeerCertificates); err != nil {
			return rejected(s.PeerCertificates, err)
		}
		if verifyPeer != nil {
			raw := make([][]byte, len(s.PeerCertificates))
			for i, cert := range s.PeerCertificates {
				raw[i] = cert.Raw
			}
			if err := verifyPeer(raw, s.VerifiedChains); err != nil {
				return err
			}
		}
		if verifyConnection != nil {
			return verifyConnection(s)
		}
		return nil
	}
}

// markRejections makes the errors of the user's callbacks those of a certificate.
// They may wrap any other, such as the timeout of a request for its status.
func markRejections(c *tls.Config) {
	if verify := c.VerifyPeerCertificate; verify != nil {
		c.VerifyPeerCertificate = func(raw [][]byte, chains [][]*x509.Certificate) error {
			return rejected(slices.Concat(chains...), verify(raw, chains))
		}
	}
	if verify := c.VerifyConnection; verify != nil {
		c.VerifyConnection = func(s tls.ConnectionState) error { return rejected(s.PeerCertificates, verify(s)) }
	}
}

// rejected returns err, unless it is nil, as the reason to reject a certificate.
func rejected(chain []*x509.Certificate, err error) error {
	if err == nil {
		return nil
	}
	return &tls.CertificateVerificationError{UnverifiedCertificates: chain, Err: err}
}

// verifyChain returns the chains from a server's certificate to an authority.
func verifyChain(c *tls.Config, shown []*x509.Certificate) ([][]*x509.Certificate, error) {
	if len(shown) == 0 {
		return nil, errNoCertificate
	}
	options := x509.VerifyOptions{
		Roots:         c.RootCAs,
		Intermediates: x509.NewCertPool(),
		KeyUsages:     []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
	}
	if c.Time != nil {
		options.CurrentTime = c.Time()
	}
	for _, cert := range shown[1:] {
		options.Intermediates.AddCert(cert)
	}
	chains, err := shown[0].Verify(options)
	if err != nil || !fips140.Enabled() {
		return chains, err
	}
	if chains = slices.DeleteFunc(chains, hasShortKey); len(chains) == 0 {
		return nil, errors.New("a key in its chain is too short for FIPS 140-3 mode")
	}
	return chains, nil
}

// hasShortKey reports whether crypto/tls rejects a chain in FIPS 140-3 mode.
func hasShortKey(chain []*x509.Certificate) bool {
	return slices.ContainsFunc(chain, func(c *x509.Certificate) bool {
		switch key := c.PublicKey.(type) {
		case *rsa.PublicKey:
			return key.N.BitLen() < 2048
		case *ecdsa.PublicKey:
			return key.Params().BitSize < 256
		}
		return false
	})
}

// verifyName returns an error if the certificate of a peer does not have a name.
func verifyName(chain []*x509.Certificate, name string) error {
	if len(chain) == 0 {
		return errNoCertificate
	}
	return rejected(chain, chain[0].VerifyHostname(name))
}

// unverified returns the error for a failed handshake. It names the certificate,
// which the errors of crypto/x509 do not.
func unverified(err error) error {
	if e, ok := errors.AsType[*tls.CertificateVerificationError](err); ok && len(e.UnverifiedCertificates) > 0 {
		return fmt.Errorf("%w: the certificate of %.255q: %w", errUnverified, holder(e.UnverifiedCertificates[0]), err)
	}
	return fmt.Errorf("%w: %w", errUnverified, err)
}

// holder returns the name by which an operator knows a certificate.
func holder(c *x509.Certificate) string {
	switch {
	case len(c.DNSNames) > 0:
		return c.DNSNames[0]
	case len(c.URIs) > 0:
		return c.URIs[0].String()
	}
	return c.Subject.String()
}

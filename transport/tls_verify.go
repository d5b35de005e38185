package transport

import (
	"context"
	"crypto/ecdsa"
	"crypto/fips140"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"slices"
)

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

// isRejection reports whether one side has rejected the other, as opposed to a
// connection that broke or was no TLS, as those of health checks are.
func isRejection(err error) bool {
	if errors.As(err, new(*tls.CertificateVerificationError)) {
		return true
	}
	if e, ok := errors.AsType[*net.OpError](err); ok {
		// An alert of the peer. In TLS 1.3, a client reads the one about
		// its certificate after its own part of the handshake.
		return e.Op == "remote error"
	}
	for _, broken := range []error{
		io.EOF, io.ErrUnexpectedEOF, io.ErrClosedPipe, net.ErrClosed, os.ErrDeadlineExceeded, context.Canceled, context.DeadlineExceeded,
	} {
		if errors.Is(err, broken) {
			return false
		}
	}
	return errors.Is(err, errUnverified) && !errors.As(err, new(tls.RecordHeaderError))
}

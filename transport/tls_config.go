package transport

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"slices"
	"time"
)

// TLSConfig configures a [TLS]. TLS is required.
type TLSConfig struct {
	TCPConfig
	// TLS has the certificate of this node and the authorities of the
	// cluster. It is copied.
	//
	// The certificate is in Certificates, or returned by GetCertificate
	// and, for connections that this side opens, GetClientCertificate.
	// These are called for each connection, so they can read a file again.
	// It must be valid for both sides: ExtKeyUsage ServerAuth and
	// ClientAuth.
	//
	// The authorities are in RootCAs, and for incoming connections in
	// ClientCAs, if that is set. ServerName, if set, is a name that all
	// certificates must have, whichever side opens the connection: without
	// it, those of other services of the same authority are accepted.
	// MinVersion, ClientAuth and session resumption are set for you.
	//
	// VerifyPeerCertificate and VerifyConnection get the verified chains of
	// each peer, whichever side opens the connection. Check revocation
	// there: the transport reads no lists.
	//
	// GetConfigForClient applies only to incoming connections, so change the
	// authorities with [TLS.SetTLS]. Unlike in crypto/tls, its result
	// inherits the checks that it lacks: VerifyPeerCertificate,
	// VerifyConnection, ServerName, Time and CurvePreferences.
	TLS *tls.Config
	// Identity returns the name of a peer from its verified certificate, or
	// "" if its name is not to be checked: for clusters that share one
	// certificate, for example. An error rejects the peer. Default: the
	// first DNS name, and an error without one.
	Identity func(*x509.Certificate) (string, error)
	// MaxAge is the maximum duration of a connection for packets, and of the
	// streams that a node keeps. After it, the peer has to present its
	// certificate again. They also end when a certificate of the peer
	// expires. Limits.StreamTimeout limits other streams. Default 1h.
	MaxAge time.Duration
}

var (
	errNoDNSName     = errors.New("it has no DNS name")
	errNoCertificate = errors.New("swim: the peer shows no certificate")
)

func firstDNSName(c *x509.Certificate) (string, error) {
	if len(c.DNSNames) == 0 || c.DNSNames[0] == "" { // "" would turn the check of the name off
		return "", errNoDNSName
	}
	return c.DNSNames[0], nil
}

// sides has the configuration that was given, from which that of each outgoing
// connection is made, and the one for incoming connections.
type sides struct{ given, server *tls.Config }

// newSides checks and copies c.
func newSides(c *tls.Config) (*sides, error) {
	if c == nil {
		return nil, fmt.Errorf("%w: TLS is nil: want a certificate, and the authorities of the cluster", errConfig)
	}
	if err := checkTLS(c); err != nil {
		return nil, err
	}
	c = c.Clone()
	return &sides{given: c, server: serverSide(c)}, nil
}

func checkTLS(c *tls.Config) error {
	var wrong []error
	say := func(format string, args ...any) {
		wrong = append(wrong, fmt.Errorf("%w: "+format, append([]any{errConfig}, args...)...))
	}
	if len(c.Certificates) == 0 && c.GetCertificate == nil {
		say("TLS has no certificate: set Certificates or GetCertificate")
	}
	if c.RootCAs == nil && c.ClientCAs == nil {
		say("TLS has no authorities: set RootCAs; the authorities of the system would accept every website")
	}
	if c.InsecureSkipVerify {
		say("TLS.InsecureSkipVerify is true: leave it out; without ServerName no name is asked for. For SPIFFE, see SECURITY.md")
	}
	if c.MaxVersion != 0 && c.MaxVersion < tls.VersionTLS13 {
		say("TLS.MaxVersion is %s: want TLS 1.3, or 0", tls.VersionName(c.MaxVersion))
	}
	return errors.Join(wrong...)
}

// checkRenewal rejects the values that remain if a file could not be read. They
// would replace working credentials, and cut the node off.
func checkRenewal(c *tls.Config) error {
	whole := func(c tls.Certificate) bool { return len(c.Certificate) > 0 && c.PrivateKey != nil }
	switch {
	case c.GetCertificate == nil && !slices.ContainsFunc(c.Certificates, whole):
		return fmt.Errorf("%w: TLS.Certificates has no certificate with a key: check the error of loading it", errConfig)
	case authorities(c.RootCAs, c.ClientCAs).Equal(x509.NewCertPool()):
		return fmt.Errorf("%w: TLS has an empty pool of authorities: check that its file has a certificate", errConfig)
	}
	return nil
}

// authorities returns the first pool that is not nil.
func authorities(pools ...*x509.CertPool) *x509.CertPool {
	for _, p := range pools {
		if p != nil {
			return p
		}
	}
	return nil
}

// common returns the part that both ends share.
func common(c *tls.Config) *tls.Config {
	c = c.Clone()
	c.MinVersion = tls.VersionTLS13
	// A resumed session does not present certificates.
	c.SessionTicketsDisabled = true
	c.ClientSessionCache = nil
	markRejections(c)
	return c
}

func serverSide(c *tls.Config) *tls.Config {
	server := common(c)
	server.ClientAuth = tls.RequireAndVerifyClientCert
	server.ClientCAs = authorities(c.ClientCAs, c.RootCAs)
	if c.ServerName != "" { // crypto/tls asks only servers for it
		verify := server.VerifyConnection
		server.VerifyConnection = func(s tls.ConnectionState) error {
			if err := verifyName(s.PeerCertificates, c.ServerName); err != nil || verify == nil {
				return err
			}
			return verify(s)
		}
	}
	if c.GetCertificate != nil && len(c.Certificates) > 0 {
		// Peers send no server name, and then crypto/tls uses the first
		// of Certificates instead of calling GetCertificate.
		server.Certificates = nil
		server.GetCertificate = func(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
			own, err := c.GetCertificate(hello)
			if own != nil || err != nil {
				return own, err
			}
			return oneOf(c.Certificates, hello.SupportsCertificate), nil
		}
	}
	if choose := c.GetConfigForClient; choose != nil {
		server.GetConfigForClient = func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
			chosen, err := choose(hello)
			if err != nil || chosen == nil {
				return nil, err
			}
			if err := checkTLS(chosen); err != nil {
				return nil, err
			}
			s := serverSide(withChecks(chosen, c))
			s.GetConfigForClient = nil
			return s, nil
		}
	}
	return server
}

// withChecks returns a copy of c with the checks of base that it lacks.
func withChecks(c, base *tls.Config) *tls.Config {
	c = c.Clone()
	c.ServerName = cmp.Or(c.ServerName, base.ServerName)
	if c.VerifyPeerCertificate == nil {
		c.VerifyPeerCertificate = base.VerifyPeerCertificate
	}
	if c.VerifyConnection == nil {
		c.VerifyConnection = base.VerifyConnection
	}
	if c.Time == nil {
		c.Time = base.Time
	}
	if len(c.CurvePreferences) == 0 {
		c.CurvePreferences = base.CurvePreferences
	}
	return c
}

func clientSide(c *tls.Config, conn net.Conn) *tls.Config {
	client := common(c)
	client.RootCAs = authorities(c.RootCAs, c.ClientCAs)
	if c.GetClientCertificate == nil && c.GetCertificate != nil {
		client.GetClientCertificate = func(r *tls.CertificateRequestInfo) (*tls.Certificate, error) {
			own, err := certificateFor(c, r, conn)
			if own != nil || err != nil {
				return own, err
			}
			// In GetCertificate, nil selects one of Certificates.
			// Here it would panic.
			if own = oneOf(c.Certificates, r.SupportsCertificate); own == nil {
				own = new(tls.Certificate)
			}
			return own, nil
		}
	}
	if c.ServerName == "" {
		verifyUnnamed(client)
	}
	return client
}

// oneOf returns the first certificate that the peer supports, or the first.
func oneOf(certificates []tls.Certificate, supports func(*tls.Certificate) error) *tls.Certificate {
	for i := range certificates {
		if supports(&certificates[i]) == nil {
			return &certificates[i]
		}
	}
	if len(certificates) > 0 {
		return &certificates[0]
	}
	return nil
}

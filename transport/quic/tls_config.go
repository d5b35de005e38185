package quic

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
)

// This file and tls_verify.go have the rules of the files with the same names in
// package transport, which does not export them. Change both together.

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

// serverConfig returns the configuration for an incoming connection. crypto/tls
// does not call the GetConfigForClient of a result, so that is done here.
func (t *Transport) serverConfig(hello *tls.ClientHelloInfo) (*tls.Config, error) {
	server := t.sides.Load().server
	if server.GetConfigForClient != nil {
		if chosen, err := server.GetConfigForClient(hello); chosen != nil || err != nil {
			return chosen, err
		}
	}
	return server, nil
}

// sides has the configurations for both ends of a connection.
type sides struct{ server, client *tls.Config }

// newSides returns c with verification of the peer on both ends.
func newSides(c *tls.Config) (*sides, error) {
	if c == nil {
		return nil, fmt.Errorf("%w: TLS is nil: want a certificate, and the authorities of the cluster", errConfig)
	}
	if err := checkTLS(c); err != nil {
		return nil, err
	}
	c = c.Clone()
	return &sides{server: serverSide(c), client: clientSide(c)}, nil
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
		say("TLS.InsecureSkipVerify is true: leave it out; without ServerName no name is asked for. For SPIFFE, see docs/tls.md")
	}
	if c.MaxVersion != 0 && c.MaxVersion < tls.VersionTLS13 {
		say("TLS.MaxVersion is %s: want TLS 1.3, or 0", tls.VersionName(c.MaxVersion))
	}
	return errors.Join(wrong...)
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
	c.NextProtos = []string{protocol}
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
			if chosen.ServerName == "" { // it is a rule for all connections
				chosen = chosen.Clone()
				chosen.ServerName = c.ServerName
			}
			s := serverSide(chosen)
			s.GetConfigForClient = nil
			return s, nil
		}
	}
	return server
}

func clientSide(c *tls.Config) *tls.Config {
	client := common(c)
	client.RootCAs = authorities(c.RootCAs, c.ClientCAs)
	if c.GetClientCertificate == nil && c.GetCertificate != nil {
		client.GetClientCertificate = func(r *tls.CertificateRequestInfo) (*tls.Certificate, error) {
			own, err := certificateFor(c, r)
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

// dialedConn is the key of the endpoints in the context of a client's
// handshake.
type dialedConn struct{}

// endpoints is the Conn of a tls.ClientHelloInfo. As in incoming handshakes, it
// only has addresses.
type endpoints struct {
	net.Conn
	local, remote net.Addr
}

func (e endpoints) LocalAddr() net.Addr  { return e.local }
func (e endpoints) RemoteAddr() net.Addr { return e.remote }

// certificateFor calls GetCertificate for a connection that this side opens.
//
// Such a callback may rely on the context of its argument, which only crypto/tls
// can set. So it gets the first message of a handshake in memory, which ends
// there.
func certificateFor(c *tls.Config, r *tls.CertificateRequestInfo) (own *tls.Certificate, err error) {
	near, far := net.Pipe()
	defer near.Close()
	go func() {
		defer far.Close()
		cheap := &tls.Config{ServerName: "unused", MinVersion: tls.VersionTLS13, CurvePreferences: []tls.CurveID{tls.CurveP256}}
		_ = tls.Client(far, cheap).Handshake()
	}()
	called := false
	ended := tls.Server(near, &tls.Config{GetConfigForClient: func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		hello.ServerName, hello.SignatureSchemes = c.ServerName, r.SignatureSchemes
		if e, ok := r.Context().Value(dialedConn{}).(endpoints); ok {
			e.Conn = hello.Conn
			hello.Conn = e
		}
		own, err = c.GetCertificate(hello)
		called = true
		return nil, context.Canceled
	}}).HandshakeContext(r.Context())
	if !called {
		return nil, ended
	}
	return own, err
}

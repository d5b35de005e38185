package transport

import (
	"context"
	"crypto/tls"
	"net"
)

// certificateFor calls GetCertificate for a connection that this side opens.
//
// Such a callback may rely on the context of its argument, which only crypto/tls
// can set. So it gets the first message of a handshake in memory, which ends
// there.
func certificateFor(c *tls.Config, r *tls.CertificateRequestInfo, conn net.Conn) (own *tls.Certificate, err error) {
	near, far := net.Pipe()
	defer near.Close()
	go func() {
		defer far.Close()
		cheap := &tls.Config{ServerName: "unused", MinVersion: tls.VersionTLS13, CurvePreferences: []tls.CurveID{tls.CurveP256}}
		_ = tls.Client(far, cheap).Handshake()
	}()
	called := false
	ended := tls.Server(near, &tls.Config{GetConfigForClient: func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		hello.ServerName, hello.SignatureSchemes, hello.Conn = c.ServerName, r.SignatureSchemes, conn
		own, err = c.GetCertificate(hello)
		called = true
		return nil, context.Canceled
	}}).HandshakeContext(r.Context())
	if !called {
		return nil, ended
	}
	return own, err
}

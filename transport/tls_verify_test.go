package transport

import (
	"bytes"
	"context"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"fmt"
	"io"
	"math/big"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/test/testenv"
)

// A revocation check loops over the chains, so it accepts all if it gets none.
func TestRevokedPeerIsRejected(t *testing.T) {
	ca, revoked := newAuthority(t), fmt.Errorf("revoked, or unknown: %w", context.DeadlineExceeded)
	check := func(chains [][]*x509.Certificate) error {
		for _, chain := range chains {
			if chain[0].DNSNames[0] == "bad" && chain[1].Equal(ca.own.Leaf) {
				return revoked
			}
		}
		return nil
	}
	shared := func(c *x509.Certificate) { c.DNSNames = append(c.DNSNames, "cluster") }
	for callback, set := range map[string]func(*tls.Config){
		"VerifyConnection": func(c *tls.Config) {
			c.VerifyConnection = func(s tls.ConnectionState) error { return check(s.VerifiedChains) }
		},
		"VerifyPeerCertificate": func(c *tls.Config) {
			c.VerifyPeerCertificate = func(raw [][]byte, chains [][]*x509.Certificate) error {
				if len(chains) == 0 || !bytes.Equal(raw[0], chains[0][0].Raw) {
					t.Error("the certificates are not those of the chains")
				}
				return check(chains)
			}
		},
	} {
		for _, name := range []string{"", "cluster"} {
			t.Run(callback+" "+name, func(t *testing.T) {
				c := ca.config("a", shared)
				c.TLS.ServerName = name
				set(c.TLS)
				a, good, bad := listenTLS(t, c), listenTLS(t, ca.config("good", shared)), listenTLS(t, ca.config("bad", shared))
				openStream(t, a, good)
				openStream(t, good, a)
				if _, err := a.DialStream(t.Context(), bad.Addr()); !errors.Is(err, revoked) || !isRejection(err) || !strings.Contains(err.Error(), `"bad"`) {
					t.Errorf("outgoing: %v", err)
				}
				_ = bad.WritePacket([]byte("x"), a.Addr())
				eventually(t, "the incoming one is rejected", func() bool { return a.Stats().Unverified == 1 })
			})
		}
	}
}

func TestGetCertificateHasAContext(t *testing.T) {
	ca := newAuthority(t)
	b, own := listenTLS(t, ca.config("b")), ca.member("a")
	a := listenTLS(t, TLSConfig{TLS: &tls.Config{RootCAs: ca.pool(), GetCertificate: func(h *tls.ClientHelloInfo) (*tls.Certificate, error) {
		if h.Context() == nil || h.Context().Err() != nil || h.Conn == nil || h.Conn.RemoteAddr().String() != b.Addr() {
			return nil, fmt.Errorf("context %v, connection %v", h.Context(), h.Conn)
		}
		return &own, h.SupportsCertificate(&own)
	}}})
	openStream(t, a, b)
}

// A node looks for these methods on its idle streams.
func TestTLSStreamHasKeepAliveAndExpiry(t *testing.T) {
	ca := newAuthority(t)
	brief := ca.config("b", func(c *x509.Certificate) { c.NotAfter = time.Now().Add(10 * time.Minute) })
	brief.MaxAge = 4 * time.Minute
	out, in := openStream(t, listenTLS(t, ca.config("a")), listenTLS(t, brief))
	for conn, most := range map[net.Conn]time.Duration{out: 10 * time.Minute, in: brief.MaxAge} {
		idle := conn.(interface {
			SetKeepAliveConfig(net.KeepAliveConfig) error
			Expires() time.Time
		})
		if err := idle.SetKeepAliveConfig(net.KeepAliveConfig{Enable: true}); err != nil {
			t.Error(err)
		}
		if left := time.Until(idle.Expires()); left > most || left < most/2 {
			t.Errorf("it expires in %v, want about %v", left, most)
		}
	}
}

func TestHealthChecksAreNoRejections(t *testing.T) {
	c, ended := newAuthority(t).config("a"), make(chan error, 1)
	c.Trouble = func(_ string, err error) { ended <- err }
	a := listenTLS(t, c)
	a.OnRejection(func(_ string, err error) { t.Error(err) })
	for _, request := range []string{"", "GET / HTTP/1.0\r\n\r\n"} {
		conn, err := net.Dial("tcp", a.Addr())
		if err != nil {
			t.Fatal(err)
		}
		_, _ = io.WriteString(conn, request)
		_ = conn.Close()
		<-ended
	}
}

func TestShortKeysInFIPSMode(t *testing.T) {
	good := newAuthority(t).own.Leaf
	short := &x509.Certificate{PublicKey: &rsa.PublicKey{N: new(big.Int).Lsh(big.NewInt(1), 1023)}}
	if hasShortKey([]*x509.Certificate{good, good}) || !hasShortKey([]*x509.Certificate{good, short}) {
		t.Error("P-256 is approved, and RSA with 1,024 bits is not")
	}
}

func TestIntermediateEndsAConnection(t *testing.T) {
	now := time.Now()
	chain := []*x509.Certificate{{NotAfter: now.Add(time.Hour)}, {NotAfter: now.Add(-time.Hour)}, {NotAfter: now.Add(10 * time.Minute)}}
	if got := firstExpiry(chain); !got.Equal(chain[2].NotAfter) {
		t.Errorf("it ends after %v", got.Sub(now))
	}
	ca := newAuthority(t)
	middle := &authority{testenv.Sign(&x509.Certificate{
		Subject: pkix.Name{CommonName: "middle"}, IsCA: true, BasicConstraintsValid: true,
		KeyUsage: x509.KeyUsageCertSign, NotAfter: chain[2].NotAfter,
	}, &ca.own)}
	b := middle.config("b")
	own := &b.TLS.Certificates[0]
	own.Certificate, b.TLS.RootCAs = append(own.Certificate, middle.own.Leaf.Raw), ca.pool()
	out, _ := openStream(t, listenTLS(t, ca.config("a")), listenTLS(t, b))
	if end := out.(*tlsStream).Expires(); end.After(middle.own.Leaf.NotAfter.Add(time.Minute)) {
		t.Errorf("the stream ends after %v", end.Sub(now))
	}
}

func TestConfigForClientInheritsChecks(t *testing.T) {
	ca, revoked := newAuthority(t), errors.New("revoked")
	for name, c := range map[string]*tls.Config{
		"VerifyConnection":      {VerifyConnection: func(tls.ConnectionState) error { return revoked }},
		"VerifyPeerCertificate": {VerifyPeerCertificate: func([][]byte, [][]*x509.Certificate) error { return revoked }},
		"ServerName":            {ServerName: "cluster"},
		"Time":                  {Time: func() time.Time { return time.Now().Add(48 * time.Hour) }},
		"CurvePreferences":      {CurvePreferences: []tls.CurveID{tls.CurveP384}},
	} {
		result, peer := ca.config("a").TLS, ca.config("b")
		c.Certificates, c.RootCAs, peer.TLS.CurvePreferences = result.Certificates, result.RootCAs, []tls.CurveID{tls.CurveP256}
		c.GetConfigForClient = func(*tls.ClientHelloInfo) (*tls.Config, error) { return result, nil }
		a := listenTLS(t, TLSConfig{TLS: c})
		_ = listenTLS(t, peer).WritePacket([]byte("x"), a.Addr())
		eventually(t, "the handshake ends", func() bool { return a.Stats().Unverified+a.Stats().Accepted > 0 })
		if a.Stats().Accepted > 0 {
			t.Errorf("%s has no effect", name)
		}
	}
}

func TestEmptyValueReplacesNoCredentials(t *testing.T) {
	ca := newAuthority(t)
	a, own := listenTLS(t, ca.config("a")), []tls.Certificate{ca.member("a")}
	for i, c := range []*tls.Config{
		nil,
		{},
		{Certificates: own},
		{Certificates: own, RootCAs: x509.NewCertPool()},
		{Certificates: []tls.Certificate{{}}, RootCAs: ca.pool()},
	} {
		if err := a.SetTLS(c); !errors.Is(err, errConfig) {
			t.Fatalf("SetTLS %d: %v", i, err)
		}
	}
	openStream(t, a, listenTLS(t, ca.config("b")))
}

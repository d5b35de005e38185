package transport

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/test/testenv"
)

// authority issues certificates, made at run time.
type authority struct{ own tls.Certificate }

func newAuthority(testing.TB) *authority { return &authority{testenv.Authority()} }

// member is the certificate of a member, altered by the options.
func (a *authority) member(name string, options ...func(*x509.Certificate)) tls.Certificate {
	template := testenv.Member(time.Hour, name, "second."+name)
	template.Subject.CommonName = "cn of " + name
	for _, o := range options {
		o(template)
	}
	return testenv.Sign(template, &a.own)
}

func (a *authority) pool() *x509.CertPool {
	p := x509.NewCertPool()
	p.AddCert(a.own.Leaf)
	return p
}

// config is that of a member of a cluster with this authority.
func (a *authority) config(name string, options ...func(*x509.Certificate)) TLSConfig {
	return TLSConfig{TLS: &tls.Config{
		Certificates: []tls.Certificate{a.member(name, options...)},
		RootCAs:      a.pool(),
	}}
}

// listenTLS listens on loopback unless c says otherwise.
func listenTLS(t testing.TB, c TLSConfig) *TLS {
	t.Helper()
	if c.Bind == "" {
		c.Bind = loopback(1) + ":0"
	}
	c.Timeout = cmp.Or(c.Timeout, longTimeout)
	l, err := ListenTLS(c)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	return l
}

package testenv

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"time"
)

// Authority returns the certificate of a new authority, valid for a day.
func Authority() tls.Certificate {
	return Sign(&x509.Certificate{
		Subject: pkix.Name{CommonName: "an authority"}, NotAfter: time.Now().Add(24 * time.Hour),
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign,
	}, nil)
}

// Member returns the template of a member's certificate, which expires after
// life.
func Member(life time.Duration, names ...string) *x509.Certificate {
	return &x509.Certificate{
		DNSNames: names, NotAfter: time.Now().Add(life), KeyUsage: x509.KeyUsageDigitalSignature,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}
}

// Sign returns a certificate with a new key. With a nil authority it signs
// itself. Sign panics if the template is invalid.
func Sign(template *x509.Certificate, authority *tls.Certificate) tls.Certificate {
	key := must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))
	if authority == nil {
		authority = &tls.Certificate{Leaf: template, PrivateKey: key}
	}
	der := must(x509.CreateCertificate(rand.Reader, template, authority.Leaf, key.Public(), authority.PrivateKey))
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key, Leaf: must(x509.ParseCertificate(der))}
}

// TLS returns a configuration that trusts an authority, and has a certificate
// that the authority signed.
func TLS(template *x509.Certificate, authority *tls.Certificate) *tls.Config {
	roots := x509.NewCertPool()
	roots.AddCert(authority.Leaf)
	return &tls.Config{RootCAs: roots, Certificates: []tls.Certificate{Sign(template, authority)}}
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

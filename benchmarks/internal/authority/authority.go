// Package authority issues certificates for the clusters of the benchmarks.
package authority

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"math/big"
	"time"
)

// Authority issues certificates that are valid for an hour.
type Authority struct {
	key   *ecdsa.PrivateKey // of all certificates
	own   *x509.Certificate
	roots *x509.CertPool
}

// New returns an authority with a new key.
func New() (*Authority, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}
	own := &x509.Certificate{
		SerialNumber: big.NewInt(1), NotAfter: time.Now().Add(time.Hour),
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign,
	}
	der, err := x509.CreateCertificate(rand.Reader, own, own, &key.PublicKey, key)
	if err != nil {
		return nil, err
	}
	return from(key, der)
}

func from(key *ecdsa.PrivateKey, der []byte) (*Authority, error) {
	own, err := x509.ParseCertificate(der)
	if err != nil {
		return nil, err
	}
	a := &Authority{key: key, own: own, roots: x509.NewCertPool()}
	a.roots.AddCert(own)
	return a, nil
}

// Text returns the authority with its key, for [Parse] in another process.
func (a *Authority) Text() (string, error) {
	key, err := x509.MarshalECPrivateKey(a.key)
	return fmt.Sprintf("%x %x", key, a.own.Raw), err
}

// Parse returns the authority with that text.
func Parse(text string) (*Authority, error) {
	var keyDER, own []byte
	if _, err := fmt.Sscanf(text, "%x %x", &keyDER, &own); err != nil {
		return nil, err
	}
	key, err := x509.ParseECPrivateKey(keyDER)
	if err != nil {
		return nil, err
	}
	return from(key, own)
}

// Config returns the configuration of a node, with a certificate for its name.
func (a *Authority) Config(name string) (*tls.Config, error) {
	der, err := x509.CreateCertificate(rand.Reader, &x509.Certificate{
		SerialNumber: big.NewInt(time.Now().UnixNano()), DNSNames: []string{name}, NotAfter: time.Now().Add(time.Hour),
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}, a.own, &a.key.PublicKey, a.key)
	if err != nil {
		return nil, err
	}
	return &tls.Config{RootCAs: a.roots, Certificates: []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: a.key}}}, nil
}

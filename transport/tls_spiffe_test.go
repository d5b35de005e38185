package transport_test

import (
	"crypto"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"log/slog"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/transport"
)

// A recipe for SPIFFE. The configurations of go-spiffe's tlsconfig verify in a
// callback and have no authorities, so ListenTLS refuses them. Instead:
//
//  1. Set TLSConfig.TLS to svidConfig(svid.Certificates, svid.PrivateKey,
//     bundle.X509Authorities()), with the bundle of your own trust domain only.
//  2. Set TLSConfig.Identity to spiffeName, and Config.Name to its result for
//     the node's own certificate.
//  3. Whenever the source of SVIDs reports an update, pass another svidConfig
//     to TLS.SetTLS.
//
// If all members share one ID, compare the whole ID and return "". Then names
// are not checked.

// svidConfig returns the configuration for an X.509-SVID and the authorities of
// its trust domain.
func svidConfig(chain []*x509.Certificate, key crypto.Signer, authorities []*x509.Certificate) *tls.Config {
	own := tls.Certificate{PrivateKey: key}
	for _, c := range chain {
		own.Certificate = append(own.Certificate, c.Raw)
	}
	pool := x509.NewCertPool()
	for _, c := range authorities {
		pool.AddCert(c)
	}
	return &tls.Config{Certificates: []tls.Certificate{own}, RootCAs: pool}
}

// spiffeName accepts spiffe://example.org/cache/NAME as the member NAME.
func spiffeName(c *x509.Certificate) (string, error) {
	if len(c.URIs) != 1 || c.IsCA || c.KeyUsage&(x509.KeyUsageCertSign|x509.KeyUsageCRLSign) != 0 {
		return "", errors.New("it is not the SVID of a workload")
	}
	name, ok := strings.CutPrefix(c.URIs[0].String(), "spiffe://example.org/cache/")
	if !ok || name == "" {
		return "", errors.New("it belongs to another workload")
	}
	return name, nil
}

func (a *authority) svid(id string, life time.Duration) *tls.Config {
	uri, _ := url.Parse(id)
	template := &x509.Certificate{URIs: []*url.URL{uri}, KeyUsage: x509.KeyUsageDigitalSignature, NotAfter: time.Now().Add(life)}
	svid := testenv.Sign(template, &tls.Certificate{Leaf: a.cert, PrivateKey: a.key})
	return svidConfig([]*x509.Certificate{svid.Leaf}, svid.PrivateKey.(crypto.Signer), []*x509.Certificate{a.cert})
}

func TestSPIFFE(t *testing.T) {
	const ours = "spiffe://example.org/cache/"
	ca := newAuthority()
	start := func(name string, svid *tls.Config) (*swim.Node, *transport.TLS) {
		l, err := transport.ListenTLS(transport.TLSConfig{
			TCPConfig: transport.TCPConfig{Bind: "127.0.0.1:0"}, TLS: svid, Identity: spiffeName,
		})
		if err != nil {
			t.Fatal(err)
		}
		node, err := swim.Start(swim.Config{Name: name, Transport: l, Logger: slog.New(slog.DiscardHandler)})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = node.Close() })
		return node, l
	}
	a, _ := start("a", ca.svid(ours+"a", time.Hour))
	b, own := start("b", ca.svid(ours+"b", time.Hour))
	for _, step := range []struct {
		id    string
		life  time.Duration
		joins bool
	}{
		{ours + "b", -time.Minute, false},
		{ours + "c", time.Hour, false},
		{ours, time.Hour, false},
		{"spiffe://example.org/web/b", time.Hour, false},
		{"spiffe://example.com/cache/b", time.Hour, false},
		{ours + "b", time.Hour, true},
	} {
		if err := own.SetTLS(ca.svid(step.id, step.life)); err != nil {
			t.Fatal(err)
		}
		if err := b.Join(t.Context(), a.Local().Addr); (err == nil) != step.joins || (len(a.Members()) == 2) != step.joins {
			t.Errorf("%+v: %v, %d members", step, err, len(a.Members()))
		}
	}
}

package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"net"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/test/testenv"
)

// issue writes NAME.crt and NAME.key. The authority has the files of that name,
// or is NAME itself.
func issue(t *testing.T, name, authority string, change func(*x509.Certificate)) {
	t.Helper()
	c := &x509.Certificate{DNSNames: []string{name}, NotAfter: time.Now().Add(time.Hour), IsCA: name == authority, BasicConstraintsValid: true}
	c.Subject.CommonName = name
	if change != nil {
		change(c)
	}
	var signer *tls.Certificate
	if name != authority {
		pair, _ := tls.LoadX509KeyPair(authority+".crt", authority+".key")
		signer = &pair
	}
	signed := testenv.Sign(c, signer)
	key, _ := x509.MarshalPKCS8PrivateKey(signed.PrivateKey)
	writeFile(t, name+".crt", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: signed.Leaf.Raw})))
	writeFile(t, name+".key", string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})))
}

func tlsFlags(name, authority string) string {
	return fmt.Sprintf("-transport tls -tls-cert %s.crt -tls-key %[1]s.key -tls-ca %s.crt", name, authority)
}

func TestUnusableCertificates(t *testing.T) {
	t.Chdir(t.TempDir())
	issue(t, "ca", "ca", nil)
	issue(t, "other", "other", nil)
	issue(t, "b", "ca", func(c *x509.Certificate) { c.DNSNames = []string{"localhost", "b"} })
	issue(t, "old", "ca", func(c *x509.Certificate) { c.NotAfter = time.Now().Add(-time.Hour) })
	issue(t, "nameless", "ca", func(c *x509.Certificate) { c.DNSNames = nil })
	issue(t, "server", "ca", func(c *x509.Certificate) { c.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth} })
	whole, _ := os.ReadFile("ca.crt")
	writeFile(t, "cut.crt", string(whole)+string(whole[:100]))
	for line, want := range map[string]string{
		tlsFlags("b", "ca") + " -name b":          `"localhost".*"b"; only the first name counts`,
		tlsFlags("b", "other"):                    "add its authority to -tls-ca",
		tlsFlags("b", "cut"):                      "-tls-ca cut.crt has a damaged",
		tlsFlags("b", "missing"):                  "-tls-ca: open missing.crt",
		tlsFlags("old", "ca"):                     "expired.*renew it",
		tlsFlags("nameless", "ca"):                "subjectAltName",
		tlsFlags("server", "ca"):                  "serverAuth,clientAuth",
		tlsFlags("b", "ca") + " -tls-key old.key": "-tls-key old.key: .*does not match",
		tlsFlags("b", "ca") + " -tls-cert b.key":  "-tls-cert b.key has no certificate",
	} {
		expect(t, "agent -bind 127.0.0.1:0 -socket s -log-level error "+line, exitNo, want)
	}
}

// Agents join over their transport, and only over that.
func TestTransports(t *testing.T) {
	testenv.Slow(t)
	t.Chdir(t.TempDir())
	issue(t, "ca", "ca", nil)
	issue(t, "other", "other", nil)
	for name, authority := range map[string]string{"ada": "ca", "bob": "ca", "eva": "other"} {
		issue(t, name, authority, nil)
	}
	start := func(line string) *agent { a, _ := startAgent(t, line, ""); return a }
	join := func(a, seed *agent) error {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		return a.node.Join(ctx, seed.node.Local().Addr)
	}
	plain := start("-transport tcp")
	host, _ := os.Hostname()
	if _, port, _ := net.SplitHostPort(plain.node.Local().Addr); plain.node.Local().Name != net.JoinHostPort(host, port) {
		t.Errorf("%+v", plain.node.Local())
	}
	if got := start("-transport tcp -advertise 127.0.0.2:1").node.Local(); got.Name != host+":1" || got.Addr != "127.0.0.2:1" {
		t.Errorf("%+v", got)
	}
	ada, bob, eva := start(tlsFlags("ada", "ca")), start(tlsFlags("bob", "ca")), start(tlsFlags("eva", "other"))
	if errTCP, errTLS := join(start("-transport tcp"), plain), join(bob, ada); errTCP != nil || errTLS != nil || ada.node.Local().Name != "ada" {
		t.Errorf("%v, %v, %+v", errTCP, errTLS, ada.node.Local())
	}
	if join(plain, ada) == nil || join(eva, ada) == nil {
		t.Error("joined without a certificate of the authority")
	}

	// Commands reach the last agent that was started.
	eva = start(tlsFlags("eva", "other"))
	issue(t, "eva", "other", func(c *x509.Certificate) { c.DNSNames[0] = "cora" })
	expect(t, "reload", exitNo, `"cora".*"eva".*nothing was changed`)
	issue(t, "eva", "ca", nil)
	authority, _ := os.ReadFile("ca.crt")
	writeFile(t, "other.crt", "\ufeff"+strings.ReplaceAll(string(authority), "\n", "\r\n"))
	expect(t, "reload", 0, "^applied: certificates, [^\n]*\n$")
	if err := join(eva, ada); err != nil {
		t.Error(err)
	}
}

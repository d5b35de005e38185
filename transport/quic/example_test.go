package quic_test

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"log"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/transport/quic"
)

func Example() {
	authorities, certificates := issue("ann", "bob")
	start := func(name string) *swim.Node {
		tr, err := quic.Listen(quic.Config{
			Bind: "127.0.0.1:0",
			TLS:  &tls.Config{Certificates: []tls.Certificate{certificates[name]}, RootCAs: authorities},
		})
		check(err)
		node, err := swim.Start(swim.Config{Name: name, Transport: tr}) // the name in its certificate
		check(err)
		return node
	}
	ann, bob := start("ann"), start("bob")
	defer ann.Close() // also closes the transport
	defer bob.Close()

	check(bob.Join(context.Background(), ann.Local().Addr))
	fmt.Println(len(bob.Members()), "members")
	// Output: 2 members
}

// issue stands in for the authority of a cluster. A program would call
// tls.LoadX509KeyPair.
func issue(names ...string) (*x509.CertPool, map[string]tls.Certificate) {
	authorities, certificates := x509.NewCertPool(), make(map[string]tls.Certificate)
	for _, name := range names {
		public, key, err := ed25519.GenerateKey(nil)
		check(err)
		template := &x509.Certificate{
			DNSNames: []string{name}, NotAfter: time.Now().Add(time.Hour),
			ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
		}
		der, err := x509.CreateCertificate(rand.Reader, template, template, public, key)
		check(err)
		own, err := x509.ParseCertificate(der)
		check(err)
		authorities.AddCert(own)
		certificates[name] = tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}
	}
	return authorities, certificates
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

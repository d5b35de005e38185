package main

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"strings"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/files"
	"github.com/swim-go/swim/internal/files/secret"
	"github.com/swim-go/swim/internal/net/address"
	"github.com/swim-go/swim/transport"
)

// maxPEMBytes is the maximum size of a file with certificates or a private key.
const maxPEMBytes = 1 << 20

// checkTransport returns an error unless the flags for TLS are given all
// together or not at all. An empty one counts as given: an unset variable must
// not lead to plain text.
func (o *options) checkTransport() error {
	switch o.transport {
	case "udp", "tcp", "tls":
	default:
		return usageError{fmt.Sprintf("-transport %q is not one of udp, tcp, tls", o.transport)}
	}
	for _, file := range [][2]string{{"tls-cert", o.tlsCert}, {"tls-key", o.tlsKey}, {"tls-ca", o.tlsCA}} {
		switch name, path := file[0], file[1]; {
		case o.transport != "tls" && o.has(name):
			return usageError{fmt.Sprintf("-%s has no effect with -transport %s; set -transport tls, or remove it", name, o.transport)}
		case o.transport == "tls" && path == "":
			return usageError{fmt.Sprintf("-transport tls needs -tls-cert, -tls-key and -tls-ca; -%s is missing or empty", name)}
		case strings.Contains(path, "-----BEGIN"):
			return usageError{fmt.Sprintf("-%s has the content of a file; give its path", name)}
		}
	}
	return nil
}

// startNode starts the node on the transport of the options. Its errors and
// its log name flags.
func (a *agent) startNode(cfg swim.Config) (_ *swim.Node, err error) {
	if log, ok := cfg.Logger.(leveled); ok {
		cfg.Logger = flagLogger{log}
	}
	switch tcp := (transport.TCPConfig{Bind: cfg.Bind}); a.options.transport {
	case "tcp":
		cfg.Transport, err = transport.ListenTCP(tcp)
	case "tls":
		var credentials *tls.Config
		if credentials, cfg.Name, err = a.options.readTLS(cfg.Name); err != nil {
			return nil, err
		}
		a.logCertificate(credentials)
		a.tls, err = transport.ListenTLS(transport.TLSConfig{TCPConfig: tcp, TLS: credentials})
		cfg.Transport = a.tls
	}
	if err != nil {
		return nil, withFlags(&swim.ConfigError{Field: "Bind", Err: err})
	}
	if cfg.Transport != nil {
		cfg.Bind, cfg.Name = "", cmp.Or(cfg.Name, defaultName(cfg.Advertise, cfg.Transport.Addr()))
	}
	node, err := swim.Start(cfg)
	if err != nil && cfg.Transport != nil {
		_ = cfg.Transport.Close()
	}
	return node, withFlags(err)
}

func (a *agent) logCertificate(credentials *tls.Config) {
	if leaf := credentials.Certificates[0].Leaf; leaf != nil {
		a.log.Info("using a certificate", "expires", leaf.NotAfter)
	}
}

// defaultName returns the name that a node has over UDP: the host name and the
// announced port. Over another transport, the library would take the address.
func defaultName(advertise, bound string) string {
	host, err := os.Hostname()
	advertise, _ = address.Expand(advertise) // Start reports the error
	for _, addr := range []string{advertise, bound} {
		if _, port, noPort := net.SplitHostPort(addr); err == nil && noPort == nil {
			return net.JoinHostPort(host, port)
		}
	}
	return ""
}

// readTLS reads the files for TLS, and returns the name in the certificate. It
// refuses a certificate that other members would reject, or that does not have
// the wanted name, unless that is empty.
func (o *options) readTLS(want string) (_ *tls.Config, name string, err error) {
	chain, errChain := readCertificates("-tls-cert", o.tlsCert)
	authorities, errAuthorities := readCertificates("-tls-ca", o.tlsCA)
	key, errKey := readPEM("-tls-key", o.tlsKey)
	if err := errors.Join(errChain, errKey, errAuthorities); err != nil {
		return nil, "", err
	}
	var encoded []byte
	for _, c := range chain {
		encoded = append(encoded, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Raw})...)
	}
	own, err := tls.X509KeyPair(encoded, key)
	if err != nil {
		return nil, "", fmt.Errorf("swim: -tls-key %s: %w; give the key of the first certificate in -tls-cert, without a passphrase", o.tlsKey, err)
	}
	roots := poolOf(authorities)
	if name, err = checkCertificate(chain, roots, want); err != nil {
		return nil, "", fmt.Errorf("swim: -tls-cert %s: %w", o.tlsCert, err)
	}
	return &tls.Config{Certificates: []tls.Certificate{own}, RootCAs: roots}, name, nil
}

// checkCertificate verifies the chain of this member as its peers will, and
// returns its name.
func checkCertificate(chain []*x509.Certificate, roots *x509.CertPool, want string) (name string, err error) {
	for _, usage := range []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth} {
		_, err := chain[0].Verify(x509.VerifyOptions{Roots: roots, Intermediates: poolOf(chain[1:]), KeyUsages: []x509.ExtKeyUsage{usage}})
		if err == nil {
			continue
		}
		remedy := "add its authority to -tls-ca, and put intermediate certificates after it"
		if invalid, ok := errors.AsType[x509.CertificateInvalidError](err); ok && invalid.Reason == x509.Expired {
			remedy = "renew it, or set the clock"
		} else if ok && invalid.Reason == x509.IncompatibleUsage {
			remedy = "issue it with extendedKeyUsage=serverAuth,clientAuth"
		}
		return "", fmt.Errorf("%w; %s", err, remedy)
	}
	names := chain[0].DNSNames
	switch {
	case len(names) == 0 || names[0] == "":
		return "", errors.New("it has no DNS name; issue it with subjectAltName=DNS:NAME, where NAME is that of the member")
	case want != "" && want != names[0]:
		return "", fmt.Errorf("its first DNS name is %q, and the member is %q; only the first name counts, "+
			"so issue a certificate that begins with %[2]q, or start the agent without -name", names[0], want)
	}
	return names[0], nil
}

func poolOf(certificates []*x509.Certificate) *x509.CertPool {
	pool := x509.NewCertPool()
	for _, c := range certificates {
		pool.AddCert(c)
	}
	return pool
}

// readCertificates returns all certificates of a file, and at least one.
// Package x509 would skip a damaged one, such as the last of a file that is
// being written.
func readCertificates(flag, path string) (all []*x509.Certificate, err error) {
	text, err := readPEM(flag, path)
	if err != nil {
		return nil, err
	}
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if c, err := x509.ParseCertificate(block.Bytes); block.Type == "CERTIFICATE" && err == nil {
			all = append(all, c)
		}
	}
	switch begun := strings.Count(string(text), "-----BEGIN CERTIFICATE-----"); {
	case begun == 0:
		return nil, fmt.Errorf("swim: %s %s has no certificate; give a PEM file, with a line BEGIN CERTIFICATE", flag, path)
	case len(all) < begun:
		return nil, fmt.Errorf("swim: %s %s has a damaged or incomplete certificate; copy the file again", flag, path)
	}
	return all, nil
}

func readPEM(flag, path string) ([]byte, error) {
	file, err := files.Read(path, maxPEMBytes, func(info fs.FileInfo) error {
		if !info.Mode().IsRegular() { // a pipe would block a reload
			return fmt.Errorf("%s is not a regular file", secret.HidePath(path))
		}
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("swim: %s: %w", flag, err)
	}
	return []byte(file.Text), nil
}

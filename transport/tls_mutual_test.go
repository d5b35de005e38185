package transport

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"net"
	"os"
	"strings"
	"testing"
)

func mutualTLS(t *testing.T, c TLSConfig) *MutualTLS {
	t.Helper()
	m := &MutualTLS{Identity: c.Identity}
	if err := m.SetTLS(c.TLS); err != nil {
		t.Fatal(err)
	}
	return m
}

// seenBy makes a handshake in the way of a user's transport, and returns the name
// that own finds for other.
func seenBy(t *testing.T, own, other *MutualTLS, dials bool) (string, error) {
	t.Helper()
	end := func(m *MutualTLS, raw net.Conn, dials bool) *tls.Conn {
		if !dials {
			return tls.Server(raw, &tls.Config{GetConfigForClient: m.ServerConfig})
		}
		config, err := m.ClientConfig(raw)
		if err != nil {
			t.Fatal(err)
		}
		return tls.Client(raw, config)
	}
	// A net.Pipe would block an alert while the peer still writes.
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	near, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer near.Close()
	far, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer far.Close()
	go io.Copy(io.Discard, end(other, far, !dials))
	conn := end(own, near, dials)
	if err := conn.Handshake(); err != nil {
		return "", err
	}
	name, expires, err := own.Identify(conn.ConnectionState())
	if err == nil && !expires.Equal(conn.ConnectionState().PeerCertificates[0].NotAfter) {
		t.Errorf("the peer expires at %v", expires)
	}
	return name, err
}

func TestMutualTLS(t *testing.T) {
	ca := newAuthority(t)
	own := mutualTLS(t, ca.config("own"))
	foreign := newAuthority(t).config("foreign")
	foreign.TLS.RootCAs = ca.pool()
	for _, dials := range []bool{true, false} {
		if name, err := seenBy(t, own, mutualTLS(t, ca.config("peer")), dials); name != "peer" || err != nil {
			t.Errorf("dials %v: the peer is %q, %v", dials, name, err)
		}
		for want, c := range map[string]TLSConfig{
			`"foreign"`:   foreign,
			"no DNS name": ca.config("unnamed", func(c *x509.Certificate) { c.DNSNames = nil }),
		} {
			_, err := seenBy(t, own, mutualTLS(t, c), dials)
			if rejection, err := ExplainHandshake(err); !rejection || !strings.Contains(err.Error(), want) {
				t.Errorf("dials %v: %v, %v, want a rejection with %s", dials, rejection, err, want)
			}
		}
	}
}

func TestMutualTLSFailsClosed(t *testing.T) {
	ca := newAuthority(t)
	var zero MutualTLS
	if _, err := seenBy(t, &zero, mutualTLS(t, ca.config("peer")), false); !errors.Is(err, errNoTLS) {
		t.Errorf("the zero MutualTLS accepts: %v", err)
	}
	if _, err := zero.ClientConfig(nil); !errors.Is(err, errNoTLS) {
		t.Errorf("the zero MutualTLS dials: %v", err)
	}
	shown := []*x509.Certificate{ca.member("peer").Leaf}
	for _, s := range []tls.ConnectionState{{HandshakeComplete: true}, {PeerCertificates: shown}} {
		if name, _, err := zero.Identify(s); err == nil {
			t.Errorf("a peer that has proven nothing is %q", name)
		}
	}
}

func TestMutualTLSReturnsCopies(t *testing.T) {
	m := mutualTLS(t, newAuthority(t).config("own"))
	for range 2 {
		server, _ := m.ServerConfig(new(tls.ClientHelloInfo))
		client, _ := m.ClientConfig(nil)
		for _, c := range []*tls.Config{server, client} {
			if c.NextProtos != nil {
				t.Error("a change of one result shows in another")
			}
			c.NextProtos = []string{"changed"}
		}
	}
}

func TestBrokenConnectionIsNoRejection(t *testing.T) {
	for _, broken := range []error{nil, io.EOF, io.ErrClosedPipe, net.ErrClosed, os.ErrDeadlineExceeded, tls.RecordHeaderError{}} {
		if rejection, err := ExplainHandshake(broken); rejection || (err == nil) != (broken == nil) {
			t.Errorf("%v: %v, %v", broken, rejection, err)
		}
	}
}

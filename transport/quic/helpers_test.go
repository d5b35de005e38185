package quic

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"net"
	"os"
	"testing"
	"time"

	"github.com/swim-go/swim/transport"
)

// patience is the time for something that has to happen, on a busy machine.
const patience = 20 * time.Second

// hunting reports whether to run the checks that a stall of the machine can
// fail. It stands in for testenv.All, since this module imports nothing internal.
func hunting() bool { return os.Getenv("SWIM_TESTS") == "all" }

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// authority issues certificates. They all have its key.
type authority struct {
	key *ecdsa.PrivateKey
	own *x509.Certificate
}

var trusted = newAuthority()

func newAuthority() authority {
	key := must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))
	own := &x509.Certificate{
		Subject: pkix.Name{CommonName: "authority"}, NotAfter: time.Now().Add(24 * time.Hour),
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign,
	}
	return authority{key, must(x509.ParseCertificate(must(x509.CreateCertificate(rand.Reader, own, own, key.Public(), key))))}
}

func (a authority) issue(life time.Duration, names ...string) []tls.Certificate {
	der := must(x509.CreateCertificate(rand.Reader, &x509.Certificate{
		DNSNames: names, NotAfter: time.Now().Add(life),
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}, a.own, a.key.Public(), a.key))
	return []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: a.key}}
}

func (a authority) config(names ...string) *tls.Config {
	roots := x509.NewCertPool()
	roots.AddCert(a.own)
	return &tls.Config{RootCAs: roots, Certificates: a.issue(2*time.Hour, names...)}
}

// clientConfig returns the configuration for a client that is no Transport.
func clientConfig(name string) *tls.Config {
	var m transport.MutualTLS
	must(0, m.SetTLS(trusted.config(name)))
	return must(new(Transport).withProtocols(m.ClientConfig(nil)))
}

// listen returns a transport with a name, which the test closes.
func listen(t *testing.T, name string, changes ...func(*Config)) *Transport {
	t.Helper()
	c := Config{Bind: "127.0.0.1:0", TLS: trusted.config(name)}
	for _, change := range changes {
		change(&c)
	}
	tr, err := Listen(c)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = tr.Close() })
	return tr
}

// setTimeout changes Config.Timeout of a transport at rest. The TLS handshakes
// that it accepts keep the earlier timeout.
func setTimeout(tr *Transport, timeout time.Duration) {
	tr.mu.Lock()
	defer tr.mu.Unlock()
	tr.config.Timeout = timeout
}

// advance makes the connections of transports older by d. A lifetime that is
// short enough to wait for could end during a stall of the machine.
func advance(d time.Duration, transports ...*Transport) {
	for _, tr := range transports {
		tr.mu.Lock()
		for _, conns := range tr.conns {
			for _, c := range conns {
				for _, at := range []*time.Time{&c.used, &c.sent, &c.renewAt, &c.expires} {
					*at = at.Add(-d)
				}
				c.schedule(time.Now())
			}
		}
		tr.mu.Unlock()
	}
}

// drain lets a transport read the packets that are on their way to it. The last
// packet of a killed peer would pass for the response to a single later packet.
func drain(t *testing.T, tr *Transport) {
	t.Helper()
	deliver(t, listen(t, "other"), tr, "comes after them")
}

// kill ends a transport like a process that is killed: its peers are not told.
func kill(tr *Transport) {
	_ = tr.socket.Close()
	_ = tr.Close()
}

// silentSocket returns a socket that no one reads, like that of a paused process.
func silentSocket(t *testing.T, addr string) *net.UDPConn {
	socket := must(net.ListenUDP("udp", must(net.ResolveUDPAddr("udp", addr))))
	t.Cleanup(func() { _ = socket.Close() })
	return socket
}

func await(t *testing.T, description string, condition func() bool) {
	t.Helper()
	for end, tick := time.Now().Add(patience), time.Tick(2*time.Millisecond); !condition(); <-tick {
		if time.Now().After(end) {
			t.Fatalf("not within %v: %s", patience, description)
		}
	}
}

func write(t *testing.T, from *Transport, to, text string) {
	t.Helper()
	if err := from.WritePacket([]byte(text), to); err != nil {
		t.Fatalf("WritePacket: %v", err)
	}
}

func read(t *testing.T, tr *Transport) arrival {
	t.Helper()
	await(t, "a packet arrives", func() bool { return len(tr.inbox) > 0 })
	p := make([]byte, maxPacketBytes)
	n, from, identity, err := tr.ReadPacketIdentity(p)
	if err != nil {
		t.Fatalf("ReadPacketIdentity: %v", err)
	}
	return arrival{p[:n], from, identity}
}

// deliver sends a packet once, and waits for it. Earlier ones may be repeated.
func deliver(t *testing.T, from, to *Transport, text string) arrival {
	t.Helper()
	write(t, from, to.Addr(), text)
	for {
		if got := read(t, to); string(got.data) == text {
			return got
		}
	}
}

func dialStream(t *testing.T, from *Transport, to string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	return from.DialStream(ctx, to)
}

// pipe returns both ends of a new stream.
func pipe(t *testing.T, from, to *Transport) (out, in net.Conn) {
	t.Helper()
	out, err := dialStream(t, from, to.Addr())
	if err != nil {
		t.Fatalf("DialStream: %v", err)
	}
	in = must(to.AcceptStream())
	_, _ = out.SetDeadline(time.Now().Add(patience)), in.SetDeadline(time.Now().Add(patience))
	return out, in
}

func readErr(conn net.Conn) error {
	_, err := conn.Read(make([]byte, 1))
	return err
}

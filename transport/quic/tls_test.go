package quic

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"log/slog"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/swim-go/swim"
)

var errRevoked = errors.New("it is revoked")

// rejections returns the channel of the first rejection that tr reports.
func rejections(tr *Transport) chan string {
	reasons := make(chan string, 1)
	tr.OnRejection(func(_ string, err error) {
		select {
		case reasons <- err.Error():
		default:
		}
	})
	return reasons
}

func wantReason(t *testing.T, reasons chan string, want string) {
	t.Helper()
	await(t, "a rejection is reported", func() bool { return len(reasons) > 0 })
	if got := <-reasons; !strings.Contains(got, want) {
		t.Errorf("the reason is %q, want %q in it", got, want)
	}
}

func TestRejections(t *testing.T) {
	same := func(*Config) {}
	shows := func(c []tls.Certificate) func(*Config) { return func(cfg *Config) { cfg.TLS.Certificates = c } }
	// Like a real check, it finds nothing to reject without verified chains.
	revoke := func(chains [][]*x509.Certificate) error {
		if len(chains) > 0 {
			return errRevoked
		}
		return nil
	}
	for name, c := range map[string]struct {
		strict, other func(*Config)
		want          string
	}{
		"wrong authority": {same, shows(newAuthority().issue(time.Hour, "other")), "unknown authority"},
		"expired":         {same, shows(trusted.issue(-time.Minute, "other")), `certificate of "other"`},
		"no name":         {same, shows(trusted.issue(time.Hour)), "no DNS name"},
		"ServerName": {func(c *Config) {
			c.TLS = trusted.config("strict", "cluster")
			c.TLS.ServerName = "cluster"
		}, same, "not cluster"},
		"Identity": {func(c *Config) {
			c.Identity = func(*x509.Certificate) (string, error) { return "other", errRevoked }
		}, same, "revoked"},
		"VerifyConnection": {func(c *Config) {
			c.TLS.VerifyConnection = func(s tls.ConnectionState) error { return revoke(s.VerifiedChains) }
		}, same, "revoked"},
		"VerifyPeerCertificate": {func(c *Config) {
			c.TLS.VerifyPeerCertificate = func(_ [][]byte, chains [][]*x509.Certificate) error { return revoke(chains) }
		}, same, "revoked"},
	} {
		for _, direction := range []string{"dials", "accepts"} {
			t.Run(name+"/"+direction, func(t *testing.T) {
				strict, other := listen(t, "strict", c.strict), listen(t, "other", c.other)
				reasons, echoes := rejections(strict), rejections(other)
				from, to := strict, other
				if direction == "accepts" {
					from, to = to, from
				}
				wantNoConnection(t, from, to)
				wantReason(t, reasons, c.want)
				if direction == "accepts" {
					wantReason(t, echoes, "remote error")
				}
			})
		}
	}
}

func wantNoConnection(t *testing.T, from, to *Transport) {
	t.Helper()
	write(t, from, to.Addr(), "secret")
	if _, err := dialStream(t, from, to.Addr()); !errors.Is(err, errUnverified) || errors.Is(err, net.ErrClosed) {
		t.Errorf("DialStream: %v, want a failed handshake", err)
	}
	if from.Stats().Opened+to.Stats().Opened > 0 || len(to.inbox) > 0 {
		t.Error("there was a connection")
	}
	if from.Connecting(to.Addr()) {
		t.Error("Connecting is true")
	}
}

func TestClientWithoutCertificate(t *testing.T) {
	a, b := listen(t, "a", func(c *Config) {
		c.TLS.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return new(tls.Certificate), nil }
	}), listen(t, "b", func(c *Config) { c.TLS.ClientAuth = tls.NoClientCert })
	reasons := rejections(b)
	wantNoConnection(t, a, b)
	wantReason(t, reasons, "certificate")
}

func TestGetConfigForClientIsAsStrict(t *testing.T) {
	chooses := func(chosen *tls.Config) func(*Config) {
		return func(c *Config) {
			c.TLS.GetConfigForClient = func(*tls.ClientHelloInfo) (*tls.Config, error) { return chosen, nil }
		}
	}
	foreign := newAuthority().config("b")
	foreign.Certificates = trusted.issue(time.Hour, "b")
	wantNoConnection(t, listen(t, "a"), listen(t, "b", chooses(foreign)))
	wantNoConnection(t, listen(t, "a"), listen(t, "b", chooses(&tls.Config{Certificates: foreign.Certificates})))
	wantNoConnection(t, listen(t, "a"), listen(t, "b", chooses(trusted.config("b")), func(c *Config) {
		c.TLS.VerifyConnection = func(tls.ConnectionState) error { return errors.New("revoked") }
	}))
	deliver(t, listen(t, "a"), listen(t, "b", chooses(trusted.config("b"))), "hello")
}

func TestGetCertificateServesBothDirections(t *testing.T) {
	own := trusted.issue(time.Hour, "renewed")
	a, b, c := listen(t, "a", func(c *Config) {
		c.TLS.GetCertificate = func(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
			if _, ok := hello.Conn.RemoteAddr().(*net.UDPAddr); !ok || hello.Context() == nil {
				t.Error("the hello has no address or no context")
			}
			return &own[0], nil
		}
	}), listen(t, "b"), listen(t, "c")
	dialed, _ := pipe(t, c, a)
	if x, y := deliver(t, a, b, "hello").identity, dialed.(*stream).PeerIdentity(); x != "renewed" || y != "renewed" {
		t.Errorf("its names are %q and %q", x, y)
	}
}

func TestMaxAgeVerifiesAgain(t *testing.T) {
	t.Parallel()
	var resumed atomic.Bool
	brief := func(c *Config) {
		c.MaxAge, c.TLS.ClientSessionCache = 4*time.Minute, tls.NewLRUClientSessionCache(4)
		c.TLS.VerifyConnection = func(s tls.ConnectionState) error { resumed.CompareAndSwap(false, s.DidResume); return nil }
	}
	a, b := listen(t, "a", brief), listen(t, "b", brief)
	first, _ := pipe(t, a, b)
	advance(a.config.MaxAge/2, a, b)
	await(t, "it is retired", func() bool { return inUse(a) == 0 })
	if second, _ := pipe(t, a, b); !second.(*stream).Expires().After(first.(*stream).Expires()) || resumed.Load() {
		t.Error("the second stream has no connection with a full handshake")
	}
	if a.SetTLS(new(tls.Config)) == nil || a.SetTLS(trusted.config("renewed")) != nil {
		t.Error("SetTLS does not check its argument")
	}
	advance(a.config.MaxAge/2, a, b)
	if err := readErr(first); isTimeout(err) {
		t.Errorf("a stream outlives MaxAge: %v", err)
	}
	await(t, "all are retired", func() bool { return inUse(a) == 0 })
	if got := deliver(t, a, b, "hello").identity; got != "renewed" {
		t.Errorf("after SetTLS the name is %q", got)
	}
}

func TestConnectionEndsWithCertificate(t *testing.T) {
	t.Parallel()
	const life = 2 * time.Minute
	var skipped atomic.Int64
	own := trusted.issue(life, "a")
	a, b := listen(t, "a", func(c *Config) { c.TLS.Certificates = own }), listen(t, "b", func(c *Config) {
		c.TLS.Time = func() time.Time { return time.Now().Add(time.Duration(skipped.Load())) }
	})
	_, in := pipe(t, a, b)
	if end := must(x509.ParseCertificate(own[0].Certificate[0])).NotAfter; in.(*stream).Expires().After(end) {
		t.Errorf("the stream expires at %v, after its certificate", in.(*stream).Expires())
	}
	skipped.Store(int64(life))
	advance(life-1500*time.Millisecond, b) // its timer has to do the rest
	if err := readErr(in); err != errAged {
		t.Errorf("Read: %v, want the end of the connection", err)
	}
	await(t, "the peer knows", func() bool { return a.Stats().Connections == 0 })
	if _, err := dialStream(t, a, b.Addr()); !errors.Is(err, errUnverified) {
		t.Errorf("DialStream with the expired certificate: %v", err)
	}
}

func TestMemberCannotUseAnotherName(t *testing.T) {
	t.Parallel()
	start := func(name, certified string) *swim.Node {
		node := must(swim.Start(swim.Config{Name: name, Transport: listen(t, certified), Logger: slog.New(slog.DiscardHandler)}))
		t.Cleanup(func() { _ = node.Close() })
		return node
	}
	ann, bob, carol := start("ann", "ann"), start("bob", "carol"), start("carol", "carol")
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
	defer cancel()
	if bob.Join(ctx, ann.Local().Addr) == nil || ann.Join(ctx, bob.Local().Addr) == nil || len(ann.Members()) != 1 {
		t.Errorf("bob has joined with the certificate of carol: %v", ann.Members())
	}
	if err := carol.Join(t.Context(), ann.Local().Addr); err != nil {
		t.Errorf("carol cannot join: %v", err)
	}
}

// hiding hides the transport and its streams from a node.
type (
	hiding     struct{ swim.StreamTransport }
	hiddenConn struct{ net.Conn }
)

func (hiding) Unwrap() any     { return nil }
func (hiddenConn) Unwrap() any { return nil }

func (h hiding) AcceptStream() (net.Conn, error) {
	c, err := h.StreamTransport.AcceptStream()
	return hiddenConn{c}, err
}

func TestNamesAreCheckedBehindAWrapper(t *testing.T) {
	t.Parallel()
	for _, wrap := range []func(*Transport) swim.Transport{
		func(tr *Transport) swim.Transport { return struct{ swim.Transport }{tr} },
		func(tr *Transport) swim.Transport { return hiding{tr} },
	} {
		start := func(name, certificate string, seeds ...string) *swim.Node {
			n := must(swim.Start(swim.Config{Name: name, Transport: wrap(listen(t, certificate)), Seeds: seeds, Logger: slog.New(slog.DiscardHandler)}))
			t.Cleanup(func() { _ = n.Close() })
			return n
		}
		a := start("a", "a")
		start("b", "mallory", a.Local().Addr)
		await(t, "b is rejected", func() bool { return a.Stats().Drops.Spoofed > 0 && len(a.Members()) == 1 })
		start("c", "c", a.Local().Addr)
		await(t, "c joins", func() bool { _, ok := a.Member("c"); return ok })
	}
}

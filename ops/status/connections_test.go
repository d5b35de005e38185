package status

import (
	"crypto/tls"
	"crypto/x509"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/security"
	"github.com/swim-go/swim/transport"
)

// narrowConn is a connection through the tunnels of a site. Once a write is too
// long, nothing more arrives, as over TCP.
type narrowConn struct {
	net.Conn
	site     *site
	from, to string
	stuck    bool
}

func (c *narrowConn) Write(p []byte) (int, error) {
	if drops := c.site.drops.Load(); c.stuck || drops != nil && (*drops)(c.from, c.to, len(p)) {
		c.stuck = true
		return len(p), nil
	}
	return c.Conn.Write(p)
}

func TestConnectionsOverANarrowPath(t *testing.T) {
	testenv.Slow(t)
	for _, over := range []string{"TCP", "TLS"} {
		withSite(t, over, 4, func(s *site) {
			repair := s.drop(func(from, to string, bytes int) bool {
				return bytes > 1000 && (from == addrOf("d") || to == addrOf("d"))
			})
			for range 2 {
				s.await("a", time.Now(), says("MTU long messages between d and each of a, b and c…MSS"), "MTU over "+over)
				time.Sleep(90 * time.Second)
			}
			repair()
			s.await("a", time.Now().Add(10*time.Second), nothing, "nothing over "+over)
		})
	}
}

func TestNoFindingOverTCPSpeaksOfUDP(t *testing.T) {
	withSite(t, "TCP", 3, func(s *site) {
		s.drop(func(_, to string, bytes int) bool { return bytes == 0 && to == addrOf("b") })
		s.await("a", time.Now().Add(5*time.Minute), says("TCP b responds…new"), "TCP")
	})
	for kind, damage := range map[string]func(*Report, int, int){
		"TCP":  func(r *Report, a, b int) { r.peer(a, b).StreamsBlocked = true },
		"HOST": (*Report).cut,
	} {
		r := healthy()
		r.overTCP = true
		for a := range 5 {
			for b := range a {
				damage(r, a, b)
			}
		}
		found := diagnose(r)
		if len(found) == 0 || found[0].Kind != kind ||
			slices.ContainsFunc(found, func(f Finding) bool { return strings.Contains(f.Kind+f.Text+f.Next, "UDP") }) {
			t.Errorf("%s: %v", kind, found)
		}
	}
}

// reload gives an agent a certificate of a signer, which it then trusts too.
func (s *site) reload(id string, signer *tls.Certificate) {
	roots := x509.NewCertPool()
	roots.AddCert(s.authority.Leaf)
	roots.AddCert(signer.Leaf)
	s.check(s.agents[id].transport.(*transport.TLS).SetTLS(&tls.Config{Certificates: []tls.Certificate{s.certify(id, signer)}, RootCAs: roots}))
}

// The open connections still work.
func TestReloadedCertificateShowsAtOnce(t *testing.T) {
	testenv.Slow(t)
	withSite(t, "TLS", 4, func(s *site) {
		s.reload("d", new(s.certify("other", nil)))
		for _, id := range []string{"a", "d", "b", "a"} {
			s.await(id, time.Now(), says("CERT a, b and c refuse d at"), "CERT")
			time.Sleep(30 * time.Second)
		}
		s.doctor("a")
		s.reload("d", s.authority)
		s.await("c", time.Now().Add(5*time.Second), nothing, "nothing")
	})
}

func TestHandshakesOfOtherProgramsAreNoProblem(t *testing.T) {
	withSite(t, "TLS", 2, func(s *site) {
		m, err := s.network.Listen(addrOf("x"))
		s.check(err)
		defer m.Close()
		for range 3 {
			conn, err := m.DialStream(s.Context(), siteSeed)
			s.check(err)
			_, _ = tls.Client(conn, &tls.Config{InsecureSkipVerify: true}).Read(make([]byte, 1))
			_ = conn.Close()
			time.Sleep(time.Second)
			s.await("b", time.Now(), says("*CERT a refuses 10.0.0.24: …health check"), "a note")
		}
	})
}

func TestLockedOutMemberBlamesItself(t *testing.T) {
	testenv.Slow(t)
	during := func(s *site, want string) {
		for range 3 {
			time.Sleep(20 * time.Second)
			s.await("d", time.Now(), says(want), want)
		}
	}
	withSite(t, "TLS", 3, func(s *site) {
		s.validity = 10 * time.Second
		s.start("d", nil)
		during(s, "CERT d and its members (a, b and c)…its own certificate has expired")
	})
	for _, over := range []string{"UDP", "TCP"} {
		withSite(t, over, 3, func(s *site) {
			keys, other := security.NewKeyring(s.key), security.GenerateKey()
			s.start("d", func(c *setup) { c.Sealer = security.NewSealer(keys) })
			time.Sleep(5 * time.Second)
			s.check(keys.Add(other))
			s.check(keys.Use(other.ID()))
			s.check(keys.Remove(s.key.ID()))
			during(s, "KEY d and its members (a, b and c)…its own key")
		})
	}
}

func TestRefusedMemberIsNotSilentToo(t *testing.T) {
	wantFindings(t, "a long view", func(r *Report) {
		r.Views, r.Silent, r.reached = r.Views[:4], []string{"eva"}, map[string]bool{"eva": true}
		r.Views[0].addRefusal("10.0.0.5:7946", badCertificate)
	}, "CERT ada refuses eva")
}

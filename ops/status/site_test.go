package status

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"log/slog"
	"net"
	"net/http/httptrace"
	"net/netip"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/node"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/query"
	"github.com/swim-go/swim/security"
	"github.com/swim-go/swim/transport"
)

// site is a cluster of agents in virtual time: a, b, c and so on at 10.0.0.1
// and up, with one key and a as their seed.
type site struct {
	*testing.T
	network   *transport.MemoryNetwork
	over      string // "UDP", "TCP" or "TLS"
	key       security.Key
	authority *tls.Certificate
	validity  time.Duration // of new certificates; a day unless set
	agents    map[string]*agent
	drops     atomic.Pointer[func(from, to string, bytes int) bool] // bytes is 0 for a stream
}

type agent struct {
	*swim.Node
	status    *Status
	transport swim.Transport
}

// setup is the configuration of an agent.
type setup struct {
	swim.Config
	addr        string
	key         security.Key
	certificate tls.Certificate
}

const siteSeed = "10.0.0.1:7946"

func withSite(t *testing.T, over string, size int, test func(*site)) {
	testenv.Virtual(t, func(t *testing.T) {
		s := &site{T: t, network: transport.NewMemoryNetwork(1), over: over, key: security.GenerateKey(), agents: make(map[string]*agent)}
		s.authority = new(s.certify("authority", nil))
		s.network.SetFaults(transport.Faults{MinDelay: time.Millisecond, MaxDelay: 2 * time.Millisecond})
		for i := range size {
			s.start(string(rune('a'+i)), nil)
		}
		time.Sleep(20 * time.Second)
		test(s)
	})
}

func (s *site) check(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

func addrOf(id string) string { return fmt.Sprintf("10.0.0.%d:7946", id[0]-'a'+1) }

// start starts the agent with a letter as its ID, after it has killed an
// earlier one.
func (s *site) start(id string, change func(*setup)) *agent {
	s.kill(id)
	c := setup{addr: addrOf(id), key: s.key, certificate: s.certify(id, s.authority)}
	c.Name, c.Seeds, c.Logger = id, []string{siteSeed}, slog.New(slog.DiscardHandler)
	if change != nil {
		change(&c)
	}
	queries := query.New(c.Delegate)
	c.Transport, c.Delegate = s.listen(&c), queries.Delegate()
	if c.Sealer == nil {
		c.Sealer = security.NewSealer(security.NewKeyring(c.key))
	}
	n, err := swim.Start(c.Config)
	s.check(err)
	s.Cleanup(func() { _ = n.Close() })
	s.agents[id] = &agent{n, New(n, queries, Options{}), c.Transport}
	return s.agents[id]
}

func (s *site) kill(id string) {
	if a := s.agents[id]; a != nil {
		_ = a.Close()
	}
}

// pause stops an agent as SIGSTOP does.
func (s *site) pause(id string) (resume func()) {
	proceed, _ := node.Of(s.agents[id].Node).Pause()
	s.network.Pause(addrOf(id))
	return func() {
		s.network.Resume(addrOf(id))
		proceed()
	}
}

func (s *site) listen(c *setup) swim.Transport {
	m, err := s.network.Listen(c.addr)
	s.check(err)
	host := filtered{m, s}
	tcp := transport.TCPConfig{
		Listener: listener{m},
		Dial: func(ctx context.Context, _, to string) (net.Conn, error) {
			conn, err := host.DialStream(ctx, to)
			if err != nil {
				return nil, err
			}
			if trace := httptrace.ContextClientTrace(ctx); trace != nil && trace.ConnectDone != nil {
				trace.ConnectDone("tcp", to, nil) // as a net.Dialer does
			}
			return &narrowConn{Conn: conn, site: s, from: c.addr, to: to}, nil
		},
	}
	var t swim.Transport = host
	switch s.over {
	case "TCP":
		t, err = transport.ListenTCP(tcp)
	case "TLS":
		roots := x509.NewCertPool()
		roots.AddCert(s.authority.Leaf)
		t, err = transport.ListenTLS(transport.TLSConfig{TCPConfig: tcp, TLS: &tls.Config{Certificates: []tls.Certificate{c.certificate}, RootCAs: roots}})
	}
	s.check(err)
	return t
}

// certify returns a certificate for a name. Without a signer it is an
// authority.
func (s *site) certify(name string, signer *tls.Certificate) tls.Certificate {
	template := &x509.Certificate{
		DNSNames: []string{name}, NotAfter: time.Now().Add(cmp.Or(s.validity, 24*time.Hour)),
		IsCA: signer == nil, BasicConstraintsValid: true,
	}
	template.Subject.CommonName = name
	return testenv.Sign(template, signer)
}

// filtered is a host behind the firewall of its site.
type filtered struct {
	*transport.Memory
	site *site
}

func (f filtered) dropped(to string, bytes int) bool {
	drops := f.site.drops.Load()
	return drops != nil && (*drops)(f.Addr(), to, bytes)
}

func (f filtered) WritePacket(p []byte, to string) error {
	if f.dropped(to, len(p)) {
		return nil
	}
	return f.Memory.WritePacket(p, to)
}

func (f filtered) DialStream(ctx context.Context, to string) (net.Conn, error) {
	if f.dropped(to, 0) {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	return f.Memory.DialStream(ctx, to)
}

// drop sets the firewall, and returns a function that removes it.
func (s *site) drop(drops func(from, to string, bytes int) bool) (repair func()) {
	s.drops.Store(&drops)
	return func() { s.drops.Store(nil) }
}

// listener carries the transports TCP and TLS in memory.
type listener struct{ *transport.Memory }

func (l listener) Accept() (net.Conn, error) { return l.AcceptStream() }
func (l listener) Addr() net.Addr {
	return net.TCPAddrFromAddrPort(netip.MustParseAddrPort(l.Memory.Addr()))
}

// doctor returns the findings at an agent, with their remedies. Notes have a *.
func (s *site) doctor(id string) (lines []string) {
	r, err := s.agents[id].status.Examine(s.Context(), 3*time.Second)
	s.check(err)
	for _, f := range r.Findings {
		wantGoNames(s, f)
		lines = append(lines, map[bool]string{true: "*"}[f.Note]+f.Kind+" "+f.Text+" => "+f.Next)
	}
	return lines
}

// await examines an agent each second until the result is as wanted. It fails
// unless such an examination begins by the deadline.
func (s *site) await(id string, deadline time.Time, wanted func([]string) bool, description string) {
	s.Helper()
	for {
		lines := s.doctor(id)
		if wanted(lines) {
			return
		}
		if time.Sleep(time.Second); time.Now().After(deadline) {
			s.Fatalf("%s does not say %s in time, but:\n%s", id, description, strings.Join(lines, "\n"))
		}
	}
}

// says returns a function that reports whether there is one finding, and it has
// all parts of a pattern with … between them.
func says(pattern string) func([]string) bool {
	return func(lines []string) bool {
		parts := strings.Split(pattern, "…")
		return len(lines) == 1 && strings.HasPrefix(lines[0], parts[0]) &&
			!slices.ContainsFunc(parts, func(part string) bool { return !strings.Contains(lines[0], part) })
	}
}

package scenario

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"sync"
	"syscall"
	"time"

	"github.com/swim-go/swim/transport"
)

// link has the faults of one direction between two places.
type link struct {
	noPackets, noStreams bool
	noRoute              bool // the sender gets an error
	loss                 int  // in percent
	mtu                  int  // or 0
	delay                time.Duration
}

// with returns l with the fault of a step.
func (l link) with(s *step) link {
	switch s.kind {
	case cut, oneWay:
		l.noPackets, l.noStreams = true, true
	case noRoute:
		l.noPackets, l.noStreams, l.noRoute = true, true, true
	case noPackets:
		l.noPackets = true
	case noStreams:
		l.noStreams = true
	case loss:
		l.loss = max(l.loss, s.n)
	case delay:
		l.delay = max(l.delay, time.Duration(s.n)*time.Millisecond)
	case mtu:
		if l.mtu == 0 || s.n < l.mtu {
			l.mtu = s.n
		}
	}
	return l
}

// links has all links, by the places of the sender and the receiver. It is
// never changed.
type links [][]link

func newLinks(places int, faults []*step) links {
	all := make(links, places)
	for i := range all {
		all[i] = make([]link, places)
	}
	for _, s := range faults {
		for _, a := range s.a {
			for _, b := range s.b {
				if a == b {
					continue
				}
				if all[a][b] = all[a][b].with(s); s.kind != oneWay && s.kind != noRoute {
					all[b][a] = all[b][a].with(s)
				}
			}
		}
	}
	return all
}

// host is an address at a place.
type host struct {
	addr            string
	place           int
	down, unplugged bool // guarded by network.mu, as is boot
	boot            int  // the number of times that it has vanished
}

// network adds faults to a network in memory, which only carries and delays.
// Its own cuts cannot end one at a time: Heal ends all, and streams would pass
// before the others are made again.
type network struct {
	memory  *transport.MemoryNetwork
	latency time.Duration

	mu      sync.Mutex // guards all below
	rng     *rand.Rand
	hosts   map[string]*host
	links   links
	changed chan struct{} // closed and replaced when links or hosts change
	open    int           // the number of ends of streams that are not closed
	sent    int           // the number of packets, dials and writes to streams
}

func newNetwork(seed uint64, places int, latency time.Duration) *network {
	n := &network{
		memory: transport.NewMemoryNetwork(seed), latency: latency, rng: rand.New(rand.NewPCG(seed, 1)),
		hosts: make(map[string]*host), links: newLinks(places, nil), changed: make(chan struct{}),
	}
	n.memory.SetFaults(n.delayed(0))
	return n
}

// change applies a change of links or hosts, and wakes the streams that wait.
func (n *network) change(apply func()) {
	n.mu.Lock()
	defer n.mu.Unlock()
	apply()
	close(n.changed)
	n.changed = make(chan struct{})
}

func (n *network) setLinks(now links) {
	n.change(func() {
		before := n.links
		n.links = now
		for _, a := range n.hosts {
			for _, b := range n.hosts {
				if now[a.place][b.place].delay != before[a.place][b.place].delay {
					n.setDelay(a, b)
				}
			}
		}
	})
}

func (n *network) setDelay(a, b *host) {
	n.memory.SetLinkFaults(a.addr, b.addr, n.delayed(n.links[a.place][b.place].delay))
}

// goodDelay is the maximum delay of a good link, in addition to its latency.
const goodDelay = time.Millisecond

// delayed returns the faults of a link with the delay d, or 0 for a good link.
func (n *network) delayed(d time.Duration) transport.Faults {
	if d == 0 {
		return transport.Faults{MinDelay: n.latency + 100*time.Microsecond, MaxDelay: n.latency + goodDelay}
	}
	return transport.Faults{MinDelay: n.latency + d/2, MaxDelay: n.latency + d, Duplicate: 0.05}
}

func (n *network) newHost(place int) (h *host) {
	n.change(func() {
		h = &host{addr: fmt.Sprintf("10.0.%d.%d:7946", place, len(n.hosts)+1), place: place}
		for _, other := range n.hosts {
			if n.links[place][other.place].delay > 0 {
				n.setDelay(h, other)
				n.setDelay(other, h)
			}
		}
		n.hosts[h.addr] = h
	})
	return h
}

// between returns the link between two hosts. The caller holds n.mu.
func (n *network) between(from, to *host) link {
	if to == nil || from.down || to.down {
		return link{noPackets: true, noStreams: true, noRoute: to != nil && (to.down && to.unplugged || n.links[from.place][to.place].noRoute)}
	}
	return n.links[from.place][to.place]
}

// counts returns the values of sent and open.
func (n *network) counts() (sent, open int) {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.sent, n.open
}

// socket is the transport of one process.
type socket struct {
	*transport.Memory
	net     *network
	host    *host
	chosen  string    // a wrong address, or ""
	closed  bool      // guarded by net.mu, as is streams
	streams []*stream // the open ones
}

func (n *network) listen(h *host) (*socket, error) {
	m, err := n.memory.Listen(h.addr)
	n.change(func() { h.down = false })
	return &socket{Memory: m, net: n, host: h}, err
}

func (s *socket) Addr() string { return cmp.Or(s.chosen, s.host.addr) }

// Prompt lets the node send as it does over UDP.
func (*socket) Prompt() bool { return true }

func (s *socket) WritePacket(p []byte, to string) error {
	n := s.net
	n.mu.Lock()
	n.sent++
	l := n.between(s.host, n.hosts[to])
	lost := l.noPackets || l.mtu > 0 && len(p) > l.mtu || l.loss > 0 && n.rng.IntN(100) < l.loss
	n.mu.Unlock()
	if l.noRoute {
		return fmt.Errorf("sending to %s: %w", to, syscall.EHOSTUNREACH)
	}
	if lost {
		return nil
	}
	return s.Memory.WritePacket(p, to)
}

func (s *socket) DialStream(ctx context.Context, to string) (net.Conn, error) {
	s.net.mu.Lock()
	s.net.sent++
	s.net.mu.Unlock()
	if err := s.awaitLink(ctx, to); err != nil {
		return nil, err
	}
	conn, err := s.newStream(s.Memory.DialStream(ctx, to))
	if err != nil {
		return nil, err
	}
	if err := s.awaitLink(ctx, to); err != nil { // a cut may have begun during the handshake
		_ = conn.Close()
		return nil, err
	}
	return conn, nil
}

// awaitLink waits until streams pass to an address and back.
func (s *socket) awaitLink(ctx context.Context, to string) error {
	n := s.net
	n.mu.Lock()
	for peer := n.hosts[to]; !s.closed && (n.between(s.host, peer).noStreams || n.between(peer, s.host).noStreams); {
		changed, unrouted := n.changed, n.between(s.host, peer).noRoute
		n.mu.Unlock()
		if unrouted {
			return fmt.Errorf("opening a stream to %s: %w", to, syscall.EHOSTUNREACH)
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return fmt.Errorf("opening a stream to %s: %w", to, ctx.Err())
		}
		n.mu.Lock()
	}
	n.mu.Unlock()
	return nil
}

func (s *socket) AcceptStream() (net.Conn, error) { return s.newStream(s.Memory.AcceptStream()) }

func (s *socket) Close() error {
	s.net.change(func() { s.closed = true })
	return s.Memory.Close()
}

// crash closes the socket and its streams as a kernel does. The node still has
// to close each stream.
func (s *socket) crash() {
	_ = s.Close()
	s.net.mu.Lock()
	defer s.net.mu.Unlock()
	for _, c := range s.streams {
		_ = c.Conn.Close()
	}
}

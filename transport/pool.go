package transport

import (
	"errors"
	"net"
	"net/netip"
	"sync"
	"time"

	"github.com/swim-go/swim/internal/net/netaddr"
)

// errShed: a connection was closed to make room for another.
var errShed = errors.New("swim: closed to make room for another connection")

// pool has all connections for packets by the address of the peer, and the
// lobby of the other incoming connections.
type pool struct {
	mu       sync.Mutex // locked before that of a session
	dialed   map[netip.AddrPort]*session
	accepted map[netip.AddrPort]*session
	backoffs map[netip.AddrPort]backoff
	departed departed
	outgoing gate // limits dialed
	incoming gate // limits accepted
	lobby    lobby

	foreign  bool   // incoming connections are those of TCPConfig.Listener
	numbered uint64 // the last number in the name of a session

	minIdle    time.Duration // TCPConfig.Timeout
	nextSearch time.Duration // when to search accepted for an idle session again
	forgotten  uint64        // backoffs that were removed early
}

func (p *pool) init(c *TCPConfig) {
	p.dialed = make(map[netip.AddrPort]*session)
	p.accepted = make(map[netip.AddrPort]*session)
	p.backoffs = make(map[netip.AddrPort]backoff)
	p.outgoing = newGate(c.MaxOutgoing, c.MaxPerHost)
	p.incoming = newGate(c.MaxIncoming, c.MaxPerHost)
	p.lobby = newLobby(maxNewcomers, c.MaxPerHost)
	p.minIdle, p.foreign = c.Timeout, c.Listener != nil
}

// sessionTo returns the session for an address and starts one if there is none.
// It returns nil if the packet is to be dropped, with an error if that is
// because of this side.
func (t *TCP) sessionTo(addr netip.AddrPort) (*session, error) {
	p := &t.pool
	p.mu.Lock()
	defer p.mu.Unlock()
	if s := p.dialed[addr]; s != nil {
		return s, nil
	}
	if s := p.accepted[addr]; s != nil {
		return s, nil
	}
	now := t.now()
	switch {
	case p.departed.has(addr, now):
		t.counters.stale.Add(1)
		return nil, nil
	case now < p.backoffs[addr].until:
		t.counters.unreachable.Add(1)
		return nil, nil
	case !p.outgoing.enter(addr.Addr()) && !p.shedDialed(addr.Addr(), now):
		return nil, errConnections
	}
	s := t.newSession(addr, true)
	p.dialed[addr] = s
	go s.open()
	return s, nil
}

// shedDialed closes a session to make room for one to host, and counts the new
// one.
func (p *pool) shedDialed(host netip.Addr, now time.Duration) bool {
	return p.shed(p.dialed, &p.outgoing, host, now) && p.outgoing.enter(host)
}

// accept adds a session that a peer opened. It returns false if there is no
// room.
func (p *pool) accept(s *session, now time.Duration) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	host := s.addr.Addr()
	if !p.incoming.enter(host) {
		// A search takes long. During a flood there would be no time
		// for anything else.
		if now < p.nextSearch {
			return false
		}
		if !p.shedAccepted(host, now) {
			p.nextSearch = now + p.minIdle/8
			return false
		}
		p.incoming.enter(host)
	}
	if p.foreign {
		p.name(s)
	}
	if former := p.accepted[s.key]; former != nil { // to another address of this host
		p.drop(former)
		former.end(errShed)
	}
	p.accepted[s.key] = s
	return true
}

// shedAccepted closes a session that a peer opened, to make room for one from
// host. Others may be about to send, so it closes only sessions that
//
//   - were idle for minIdle,
//   - have not sent a packet, which an honest peer does at once, or
//   - are of a network that has more of them than that of host would have.
//
// Out of these, it selects one of the network with the most.
func (p *pool) shedAccepted(host netip.Addr, now time.Duration) bool {
	crowded, share := p.incoming.crowded(host), p.incoming.networks[netaddr.Mask(host)]+1
	var victim *session
	var most int
	var before time.Duration
	for _, s := range p.accepted {
		addr := s.addr
		if crowded && addr.Addr() != host {
			continue
		}
		n := p.incoming.networks[netaddr.Mask(addr.Addr())]
		if n < most {
			continue
		}
		used, idle, silent := s.incomingUse()
		if !(idle && used <= now-p.minIdle || silent || n > share) {
			continue
		}
		if n > most || used < before {
			victim, most, before = s, n, used
		}
	}
	if victim == nil {
		return false
	}
	p.drop(victim)
	victim.end(errShed)
	if victim.key == victim.addr { // at once, so that no other session gets its name
		p.departed.add(victim.addr, now)
	}
	return true
}

// shed closes the session that was idle for longest, and at least since before,
// out of those that prevent another one with host.
func (p *pool) shed(from map[netip.AddrPort]*session, g *gate, host netip.Addr, before time.Duration) bool {
	var victim *session
	for addr, s := range from {
		if g.crowded(host) && addr.Addr() != host {
			continue
		}
		if used, idle := s.idleSince(); idle && used <= before {
			victim, before = s, used
		}
	}
	if victim == nil {
		return false
	}
	p.drop(victim)
	victim.end(errShed)
	return true
}

// drop removes a session from the tables. It returns false if it was removed
// before.
func (p *pool) drop(s *session) bool {
	if s.dropped {
		return false
	}
	s.dropped = true
	table, g := p.accepted, &p.incoming
	if s.dialed {
		table, g = p.dialed, &p.outgoing
	}
	delete(table, s.key)
	g.leave(s.addr.Addr())
	return true
}

// remove removes a session that has ended. If the peer could not be reached,
// the next attempt has to wait.
func (p *pool) remove(s *session, reached bool, now time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.drop(s)
	switch {
	case s.key != s.addr:
		return
	case !s.dialed:
		p.departed.add(s.addr, now)
		return
	case reached:
		return
	}
	if _, ok := p.backoffs[s.addr]; !ok && len(p.backoffs) >= maxBackoffs {
		for other := range p.backoffs { // any of them: an early attempt does no harm
			delete(p.backoffs, other)
			p.forgotten++
			break
		}
	}
	p.backoffs[s.addr] = p.backoffs[s.addr].next(now)
}

// reached notes that a peer accepts connections.
func (p *pool) reached(addr netip.AddrPort) {
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.backoffs, addr)
	p.departed.remove(addr)
}

// enterLobby adds an incoming connection to the lobby.
func (p *pool) enterLobby(raw net.Conn, host netip.Addr) *newcomer {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.lobby.enter(raw, host)
}

// leaveLobby removes a connection from the lobby. It returns false if the
// connection was closed to make room for another.
func (p *pool) leaveLobby(n *newcomer) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.lobby.leave(n)
}

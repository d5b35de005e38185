package transport

import (
	"encoding/binary"
	"net"
	"net/netip"
	"strconv"
	"strings"
)

// A response finds the connection of its request by the name of the sender,
// which is the peer's "ip:port". The system keeps those of TCP sockets apart,
// but a tunnel may report the same address for all peers, none at all, or one
// at which a member listens. Its connections get a number, which is never used
// again: "10.0.0.1:443#7". The number follows the port, so the limits of a node
// still see the host.

// unknownPeer stands for the address of a connection that has no "ip:port".
var unknownPeer = netip.AddrPortFrom(netip.IPv4Unspecified(), 0)

// name gives a number to a session from TCPConfig.Listener, unless it has a
// socket of its own: connections of a tunnel may share one. Its caller holds
// p.mu.
func (p *pool) name(s *session) {
	if !s.socket || p.accepted[s.addr] != nil || p.dialed[s.addr] != nil || p.departed.has(s.addr, s.used) {
		p.numbered++
		s.key, s.from = numberKey(p.numbered), s.from+"#"+strconv.FormatUint(p.numbered, 10)
	}
}

// isSocket reports whether a connection has a TCP socket from that peer.
func isSocket(conn net.Conn, peer netip.AddrPort) bool {
	socket, ok := socketOption[*net.TCPConn](conn)
	return ok && addrPort(socket.RemoteAddr()) == peer
}

// numberKey returns the key of a numbered session in pool.accepted. Its port is
// 0, which no other key has.
func numberKey(number uint64) netip.AddrPort {
	var ip [16]byte
	binary.BigEndian.PutUint64(ip[:], number)
	return netip.AddrPortFrom(netip.AddrFrom16(ip), 0)
}

// numberIn returns the number in the name of a sender, if it has one.
func numberIn(name string) (number uint64, ok bool) {
	i := strings.IndexByte(name, '#')
	if i < 0 {
		return 0, false
	}
	number, err := strconv.ParseUint(name[i+1:], 10, 64)
	return number, err == nil
}

// respond queues a packet for the numbered session with that name, or drops it.
func (t *TCP) respond(p []byte, name string, number uint64) error {
	if err := checkPacketSize(p); err != nil {
		return err
	}
	t.pool.mu.Lock()
	s := t.pool.accepted[numberKey(number)]
	t.pool.mu.Unlock()
	if s == nil || s.from != name {
		t.counters.stale.Add(1)
		return nil
	}
	s.push(p)
	return nil
}

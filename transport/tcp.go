package transport

import (
	"context"
	"net"
	"net/netip"
	"sync"
	"time"

	"github.com/swim-go/swim/internal/net/address"
)

// arrivedPackets is the number of packets that wait to be read. When it is
// reached, each connection waits with its next packet, so that a peer which
// sends more than all others slows down only itself.
const arrivedPackets = 256

// TCP sends packets and streams over TCP connections to one port, for networks
// that allow nothing else. [ListenTCP] returns one; the zero TCP is closed. Its
// methods can be called concurrently.
//
// Packets to a peer use one connection, with a queue of its own. It is opened
// in the background with the first packet, closed when idle, and opened again
// after an error. Packets that a peer does not accept in time are dropped, so a
// slow or dead peer does not delay the others.
//
// A firewall may forget a connection. If one is reset, or stays silent for at
// least 100 ms while the peer answers a new one, the packets without a response
// are sent once more over a new connection.
//
// Responses use the connection of their request. The address of a sender is
// therefore the one that was dialed, or the address and port that the peer's
// connection comes from. The latter is valid as long as the connection; later
// packets to it are dropped. A number follows, as in "10.0.0.1:443#7", if a
// connection of TCPConfig.Listener is not a TCP socket from that address.
// Connections without an "ip:port" count as those of the host 0.0.0.0.
//
// Nothing is encrypted or authenticated: see [TLS]. Sending and receiving
// packets over an open connection does not allocate.
type TCP struct {
	config   TCPConfig // with defaults
	listener net.Listener
	addr     *address.Own // where peers reach this transport
	source   netip.Addr   // where our connections come from; zero if bound to all addresses
	secure   *credentials // nil without TLS

	pool     pool
	packets  chan *arrived
	room     sync.Pool          // of *arrived
	streams  chan offeredStream // unbuffered: admit waits until the stream is accepted
	born     time.Time
	counters tcpCounters

	acceptErrors chan error // unbuffered; lasting errors of TCPConfig.Listener
	lateDials    lateDials

	closing context.Context // ends when Close is called, and with it all connections for packets
	end     context.CancelCauseFunc

	closeListener func() // only the first call does
}

// arrived is a received packet that waits to be read.
type arrived struct {
	data           []byte
	from, identity string
}

// Addr returns the "ip:port" at which other machines most likely reach t, as
// [UDP.Addr] does.
func (t *TCP) Addr() string { return t.addr.String() }

// FromAnyPort reports that packets of a member come from any port of its host,
// so a node identifies members by their hosts.
func (t *TCP) FromAnyPort() bool { return true }

// ReadPacket reads the next packet into p and returns its length and the
// "ip:port" of its sender; see [TCP]. Packets larger than p are truncated. All
// errors wrap [net.ErrClosed].
func (t *TCP) ReadPacket(p []byte) (n int, from string, err error) {
	n, from, _, err = t.read(p)
	return n, from, err
}

func (t *TCP) read(p []byte) (n int, from, identity string, err error) {
	if t.closed() {
		return 0, "", "", t.closedError()
	}
	select {
	case a := <-t.packets:
		n, from, identity = copy(p, a.data), a.from, a.identity
		t.room.Put(a)
		if t.secure != nil {
			t.secure.idCache.NotePacket(p[:n], from, identity)
		}
		return n, from, identity, nil
	case <-t.closing.Done():
		return 0, "", "", t.closedError()
	}
}

// WritePacket queues p, of up to 65,507 bytes, for an "ip:port". It does not
// block or resolve names, and rejects multicast, broadcast and unspecified
// addresses. An error means that p was not sent. Packets that are dropped later
// are counted in [TCPStats].
func (t *TCP) WritePacket(p []byte, to string) error {
	if t.closed() {
		return errClosed
	}
	if t.pool.foreign {
		if number, ok := numberIn(to); ok {
			return t.respond(p, to, number)
		}
	}
	addr, err := address.Target(to)
	if err != nil {
		return err
	}
	if err := checkPacketSize(p); err != nil {
		return err
	}
	s, err := t.sessionTo(addr)
	if s != nil {
		s.push(p)
	}
	return err
}

// Connecting reports whether packets to an "ip:port" still wait for a connection that
// its host has accepted. On a busy machine, a TLS handshake can take seconds, and a
// node suspects no member because of that.
func (t *TCP) Connecting(to string) bool {
	addr, err := address.Target(to)
	if err != nil {
		return false
	}
	t.pool.mu.Lock()
	s := t.pool.dialed[addr]
	t.pool.mu.Unlock()
	return s != nil && s.connecting()
}

// Close closes t, its listener and its connections for packets; queued packets
// are lost. Blocked and later calls return an error that wraps [net.ErrClosed].
// Open streams stay open.
func (t *TCP) Close() error {
	if t.closing != nil {
		t.close(errClosed)
	}
	return nil
}

func (t *TCP) close(reason error) {
	// This comes first, so that calls which end because of the rest see the
	// reason.
	t.end(reason)
	if t.secure != nil {
		t.secure.idCache.Close()
	}
	t.closeListener()
}

// closedError returns the reason why t is closed. It wraps net.ErrClosed.
func (t *TCP) closedError() error {
	if t.closing == nil {
		return errClosed
	}
	return context.Cause(t.closing)
}

func (t *TCP) closed() bool { return t.closing == nil || t.closing.Err() != nil }

// now returns the time since t was created, which sessions use.
func (t *TCP) now() time.Duration { return time.Since(t.born) }

// Package quic is a transport for package swim that carries packets and streams
// over QUIC, on one UDP port and with mutual TLS. It is a module of its own, so
// that other programs do not depend on github.com/quic-go/quic-go.
//
// [Listen] returns a transport for swim.Config.Transport. docs/operations.md
// in the repository says when to choose it, and which firewall rules it needs.
//
// No kernel closes QUIC connections after a kill, or accepts them during a
// pause. With UDP alone, a kill shows only in the ICMP "port unreachable" for a
// later packet, so a node finds it in 2 to 4 s. Without that error, which
// firewalls may drop and package net hides on Windows, an ended process looks
// paused, as a vanished host always does. A node then needs 6 to 7 s.
//
// [Config.TCPStreams] also opens the TCP port with the same number. A node then
// finds a kill in 0.1 s and a vanished host in 3 s, as over transport.TLS.
//
// A packet of up to about 1,150 bytes is one datagram. A larger one uses a
// stream, and may wait for another large one. There is no session resumption and
// no 0-RTT. A datagram that this host cannot send, for example because of its
// firewall, counts as lost, and in Stats.Unsent.
//
// quic-go prints a warning if the system limits its socket buffers. Set
// QUIC_GO_DISABLE_RECEIVE_BUFFER_WARNING=true to turn that off.
package quic

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	quicgo "github.com/quic-go/quic-go"

	"github.com/swim-go/swim/transport"
)

// errClosed is allocated once, because callers may continue after Close.
var errClosed = fmt.Errorf("swim: transport is closed: %w", net.ErrClosed)

// Transport is a swim.StreamTransport, a swim.ConnectingTransport and a
// swim.IdentifyingTransport. [Listen] returns one; the zero Transport is closed.
// Its methods can be called concurrently.
//
// Both sides of a connection need a certificate of the cluster's authority. The
// addresses in certificates are not checked. Instead, the transport reports the
// name of each peer, and a node rejects members that use another name.
type Transport struct {
	config   Config
	addr     string
	instance uint64 // tells this transport from an earlier one at its address
	socket   *socket
	endpoint *quicgo.Transport
	settings *quicgo.Config
	tcp      *tcpPort // nil without Config.TCPStreams

	rotating    sync.Mutex // keeps both ports at the same certificates
	mutual      *transport.MutualTLS
	onRejection atomic.Pointer[func(peer string, err error)]

	// The results of transport.TrackIdentities.
	notePacket func(p []byte, from, identity string)
	noteStream func(remote, identity string)
	untrack    func()

	closing   context.Context // ends with Close
	end       context.CancelFunc
	closeOnce sync.Once

	inbox      chan arrival
	inboxBytes atomic.Int64
	backlog    chan *stream
	knocks     atomic.Int32

	mu         sync.Mutex                 // guards all below, and the state of each conn
	conns      map[netip.AddrPort][]*conn // oldest first
	dials      map[netip.AddrPort]*dial
	failures   map[netip.AddrPort]failure
	handshakes map[netip.Prefix]int // incoming ones, by the network of the peer
	stats      Stats
}

// Stats has the counters of a [Transport]. Shed, Refused and Rejected include the
// connections of [Config.TCPStreams].
type Stats struct {
	Connections int // open connections, of both directions
	Handshakes  int // unfinished handshakes that peers have begun
	Dials       int // unfinished handshakes that this side has begun

	Opened   uint64 // connections that were established
	Shed     uint64 // connections and dials that were ended to make room
	Retries  uint64 // handshakes that first had to prove their address
	Refused  uint64 // handshakes, connections and streams beyond a limit
	Rejected uint64 // connections of which one side rejected the other

	Unsent uint64 // packets that found a full queue, no connection in time, or an error of the socket
	Unread uint64 // packets that arrived while ReadPacket was behind, and failed reads
}

// Listen listens on c.Bind. Errors wrap transport.ErrInUse if a port is taken.
func Listen(c Config) (*Transport, error) {
	mutual := &transport.MutualTLS{Identity: c.Identity}
	if err := errors.Join(mutual.SetTLS(c.TLS), c.check()); err != nil {
		return nil, err
	}
	c = c.withDefaults()
	socket, tcp, addr, err := c.bind(c.Bind)
	if err != nil {
		return nil, err
	}
	t := &Transport{
		config: c, addr: addr, tcp: tcp, instance: rand.Uint64(), mutual: mutual,
		inbox: make(chan arrival, maxInboxPackets), backlog: make(chan *stream, maxBacklog),
		conns: make(map[netip.AddrPort][]*conn), dials: make(map[netip.AddrPort]*dial),
		failures: make(map[netip.AddrPort]failure), handshakes: make(map[netip.Prefix]int),
	}
	t.socket = newSocket(socket, t.checkRefusal)
	t.notePacket, t.noteStream, t.untrack = transport.TrackIdentities(t)
	t.settings = t.config.settings()
	t.closing, t.end = context.WithCancel(context.Background())
	t.endpoint = &quicgo.Transport{Conn: t.socket, VerifySourceAddress: t.needsRetry, ConnContext: t.beginHandshake}
	listener, err := t.endpoint.Listen(&tls.Config{GetConfigForClient: t.serverConfig, SessionTicketsDisabled: true}, t.settings)
	if err != nil {
		_ = t.Close()
		return nil, fmt.Errorf("swim: cannot listen for QUIC on %s: %v", addr, err)
	}
	go t.accept(listener)
	if tcp != nil {
		tcp.tls.OnRejection(t.noteRejection)
		go t.acceptTCP()
	}
	return t, nil
}

// Addr returns the "ip:port" at which peers reach t. If t listens on all
// addresses, it is the one that transport.ListenUDP chose when t was created.
func (t *Transport) Addr() string { return t.addr }

// ReadPacket reads the next packet into p. from is the "ip:port" that the sender
// listens on, whichever side has opened the connection.
func (t *Transport) ReadPacket(p []byte) (n int, from string, err error) {
	n, from, _, err = t.ReadPacketIdentity(p)
	return n, from, err
}

// ReadPacketIdentity is like ReadPacket, and also returns the name of the
// sender: the result of Config.Identity for its certificate.
func (t *Transport) ReadPacketIdentity(p []byte) (n int, from, identity string, err error) {
	if t.closed() {
		return 0, "", "", errClosed
	}
	select {
	case a := <-t.inbox:
		t.inboxBytes.Add(-int64(len(a.data)))
		n = copy(p, a.data)
		t.notePacket(p[:n], a.from, a.identity)
		return n, a.from, a.identity, nil
	case <-t.closing.Done():
		return 0, "", "", errClosed
	}
}

// WritePacket queues a packet of up to 65,507 bytes for an "ip:port", and dials
// it if there is no connection. It never waits for the network.
func (t *Transport) WritePacket(p []byte, to string) error {
	if t.closed() {
		return errClosed
	}
	if len(p) > maxPacketBytes {
		return fmt.Errorf("swim: packet too large: %d bytes, want at most %d", len(p), maxPacketBytes)
	}
	addr, err := t.target(to)
	if err != nil {
		return err
	}
	out := packet{bytes.Clone(p), time.Now()}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.closed() {
		return errClosed
	}
	t.post(addr, out)
	return nil
}

// post gives a packet to the connection or the dial of an address. The caller
// holds t.mu.
func (t *Transport) post(addr netip.AddrPort, out packet) {
	switch c := t.current(addr); {
	case c != nil:
		if c.send(out); c.stalled {
			t.redial(addr)
		}
	case t.closed() || t.backsOff(addr):
		t.stats.Unsent++
	default:
		t.stats.Unsent += t.dial(addr, t.config.retryTime()).queue.push(out, maxQueuedPackets)
	}
}

// Prompt reports that WritePacket never waits.
func (t *Transport) Prompt() bool { return true }

// Connecting reports whether packets to an "ip:port" wait for a handshake in
// which the peer has already shown a valid certificate. It is false for a peer
// that is silent, so a dead member gains no time.
func (t *Transport) Connecting(to string) bool {
	if t.closed() {
		return false
	}
	addr, err := t.target(to)
	if err != nil {
		return false
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	d := t.dials[addr]
	return d != nil && d.answered
}

// SetTLS replaces Config.TLS for all new connections, for example to rotate
// certificates. Open connections last for up to Config.MaxAge. After an error,
// nothing has changed.
//
// c replaces the checks too: give it the ServerName and the callbacks that are
// to stay. An empty certificate or an empty pool of authorities is an error.
func (t *Transport) SetTLS(c *tls.Config) error {
	if t.closed() {
		return errClosed
	}
	t.rotating.Lock()
	defer t.rotating.Unlock()
	if err := t.mutual.SetTLS(c); err != nil || t.tcp == nil {
		return err
	}
	return t.tcp.tls.SetTLS(withoutProtocols(c)) // it makes the same checks
}

// OnRejection sets the function that is called when either side of a connection
// rejects the other, for example because a certificate has expired. It is called
// concurrently. A node sets it to log the cause.
func (t *Transport) OnRejection(f func(peer string, err error)) { t.onRejection.Store(&f) }

// Stats returns the counters since t was created, also after Close.
func (t *Transport) Stats() Stats {
	t.mu.Lock()
	defer t.mu.Unlock()
	s := t.stats
	s.Dials = len(t.dials)
	if t.socket != nil {
		s.Unsent += t.socket.unsent.Load()
		s.Unread += t.socket.unread.Load()
	}
	if t.tcp != nil {
		tcp := t.tcp.tls.Stats()
		s.Shed += tcp.Shed
		s.Refused += tcp.Refused
	}
	return s
}

// Close closes t and its streams, and tells the peers. It gives them up to 250 ms
// to read the rest: QUIC discards unread data with its connection. Blocked and
// later calls return an error that wraps [net.ErrClosed].
func (t *Transport) Close() error {
	if t.closing != nil {
		t.closeOnce.Do(t.close)
	}
	return nil
}

func (t *Transport) close() {
	t.untrack()
	if t.tcp != nil { // before its streams, so that their peers find it closed
		_ = t.tcp.tls.Close()
	}
	t.mu.Lock()
	t.end()
	var all []*conn
	for _, conns := range t.conns {
		all = append(all, conns...)
	}
	t.mu.Unlock()
	linger, cancel := context.WithTimeout(context.Background(), closeLinger)
	defer cancel()
	var wg sync.WaitGroup
	for _, c := range all {
		wg.Go(func() { c.shutDown(linger) })
	}
	wg.Wait()
	_ = t.endpoint.Close()
	_ = t.socket.Close()
}

func (t *Transport) closed() bool { return t.closing == nil || t.closing.Err() != nil }

// count increments a field of t.stats.
func (t *Transport) count(counter *uint64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	*counter++
}

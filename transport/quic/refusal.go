package quic

import (
	"context"
	"errors"
	"hash/maphash"
	"net"
	"net/netip"
	"slices"
	"sync/atomic"
	"syscall"
	"time"
)

// A refusal is an ICMP "port unreachable". It tells an ended process from a paused
// one. Linux sends one host six of them and then one a second, except on loopback,
// and the retransmissions of QUIC use those up within 100 ms. So the first refusal
// has to count, whichever packet has caused it, and it holds for a while.

const (
	// refusalHolds is the time after a refusal in which a dial without a
	// response counts as refused too.
	refusalHolds = 2 * time.Second
	// redialPause is the minimum time from a refusal to the next handshake.
	// Otherwise each packet to a closed port could cost one.
	redialPause = 25 * time.Millisecond
	// knockTries is the number of bytes that a knock sends. One may be lost, or
	// arrive just before the port is closed.
	knockTries = 3
)

// checkRefusal handles a refusal that the socket reports. quoted is the beginning
// of the refused packet. Any host can forge a refusal, so it counts only if the
// socket has sent those bytes. Some systems quote too few, and get a knock.
func (t *Transport) checkRefusal(addr netip.AddrPort, quoted []byte) {
	if t.socket.heads.has(addr, quoted) {
		t.noteRefusal(addr, quoted[0]&longHeader != 0)
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if (t.dials[addr] != nil || t.conns[addr] != nil) && t.knocks.Load() < maxKnocks {
		go t.knock(addr)
	}
}

const (
	// headBytes of a packet reach past the connection ID that its receiver has
	// chosen, to a random or encrypted part.
	headBytes = 32
	// longHeader marks the packets of a handshake. Those below leastInitial bytes
	// begin no dial, and may only repeat what any host has sent.
	longHeader   = 0x80
	leastInitial = 1200
	// maxHeads is the maximum number of packets of which a refusal counts.
	maxHeads = 1024
)

// heads has a hash of the receiver and the beginning of each recent packet. A
// later packet replaces a random one.
type heads [maxHeads]atomic.Uint64

var headSeed = maphash.MakeSeed()

func hashHead(to netip.AddrPort, p []byte) uint64 {
	head := struct {
		ip    [16]byte
		port  uint16
		bytes [headBytes]byte
	}{ip: to.Addr().As16(), port: to.Port()}
	copy(head.bytes[:], p)
	return maphash.Comparable(headSeed, head)
}

func (h *heads) add(to netip.AddrPort, p []byte) {
	if len(p) >= leastInitial || len(p) > 0 && p[0]&longHeader == 0 {
		hash := hashHead(to, p)
		h[hash%maxHeads].Store(hash)
	}
}

func (h *heads) has(to netip.AddrPort, p []byte) bool {
	hash := hashHead(to, p)
	return len(p) > 0 && h[hash%maxHeads].Load() == hash
}

// noteRefusal handles a closed port. ofDial is false if the refused packet was
// that of a connection, and so may be older than the dial.
//
// A dial ends at once. A connection ends only if it also stays silent, since a
// firewall may reject single packets.
func (t *Transport) noteRefusal(addr netip.AddrPort, ofDial bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	now := time.Now()
	if d := t.dials[addr]; ofDial && d != nil && !d.answered && now.After(d.began) {
		// A new process may have the port by the time of the later packets.
		newer := slices.DeleteFunc(slices.Clone(d.queue.packets), func(p packet) bool { return !p.at.After(d.began) })
		d.queue.packets = d.queue.packets[:len(d.queue.packets)-len(newer)] // the rest counts as unsent
		t.endDial(d, errRefused)
		t.retryRefused(addr, newer)
	}
	for _, c := range t.conns[addr] {
		if c.silence(now); c.since.IsZero() {
			c.ping(now)
		}
		c.refused = true
		c.schedule(now)
	}
}

// retryRefused records a closed port, and gives packets to the next dial. The
// caller holds t.mu.
func (t *Transport) retryRefused(addr netip.AddrPort, packets []packet) {
	t.noteFailure(addr, failure{at: time.Now(), refused: true, cheap: true})
	for _, p := range packets {
		t.post(addr, p)
	}
}

// lastRefusal returns the time of the last refusal of an address that has made no
// connection since, or the zero time. The caller holds t.mu.
func (t *Transport) lastRefusal(addr netip.AddrPort) time.Time {
	if f := t.failures[addr]; f.refused {
		return f.at
	}
	return time.Time{}
}

// seekRefusal knocks at a silent address, unless the socket gets refusals anyway.
func (t *Transport) seekRefusal(addr netip.AddrPort) {
	if !t.socket.hearsErrors {
		go t.knock(addr)
	}
}

// knock sends a byte that QUIC ignores from a connected socket, which gets ICMP
// errors on most systems. Its random port makes them hard to forge.
func (t *Transport) knock(addr netip.AddrPort) {
	defer t.knocks.Add(-1)
	if t.knocks.Add(1) > maxKnocks {
		return
	}
	source := *t.socket.LocalAddr().(*net.UDPAddr)
	source.Port = 0
	socket, err := net.DialUDP("udp", &source, net.UDPAddrFromAddrPort(addr))
	if err != nil {
		return
	}
	defer socket.Close()
	defer context.AfterFunc(t.closing, func() { _ = socket.Close() })()
	b := []byte{0}
	for range knockTries {
		_ = socket.SetDeadline(time.Now().Add(time.Second / knockTries))
		if _, err = socket.Write(b); !errors.Is(err, syscall.ECONNREFUSED) { // a failed send is a lost byte
			_, err = socket.Read(b)
		}
		if !isTimeout(err) {
			break
		}
	}
	if errors.Is(err, syscall.ECONNREFUSED) {
		t.noteRefusal(addr, true)
	}
}

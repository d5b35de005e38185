package swimtest

import (
	"context"
	"io"
	"net"
	"slices"
	"sync"
	"testing"
	"time"
)

// A node lives for months, in which peers come and go and calls fail. These
// checks find state that a transport never gives back.

const (
	// manyPeers is the number of peers of one transport. A table for 64 is full.
	manyPeers = 66
	// endedWaves is the maximum number of waves of streamsAtOnce streams that
	// end in one way. None begins later than endedTime, since handshakes are
	// slow.
	endedWaves, endedTime = 11, 50 * time.Millisecond
	// hopelessDial is the time after which a dial of a closed peer is given up.
	hopelessDial = 5 * time.Millisecond
)

// A node exchanges packets with each member, and with others when those are gone.
func packetsReachMany(t testing.TB, listen network) {
	a, late := open(t, listen), open(t, listen)
	peers := make([]*inbox, manyPeers)
	for i := range peers {
		peers[i] = open(t, listen)
	}
	unreached, unheard := slices.Clone(peers), slices.Clone(peers)
	for end := time.Now().Add(waitLimit); len(unreached)+len(unheard) > 0; {
		if time.Now().After(end) {
			t.Fatalf("of %d peers, %d got no packet and %d could not send one within %v; let a full table of peers drop the oldest",
				manyPeers, len(unreached), len(unheard), waitLimit)
		}
		for _, p := range unreached {
			_ = a.WritePacket([]byte("hello"), p.Addr()) // it may return an error for a dropped packet
		}
		for _, p := range unheard {
			_ = p.WritePacket([]byte(p.Addr()), a.Addr())
		}
		time.Sleep(resend)
		unreached = slices.DeleteFunc(unreached, func(p *inbox) bool { return len(p.packets) > 0 })
		for range len(a.packets) {
			from := string((<-a.packets).data)
			unheard = slices.DeleteFunc(unheard, func(p *inbox) bool { return p.Addr() == from })
		}
	}
	var closing sync.WaitGroup
	for _, p := range peers {
		spawn(t, &closing, func() { _ = p.Close() })
	}
	within(t, waitLimit, "Close", closing.Wait)
	for range 4 {
		for _, p := range peers {
			_ = a.WritePacket([]byte("hello?"), p.Addr())
		}
		time.Sleep(time.Millisecond) // an error of the network arrives a moment later
	}
	late.wantPacket(t, a, "a packet to a new peer, after many to peers that are gone,")
	a.wantPacket(t, late, "a packet from a new peer, after many peers have gone,")
}

// wantPacket is deliver for a sender that may return errors for a while.
func (b *inbox) wantPacket(t testing.TB, from *inbox, label string) {
	t.Helper()
	b.arrives(t, label,
		func() error { _ = from.WritePacket([]byte(label), b.Addr()); return nil },
		func(r received) bool { return string(r.data) == label })
}

// dialWave dials streamsAtOnce times at once, and returns the streams that open
// within limit.
func (s *streams) dialWave(t testing.TB, to string, limit time.Duration) []net.Conn {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), limit)
	defer cancel()
	conns := make([]net.Conn, streamsAtOnce)
	var dials sync.WaitGroup
	for i := range conns {
		spawn(t, &dials, func() {
			if conn, err := s.DialStream(ctx, to); err == nil {
				conns[i] = conn
			}
		})
	}
	within(t, waitLimit, "DialStream, after the end of its ctx,", dials.Wait)
	return slices.DeleteFunc(conns, func(conn net.Conn) bool { return conn == nil })
}

// endAll calls last, if any, with each stream and closes it. It does not wait
// for Close, which may linger.
func endAll(t testing.TB, conns []net.Conn, last func(net.Conn)) {
	t.Helper()
	var calls sync.WaitGroup
	for _, conn := range conns {
		spawn(t, &calls, func() {
			if last != nil {
				last(conn)
			}
			begin(t, conn.Close)
		})
	}
	within(t, waitLimit, "a call of a stream that has ended", calls.Wait)
}

// wantStream fails t unless a stream to a peer that calls respond works soon.
// A transport may back off, or free its slots a moment later.
func (s *streams) wantStream(t testing.TB, to *streams, when string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), waitLimit)
	defer cancel()
	var err error
	if !becomesTrue(func() bool {
		conn, failed := s.DialStream(ctx, to.Addr())
		if failed == nil {
			defer begin(t, conn.Close)
			failed = begin(t, func() error { return roundTrip(conn, []byte("!")) }).wait(t, when+", a request")
		}
		if err == nil || ctx.Err() == nil { // the first errors have the cause
			err = failed
		}
		return failed == nil
	}) {
		t.Fatalf("%s, no stream to a living peer worked within %v: %v; undo the count or mark of a dial or stream however it ends",
			when, waitLimit, err)
	}
}

func endedStreamsFreeSlots(t testing.TB, listen network) {
	a, b, gone := openStreams(t, listen), openStreams(t, listen), listen()
	_ = gone.Close()
	over := make(chan struct{})
	defer close(over)
	go b.respond(t, 1, over)
	timeOut := func(conn net.Conn) {
		_ = conn.SetReadDeadline(time.Now().Add(time.Millisecond))
		_, _ = conn.Read(make([]byte, 1))
	}
	toEOF := func(conn net.Conn) {
		_, _ = conn.Write([]byte("!"))
		_, _ = io.Copy(io.Discard, conn)
	}
	for _, way := range []struct {
		name string
		wave func()
	}{
		{"dials of a closed peer", func() { endAll(t, a.dialWave(t, gone.Addr(), hopelessDial), nil) }},
		{"dials whose ctx had ended", func() { endAll(t, a.dialWave(t, b.Addr(), 0), nil) }},
		{"streams that were closed unused", func() { endAll(t, a.dialWave(t, b.Addr(), idleTime), nil) }},
		{"streams that timed out", func() { endAll(t, a.dialWave(t, b.Addr(), idleTime), timeOut) }},
		{"streams that the peer closed first", func() { endAll(t, a.dialWave(t, b.Addr(), idleTime), toEOF) }},
		{"streams to a transport that was closed", func() {
			peer := openStreams(t, listen)
			conns := a.dialWave(t, peer.Addr(), idleTime)
			closing := begin(t, peer.Close)
			endAll(t, conns, timeOut)
			for range len(peer.accepted) {
				begin(t, (<-peer.accepted).Close)
			}
			_ = closing.wait(t, "Close of a transport with streams")
		}},
	} {
		for wave, began := 0, time.Now(); wave < endedWaves && time.Since(began) < endedTime; wave++ {
			way.wave()
		}
		a.wantStream(t, b, "after many "+way.name)
	}
}

// A node dials a member that may have ended, and probes the process that comes
// after it. Only a listen that hands out a free address again allows the second
// half of this check.
func failedDialsBlockNothing(t testing.TB, listen network) {
	a, b := openStreams(t, listen), openStreams(t, listen)
	over := make(chan struct{})
	defer close(over)
	packets, addr := readAll(t, a), b.Addr()
	wantBoth := func(peer *streams, when string) {
		go peer.respond(t, 1, over)
		theirs := readAll(t, peer)
		theirs.wantPacket(t, packets, when+", a packet to that address")
		packets.wantPacket(t, theirs, when+", a packet from that address")
		a.wantStream(t, peer, when)
	}
	endAll(t, a.dialWave(t, addr, 0), nil)
	wantBoth(b, "after dials whose ctx had ended")
	_ = b.Close()
	endAll(t, a.dialWave(t, addr, quiet), nil)
	next := openStreams(t, listen)
	if next.Addr() != addr {
		t.Skip("listen did not return the address of the transport that was closed last")
	}
	wantBoth(next, "after failed dials and a restart of the peer")
}

package swimtest

import (
	"bytes"
	"errors"
	"net"
	"reflect"
	"sync"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/layer/unwrap"
)

const (
	// fullPacket is the default of Limits.PacketBytes.
	fullPacket = 1400
	// freshPairs is the maximum number of pairs of transports that try a first
	// packet. Not all of them lose it by chance.
	freshPairs = 24
	// slowWrite is the time of a WritePacket that holds up the probes of other
	// members, which wait behind it. promptWrite is that of one that waits.
	slowWrite   = 200 * time.Millisecond
	promptWrite = 20 * time.Millisecond
	// slowWrites is the number of slow writes in a row that a busy machine
	// does not explain.
	slowWrites = 6
)

// In a large cluster, most probes are the first packet to their peer. So are
// packets full of updates, which a path may only carry after a while.
func firstPacketsArrive(t testing.TB, listen network) {
	for _, sizes := range [][2]int{{60, 60}, {fullPacket, 60}, {60, fullPacket}} {
		answered := make(chan struct{}, freshPairs)
		over := make(chan struct{})
		t.Cleanup(func() { close(over) })
		for pairs := 1; ; pairs++ {
			askOnce(t, open(t, listen), open(t, listen), sizes, answered, over)
			wait := quiet
			if pairs == freshPairs {
				wait = waitLimit
			}
			select {
			case <-answered:
			case <-time.After(wait):
				if pairs < freshPairs {
					continue
				}
				t.Fatalf("%d new pairs of transports sent one packet of %d bytes and one of %d in response, and each pair lost one; "+
					"queue packets while a connection opens, and send those that do not fit in another way", pairs, sizes[0], sizes[1])
			}
			break
		}
	}
}

// askOnce sends one packet from a to b and one back, and reports if both arrive.
func askOnce(t testing.TB, a, b *inbox, sizes [2]int, answered chan<- struct{}, over <-chan struct{}) {
	begin(t, func() error {
		from, to, addr := a, b, b.Addr()
		for _, size := range sizes {
			if err := from.WritePacket(pattern(size), addr); err != nil && !errors.Is(err, net.ErrClosed) { // the check may be over
				t.Fatalf("WritePacket of the first packet to a peer, of %d bytes: %v", size, err)
			}
			select {
			case r := <-to.packets:
				if len(r.data) != size {
					return nil
				}
				from, to, addr = to, from, r.from
			case <-over:
				return nil
			}
		}
		answered <- struct{}{}
		return nil
	})
}

func concurrentPacketsUnaltered(t testing.TB, listen network) {
	a, b, c := open(t, listen), open(t, listen), open(t, listen)
	sent := [][]byte{pattern(90), pattern(500), pattern(901), pattern(1302)}
	for _, from := range []*inbox{a, b} {
		c.deliver(t, from, c.Addr(), string(sent[0]))
	}
	var writers sync.WaitGroup
	for _, p := range sent {
		for _, from := range []*inbox{a, b} {
			spawn(t, &writers, func() {
				for range 25 {
					_ = from.WritePacket(p, c.Addr()) // it may return an error for a dropped packet
				}
			})
		}
	}
	within(t, waitLimit, "a concurrent WritePacket", writers.Wait)
	last := []byte("the last")
	c.arrives(t, "a packet after concurrent ones", func() error { _ = a.WritePacket(last, c.Addr()); return nil }, func(r received) bool {
		if sameAsOne(r.data, sent) < 0 && !bytes.Equal(r.data, last) {
			t.Fatalf("after concurrent calls of WritePacket, a packet of %d bytes arrived that was not sent", len(r.data))
		}
		return bytes.Equal(r.data, last)
	})
}

// Only a listen that hands out a free address again allows this check.
func packetsReachRestarted(t testing.TB, listen network) {
	a, b := open(t, listen), open(t, listen)
	addr := b.Addr()
	a.deliver(t, b, b.deliver(t, a, addr, "hello").from, "hello")
	_ = b.Close()
	_ = a.WritePacket([]byte("lost"), addr) // has its own sub-test
	next := open(t, listen)
	if next.Addr() != addr {
		t.Skip("listen did not return the address of the transport that was closed last")
	}
	a.deliver(t, next, next.deliver(t, a, addr, "to the new process").from, "from the new process")
}

// timedWrite returns the duration of a WritePacket.
func timedWrite(from swim.Transport, p []byte, to string) time.Duration {
	began := time.Now()
	_ = from.WritePacket(p, to) // errors have their own sub-test
	return time.Since(began)
}

// wantQuickWrites fails t if writes to peers that are gone, or to one that does
// not read, take longer than limit every time.
func wantQuickWrites(t testing.TB, listen network, limit time.Duration) {
	t.Helper()
	a, p := listen(), pattern(fullPacket)
	wantOneQuick := func(peer string, write func() time.Duration) {
		t.Helper()
		var sum time.Duration
		for n := 1; ; n++ {
			took := write()
			if took <= limit {
				return
			}
			if sum += took; n == slowWrites || n > 1 && sum > longWrite {
				t.Fatalf("WritePacket to %s took %v on average, want at most %v; queue or drop the packet",
					peer, sum/time.Duration(n), limit)
			}
		}
	}
	wantOneQuick("a peer that is gone", func() time.Duration {
		gone := listen()
		_ = gone.Close()
		return timedWrite(a, p, gone.Addr())
	})
	deaf := listen()
	for n, began := 0, time.Now(); n < mostWrites && time.Since(began) < writing; n++ {
		_ = a.WritePacket(p, deaf.Addr())
	}
	wantOneQuick("a peer that does not read", func() time.Duration { return timedWrite(a, p, deaf.Addr()) })
}

func writeWaitsForNoPeer(t testing.TB, listen network) { wantQuickWrites(t, listen, slowWrite) }

// A node calls a prompt WritePacket in the goroutine that runs the protocol.
func promptNeverWaits(t testing.TB, listen network) {
	p, ok := listen().(interface{ Prompt() bool })
	if !ok || !unwrap.Declares(p, func(t reflect.Type) (reflect.Method, bool) { return t.MethodByName("Prompt") }) || !p.Prompt() {
		t.Skip("it has no method Prompt of its own that returns true")
	}
	wantQuickWrites(t, listen, promptWrite)
}

// A probe that could not be sent does not count against its target. So errors that
// the peer causes keep a dead member alive, unless other members relay probes.
func badPeersHarmNoOther(t testing.TB, listen network) {
	a, b, deaf, gone := open(t, listen), open(t, listen), listen(), listen()
	_ = gone.Close()
	for i := range 200 {
		if err := a.WritePacket([]byte("hello?"), gone.Addr()); err != nil {
			t.Fatalf("WritePacket of packet %d to a peer that is gone: %v", i+1, err)
		}
	}
	for i := range 16 {
		if err := a.WritePacket([]byte("hello?"), deaf.Addr()); err != nil {
			t.Fatalf("WritePacket of packet %d to a peer that does not read: %v", i+1, err)
		}
	}
	b.arrives(t, "a packet that followed those to a peer that is gone and to one that does not read",
		func() error { return a.WritePacket([]byte("hello"), b.Addr()) },
		func(r received) bool { return string(r.data) == "hello" })
}

// While Connecting returns true, a node puts off its verdict on a member. It
// calls the method in the goroutine that runs the protocol.
func connectingEnds(t testing.TB, listen network) {
	a, b := open(t, listen), open(t, listen)
	c, ok := unwrap.Find[interface{ Connecting(to string) bool }](a.Transport)
	if !ok {
		t.Skip("it has no method Connecting")
	}
	if c.Connecting(b.Addr()) {
		t.Errorf("Connecting is true for %s before any packet was sent there", b.Addr())
	}
	for _, to := range []string{b.Addr(), b.deliver(t, a, b.Addr(), "hello").from} {
		if !becomesTrue(func() bool { return !c.Connecting(to) }) {
			t.Fatalf("Connecting stays true for %s, although packets arrive", to)
		}
	}
	var took time.Duration
	for range slowWrites {
		gone := listen()
		_ = gone.Close()
		_ = a.WritePacket([]byte("hello?"), gone.Addr())
		time.Sleep(time.Millisecond) // most likely it dials by then
		began := time.Now()
		within(t, waitLimit, "Connecting", func() { c.Connecting(gone.Addr()) })
		if took = time.Since(began); took < slowWrite {
			return
		}
	}
	t.Errorf("Connecting blocks for %v after a packet to a peer that is gone", took)
}

// A node takes a packet from another address than a member's for one of an
// unknown source, with lower limits. The cluster still works, so this only logs.
func noteOtherSource(t testing.TB, sender swim.Transport, from string) {
	t.Helper()
	p, ok := unwrap.Find[interface{ FromAnyPort() bool }](sender)
	switch anyPort := ok && p.FromAnyPort(); {
	case !anyPort && from != sender.Addr():
		t.Logf("packets of %q come from %q, so nodes limit them as those of an unknown source; "+
			"if only the port differs, add a method FromAnyPort that returns true", sender.Addr(), from)
	case hostOf(from) != hostOf(sender.Addr()):
		t.Logf("packets of %q come from the host of %q, so nodes limit them as those of an unknown source", sender.Addr(), from)
	}
}

package swimtest

import (
	"errors"
	"fmt"
	"net"
	"testing"
	"time"

	"github.com/swim-go/swim"
)

const (
	// afterFlood is the maximum time that packets are read after a flood.
	afterFlood = 400 * time.Millisecond
	// burst is the number of packets that are sent at a time meanwhile. A
	// reader that takes the middle of a packet for its beginning reads a
	// wrong length there, and waits for that many bytes before it returns a
	// wrong packet.
	burst = 50
)

// packetsSurviveFlood floods a transport that is not read, and then reads it.
// Every packet that arrives must be one that was sent; none has to arrive, not
// even those sent after the flood. A transport over connections breaks this if
// it gives up in the middle of a packet and goes on: the receiver takes the
// next packet for the other half.
func packetsSurviveFlood(t testing.TB, listen network) { surviveFlood(t, listen, afterFlood) }

func surviveFlood(t testing.TB, listen network, limit time.Duration) {
	t.Helper()
	a, b := listen(), listen() // b is not read yet
	packets, sent := make([][]byte, 64), make(map[string]bool)
	for i := range packets {
		packets[i] = pattern(1337 + i) // no packet is part of another
		sent[string(packets[i])] = true
	}
	next := 0
	write := func() {
		_ = a.WritePacket(packets[next%len(packets)], b.Addr()) // it may return an error for a dropped packet
		next++
	}
	within(t, 2*longWrite, "WritePacket to a transport that is not read", func() {
		for start := time.Now(); next < mostWrites && time.Since(start) < writing; {
			if write(); next%1000 == 0 {
				time.Sleep(2 * time.Millisecond) // lets a transport with a queue send more than a few
			}
		}
	})
	flood := next
	const last = "the flood is over"
	sent[last] = true
	over := make(chan string, 1)
	go safely(t, func() { over <- firstAltered(b, sent, last) })
	defer repeat(t, func() {
		for range burst {
			write()
		}
		_ = a.WritePacket([]byte(last), b.Addr())
	})()
	select {
	case altered := <-over:
		if altered != "" {
			t.Errorf("after a flood of %d packets that were not read, %s", flood, altered)
		}
	case <-time.After(limit):
	}
}

// firstAltered reads until it finds a packet that was not sent, and describes
// it. It returns "" after the last packet, and when the transport is closed.
func firstAltered(tr swim.Transport, sent map[string]bool, last string) string {
	p := make([]byte, largest)
	for errs := 0; errs < maxErrors; errs++ {
		n, _, err := tr.ReadPacket(p)
		if errors.Is(err, net.ErrClosed) {
			return ""
		}
		if err != nil {
			continue
		}
		errs = 0
		if !sent[string(p[:n])] {
			return fmt.Sprintf("a packet of %d bytes arrived that was not sent", n)
		}
		if string(p[:n]) == last {
			return ""
		}
	}
	return ""
}

package swimtest

import (
	"bytes"
	"errors"
	"net"
	"sync"
	"testing"
	"time"

	"github.com/swim-go/swim"
)

const (
	// resend is the time after which a packet is sent again.
	resend = 20 * time.Millisecond
	// quiet is the time for which a check watches that nothing happens.
	quiet = 50 * time.Millisecond
	// largest is the size of the buffers for packets, above the default of
	// Limits.PacketBytes.
	largest = 2048
	// maxErrors is the number of errors in a row after which they are no
	// longer taken for temporary.
	maxErrors = 1000
)

// received is a packet and the address of its sender.
type received struct {
	data []byte
	from string
}

// inbox is a transport with a goroutine that reads it.
type inbox struct {
	swim.Transport
	packets chan received
	reading sync.WaitGroup
}

// open makes a transport that is read until it is closed.
func open(t testing.TB, listen network) *inbox {
	t.Helper()
	return readAll(t, listen())
}

// readAll reads a transport until it is closed.
func readAll(t testing.TB, tr swim.Transport) *inbox {
	b := &inbox{Transport: tr, packets: make(chan received, 4096)}
	spawn(t, &b.reading, func() {
		for errs := 0; errs < maxErrors; errs++ {
			p := make([]byte, largest)
			n, from, err := b.ReadPacket(p)
			if errors.Is(err, net.ErrClosed) {
				return
			}
			if err != nil {
				continue
			}
			errs = 0
			select {
			case b.packets <- received{p[:n], from}:
			default: // lost, which a network may do
			}
		}
	})
	return b
}

// arrives calls send repeatedly until a packet arrives for which ok returns
// true, and returns that packet. It fails t if none does. label names the
// packet.
func (b *inbox) arrives(t testing.TB, label string, send func() error, ok func(received) bool) received {
	t.Helper()
	end := time.NewTimer(waitLimit)
	defer end.Stop()
	again := time.NewTicker(resend)
	defer again.Stop()
	for {
		if err := send(); err != nil {
			t.Fatalf("WritePacket: %v", err)
		}
		for waiting := true; waiting; {
			select {
			case r := <-b.packets:
				if ok(r) {
					return r
				}
			case <-again.C:
				waiting = false
			case <-end.C:
				t.Fatalf("%s did not arrive within %v", label, waitLimit)
			}
		}
	}
}

// deliver sends text repeatedly until b has received it.
func (b *inbox) deliver(t testing.TB, from swim.Transport, to, text string) received {
	t.Helper()
	return b.arrives(t, "a packet from "+from.Addr()+" to "+to,
		func() error { return from.WritePacket([]byte(text), to) },
		func(r received) bool { return string(r.data) == text })
}

// pattern returns a packet of n bytes that is not part of one with another
// length.
func pattern(n int) []byte {
	p := make([]byte, n)
	rng := seeded(uint64(n))
	for i := range p {
		p[i] = byte(rng.Uint32())
	}
	return p
}

// ends returns the result of f, and fails t if f does not return. label names
// f.
func ends[T any](t testing.TB, label string, f func() T) (result T) {
	t.Helper()
	within(t, waitLimit, label, func() { result = f() })
	return result
}

// sameAsOne returns the index of data in all, or -1.
func sameAsOne(data []byte, all [][]byte) int {
	for i, p := range all {
		if bytes.Equal(p, data) {
			return i
		}
	}
	return -1
}

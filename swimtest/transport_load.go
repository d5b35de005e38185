package swimtest

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"testing"
	"time"
)

const (
	// streamsAtOnce is the number of streams that each of two transports opens
	// to the other at the same time, and streamWaves how often. That is more
	// in all than the 100 that multiplexers often allow at a time.
	streamsAtOnce = 24
	streamWaves   = 5
	// idleTime is the time for which a stream has to stay open without data.
	// A watch is idle for hours, which no test can wait for.
	idleTime = time.Second
)

// A node writes a member list in one call, and reads the head of a frame before
// the rest. A stream over messages must not show their limits.
func streamCarriesBytes(t testing.TB, listen network) {
	data := bytes.Repeat(pattern(100_003), 45) // above the 4 MiB of gRPC
	atBothEnds(t, listen, func(end string, conn, peer net.Conn) {
		writing := begin(t, func() error {
			for _, part := range [][]byte{data[:100], data[100:200], data[200:]} {
				p := bytes.Clone(part)
				if n, err := conn.Write(p); err != nil || n != len(p) {
					t.Errorf("Write of %d bytes to %s returned %d, %v", len(p), end, n, err)
					return conn.Close()
				}
				clear(p) // it must not be retained
			}
			return nil
		})
		got := make([]byte, len(data))
		err := begin(t, func() (err error) {
			for i := 0; i < 300 && err == nil; i += 4 {
				_, err = io.ReadFull(peer, got[i:i+4])
			}
			if err == nil {
				_, err = io.ReadFull(peer, got[300:])
			}
			return err
		}).wait(t, "reading the data of "+end+", at first in small parts,")
		if err != nil || !bytes.Equal(got, data) {
			t.Fatalf("%d bytes from %s, read in other parts than written, did not arrive unaltered (error: %v)", len(data), end, err)
		}
		_ = writing.wait(t, "Write to "+end)
	})
}

// A peer that is slow to take a large message still has to get its probes.
func fullStreamBlocksNothing(t testing.TB, listen network) {
	a, b := openStreams(t, listen), openStreams(t, listen)
	full, unread := a.dial(t, b)
	beginFill(t, full)
	packets := readAll(t, b)
	packets.deliver(t, a, b.Addr(), "beside a full stream")
	out, in := a.dial(t, b)
	echo(t, out, in, "data beside a full stream")
	echo(t, in, out, "a response beside a full stream")
	begin(t, full.Close)
	begin(t, unread.Close)
	time.Sleep(resend)
	echo(t, out, in, "data after the Close of another stream")
	packets.deliver(t, a, b.Addr(), "after the Close of a stream")
}

// manyStreams uses streams as nodes do: one request, one response, and Close
// without reading to the end.
func manyStreams(t testing.TB, listen network) {
	const size = 1000
	a, b := openStreams(t, listen), openStreams(t, listen)
	over := make(chan struct{})
	defer close(over)
	for _, s := range []*streams{a, b} {
		go s.respond(t, size, over)
	}
	for wave := range streamWaves {
		var opened sync.WaitGroup
		var requests []pending
		opened.Add(2 * streamsAtOnce)
		for i := range 2 * streamsAtOnce {
			from, to := a, b
			if i%2 == 1 {
				from, to = b, a
			}
			requests = append(requests, begin(t, func() error {
				conn, err := from.DialStream(t.Context(), to.Addr())
				opened.Done()
				if err != nil {
					return fmt.Errorf("DialStream: %w", err)
				}
				t.Cleanup(func() { _ = conn.Close() })
				opened.Wait()
				defer begin(t, conn.Close)
				return roundTrip(conn, pattern(size + i)[:size])
			}))
		}
		label := fmt.Sprintf("one of %d streams at a time, after %d that were closed", 2*streamsAtOnce, wave*2*streamsAtOnce)
		for _, r := range requests {
			if err := r.wait(t, label+","); err != nil {
				t.Fatalf("%s: %v", label, err)
			}
		}
	}
}

// respond sends the first bytes of each stream back, and closes it.
func (s *streams) respond(t testing.TB, size int64, over <-chan struct{}) {
	for {
		select {
		case conn := <-s.accepted:
			begin(t, func() error {
				request, _ := io.ReadAll(io.LimitReader(conn, size))
				_, _ = conn.Write(request) // the peer reports failures
				return conn.Close()
			})
		case <-over:
			return
		}
	}
}

func roundTrip(conn net.Conn, request []byte) error {
	if _, err := conn.Write(request); err != nil {
		return fmt.Errorf("writing a request: %w", err)
	}
	response := make([]byte, len(request))
	if _, err := io.ReadFull(conn, response); err != nil {
		return fmt.Errorf("reading the response: %w", err)
	}
	if !bytes.Equal(response, request) {
		return errors.New("the response has other data than the peer wrote")
	}
	return nil
}

// A node ends the context as soon as it has the stream. The end of a watch
// raises an alarm about the peer.
func idleStreamStaysOpen(t testing.TB, listen network) {
	a, b := openStreams(t, listen), openStreams(t, listen)
	var out net.Conn
	var deadline time.Time
	for limit := idleTime / 2; out == nil; limit *= 2 { // a busy machine needs longer
		deadline = time.Now().Add(limit)
		ctx, cancel := context.WithDeadline(t.Context(), deadline)
		conn, err := a.DialStream(ctx, b.Addr())
		cancel()
		switch {
		case err == nil:
			out = conn
		case time.Now().Before(deadline) || limit > waitLimit/2:
			t.Fatalf("DialStream: %v", err)
		default:
			b = openStreams(t, listen) // the other may yet accept that stream
		}
	}
	t.Cleanup(func() { _ = out.Close() })
	in := b.accept(t)
	echo(t, out, in, "data after the end of the context of DialStream")
	dialed, accepted := beginRead(t, out), beginRead(t, in)
	dialed.stillBlocks(t, "Read from an idle dialed stream", max(idleTime, time.Until(deadline)+quiet))
	accepted.stillBlocks(t, "Read from an idle accepted stream", 0)
	for _, conn := range []net.Conn{out, in} {
		if _, err := conn.Write([]byte("!")); err != nil {
			t.Fatalf("Write to a stream that was idle: %v", err)
		}
	}
	for _, reading := range []pending{dialed, accepted} {
		if err := reading.wait(t, "Read from a stream that was idle"); err != nil {
			t.Fatalf("Read from a stream that was idle: %v", err)
		}
	}
}

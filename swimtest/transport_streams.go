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

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/net/sockerr"
)

const (
	saysStream    = "StreamTransport is a [Transport] that also has reliable streams."
	saysDeadlines = "Deadlines of streams must work, and RemoteAddr must give the peer's host as ReadPacket does."
	saysTimeouts  = "A deadline also ends a blocked call, with os.ErrDeadlineExceeded, and a stream stays usable after a Read has timed out."
	saysEOF       = "After the Close of a stream, the peer reads all that was written and then io.EOF."
	saysHangUp    = "Close ends the blocked calls of a stream, and may be called again and concurrently."
	saysApart     = "Streams must not hold up each other or packets."
	saysIdle      = "The stream outlives ctx, and stays open while it is idle."
	saysDial      = "DialStream opens a stream to an address that packets are sent to."
	saysAccept    = "AcceptStream waits for the next incoming stream."
	saysTemporary = "Errors are temporary unless they wrap net.ErrClosed."
)

var streamSentences = guarded([]sentence[network]{
	{
		name:  "Streams are reliable",
		says:  saysStream,
		check: streamReliable,
	},
	{
		name:  "Streams carry bytes in parts of any size",
		says:  saysStream,
		check: streamCarriesBytes,
	},
	{
		name:  "Many streams work at a time and in a row",
		says:  saysApart,
		check: manyStreams,
	},
	{
		name:  "A full stream holds up nothing else",
		says:  saysApart,
		check: fullStreamBlocksNothing,
	},
	{
		name:  "Deadlines of streams work",
		says:  saysDeadlines,
		check: streamDeadlines,
	},
	{
		name:  "A deadline ends a blocked Read",
		says:  saysTimeouts,
		check: deadlineInterruptsRead,
	},
	{
		name:  "A deadline ends a blocked Write",
		says:  saysTimeouts,
		check: deadlineEndsWrite,
	},
	{
		name:  "A stream works after a Read has timed out",
		says:  saysTimeouts,
		check: streamSurvivesDeadline,
	},
	{
		name:  "A deadline can be cleared or extended",
		says:  saysDeadlines,
		check: deadlineIsReplaced,
	},
	{
		name:  "Read and write deadlines are separate",
		says:  saysDeadlines,
		check: deadlinesAreSeparate,
	},
	{
		name:  "Read returns io.EOF after the peer has closed",
		says:  saysEOF,
		check: peerCloseIsEOF,
	},
	{
		name:  "Data written before Close arrives",
		says:  saysEOF,
		check: dataSurvivesClose,
	},
	{
		name:  "Close of a stream ends a blocked Read",
		says:  saysHangUp,
		check: closeEndsStreamRead,
	},
	{
		name:  "Close of a stream ends a blocked Write",
		says:  saysHangUp,
		check: closeEndsStreamWrite,
	},
	{
		name:  "Close of a stream can be called again",
		says:  saysHangUp,
		check: streamClosesAgain,
	},
	{
		name:  "CloseWrite ends one direction",
		says:  "CloseWrite() error is called if a response is late, so that a join to the port of another program fails sooner.",
		check: closeWriteKeepsReading,
	},
	{
		name:  "RemoteAddr returns the host that packets come from",
		says:  saysDeadlines,
		check: streamRemoteAddr,
	},
	{
		name:  "DialStream reaches Addr",
		says:  saysDial,
		check: streamReachesAddr,
	},
	{
		name:  "DialStream ends with its context",
		says:  saysDial,
		check: dialEndsWithContext,
	},
	{
		name:  "DialStream to a busy peer ends and is not refused",
		says:  saysDial,
		check: dialBusy,
	},
	{
		name:  "DialStream to a closed transport returns an error",
		says:  saysDial,
		check: dialClosed,
	},
	{
		name:  "Failed dials and ended streams use up nothing",
		says:  saysApart,
		check: endedStreamsFreeSlots,
		broad: true,
	},
	{
		name:  "Failed dials do not block a living or restarted peer",
		says:  saysFirst,
		check: failedDialsBlockNothing,
		broad: true,
	},
	{
		name:  "AcceptStream waits for a stream",
		says:  saysAccept,
		check: acceptWaits,
	},
	{
		name:  "AcceptStream returns each stream once",
		says:  saysAccept,
		check: acceptsEach,
	},
	{
		name:  "AcceptStream works after a peer has hung up",
		says:  saysTemporary,
		check: acceptAfterHangUp,
	},
	{
		name:  "Close ends AcceptStream with net.ErrClosed",
		says:  saysTemporary,
		check: closeEndsAccept,
	},
})

var idleSentences = guarded([]sentence[network]{
	{
		name:  "An idle stream stays open",
		says:  saysIdle,
		check: idleStreamStaysOpen,
	},
})

// streams is a transport with a goroutine that accepts its streams.
type streams struct {
	swim.StreamTransport
	accepted chan net.Conn
}

func openStreams(t testing.TB, listen network) *streams {
	t.Helper()
	tr, ok := listen().(swim.StreamTransport)
	if !ok {
		t.Fatal("it is not a StreamTransport, but another one was")
	}
	s := &streams{tr, make(chan net.Conn, 64)}
	go safely(t, func() {
		for errs := 0; errs < maxErrors; errs++ {
			conn, err := tr.AcceptStream()
			if errors.Is(err, net.ErrClosed) {
				return
			}
			if err != nil {
				continue
			}
			errs = 0
			t.Cleanup(func() { _ = conn.Close() })
			select {
			case s.accepted <- conn:
			case <-t.Context().Done():
				return
			}
		}
	})
	return s
}

// dial opens a stream to b and returns both ends. They are closed with the
// test.
func (s *streams) dial(t testing.TB, b *streams) (out, in net.Conn) {
	t.Helper()
	out = s.dialOut(t, b)
	return out, b.accept(t)
}

// accept returns the next stream.
func (s *streams) accept(t testing.TB) (in net.Conn) {
	t.Helper()
	select {
	case in = <-s.accepted:
	case <-time.After(waitLimit):
		t.Fatalf("AcceptStream did not return the stream within %v", waitLimit)
	}
	return in
}

func (s *streams) dialOut(t testing.TB, b *streams) net.Conn {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), waitLimit)
	defer cancel()
	out, err := s.DialStream(ctx, b.Addr())
	if err != nil {
		t.Fatalf("DialStream: %v", err)
	}
	t.Cleanup(func() { _ = out.Close() })
	return out
}

// streamReliable sends more than the buffers hold in both directions at once,
// and then closes the stream.
func streamReliable(t testing.TB, listen network) {
	a, b := openStreams(t, listen), openStreams(t, listen)
	out, in := a.dial(t, b)
	there, back := pattern(700_001), pattern(500_009)
	var wg sync.WaitGroup
	send := func(conn net.Conn, data []byte) {
		spawn(t, &wg, func() {
			if _, err := conn.Write(data); err != nil {
				t.Errorf("Write to a stream: %v", err)
			}
		})
	}
	receive := func(conn net.Conn, want []byte) {
		spawn(t, &wg, func() {
			got := make([]byte, len(want))
			if n, err := io.ReadFull(conn, got); err != nil || !bytes.Equal(got, want) {
				t.Errorf("of %d bytes sent over a stream, %d arrived (equal: %v): %v", len(want), n, bytes.Equal(got, want), err)
			}
		})
	}
	send(out, there)
	send(in, back)
	receive(in, there)
	receive(out, back)
	within(t, waitLimit, "sending over a stream", wg.Wait)
	if t.Failed() {
		return
	}
	// Data written before Close still arrives, and then the end.
	if _, err := out.Write([]byte("bye")); err != nil {
		t.Fatalf("Write to a stream: %v", err)
	}
	if err := out.Close(); err != nil {
		t.Errorf("Close of a stream: %v", err)
	}
	rest := ends(t, "reading from a closed stream", func() []byte {
		rest, _ := io.ReadAll(in)
		return rest
	})
	if string(rest) != "bye" {
		t.Errorf("%q arrived before the end of a closed stream, want %q", rest, "bye")
	}
}

// A node calls RemoteAddr of each stream, even of a closed one, and limits the
// streams of each host. Streams without a host, such as those of Unix sockets,
// work and share one limit. A wrong host uses up the limit of another.
func streamRemoteAddr(t testing.TB, listen network) {
	a, b := openStreams(t, listen), openStreams(t, listen)
	out, in := a.dial(t, b)
	wantAddrs := func(when string) {
		t.Helper()
		if dialed, accepted := out.RemoteAddr(), in.RemoteAddr(); dialed == nil || accepted == nil {
			t.Fatalf("RemoteAddr %s is %v for a dialed stream and %v for an accepted one; a node panics on nil", when, dialed, accepted)
		}
	}
	wantAddrs("before Close")
	packets := make(chan string, 1)
	go safely(t, func() {
		for range maxErrors {
			_, from, err := b.ReadPacket(make([]byte, largest))
			if err == nil || errors.Is(err, net.ErrClosed) {
				packets <- from
				return
			}
		}
	})
	defer repeat(t, func() { _ = a.WritePacket([]byte("hello"), b.Addr()) })()
	from := ends(t, "ReadPacket", func() string { return <-packets })
	switch remote := in.RemoteAddr().String(); {
	case hostOf(remote) == hostOf(from):
	case hostOf(remote) == remote && net.ParseIP(remote) == nil, hostOf(from) == from:
		t.Logf("RemoteAddr of an accepted stream is %q, but packets come from %q: "+
			"streams with the same RemoteAddr share Limits.StreamRate, and count as those of an unknown host", remote, from)
	default:
		t.Errorf("RemoteAddr of an accepted stream is %q, but packets come from %q", remote, from)
	}
	closing := begin(t, out.Close)
	_ = in.Close()
	_ = closing.wait(t, "Close of a stream")
	wantAddrs("after Close")
}

// hostOf returns addr without its port, if it has one.
func hostOf(addr string) string {
	if host, _, err := net.SplitHostPort(addr); err == nil {
		return host
	}
	return addr
}

func streamReachesAddr(t testing.TB, listen network) {
	a, b, c := openStreams(t, listen), openStreams(t, listen), openStreams(t, listen)
	for _, to := range []*streams{b, c, b} {
		out, in := a.dial(t, to)
		echo(t, out, in, "to "+to.Addr())
		echo(t, in, out, "back from "+to.Addr())
	}
}

// echo sends text from one end of a stream to the other, and fails t if it does
// not arrive.
func echo(t testing.TB, from, to net.Conn, text string) {
	t.Helper()
	got := make([]byte, len(text))
	result := make(chan error, 2)
	go safely(t, func() { _, err := io.WriteString(from, text); result <- err })
	go safely(t, func() { _, err := io.ReadFull(to, got); result <- err })
	for range 2 {
		if err := pending(result).wait(t, fmt.Sprintf("sending %q over a stream", text)); err != nil {
			t.Fatalf("sending %q over a stream: %v", text, err)
		}
	}
	if string(got) != text {
		t.Fatalf("%q arrived over a stream as %q", text, got)
	}
}

func dialEndsWithContext(t testing.TB, listen network) {
	a, b := openStreams(t, listen), openStreams(t, listen)
	canceled, cancel := context.WithCancel(t.Context())
	cancel()
	past, done := context.WithDeadline(t.Context(), time.Now().Add(-time.Second))
	defer done()
	for _, ctx := range []context.Context{canceled, past} {
		err := ends(t, "DialStream with a ctx that has ended", func() error {
			conn, err := a.DialStream(ctx, b.Addr())
			if err == nil {
				_ = conn.Close()
			}
			return err
		})
		if !errors.Is(err, ctx.Err()) {
			t.Errorf("DialStream with a ctx that ended with %q: %v", ctx.Err(), err)
		}
	}
}

func dialClosed(t testing.TB, listen network) {
	a, b := openStreams(t, listen), openStreams(t, listen)
	_ = b.Close()
	ctx, cancel := context.WithTimeout(t.Context(), 10*quiet)
	defer cancel()
	err := ends(t, "DialStream to a closed transport", func() error {
		conn, err := a.DialStream(ctx, b.Addr())
		if err == nil {
			_ = conn.Close()
		}
		return err
	})
	if err == nil {
		t.Error("DialStream to a closed transport returned a stream")
	} else if sockerr.Of(err) != sockerr.Refused {
		t.Logf("DialStream to a closed transport: %v; without syscall.ECONNREFUSED in it, nodes find a kill by probes, which takes seconds", err)
	}
}

// A node takes a refusal as proof that the process has ended.
func dialBusy(t testing.TB, listen network) {
	a, busy := openStreams(t, listen), listen() // it accepts no streams
	ctx, cancel := context.WithTimeout(t.Context(), quiet)
	defer cancel()
	var dials []pending
	for range 8 {
		dials = append(dials, begin(t, func() error {
			conn, err := a.DialStream(ctx, busy.Addr())
			if err == nil {
				t.Cleanup(func() { _ = conn.Close() })
			}
			return err
		}))
	}
	for _, d := range dials {
		if err := d.wait(t, "DialStream to a peer that does not call AcceptStream, after the end of ctx,"); sockerr.Of(err) == sockerr.Refused {
			t.Fatalf("DialStream to a living peer that does not call AcceptStream: %v", err)
		}
	}
}

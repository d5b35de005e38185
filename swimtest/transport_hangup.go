package swimtest

import (
	"bytes"
	"errors"
	"io"
	"net"
	"testing"
	"time"
)

// The Close of a stream may wait for the peer, so these checks do not wait for
// it before the peer has had its turn.

// wantRest reads a stream to its end, which has to follow want.
func wantRest(t testing.TB, label string, conn net.Conn, want []byte) {
	t.Helper()
	var got bytes.Buffer
	err := begin(t, func() error { _, err := got.ReadFrom(conn); return err }).wait(t, "Read "+label)
	if !bytes.Equal(got.Bytes(), want) {
		t.Fatalf("Read %s: %d bytes arrived that are not the %d sent before (error: %v)", label, got.Len(), len(want), err)
	}
	if err != nil && !errors.Is(err, io.EOF) {
		t.Fatalf("Read %s: %v, want io.EOF", label, err)
	}
}

// A node learns of the end of a process from the end of an idle stream.
func peerCloseIsEOF(t testing.TB, listen network) {
	atBothEnds(t, listen, func(end string, conn, peer net.Conn) {
		echo(t, conn, peer, "hello")
		reading := beginRead(t, conn)
		reading.stillBlocks(t, "Read from "+end+" without data", resend)
		begin(t, peer.Close)
		label := "Read from " + end + " that the peer has closed"
		if err := reading.wait(t, label); !errors.Is(err, io.EOF) {
			t.Errorf("%s: %v, want io.EOF", label, err)
		}
	})
}

// A node closes a stream as soon as it has written a response or a goodbye.
func dataSurvivesClose(t testing.TB, listen network) {
	for _, size := range []int{1, 200_003} {
		data := pattern(size)
		atBothEnds(t, listen, func(end string, conn, peer net.Conn) {
			begin(t, func() error {
				_, err := peer.Write(data)
				return errors.Join(err, peer.Close())
			})
			time.Sleep(resend) // the end may arrive before the data is read
			wantRest(t, "from "+end+" that the peer closed after a Write", conn, data)
		})
	}
}

// A node ends most streams by Close alone, without a deadline.
func closeEndsStreamRead(t testing.TB, listen network) {
	atBothEnds(t, listen, func(end string, conn, _ net.Conn) {
		reading := beginRead(t, conn)
		reading.stillBlocks(t, "Read from "+end+" without data", resend)
		begin(t, conn.Close)
		if reading.wait(t, "a blocked Read from "+end+", when Close was called,") == nil {
			t.Errorf("a blocked Read from %s returned no error when Close was called", end)
		}
	})
}

func closeEndsStreamWrite(t testing.TB, listen network) {
	atBothEnds(t, listen, func(end string, conn, _ net.Conn) {
		writing := beginFill(t, conn)
		begin(t, conn.Close)
		_ = writing.wait(t, "a blocked Write to "+end+", when Close was called,")
	})
}

// A node closes a stream from a timer and from the goroutine that uses it, which
// may not know of that yet. Errors do not matter; a panic or a wait does.
func streamClosesAgain(t testing.TB, listen network) {
	atBothEnds(t, listen, func(end string, conn, peer net.Conn) {
		closing := []pending{begin(t, peer.Close)}
		for range 4 {
			closing = append(closing, begin(t, conn.Close))
		}
		for _, c := range closing {
			_ = c.wait(t, "a concurrent Close of "+end)
		}
		_ = begin(t, func() error {
			_ = conn.SetDeadline(time.Time{})
			_ = conn.SetReadDeadline(longAgo)
			_ = conn.SetWriteDeadline(time.Now().Add(shortDeadline))
			_, _ = conn.Write([]byte("!"))
			_, _ = conn.Read(make([]byte, 1))
			return conn.Close()
		}).wait(t, "a call after Close of "+end)
	})
}

// A node calls CloseWrite while it waits for a response that takes long.
func closeWriteKeepsReading(t testing.TB, listen network) {
	out, in := openStreams(t, listen).dial(t, openStreams(t, listen))
	half, ok := out.(interface{ CloseWrite() error })
	if !ok {
		t.Skip("its streams have no method CloseWrite")
	}
	echo(t, out, in, "request")
	reading := beginRead(t, out)
	reading.stillBlocks(t, "Read from a stream without data", resend)
	if err := begin(t, half.CloseWrite).wait(t, "CloseWrite"); err != nil {
		t.Logf("CloseWrite: %v; a node ignores that", err)
	} else {
		wantRest(t, "after the peer's CloseWrite", in, nil)
	}
	begin(t, func() error { _, err := in.Write([]byte("!")); return err })
	if err := reading.wait(t, "Read after CloseWrite"); err != nil {
		t.Fatalf("Read after CloseWrite: %v", err)
	}
	echo(t, in, out, "a response after CloseWrite")
}

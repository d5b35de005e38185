package swimtest

import (
	"cmp"
	"errors"
	"io"
	"net"
	"os"
	"sync/atomic"
	"testing"
	"time"
)

const (
	// shortDeadline is a deadline that a check waits for.
	shortDeadline = 10 * time.Millisecond
	// mostUnread is the maximum number of bytes that are written to a stream
	// that is not read. It is more than the buffers of a system hold.
	mostUnread = 64 << 20
)

// longAgo is the deadline with which a node interrupts a call.
var longAgo = time.Unix(1, 0)

// deadlineSetter is one of the three methods that set deadlines.
type deadlineSetter struct {
	name string
	call func(net.Conn, time.Time) error
}

var (
	setBoth  = deadlineSetter{"SetDeadline", net.Conn.SetDeadline}
	setRead  = deadlineSetter{"SetReadDeadline", net.Conn.SetReadDeadline}
	setWrite = deadlineSetter{"SetWriteDeadline", net.Conn.SetWriteDeadline}
)

func (s deadlineSetter) set(t testing.TB, conn net.Conn, deadline time.Time) {
	t.Helper()
	if err := begin(t, func() error { return s.call(conn, deadline) }).wait(t, s.name); err != nil {
		t.Fatalf("%s: %v", s.name, err)
	}
}

// atBothEnds runs check for the dialed end of a stream and for the accepted end
// of another, at the same time. end is "a dialed stream" or "an accepted
// stream".
func atBothEnds(t testing.TB, listen network, check func(end string, conn, peer net.Conn)) {
	t.Helper()
	var checks []pending
	for _, end := range []string{"a dialed stream", "an accepted stream"} {
		// Each has its own transports: a full stream may hold up others,
		// which has its own sub-test.
		conn, peer := openStreams(t, listen).dial(t, openStreams(t, listen))
		if len(checks) > 0 {
			conn, peer = peer, conn
		}
		checks = append(checks, begin(t, func() error { check(end, conn, peer); return nil }))
	}
	for _, c := range checks {
		<-c
	}
}

// beginRead reads one byte, as a node does from an idle stream.
func beginRead(t testing.TB, conn net.Conn) pending {
	return begin(t, func() error {
		_, err := conn.Read(make([]byte, 1))
		return err
	})
}

// beginFill writes to a stream until Write fails, and returns when it seems to
// block. The result is nil if the stream takes mostUnread bytes instead.
func beginFill(t testing.TB, conn net.Conn) pending {
	var written atomic.Int64
	writing := begin(t, func() error {
		for p := make([]byte, 32<<10); written.Load() < mostUnread; written.Add(int64(len(p))) {
			if n, err := conn.Write(p); err != nil || n < len(p) {
				return cmp.Or(err, io.ErrShortWrite)
			}
		}
		t.Logf("a stream that is not read took %d MiB: a slow peer can use up the memory", mostUnread>>20)
		return nil
	})
	for before := int64(-1); before != written.Load(); time.Sleep(resend) {
		before = written.Load()
	}
	return writing
}

func wantTimeout(t testing.TB, label string, call pending) {
	t.Helper()
	if err := call.wait(t, label); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Fatalf("%s: %v, want an error that wraps os.ErrDeadlineExceeded", label, err)
	}
}

// Without deadlines, a peer that opens a stream and sends nothing would keep it
// open without limit.
func streamDeadlines(t testing.TB, listen network) {
	for _, s := range []deadlineSetter{setBoth, setRead} {
		atBothEnds(t, listen, func(end string, conn, _ net.Conn) {
			s.set(t, conn, time.Now().Add(shortDeadline))
			wantTimeout(t, "Read from "+end+" after "+s.name, beginRead(t, conn))
		})
	}
}

// A node ends a watch, or makes room for another stream, with a deadline in the
// past. It sets that before or during the Read, and holds a lock meanwhile.
func deadlineInterruptsRead(t testing.TB, listen network) {
	for _, s := range []deadlineSetter{setBoth, setRead} {
		atBothEnds(t, listen, func(end string, conn, _ net.Conn) {
			reading := beginRead(t, conn)
			reading.stillBlocks(t, "Read from "+end+" without data", resend)
			s.set(t, conn, longAgo)
			wantTimeout(t, "a blocked Read from "+end+" after "+s.name+" with a time in the past", reading)
			wantTimeout(t, "the next Read from "+end, beginRead(t, conn))
		})
	}
}

// The stream is not used afterwards: one over TLS is broken by then.
func deadlineEndsWrite(t testing.TB, listen network) {
	for _, s := range []deadlineSetter{setBoth, setWrite} {
		atBothEnds(t, listen, func(end string, conn, _ net.Conn) {
			writing := beginFill(t, conn)
			s.set(t, conn, time.Now().Add(shortDeadline))
			label := "a blocked Write to " + end + " after " + s.name
			if err := writing.wait(t, label); err != nil && !errors.Is(err, os.ErrDeadlineExceeded) {
				t.Errorf("%s: %v, want an error that wraps os.ErrDeadlineExceeded", label, err)
			}
		})
	}
}

// A node writes a goodbye after a Read has timed out. If that is lost, the peer
// takes the end of the stream for the end of the process.
func streamSurvivesDeadline(t testing.TB, listen network) {
	atBothEnds(t, listen, func(end string, conn, peer net.Conn) {
		for _, s := range []deadlineSetter{setRead, setBoth} {
			for _, next := range []time.Time{{}, time.Now().Add(time.Hour)} {
				s.set(t, conn, time.Now().Add(shortDeadline))
				wantTimeout(t, "Read from "+end+" after "+s.name, beginRead(t, conn))
				setWrite.set(t, conn, next)
				echo(t, conn, peer, "a goodbye from "+end+" after a timeout")
				setRead.set(t, conn, next)
				echo(t, peer, conn, "data for "+end+" after a timeout")
			}
		}
	})
}

// A node moves the deadline as long as a peer makes progress, and clears it when
// a stream becomes a watch.
func deadlineIsReplaced(t testing.TB, listen network) {
	atBothEnds(t, listen, func(end string, conn, peer net.Conn) {
		for _, next := range []time.Time{{}, time.Now().Add(time.Hour)} {
			for _, first := range [][]deadlineSetter{{setBoth}, {setRead, setWrite}} {
				for _, s := range first {
					s.set(t, conn, time.Now().Add(shortDeadline))
				}
				setBoth.set(t, conn, next)
				reading := beginRead(t, conn)
				reading.stillBlocks(t, "Read from "+end+", whose deadline was cleared or extended,", 2*shortDeadline)
				echo(t, conn, peer, "data from "+end+" whose deadline was cleared or extended")
				begin(t, func() error { _, err := peer.Write([]byte("!")); return err })
				if err := reading.wait(t, "Read from "+end); err != nil {
					t.Fatalf("Read from %s, whose deadline was cleared or extended: %v", end, err)
				}
			}
		}
	})
}

func deadlinesAreSeparate(t testing.TB, listen network) {
	atBothEnds(t, listen, func(end string, conn, peer net.Conn) {
		setRead.set(t, conn, longAgo)
		echo(t, conn, peer, "data from "+end+" whose read deadline has passed")
		setRead.set(t, conn, time.Time{})
		setWrite.set(t, conn, longAgo)
		echo(t, peer, conn, "data for "+end+" whose write deadline has passed")
	})
}

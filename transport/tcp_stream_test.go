package transport

import (
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/swim-go/swim/internal/test/testenv"
)

func TestStreamsThatWaitAreBounded(t *testing.T) {
	const limit, many = 4, 7
	a, b := listenTCP(t, TCPConfig{MaxPerHost: limit, Timeout: time.Minute}), listenTCP(t, TCPConfig{})
	for i := range many {
		out, err := b.DialStream(t.Context(), a.Addr())
		if err != nil {
			t.Fatal(err)
		}
		defer out.Close()
		eventually(t, "waits, or replaces another", func() bool {
			a.pool.mu.Lock()
			defer a.pool.mu.Unlock()
			return len(a.pool.lobby.newcomers) == min(i+1, limit)
		})
	}
	eventually(t, "closed to make room", func() bool { return a.Stats().Shed == many-limit })
	for range limit {
		in, err := a.AcceptStream()
		if err != nil {
			t.Fatal(err)
		}
		in.Close()
	}
	eventually(t, "given back", func() bool {
		a.pool.mu.Lock()
		defer a.pool.mu.Unlock()
		return len(a.pool.lobby.newcomers) == 0
	})
}

func TestStreamThatNobodyAccepts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := new(pipes)
		a, b := n.listen(t, "10.0.0.1:1", TCPConfig{Timeout: 300 * time.Millisecond}), n.listen(t, "10.0.0.2:1", TCPConfig{})
		out, err := b.DialStream(t.Context(), a.Addr())
		if err != nil {
			t.Fatal(err)
		}
		defer out.Close()
		wantEnded(t, out)
		eventually(t, "counted", func() bool { return a.Stats().Refused == 1 })
	})
}

// TestStreamsHaveNoDeadline: the deadline for the preamble is removed.
func TestStreamsHaveNoDeadline(t *testing.T) {
	testenv.Exhaustive(t)
	t.Parallel() // it waits most of the time
	const timeout = 500 * time.Millisecond
	ca := newAuthority(t)
	c := ca.config("a")
	c.Timeout = timeout
	for name, ends := range map[string][2]either{
		"TCP": {listenTCP(t, TCPConfig{Timeout: timeout}), listenTCP(t, TCPConfig{})},
		"TLS": {listenTLS(t, c), listenTLS(t, ca.config("b"))},
	} {
		t.Run(name, func(t *testing.T) {
			out, in := openStream(t, ends[1], ends[0])
			time.AfterFunc(2*timeout, func() { io.WriteString(out, "late") })
			got := make([]byte, 4)
			if _, err := io.ReadFull(in, got); err != nil || string(got) != "late" {
				t.Errorf("got %q, %v", got, err)
			}
		})
	}
}

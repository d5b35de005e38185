package transport

import (
	"bytes"
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"
)

// The test plays the peer. It has accepted the first connection, and has
// read one more packet without a response.
func TestSilentConnection(t *testing.T) {
	const peer = "10.0.0.2:1"
	packet, echo := appendFrame(nil, []byte("2")), appendHead(nil, echoRequest)
	expect := func(t *testing.T, c net.Conn, want []byte) {
		t.Helper()
		got := make([]byte, len(want))
		if _, err := io.ReadFull(c, got); err != nil || !bytes.Equal(got, want) {
			t.Fatalf("read %x, %v; want %x", got, err, want)
		}
	}
	next := func(l net.Listener) net.Conn {
		c, _ := l.Accept()
		_, _ = readPreamble(c)
		return c
	}
	for name, c := range map[string]struct {
		limit int // MaxOutgoing
		play  func(t *testing.T, a *TCP, l net.Listener, first net.Conn)
		want  TCPStats
	}{
		"an echo keeps it": {0, func(t *testing.T, _ *TCP, _ net.Listener, first net.Conn) {
			expect(t, first, echo)
			_, _ = first.Write(appendHead(nil, echoResponse))
		}, TCPStats{Outgoing: 1, Opened: 1}},
		"a spare replaces it, and is not replaced before a frame": {0, func(t *testing.T, a *TCP, l net.Listener, first net.Conn) {
			expect(t, first, echo)
			spare := next(l)
			accepts(spare)
			expect(t, spare, append(packet, echo...))
			send(t, a, "2", peer)
			expect(t, spare, packet)
		}, TCPStats{Outgoing: 1, Opened: 2, TimedOut: 1}},
		"a process that resumes keeps it": {0, func(t *testing.T, _ *TCP, l net.Listener, first net.Conn) {
			expect(t, first, echo)
			spare := next(l)
			time.Sleep(3 * time.Second)
			accepts(spare)
			time.Sleep(minPatience / 2)
			_, _ = first.Write(appendHead(nil, echoResponse))
			if n, err := io.Copy(io.Discard, spare); n != 0 || err != nil {
				t.Errorf("the spare has carried %d bytes, %v", n, err)
			}
		}, TCPStats{Outgoing: 1, Opened: 1}},
		"a spare needs room": {1, func(t *testing.T, _ *TCP, _ net.Listener, first net.Conn) {
			expect(t, first, echo)
		}, TCPStats{Outgoing: 1, Opened: 1}},
		"after its end the packet is sent once more": {0, func(t *testing.T, _ *TCP, l net.Listener, first net.Conn) {
			first.Close()
			second := next(l)
			expect(t, second, packet)
			accepts(second)
			synctest.Wait()
			second.Close()
		}, TCPStats{Opened: 2}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n := new(pipes)
				a, l := n.listen(t, "10.0.0.1:1", TCPConfig{MaxOutgoing: c.limit}), n.config(peer).Listener
				time.Sleep(time.Second)
				send(t, a, "1", peer)
				first := next(l)
				expect(t, first, appendFrame(nil, []byte("1")))
				accepts(first)
				synctest.Wait()
				send(t, a, "2", peer)
				expect(t, first, packet)
				synctest.Wait()
				c.play(t, a, l, first)
				time.Sleep(time.Second)
				got := a.Stats()
				a.pool.mu.Lock()
				defer a.pool.mu.Unlock()
				if got != c.want || a.pool.outgoing.n != got.Outgoing {
					t.Errorf("%d connections, %+v; want %+v", a.pool.outgoing.n, got, c.want)
				}
			})
		})
	}
}

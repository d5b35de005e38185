package swimtest

import (
	"context"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/transport"
)

// otherPort is a transport whose packets come from another address than Addr.
func otherPort(_ *testing.T, s *faultyTransport) {
	s.read = func(p []byte) (int, string, error) {
		n, from, err := s.Memory.ReadPacket(p)
		return n, from + "!", err
	}
	s.write = func(p []byte, to string) error { return s.Memory.WritePacket(p, strings.TrimSuffix(to, "!")) }
}

// wrapsNames is a transport whose streams hide PeerIdentity.
type wrapsNames struct{ named }

func (w wrapsNames) AcceptStream() (net.Conn, error) {
	conn, err := w.named.AcceptStream()
	return struct{ net.Conn }{conn}, err
}

// uncomparableConn panics in a comparison of two net.Conn.
type uncomparableConn struct {
	net.Conn
	_ func()
}

// Unusual transports with which a cluster works pass, and get advice in the log.
func TestUnusualTransportsPass(t *testing.T) {
	testenv.Slow(t)
	all := slices.Concat(streamSentences, idleSentences, transportClusterSentences)
	for name, c := range map[string]struct {
		sentences []sentence[network]
		bind      func(t *testing.T) network
		logs      string
	}{
		"streams of Unix sockets": {all, someStreams(false, true, func(_ *testing.T, c *hookedConn) {
			c.remote = func() net.Addr { return &net.UnixAddr{Name: "@", Net: "unix"} }
		}), "share Limits.StreamRate"},
		"dials without ECONNREFUSED": {all, streamsOf(func(_ *testing.T, s *faultyStreams) {
			s.dial = func(ctx context.Context, to string) (net.Conn, error) {
				conn, err := s.Memory.DialStream(ctx, to)
				if err != nil {
					<-ctx.Done()
					return nil, ctx.Err()
				}
				return conn, nil
			}
		}), "without syscall.ECONNREFUSED"},
		"a Close that lingers": {all, eachStream(func(t *testing.T, c *hookedConn) {
			c.close = func() error { defer nap(t, time.Second); return c.Conn.Close() }
		}), ""},
		"streams that cannot be compared": {all, streamsOf(func(_ *testing.T, s *faultyStreams) {
			s.wrapStreams(func(conn net.Conn, _ bool) net.Conn { return uncomparableConn{Conn: conn} })
		}), ""},
		"wrapped streams with names": {identitySentences, dressed(soundNetwork, func(_ *testing.T, tr swim.Transport) swim.Transport {
			return wrapsNames{named{tr.(*faultyTransport).Memory}}
		}), ""},
		"packets from another port": {slices.Concat(packetSentences, transportClusterSentences), networkOf(otherPort), "FromAnyPort"},
		"addresses that are reused": {packetSentences, reusing(false), ""},
		"one identity for all": {transportClusterSentences, dressed(soundNetwork, func(_ *testing.T, tr swim.Transport) swim.Transport {
			return allAlike{named{tr.(*faultyTransport).Memory}}
		}), "the same identity"},
		"an outage that only the fast timing minds": {transportClusterSentences, briefOutages, "trying the default timing"},
	} {
		t.Run(name, func(t *testing.T) {
			if c.sentences[0].name == packetSentences[0].name {
				testenv.Exhaustive(t) // their busy loops take seconds on one processor
			}
			w := new(witness)
			for _, s := range c.sentences {
				testenv.Virtual(t, func(t *testing.T) { observe(w, t, &s, c.bind) })
			}
			if w.Failed() || !strings.Contains(w.said(), c.logs) {
				t.Errorf("failed: %v, want a pass that logs %q; it said:\n%s", w.Failed(), c.logs, w.said())
			}
		})
	}
}

// briefOutages cuts one node of each cluster off for a moment.
func briefOutages(t *testing.T) network {
	n, made := transport.NewMemoryNetwork(1), 0
	return func() swim.Transport {
		m := listenMemory(t, n)
		if made++; made%(transportNodes+1) == 2 { // the first is no node
			go func() {
				nap(t, 100*time.Millisecond)
				n.Isolate(m.Addr())
				nap(t, 1200*time.Millisecond)
				n.Heal()
			}()
		}
		return m
	}
}

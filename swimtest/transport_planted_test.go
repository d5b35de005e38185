package swimtest

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/transport"
)

// planted is a broken transport that has to fail one sub-test, and may fail any
// other.
func planted(fault, name string, bind func(t *testing.T) network) broken[network] {
	b := broken[network]{fault: fault, sentence: name, bind: bind}
	for _, sentences := range [][]sentence[network]{packetSentences, streamSentences} {
		for _, s := range sentences {
			if s.name != name {
				b.perhaps = append(b.perhaps, s.name)
			}
		}
	}
	return b
}

// nap sleeps, unless the test ends.
func nap(t *testing.T, d time.Duration) {
	select {
	case <-time.After(d):
	case <-t.Context().Done():
	}
}

// young loses the packets for which lose returns true. Its argument is the time
// since the first packet to that peer.
func young(lose func(p []byte, age time.Duration) bool) func(t *testing.T) network {
	return networkOf(func(_ *testing.T, s *faultyTransport) {
		var met sync.Map
		s.write = func(p []byte, to string) error {
			if first, _ := met.LoadOrStore(to, time.Now()); lose(p, time.Since(first.(time.Time))) {
				to = "unreachable"
			}
			return s.Memory.WritePacket(p, to)
		}
	})
}

// stalling makes WritePacket wait for d if its peer is gone.
func stalling(d time.Duration) func(t *testing.T) network {
	return func(t *testing.T) network {
		return amongDead(func(s *faultyTransport, dead func(string) bool) {
			s.write = func(p []byte, to string) error {
				if dead(to) {
					nap(t, d)
				}
				return s.Memory.WritePacket(p, to)
			}
		})(t)
	}
}

// dressed changes the transports of a network.
func dressed(bind func(t *testing.T) network, dress func(t *testing.T, tr swim.Transport) swim.Transport) func(t *testing.T) network {
	return func(t *testing.T) network {
		listen := bind(t)
		return func() swim.Transport { return dress(t, listen()) }
	}
}

var soundNetwork = networkOf(func(*testing.T, *faultyTransport) {})

type claimsPrompt struct{ swim.Transport }

func (claimsPrompt) Prompt() bool { return true }

// connector has a method Connecting, which learns whether the address was
// written to.
type connector struct {
	swim.Transport
	written    sync.Map
	connecting func(written bool) bool
}

func (c *connector) WritePacket(p []byte, to string) error {
	c.written.Store(to, nil)
	return c.Transport.WritePacket(p, to)
}

func (c *connector) Connecting(to string) bool {
	_, written := c.written.Load(to)
	return c.connecting(written)
}

func connectors(connecting func(t *testing.T, written bool) bool) func(t *testing.T) network {
	return dressed(soundNetwork, func(t *testing.T, tr swim.Transport) swim.Transport {
		return &connector{Transport: tr, connecting: func(written bool) bool { return connecting(t, written) }}
	})
}

// reusing listens at the first free address. With stale, a transport keeps
// writing to the process that it has met first at an address.
func reusing(stale bool) func(t *testing.T) network {
	return func(t *testing.T) network {
		n := transport.NewMemoryNetwork(1)
		var owners sync.Map
		return func() swim.Transport {
			s := new(faultyTransport)
			for i := 0; s.Memory == nil; i++ {
				s.Memory, _ = n.Listen(fmt.Sprint("host:", i))
			}
			owners.Store(s.Addr(), s)
			var met sync.Map
			s.write = func(p []byte, to string) error {
				owner, _ := owners.Load(to)
				if first, _ := met.LoadOrStore(to, owner); stale && first != owner {
					to = "unreachable"
				}
				return s.Memory.WritePacket(p, to)
			}
			return s
		}
	}
}

var plantedInPackets = []broken[network]{
	planted("packets are dropped while a connection opens", "The first packets to a peer arrive",
		young(func(_ []byte, age time.Duration) bool { return age < 5*time.Millisecond })),
	planted("large packets are lost until the path is measured", "The first packets to a peer arrive",
		young(func(p []byte, age time.Duration) bool { return len(p) > 1243 && age < 100*time.Millisecond })),
	planted("a connection to a restarted peer is kept", "Packets reach a restarted peer", reusing(true)),
	planted("WritePacket dials", "WritePacket waits for no peer", stalling(time.Second)),
	planted("WritePacket dials without a timeout", "WritePacket waits for no peer", stalling(time.Hour)),
	planted("each write to a full peer waits for a second", "WritePacket waits for no peer",
		networkOf(func(t *testing.T, s *faultyTransport) {
			var sent atomic.Int64
			s.write = func(p []byte, to string) error {
				if len(p) == fullPacket && sent.Add(1) > 1000 {
					nap(t, time.Second)
				}
				return s.Memory.WritePacket(p, to)
			}
		})),
	planted("it claims Prompt and waits a little", "A prompt WritePacket never waits",
		dressed(stalling(50*time.Millisecond), func(_ *testing.T, tr swim.Transport) swim.Transport { return claimsPrompt{tr} })),
	planted("the full queue of a dead peer is an error", "Peers that take no packets harm no others",
		amongDead(func(s *faultyTransport, dead func(string) bool) {
			var queued atomic.Int64
			s.write = func(p []byte, to string) error {
				if dead(to) && queued.Add(1) > 128 {
					return errors.New("the queue is full")
				}
				return s.Memory.WritePacket(p, to)
			}
		})),
	planted("a dead peer blocks the queue for all", "Peers that take no packets harm no others",
		amongDead(func(s *faultyTransport, dead func(string) bool) {
			var stuck atomic.Bool
			s.write = func(p []byte, to string) error {
				if stuck.CompareAndSwap(false, dead(to)); stuck.Load() {
					to = "unreachable"
				}
				return s.Memory.WritePacket(p, to)
			}
		})),
	planted("writers share the length of a frame", "Concurrent packets arrive unaltered",
		networkOf(func(_ *testing.T, s *faultyTransport) {
			var length atomic.Int64
			s.write = func(p []byte, to string) error {
				if length.Store(int64(len(p))); len(p) < 1337 { // not during the floods
					time.Sleep(time.Microsecond)
				}
				return s.Memory.WritePacket(p[:min(len(p), int(length.Load()))], to)
			}
		})),
	planted("all packets come from the first sender", "ReadPacket returns an address that reaches the sender",
		networkOf(func(_ *testing.T, s *faultyTransport) {
			first := ""
			s.read = func(p []byte) (int, string, error) {
				n, from, err := s.Memory.ReadPacket(p)
				if first == "" {
					first = from
				}
				return n, first, err
			}
		})),
	planted("Connecting means not connected", "Connecting is false unless packets wait",
		connectors(func(_ *testing.T, written bool) bool { return !written })),
	planted("Connecting stays true", "Connecting is false unless packets wait",
		connectors(func(_ *testing.T, written bool) bool { return written })),
	planted("Connecting waits for the dial", "Connecting is false unless packets wait",
		connectors(func(t *testing.T, written bool) bool {
			if written {
				nap(t, time.Second)
			}
			return false
		})),
}

func TestBrokenClusters(t *testing.T) {
	const works = "A cluster works"
	catches(t, transportClusterSentences, true, []broken[network]{
		planted("a connection for packets ends after a moment", works,
			dressed(young(func(_ []byte, age time.Duration) bool { return age > 300*time.Millisecond }), packetsOnly)),
		planted("after a write to a dead peer all writes fail", works,
			dressed(amongDead(func(s *faultyTransport, dead func(string) bool) {
				var broken atomic.Bool
				s.write = func(p []byte, to string) error {
					if broken.CompareAndSwap(false, dead(to)); broken.Load() {
						return errors.New("broken pipe")
					}
					return s.Memory.WritePacket(p, to)
				}
			}), packetsOnly)),
		planted("a stream ends after 64 KiB", works, eachStream(func(_ *testing.T, c *hookedConn) {
			total := 0
			c.read = func(p []byte) (int, error) {
				n, err := c.Conn.Read(p)
				if total += n; total > 64<<10 {
					return 0, errors.New("read limited")
				}
				return n, err
			}
		})),
		planted("streams have no names", works, dressed(soundNetwork, func(_ *testing.T, tr swim.Transport) swim.Transport {
			return notTold{named{tr.(*faultyTransport).Memory}}
		})),
	})
}

func packetsOnly(_ *testing.T, tr swim.Transport) swim.Transport {
	return struct{ swim.Transport }{tr}
}

func TestBrokenIdleStreams(t *testing.T) {
	const stays = "An idle stream stays open"
	withContext := func(bind func(ctx context.Context, conn net.Conn)) func(t *testing.T) network {
		return streamsOf(func(_ *testing.T, s *faultyStreams) {
			s.dial = func(ctx context.Context, to string) (net.Conn, error) {
				conn, err := s.Memory.DialStream(ctx, to)
				if err == nil {
					bind(ctx, conn)
				}
				return conn, err
			}
		})
	}
	catches(t, idleSentences, true, []broken[network]{
		planted("the stream ends with the context of its dial", stays, withContext(func(ctx context.Context, conn net.Conn) {
			context.AfterFunc(ctx, func() { _ = conn.Close() })
		})),
		planted("the read deadline of the handshake stays", stays, withContext(func(ctx context.Context, conn net.Conn) {
			end, _ := ctx.Deadline()
			_ = conn.SetReadDeadline(end)
		})),
		planted("the write deadline of the handshake stays", stays, withContext(func(ctx context.Context, conn net.Conn) {
			end, _ := ctx.Deadline()
			_ = conn.SetWriteDeadline(end)
		})),
		planted("a keep-alive makes Read return nothing", stays, eachStream(func(_ *testing.T, c *hookedConn) {
			c.read = func(p []byte) (int, error) {
				_ = c.Conn.SetReadDeadline(time.Now().Add(idleTime / 2))
				n, _ := c.Conn.Read(p)
				return n, nil
			}
		})),
	})
}

// A call without a limit of its own fails the check, and so does its cleanup.
func TestHangingTransportFails(t *testing.T) {
	hanging := dressed(soundNetwork, func(t *testing.T, tr swim.Transport) swim.Transport {
		return &faultyTransport{Memory: tr.(*faultyTransport).Memory, close: func() error { nap(t, time.Hour); return nil }}
	})
	for want, check := range map[string]func(testing.TB, network){
		"(*faultyTransport).Close": func(_ testing.TB, listen network) { _ = listen().Close() },
		"Close of a transport":     func(_ testing.TB, listen network) { listen() },
	} {
		testenv.Virtual(t, func(t *testing.T) {
			w, began := new(witness), time.Now()
			observe(w, t, &guarded([]sentence[network]{{check: check}})[0], hanging)
			took, said := time.Since(began), w.said()
			if took > 30*time.Second || !strings.Contains(said, want) || !strings.Contains(said, "the contract:") {
				t.Errorf("want a failure with %q within 30s; after %v it said:\n%s", want, took, said)
			}
		})
	}
}

package swimtest

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/transport"
)

// rewriting passes each packet through a function of its own transport, which
// returns nil to drop it.
func rewriting(newRewrite func() func(p []byte, to string) []byte) func(t *testing.T) network {
	return networkOf(func(_ *testing.T, s *faultyTransport) {
		var mu sync.Mutex
		rewrite := newRewrite()
		s.write = func(p []byte, to string) error {
			mu.Lock()
			defer mu.Unlock()
			if p = rewrite(p, to); p == nil {
				to = "unreachable"
			}
			return s.Memory.WritePacket(p, to)
		}
	})
}

func trimming(trim func([]byte, string) []byte, cut string) func(t *testing.T) network {
	return rewriting(func() func([]byte, string) []byte {
		return func(p []byte, _ string) []byte { return trim(p, cut) }
	})
}

// table reports whether a peer is among the first size ones.
func table(size int) func(peer string) bool {
	peers := make(map[string]bool)
	return func(peer string) bool {
		if len(peers) < size {
			peers[peer] = true
		}
		return peers[peer]
	}
}

func receivers(size int) func(t *testing.T) network {
	return rewriting(func() func([]byte, string) []byte {
		holds := table(size)
		return func(p []byte, to string) []byte {
			if !holds(to) {
				return nil
			}
			return p
		}
	})
}

const reachMany = "Packets reach many peers, and new ones after those"

var plantedInTables = []broken[network]{
	planted("zeros at the end are cut", "Packets arrive unaltered", trimming(bytes.TrimRight, "\x00")),
	planted("a line break at the start is cut", "Packets arrive unaltered", trimming(bytes.TrimLeft, "\r\n")),
	planted("a packet is sent only once", "Equal packets arrive each time", rewriting(func() func([]byte, string) []byte {
		sent := make(map[string]bool)
		return func(p []byte, to string) []byte {
			if sent[to+string(p)] {
				return nil
			}
			sent[to+string(p)] = true
			return p
		}
	})),
	planted("the table of receivers holds 16", reachMany, receivers(16)),
	planted("peers that are gone stay in the table", reachMany, receivers(manyPeers)),
	planted("the table of senders holds 64", reachMany, networkOf(func(_ *testing.T, s *faultyTransport) {
		holds := table(64)
		s.read = func(p []byte) (int, string, error) {
			for {
				if n, from, err := s.Memory.ReadPacket(p); err != nil || holds(from) {
					return n, from, err
				}
			}
		}
	})),
	planted("a packet to a dead peer keeps its slot", reachMany, amongDead(func(s *faultyTransport, dead func(string) bool) {
		var taken atomic.Int64
		s.write = func(p []byte, to string) error {
			if dead(to) {
				taken.Add(1)
			}
			if taken.Load() > 256 {
				to = "unreachable"
			}
			return s.Memory.WritePacket(p, to)
		}
	})),
}

// leaking has 128 slots, and loses one for each dial or Read that ends with err.
func leaking(err error) func(t *testing.T) network {
	return streamsOf(func(_ *testing.T, s *faultyStreams) {
		var lost atomic.Int64
		note := func(got error) error {
			if errors.Is(got, err) {
				lost.Add(1)
			}
			return got
		}
		s.dial = func(ctx context.Context, to string) (net.Conn, error) {
			if lost.Load() >= 128 {
				return nil, errors.New("too many streams")
			}
			conn, failed := s.Memory.DialStream(ctx, to)
			if failed != nil {
				return nil, note(failed)
			}
			c := hooked(conn)
			c.read = onError(c.read, err, note)
			return c, nil
		}
	})
}

// breaker gives up an address for good after a dial has failed with err.
type breaker struct {
	*transport.Memory
	err     error
	packets bool // it blocks packets, and otherwise streams
	down    sync.Map
}

func (b *breaker) WritePacket(p []byte, to string) error {
	if _, down := b.down.Load(to); down && b.packets {
		to = "unreachable"
	}
	return b.Memory.WritePacket(p, to)
}

func (b *breaker) DialStream(ctx context.Context, to string) (net.Conn, error) {
	if _, down := b.down.Load(to); down && !b.packets {
		return nil, b.err
	}
	conn, err := b.Memory.DialStream(ctx, to)
	if err != nil && errors.Is(err, b.err) {
		b.down.Store(to, true)
	}
	return conn, err
}

// breakers listen at the first free address.
func breakers(err error, packets bool) func(t *testing.T) network {
	return func(*testing.T) network {
		n := transport.NewMemoryNetwork(1)
		return func() swim.Transport {
			b := &breaker{err: err, packets: packets}
			for i := 0; b.Memory == nil; i++ {
				b.Memory, _ = n.Listen(fmt.Sprint("host:", i))
			}
			return b
		}
	}
}

const (
	useUpNothing = "Failed dials and ended streams use up nothing"
	blockNoPeer  = "Failed dials do not block a living or restarted peer"
)

var plantedInDials = []broken[network]{
	planted("a refused dial keeps its slot", useUpNothing, leaking(syscall.ECONNREFUSED)),
	planted("a dial that timed out keeps its slot", useUpNothing, leaking(context.DeadlineExceeded)),
	planted("a stream that timed out keeps its slot", useUpNothing, leaking(os.ErrDeadlineExceeded)),
	planted("a stream that the peer closed keeps its slot", useUpNothing, leaking(io.EOF)),
	planted("a refused dial blocks packets", blockNoPeer, breakers(syscall.ECONNREFUSED, true)),
	planted("a refused dial blocks streams", blockNoPeer, breakers(syscall.ECONNREFUSED, false)),
	planted("a dial that timed out blocks packets", blockNoPeer, breakers(context.DeadlineExceeded, true)),
}

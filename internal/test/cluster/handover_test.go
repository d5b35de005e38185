package cluster_test

import (
	"context"
	"fmt"
	"hash/crc32"
	"log/slog"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/transport"
)

// A split chooses which of n processes, oldest first, reads from a source.
type split func(source string, n int, random *rand.Rand) int

var splits = map[string]split{
	"at random": func(_ string, n int, random *rand.Rand) int { return random.IntN(n) },
	// As SO_REUSEPORT does. Each stream has a source port of its own.
	"by source": func(source string, n int, random *rand.Rand) int {
		if source == "" {
			return random.IntN(n)
		}
		return int(source[0]+1) % n
	},
	"all packets to the oldest": func(source string, n int, random *rand.Rand) int {
		if source == "" {
			return random.IntN(n)
		}
		return 0
	},
	"all to the newest": func(_ string, n int, _ *rand.Rand) int { return n - 1 },
}

// sharedSocket is an endpoint that several processes read.
type sharedSocket struct {
	*transport.Memory
	split   split
	mu      sync.Mutex
	random  *rand.Rand
	readers []*socketReader
}

type sourcedPacket struct {
	data []byte
	from string
}

// socketReader is the descriptors that one process has of a sharedSocket.
type socketReader struct {
	*transport.Memory
	packets chan sourcedPacket
	streams chan net.Conn
	open    context.Context
	close   func()
}

func shareSocket(n network, addr string, how split) *sharedSocket {
	s := &sharedSocket{Memory: n.listen(addr), split: how, random: rand.New(rand.NewPCG(testenv.Seed(n.T), 0))}
	n.Cleanup(func() { _ = s.Close() })
	go func() {
		for {
			p := make([]byte, 1500)
			size, from, err := s.ReadPacket(p)
			if err != nil {
				return
			}
			if r := s.reader(from); r != nil {
				r.packets <- sourcedPacket{p[:size], from}
			}
		}
	}()
	go func() {
		for {
			conn, err := s.AcceptStream()
			if err != nil {
				return
			}
			if r := s.reader(""); r != nil {
				r.streams <- conn
			} else {
				_ = conn.Close()
			}
		}
	}()
	return s
}

func (s *sharedSocket) reader(source string) *socketReader {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.readers = slices.DeleteFunc(s.readers, func(r *socketReader) bool { return r.open.Err() != nil })
	if len(s.readers) == 0 {
		return nil
	}
	return s.readers[s.split(source, len(s.readers), s.random)]
}

func (s *sharedSocket) inherit() *socketReader {
	s.mu.Lock()
	defer s.mu.Unlock()
	open, cancel := context.WithCancel(context.Background())
	r := &socketReader{s.Memory, make(chan sourcedPacket, 256), make(chan net.Conn, 256), open, cancel}
	s.readers = append(s.readers, r)
	return r
}

func (r *socketReader) Close() error { r.close(); return nil }

func (r *socketReader) ReadPacket(p []byte) (int, string, error) {
	select {
	case d := <-r.packets:
		return copy(p, d.data), d.from, nil
	case <-r.open.Done():
		return 0, "", net.ErrClosed
	}
}

func (r *socketReader) AcceptStream() (net.Conn, error) {
	select {
	case conn := <-r.streams:
		return conn, nil
	case <-r.open.Done():
		return nil, net.ErrClosed
	}
}

// handover is a cluster with a member "web", whose processes share a socket.
type handover struct {
	network
	socket *sharedSocket
	peers  []*swim.Node
}

// eachHandover runs a test for each split, in clusters of 2 and of 5.
func eachHandover(t *testing.T, test func(h handover)) {
	for name, how := range testenv.SampleByName("at random", splits) {
		for _, peers := range testenv.Sample([][]string{{"a"}, {"a", "b", "c", "d"}}) {
			t.Run(fmt.Sprintf("%s among %d", name, len(peers)+1), func(t *testing.T) {
				bubble(t, func(t *testing.T, n network) {
					test(handover{n, shareSocket(n, "web", how), n.cluster(peers...)})
				})
			})
		}
	}
}

// process starts a process of "web" whose clock is ahead by a time.
func (h handover) process(ahead time.Duration) *swim.Node {
	h.Helper()
	cfg := swim.Config{Name: "web", Transport: h.socket.inherit(), Logger: slog.New(slog.DiscardHandler)}
	if ahead > 0 { // the epoch exceeds that of the snapshot
		body := fmt.Sprintf(`{"name":"web","epoch":%d}`, time.Now().Add(ahead).UnixNano())
		sum := crc32.Checksum([]byte(body), crc32.MakeTable(crc32.Castagnoli))
		cfg.Snapshot = filepath.Join(h.TempDir(), "snapshot")
		if err := os.WriteFile(cfg.Snapshot, fmt.Appendf(nil, "swim-snapshot 1 %08x %d\n%s", sum, len(body), body), 0o600); err != nil {
			h.Fatal(err)
		}
	}
	node, err := swim.Start(cfg)
	if err != nil {
		h.Fatal(err)
	}
	h.Cleanup(func() { _ = node.Close() })
	if node.Local().Epoch < uint64(time.Now().Add(ahead).UnixNano()) {
		h.Fatal("the snapshot was not used")
	}
	h.join(node, "a")
	return node
}

// lists reports whether all peers list a process as alive.
func (h handover) lists(process *swim.Node) bool {
	return !slices.ContainsFunc(h.peers, func(peer *swim.Node) bool {
		m, _ := peer.Member("web")
		return m.State != swim.Alive || m.Epoch != process.Local().Epoch
	})
}

// wantRestarts fails unless each peer has seen so many processes of "web" end,
// and no other member.
func (h handover) wantRestarts(want uint64) {
	h.Helper()
	for _, peer := range h.peers {
		if c := peer.Stats().Changes; c[swim.EventFailed]+c[swim.EventLeft] != want {
			h.Errorf("%s saw %d failures and %d departures, want %d", peer.Local().Name, c[swim.EventFailed], c[swim.EventLeft], want)
		}
	}
}

// In a graceful restart, both processes read the sockets until the old one has
// drained. The others see one restart, whatever the clock did in between.
func TestSocketHandoverIsOneRestart(t *testing.T) {
	for name, ahead := range map[string][2]time.Duration{"steady": {}, "set back": {time.Hour, 0}, "set forward": {0, time.Hour}} {
		t.Run(name, func(t *testing.T) {
			eachHandover(t, func(h handover) {
				old := h.process(ahead[0])
				h.pass(10 * time.Second)
				next := h.process(ahead[1])
				h.pass(40 * time.Second)
				if old.Stats().Changes[swim.EventConflict] != 1 {
					h.Errorf("%d conflicts reported, want 1", old.Stats().Changes[swim.EventConflict])
				}
				_ = old.Leave(h.Context()) // the confirmations may go to the new process
				_ = old.Close()
				h.pass(15 * time.Second)
				if !h.lists(next) {
					h.Error("the new process is not listed")
				}
				h.wantRestarts(1)
			})
		})
	}
}

func TestOldProcessReturnsIfTheHandoverFails(t *testing.T) {
	for _, leaves := range []bool{false, true} {
		t.Run(fmt.Sprint("leaves ", leaves), func(t *testing.T) {
			eachHandover(t, func(h handover) {
				old := h.process(0)
				h.pass(10 * time.Second)
				next := h.process(0)
				h.pass(5 * time.Second)
				if leaves {
					_ = next.Leave(h.Context())
				}
				_ = next.Close()
				if took := h.eventually("the old process is back", func() bool { return h.lists(old) }); took > 15*time.Second {
					h.Errorf("back after %v", took)
				}
				h.pass(20 * time.Second)
				h.wantRestarts(2)
			})
		})
	}
}

// The two earlier ones neither keep the last one alive when it has ended, nor
// outbid each other then.
func TestHandoverAmongThreeProcesses(t *testing.T) {
	eachHandover(t, func(h handover) {
		var all []*swim.Node
		for range 3 {
			all = append(all, h.process(0))
			h.pass(5 * time.Second)
		}
		h.pass(10 * time.Second)
		if !h.lists(all[2]) {
			h.Error("the last process is not listed")
		}
		h.wantRestarts(2)
		_ = all[2].Close()
		h.pass(20 * time.Second)
		epochs := [2]uint64{all[0].Local().Epoch, all[1].Local().Epoch}
		h.pass(20 * time.Second)
		if !h.lists(all[0]) && !h.lists(all[1]) || epochs != [2]uint64{all[0].Local().Epoch, all[1].Local().Epoch} {
			h.Error("no earlier process is back for good")
		}
	})
}

func TestRestartWithTheClockSetBack(t *testing.T) {
	eachHandover(t, func(h handover) {
		old := h.process(time.Hour)
		h.pass(10 * time.Second)
		_ = old.Close()
		next := h.process(0)
		if took := h.eventually("it is back", func() bool { return h.lists(next) }); took > time.Second {
			h.Errorf("back after %v", took)
		}
		if next.Stats().Protocol.NameConflicts > 0 {
			h.Error("a conflict with a process that has ended")
		}
	})
}

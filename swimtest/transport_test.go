package swimtest

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/transport"
)

func TestGoodTransport(t *testing.T) {
	testenv.Slow(t)
	t.Parallel() // it mostly waits
	n := transport.NewMemoryNetwork(1)
	TestTransport(t, func(t *testing.T) swim.Transport { return named{listenMemory(t, n)} })
}

// A transport without streams.
func TestGoodTransportWithoutStreams(t *testing.T) {
	testenv.Slow(t)
	t.Parallel() // it mostly waits
	n := transport.NewMemoryNetwork(1)
	TestTransport(t, func(t *testing.T) swim.Transport { return struct{ swim.Transport }{listenMemory(t, n)} })
}

func listenMemory(t *testing.T, n *transport.MemoryNetwork) *transport.Memory {
	t.Helper()
	m, err := n.Listen("")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = m.Close() })
	return m
}

// faultyTransport is a Memory except for the given methods.
type faultyTransport struct {
	*transport.Memory
	addr     func() string
	read     func(p []byte) (int, string, error)
	write    func(p []byte, to string) error
	close    func() error
	validate error
}

func (s *faultyTransport) Addr() string {
	if s.addr != nil {
		return s.addr()
	}
	return s.Memory.Addr()
}

func (s *faultyTransport) ReadPacket(p []byte) (int, string, error) {
	if s.read != nil {
		return s.read(p)
	}
	return s.Memory.ReadPacket(p)
}

func (s *faultyTransport) WritePacket(p []byte, to string) error {
	if s.write != nil {
		return s.write(p, to)
	}
	return s.Memory.WritePacket(p, to)
}

func (s *faultyTransport) Close() error {
	if s.close != nil {
		return s.close()
	}
	return s.Memory.Close()
}

func (s *faultyTransport) Validate() error { return s.validate }

// networkOf makes faulty transports on one network.
func networkOf(alter func(t *testing.T, s *faultyTransport)) func(t *testing.T) network {
	return func(t *testing.T) network {
		n := transport.NewMemoryNetwork(1)
		return func() swim.Transport {
			s := &faultyTransport{Memory: listenMemory(t, n)}
			alter(t, s)
			t.Cleanup(func() { _ = s.Close() })
			return s
		}
	}
}

func TestBrokenTransports(t *testing.T) {
	testenv.Long(t)
	catches(t, packetSentences, true, append([]broken[network]{
		{
			fault: "large packets are altered", sentence: "Packets arrive unaltered",
			bind: networkOf(func(_ *testing.T, s *faultyTransport) {
				s.write = func(p []byte, to string) error {
					p = append([]byte(nil), p...)
					if len(p) == 1000 {
						p[999]++
					}
					return s.Memory.WritePacket(p, to)
				}
			}),
		},
		{
			fault: "large packets arrive in two parts", sentence: "Packets arrive unaltered",
			also: []string{
				"Packets of a flood arrive unaltered or not at all", "Concurrent packets arrive unaltered",
				"The first packets to a peer arrive",
			},
			bind: networkOf(func(_ *testing.T, s *faultyTransport) {
				s.write = func(p []byte, to string) error {
					half := len(p) / 1200 * 700
					if err := s.Memory.WritePacket(p[half:], to); half == 0 || err != nil {
						return err
					}
					return s.Memory.WritePacket(p[:half], to)
				}
			}),
		},
		{
			fault: "packets are truncated after the first thousand", sentence: "Packets of a flood arrive unaltered or not at all",
			bind: networkOf(func(_ *testing.T, s *faultyTransport) {
				var sent atomic.Int64
				s.write = func(p []byte, to string) error {
					if sent.Add(1) > 1000 && len(p) > 1000 {
						p = p[:1000]
					}
					return s.Memory.WritePacket(p, to)
				}
			}),
		},
		{
			fault: "it cannot send to itself", sentence: "Packets reach Addr",
			bind: networkOf(func(_ *testing.T, s *faultyTransport) {
				s.write = func(p []byte, to string) error {
					if to == s.Memory.Addr() {
						to = "unreachable"
					}
					return s.Memory.WritePacket(p, to)
				}
			}),
		},
		{
			fault: "all have one address", sentence: "Packets reach Addr",
			also: []string{
				"Packets arrive unaltered", "Addr does not change", "ReadPacket waits for a packet",
				"ReadPacket copies the packet to p", "ReadPacket returns an address that reaches the sender",
				"ReadPacket writes addresses as Addr does", "ReadPacket truncates packets larger than p",
				"ReadPacket works after a peer has gone", "WritePacket does not retain p",
				"WritePacket to an unreachable peer returns no error", "Close releases all resources",
				"Concurrent packets arrive unaltered", "Packets reach a restarted peer", "Peers that take no packets harm no others",
				"The first packets to a peer arrive",
			},
			bind: networkOf(func(_ *testing.T, s *faultyTransport) { s.addr = func() string { return "here" } }),
		},
		{
			fault: "Addr changes with Close", sentence: "Addr does not change",
			bind: networkOf(func(_ *testing.T, s *faultyTransport) {
				closed, end := context.WithCancel(context.Background())
				s.close = func() error { defer end(); return s.Memory.Close() }
				s.addr = func() string {
					if closed.Err() != nil {
						return s.Memory.Addr() + " was"
					}
					return s.Memory.Addr()
				}
			}),
		},
		{
			fault: "ReadPacket returns nothing at first", sentence: "ReadPacket waits for a packet",
			also: []string{
				"Packets arrive unaltered", "Packets of a flood arrive unaltered or not at all", "ReadPacket copies the packet to p",
				"ReadPacket truncates packets larger than p", "Close ends ReadPacket with net.ErrClosed",
				"WritePacket does not retain p", "The first packets to a peer arrive",
			},
			bind: networkOf(func(_ *testing.T, s *faultyTransport) {
				reads := 0
				s.read = func(p []byte) (int, string, error) {
					if reads++; reads == 1 {
						return 0, "", s.Memory.WritePacket(nil, "unreachable") // an error if it is closed
					}
					return s.Memory.ReadPacket(p)
				}
			}),
		},
		{
			fault: "ReadPacket uses the capacity of p", sentence: "ReadPacket copies the packet to p",
			bind: networkOf(func(_ *testing.T, s *faultyTransport) {
				s.read = func(p []byte) (int, string, error) {
					n, from, err := s.Memory.ReadPacket(p)
					clear(p[n:cap(p)])
					return n, from, err
				}
			}),
		},
		{
			fault: "ReadPacket writes to the previous p", sentence: "ReadPacket copies the packet to p",
			bind: networkOf(func(_ *testing.T, s *faultyTransport) {
				var last []byte
				s.read = func(p []byte) (int, string, error) {
					if len(p) == largest {
						return s.Memory.ReadPacket(p) // otherwise the race detector finds it first
					}
					clear(last)
					last = p
					return s.Memory.ReadPacket(p)
				}
			}),
		},
		{
			fault: "the sender has another notation", sentence: "ReadPacket returns an address that reaches the sender",
			also: []string{"Packets reach a restarted peer", "The first packets to a peer arrive"},
			bind: networkOf(func(_ *testing.T, s *faultyTransport) {
				s.read = func(p []byte) (int, string, error) {
					n, from, err := s.Memory.ReadPacket(p)
					return n, "from " + from, err
				}
			}),
		},
		{
			fault: "ReadPacket returns IPv4 addresses as IPv6", sentence: "ReadPacket writes addresses as Addr does",
			bind: inOtherNotation,
		},
		{
			fault: "a packet that is too large is dropped", sentence: "ReadPacket truncates packets larger than p",
			bind: networkOf(func(_ *testing.T, s *faultyTransport) {
				s.read = func(p []byte) (int, string, error) {
					for {
						buf := make([]byte, 1<<16)
						n, from, err := s.Memory.ReadPacket(buf)
						if n <= len(p) {
							return copy(p, buf[:n]), from, err
						}
					}
				}
			}),
		},
		{
			fault: "the rest of a truncated packet comes next", sentence: "ReadPacket truncates packets larger than p",
			bind: networkOf(func(_ *testing.T, s *faultyTransport) {
				var rest []byte
				var whose string
				s.read = func(p []byte) (int, string, error) {
					if len(rest) == 0 {
						buf := make([]byte, 1<<16)
						n, from, err := s.Memory.ReadPacket(buf)
						if err != nil {
							return 0, "", err
						}
						rest, whose = buf[:n], from
					}
					n := copy(p, rest)
					rest = rest[n:]
					return n, whose, nil
				}
			}),
		},
		{
			fault: "ReadPacket fails after a peer has gone", sentence: "ReadPacket works after a peer has gone",
			bind: amongDead(func(s *faultyTransport, dead func(string) bool) {
				met, meet := context.WithCancel(context.Background())
				s.write = func(p []byte, to string) error {
					if dead(to) {
						meet()
					}
					return s.Memory.WritePacket(p, to)
				}
				s.read = func(p []byte) (int, string, error) {
					n, from, err := s.Memory.ReadPacket(p)
					if met.Err() != nil {
						return 0, "", fmt.Errorf("a peer is gone: %w", net.ErrClosed)
					}
					return n, from, err
				}
			}),
		},
		{
			fault: "a packet is sent with the next", sentence: "WritePacket does not retain p",
			also: []string{"The first packets to a peer arrive"},
			bind: networkOf(func(_ *testing.T, s *faultyTransport) {
				type queued struct {
					p  []byte
					to string
				}
				waiting := make(chan queued, 1)
				s.write = func(p []byte, to string) error {
					select {
					case q := <-waiting:
						if err := s.Memory.WritePacket(q.p, q.to); err != nil {
							return err
						}
					default:
					}
					select {
					case waiting <- queued{p, to}:
					default:
					}
					return s.Memory.WritePacket(nil, s.Memory.Addr()+"?") // an error if it is closed
				}
			}),
		},
		{
			fault: "WritePacket waits while the network is full", sentence: "WritePacket does not block for long",
			also: []string{"Packets of a flood arrive unaltered or not at all", "WritePacket waits for no peer"},
			bind: networkOf(func(t *testing.T, s *faultyTransport) {
				var sent atomic.Int64
				s.write = func(p []byte, to string) error {
					if sent.Add(1) > 1000 && len(p) > 1000 {
						nap(t, 15*time.Second)
					}
					return s.Memory.WritePacket(p, to)
				}
			}),
		},
		{
			fault: "WritePacket waits forever when the network is full", sentence: "WritePacket does not block for long",
			also: []string{"Packets of a flood arrive unaltered or not at all", "WritePacket waits for no peer"}, // it waits there as well
			bind: networkOf(func(t *testing.T, s *faultyTransport) {
				var sent atomic.Int64
				drained := make(chan struct{})
				t.Cleanup(func() { close(drained) })
				s.write = func(p []byte, to string) error {
					if sent.Add(1) > 1000 && len(p) > 1000 {
						<-drained
					}
					return s.Memory.WritePacket(p, to)
				}
			}),
		},
		{
			fault: "an unreachable peer is an error", sentence: "WritePacket to an unreachable peer returns no error",
			also: []string{"Peers that take no packets harm no others"},
			bind: amongDead(func(s *faultyTransport, dead func(string) bool) {
				s.write = func(p []byte, to string) error {
					if dead(to) {
						return errors.New("connection refused")
					}
					return s.Memory.WritePacket(p, to)
				}
			}),
		},
		{
			fault: "ReadPacket ends with another error", sentence: "Close ends ReadPacket with net.ErrClosed",
			also: []string{"Methods can be called concurrently"},
			bind: networkOf(func(_ *testing.T, s *faultyTransport) {
				s.read = func(p []byte) (int, string, error) {
					n, from, err := s.Memory.ReadPacket(p)
					if err != nil {
						err = errors.New("it is closed")
					}
					return n, from, err
				}
			}),
		},
		{
			fault: "WritePacket works after Close", sentence: "Close ends WritePacket with net.ErrClosed",
			also: []string{"Methods can be called concurrently"},
			bind: networkOf(func(_ *testing.T, s *faultyTransport) {
				s.write = func(p []byte, to string) error { _ = s.Memory.WritePacket(p, to); return nil }
			}),
		},
		{
			fault: "a goroutine does not end", sentence: "Close releases all resources",
			bind: networkOf(func(t *testing.T, s *faultyTransport) {
				over := make(chan struct{})
				t.Cleanup(func() { close(over) })
				go func() { <-over }()
			}),
		},
		{
			fault: "a second Close returns an error", sentence: "Close can be called again",
			also: []string{"Methods can be called concurrently"},
			bind: networkOf(func(_ *testing.T, s *faultyTransport) {
				closed := make(chan struct{}, 1)
				s.close = func() error {
					select {
					case closed <- struct{}{}:
						return s.Memory.Close()
					default:
						return errors.New("closed already")
					}
				}
			}),
		},
		{
			fault: "a concurrent Close returns an error", sentence: "Methods can be called concurrently",
			bind: networkOf(func(_ *testing.T, s *faultyTransport) {
				closing := make(chan struct{}, 1)
				s.close = func() error {
					select {
					case closing <- struct{}{}:
						defer func() { <-closing }()
						time.Sleep(time.Millisecond)
						return s.Memory.Close()
					default:
						return errors.New("being closed already")
					}
				}
			}),
		},
		{
			fault: "it is invalid", sentence: "Validate accepts a valid layer",
			bind: networkOf(func(_ *testing.T, s *faultyTransport) { s.validate = errBroken }),
		},
	}, slices.Concat(plantedInPackets, plantedInTables)...))
}

// inOtherNotation makes transports whose Addr has 127.0.0.1, and whose packets
// arrive from ::ffff:127.0.0.1, which is the same address.
func inOtherNotation(t *testing.T) network {
	n, made := transport.NewMemoryNetwork(1), 0
	return func() swim.Transport {
		made++
		m, err := n.Listen(fmt.Sprintf("127.0.0.1:%d", made))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = m.Close() })
		s := &faultyTransport{Memory: m}
		s.read = func(p []byte) (int, string, error) {
			size, from, err := m.ReadPacket(p)
			return size, strings.Replace(from, "127.0.0.1", "[::ffff:127.0.0.1]", 1), err
		}
		s.write = func(p []byte, to string) error {
			return m.WritePacket(p, strings.Replace(to, "[::ffff:127.0.0.1]", "127.0.0.1", 1))
		}
		return s
	}
}

// amongDead makes faulty transports that know which of them were closed.
func amongDead(alter func(s *faultyTransport, dead func(addr string) bool)) func(t *testing.T) network {
	return func(t *testing.T) network {
		gone := make(chan map[string]bool, 1)
		gone <- make(map[string]bool)
		return networkOf(func(_ *testing.T, s *faultyTransport) {
			s.close = func() error {
				all := <-gone
				all[s.Memory.Addr()] = true
				gone <- all
				return s.Memory.Close()
			}
			alter(s, func(addr string) bool {
				all := <-gone
				defer func() { gone <- all }()
				return all[addr]
			})
		})(t)
	}
}

// The number of open files is known only where /proc exists.
func TestOpenFilesAreFreed(t *testing.T) {
	testenv.Exhaustive(t)
	if openFiles() == 0 {
		t.Skip("this system does not tell")
	}
	for _, s := range packetSentences {
		if s.name != "Close releases all resources" {
			continue
		}
		w := new(witness)
		testenv.Virtual(t, func(t *testing.T) {
			observe(w, t, &s, networkOf(func(t *testing.T, s *faultyTransport) {
				f, err := os.Open(os.DevNull)
				if err != nil {
					t.Fatal(err)
				}
				t.Cleanup(func() { _ = f.Close() })
			}))
		})
		if !w.Failed() {
			t.Error("a file that stays open was not noticed")
		}
	}
}

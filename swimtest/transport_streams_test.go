package swimtest

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/transport"
)

// faultyStreams is a Memory except for the given methods.
type faultyStreams struct {
	*transport.Memory
	dial   func(ctx context.Context, to string) (net.Conn, error)
	accept func() (net.Conn, error)
}

func (s *faultyStreams) DialStream(ctx context.Context, to string) (net.Conn, error) {
	if s.dial != nil {
		return s.dial(ctx, to)
	}
	return s.Memory.DialStream(ctx, to)
}

func (s *faultyStreams) AcceptStream() (net.Conn, error) {
	if s.accept != nil {
		return s.accept()
	}
	return s.Memory.AcceptStream()
}

// faultyConn is a stream except for the given methods.
type faultyConn struct {
	net.Conn
	write func(p []byte) (int, error)
	close func() error
	timed bool // deadlines are ignored
}

func (c *faultyConn) Write(p []byte) (int, error) {
	if c.write != nil {
		return c.write(p)
	}
	return c.Conn.Write(p)
}

func (c *faultyConn) Close() error {
	if c.close != nil {
		return c.close()
	}
	return c.Conn.Close()
}

func (c *faultyConn) SetDeadline(end time.Time) error {
	if c.timed {
		return nil
	}
	return c.Conn.SetDeadline(end)
}

// fromNowhere is a stream without a RemoteAddr.
type fromNowhere struct{ net.Conn }

func (fromNowhere) RemoteAddr() net.Addr { return &net.TCPAddr{} }

func streamsOf(alter func(t *testing.T, s *faultyStreams)) func(t *testing.T) network {
	return func(t *testing.T) network {
		n := transport.NewMemoryNetwork(1)
		return func() swim.Transport {
			s := &faultyStreams{Memory: listenMemory(t, n)}
			alter(t, s)
			return s
		}
	}
}

// dialing makes each dialed stream faulty.
func dialing(alter func(c *faultyConn)) func(t *testing.T) network {
	return streamsOf(func(_ *testing.T, s *faultyStreams) {
		s.dial = func(ctx context.Context, to string) (net.Conn, error) {
			conn, err := s.Memory.DialStream(ctx, to)
			if err != nil {
				return nil, err
			}
			c := &faultyConn{Conn: conn}
			alter(c)
			return c, nil
		}
	})
}

func TestBrokenStreams(t *testing.T) {
	catches(t, streamSentences, true, slices.Concat(plantedInDeadlines, plantedInClose, plantedInLoad, plantedInDials, []broken[network]{
		{
			fault: "large writes are altered", sentence: "Streams are reliable",
			also: []string{"Data written before Close arrives", "Streams carry bytes in parts of any size"},
			bind: dialing(func(c *faultyConn) {
				c.write = func(p []byte) (int, error) {
					if len(p) > 1000 {
						p = append([]byte(nil), p...)
						p[len(p)-1]++
					}
					return c.Conn.Write(p)
				}
			}),
		},
		{
			fault: "the last write before Close is lost", sentence: "Streams are reliable",
			also: []string{
				"DialStream reaches Addr", "AcceptStream waits for a stream", "AcceptStream returns each stream once",
				"AcceptStream works after a peer has hung up", "A deadline can be cleared or extended",
				"A full stream holds up nothing else", "A stream works after a Read has timed out", "Data written before Close arrives",
				"Many streams work at a time and in a row", "Read and write deadlines are separate",
				"Read returns io.EOF after the peer has closed", "Streams carry bytes in parts of any size",
			},
			bind: dialing(func(c *faultyConn) {
				c.write = func(p []byte) (int, error) { // in blocks; the last one is not full
					if full := len(p) - len(p)%64; full > 0 {
						_, err := c.Conn.Write(p[:full])
						return len(p), err
					}
					return len(p), nil
				}
			}),
		},
		{
			fault: "deadlines are ignored", sentence: "Deadlines of streams work",
			also: []string{
				"A deadline can be cleared or extended", "A deadline ends a blocked Read", "A deadline ends a blocked Write",
				"A stream works after a Read has timed out",
			},
			bind: dialing(func(c *faultyConn) { c.timed = true }),
		},
		{
			fault: "RemoteAddr is not the sender's host", sentence: "RemoteAddr returns the host that packets come from",
			bind: streamsOf(func(_ *testing.T, s *faultyStreams) {
				s.accept = func() (net.Conn, error) {
					conn, err := s.Memory.AcceptStream()
					if err != nil {
						return nil, err
					}
					return fromNowhere{conn}, nil
				}
			}),
		},
		{
			fault: "all streams go to the first address", sentence: "DialStream reaches Addr",
			bind: streamsOf(func(_ *testing.T, s *faultyStreams) {
				var first atomic.Value
				s.dial = func(ctx context.Context, to string) (net.Conn, error) {
					first.CompareAndSwap(nil, to)
					return s.Memory.DialStream(ctx, first.Load().(string))
				}
			}),
		},
		{
			fault: "ctx is ignored", sentence: "DialStream ends with its context",
			bind: streamsOf(func(_ *testing.T, s *faultyStreams) {
				s.dial = func(ctx context.Context, to string) (net.Conn, error) {
					return s.Memory.DialStream(context.WithoutCancel(ctx), to)
				}
			}),
		},
		{
			fault: "a stream to a closed transport is opened", sentence: "DialStream to a closed transport returns an error",
			bind: streamsOf(func(_ *testing.T, s *faultyStreams) {
				s.dial = func(ctx context.Context, to string) (net.Conn, error) {
					conn, err := s.Memory.DialStream(ctx, to)
					if err != nil && ctx.Err() == nil {
						conn, _ = net.Pipe()
						return conn, nil
					}
					return conn, err
				}
			}),
		},
		{
			fault: "a dial to a closed transport ignores ctx", sentence: "DialStream to a closed transport returns an error",
			bind: streamsOf(func(t *testing.T, s *faultyStreams) {
				over := make(chan struct{})
				t.Cleanup(func() { close(over) })
				s.dial = func(ctx context.Context, to string) (net.Conn, error) {
					conn, err := s.Memory.DialStream(ctx, to)
					if err != nil && ctx.Err() == nil {
						<-over
					}
					return conn, err
				}
			}),
		},
		{
			fault: "AcceptStream returns a stream that was not opened", sentence: "AcceptStream waits for a stream",
			also: []string{"AcceptStream returns each stream once", "A full stream holds up nothing else"},
			bind: streamsOf(func(_ *testing.T, s *faultyStreams) { s.accept = impatient(s.Memory) }),
		},
		{
			fault: "AcceptStream returns each stream twice", sentence: "AcceptStream returns each stream once",
			perhaps: []string{"Many streams work at a time and in a row"},
			bind: streamsOf(func(_ *testing.T, s *faultyStreams) {
				var last net.Conn
				s.accept = func() (net.Conn, error) {
					if conn := last; conn != nil {
						last = nil
						return conn, nil
					}
					conn, err := s.Memory.AcceptStream()
					last = conn
					return conn, err
				}
			}),
			also: []string{"DialStream reaches Addr", "A full stream holds up nothing else"},
		},
		{
			fault: "AcceptStream fails after a peer has hung up", sentence: "AcceptStream works after a peer has hung up",
			also: []string{"Many streams work at a time and in a row"},
			bind: func(t *testing.T) network {
				var hung sync.Map
				return streamsOf(func(_ *testing.T, s *faultyStreams) {
					s.dial = func(ctx context.Context, to string) (net.Conn, error) {
						conn, err := s.Memory.DialStream(ctx, to)
						return &faultyConn{Conn: conn, close: func() error { hung.Store(to, true); return conn.Close() }}, err
					}
					s.accept = func() (net.Conn, error) {
						conn, err := s.Memory.AcceptStream()
						if _, up := hung.Load(s.Addr()); up {
							return nil, fmt.Errorf("a peer hung up: %w", net.ErrClosed)
						}
						return conn, err
					}
				})(t)
			},
		},
		{
			fault: "AcceptStream ends with another error", sentence: "Close ends AcceptStream with net.ErrClosed",
			bind: streamsOf(func(_ *testing.T, s *faultyStreams) {
				s.accept = func() (net.Conn, error) {
					conn, err := s.Memory.AcceptStream()
					if err != nil {
						return nil, errors.New("it is closed")
					}
					return conn, nil
				}
			}),
		},
	}))
}

// impatient makes an AcceptStream that waits for 20 ms and then returns a
// stream without a peer.
func impatient(m *transport.Memory) func() (net.Conn, error) {
	type accepted struct {
		conn net.Conn
		err  error
	}
	var begun sync.Once
	streams := make(chan accepted, 64)
	return func() (net.Conn, error) {
		begun.Do(func() {
			go func() {
				for {
					conn, err := m.AcceptStream()
					streams <- accepted{conn, err}
					if err != nil {
						close(streams)
						return
					}
				}
			}()
		})
		select {
		case a, ok := <-streams:
			if !ok {
				return nil, net.ErrClosed
			}
			return a.conn, a.err
		case <-time.After(20 * time.Millisecond):
			conn, _ := net.Pipe()
			return conn, nil
		}
	}
}

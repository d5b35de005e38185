package swimtest

import (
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
	"time"
)

// hookedConn is a stream with a function for each method.
type hookedConn struct {
	net.Conn
	read, write       func(p []byte) (int, error)
	close, closeWrite func() error
	readBy, writeBy   func(time.Time) error
	bothBy            func(time.Time) error
	remote            func() net.Addr
}

func (c *hookedConn) Read(p []byte) (int, error)         { return c.read(p) }
func (c *hookedConn) Write(p []byte) (int, error)        { return c.write(p) }
func (c *hookedConn) Close() error                       { return c.close() }
func (c *hookedConn) CloseWrite() error                  { return c.closeWrite() }
func (c *hookedConn) SetDeadline(t time.Time) error      { return c.bothBy(t) }
func (c *hookedConn) SetReadDeadline(t time.Time) error  { return c.readBy(t) }
func (c *hookedConn) SetWriteDeadline(t time.Time) error { return c.writeBy(t) }
func (c *hookedConn) RemoteAddr() net.Addr               { return c.remote() }

func hooked(conn net.Conn) *hookedConn {
	return &hookedConn{
		Conn: conn, read: conn.Read, write: conn.Write, close: conn.Close, remote: conn.RemoteAddr,
		closeWrite: conn.(interface{ CloseWrite() error }).CloseWrite,
		readBy:     conn.SetReadDeadline, writeBy: conn.SetWriteDeadline, bothBy: conn.SetDeadline,
	}
}

// wrapStreams passes the dialed and the accepted streams of s through wrap.
func (s *faultyStreams) wrapStreams(wrap func(conn net.Conn, dialed bool) net.Conn) {
	s.dial = func(ctx context.Context, to string) (net.Conn, error) {
		conn, err := s.Memory.DialStream(ctx, to)
		if err != nil {
			return nil, err
		}
		return wrap(conn, true), nil
	}
	s.accept = func() (net.Conn, error) {
		conn, err := s.Memory.AcceptStream()
		if err != nil {
			return nil, err
		}
		return wrap(conn, false), nil
	}
}

// someStreams alters the dialed streams, the accepted ones, or both.
func someStreams(dialed, accepted bool, alter func(t *testing.T, c *hookedConn)) func(t *testing.T) network {
	return streamsOf(func(t *testing.T, s *faultyStreams) {
		s.wrapStreams(func(conn net.Conn, isDialed bool) net.Conn {
			c := hooked(conn)
			if isDialed && dialed || !isDialed && accepted {
				alter(t, c)
			}
			return c
		})
	})
}

func eachStream(alter func(t *testing.T, c *hookedConn)) func(t *testing.T) network {
	return someStreams(true, true, alter)
}

func ignoreDeadline(time.Time) error { return nil }

// onError passes the errors of a Read or Write that wrap target through replace.
func onError(call func([]byte) (int, error), target error, replace func(error) error) func([]byte) (int, error) {
	return func(p []byte) (int, error) {
		n, err := call(p)
		if errors.Is(err, target) {
			err = replace(err)
		}
		return n, err
	}
}

func withoutCause(err error) error { return fmt.Errorf("stream: %v", err) }

// chanLock is a mutex for which virtual time passes.
type chanLock chan struct{}

func (l chanLock) during(t *testing.T, f func()) {
	select {
	case l <- struct{}{}:
		defer func() { <-l }()
	case <-t.Context().Done():
		return
	}
	f()
}

func (l chanLock) around(t *testing.T, call func([]byte) (int, error)) func([]byte) (int, error) {
	return func(p []byte) (n int, err error) {
		err = net.ErrClosed
		l.during(t, func() { n, err = call(p) })
		return n, err
	}
}

// closeBehind makes Close wait for the calls of one method.
func closeBehind(method func(c *hookedConn) *func([]byte) (int, error)) func(t *testing.T) network {
	return eachStream(func(t *testing.T, c *hookedConn) {
		lock := make(chanLock, 1)
		*method(c) = lock.around(t, *method(c))
		c.close = func() error { lock.during(t, func() {}); return c.Conn.Close() }
	})
}

var plantedInDeadlines = []broken[network]{
	planted("SetReadDeadline does nothing", "Deadlines of streams work",
		eachStream(func(_ *testing.T, c *hookedConn) { c.readBy = ignoreDeadline })),
	planted("SetReadDeadline of accepted streams is not supported", "Deadlines of streams work",
		someStreams(false, true, func(_ *testing.T, c *hookedConn) {
			c.readBy = func(time.Time) error { return errors.ErrUnsupported }
		})),
	planted("SetWriteDeadline does nothing", "A deadline ends a blocked Write",
		eachStream(func(_ *testing.T, c *hookedConn) { c.writeBy = ignoreDeadline })),
	planted("SetDeadline is only for Read", "A deadline ends a blocked Write",
		eachStream(func(_ *testing.T, c *hookedConn) { c.bothBy = c.readBy })),
	planted("the timeout of a Write has its own error", "A deadline ends a blocked Write",
		eachStream(func(_ *testing.T, c *hookedConn) { c.write = onError(c.write, os.ErrDeadlineExceeded, withoutCause) })),
	planted("Read looks at the deadline only when it begins", "A deadline ends a blocked Read",
		eachStream(func(_ *testing.T, c *hookedConn) {
			var end atomic.Value
			end.Store(time.Time{})
			c.readBy = func(t time.Time) error { end.Store(t); return nil }
			c.read = func(p []byte) (int, error) {
				_ = c.Conn.SetReadDeadline(end.Load().(time.Time))
				return c.Conn.Read(p)
			}
		})),
	planted("a deadline in the past is none", "A deadline ends a blocked Read",
		eachStream(func(_ *testing.T, c *hookedConn) {
			c.readBy = func(t time.Time) error {
				if time.Until(t) <= 0 {
					t = time.Time{}
				}
				return c.Conn.SetReadDeadline(t)
			}
		})),
	planted("SetReadDeadline waits for Read", "A deadline ends a blocked Read",
		eachStream(func(t *testing.T, c *hookedConn) {
			lock := make(chanLock, 1)
			c.read = lock.around(t, c.read)
			c.readBy = func(end time.Time) error { lock.during(t, func() {}); return c.Conn.SetReadDeadline(end) }
		})),
	planted("a timeout closes the stream", "A stream works after a Read has timed out",
		eachStream(func(_ *testing.T, c *hookedConn) {
			c.read = onError(c.read, os.ErrDeadlineExceeded, func(err error) error { _ = c.Close(); return err })
		})),
	planted("an abandoned Read takes the next byte", "A stream works after a Read has timed out",
		eachStream(func(_ *testing.T, c *hookedConn) {
			var abandoned atomic.Bool
			read := onError(c.read, os.ErrDeadlineExceeded, func(err error) error { abandoned.Store(true); return err })
			c.read = func(p []byte) (int, error) {
				if abandoned.Swap(false) {
					_, _ = c.Conn.Read(make([]byte, 1))
				}
				return read(p)
			}
		})),
	planted("the zero time does not clear a deadline", "A deadline can be cleared or extended",
		eachStream(func(_ *testing.T, c *hookedConn) {
			c.bothBy = func(t time.Time) error {
				if t.IsZero() {
					return nil
				}
				return c.Conn.SetDeadline(t)
			}
		})),
	planted("the timer of an earlier deadline is not stopped", "A deadline can be cleared or extended",
		eachStream(func(_ *testing.T, c *hookedConn) {
			c.writeBy = func(t time.Time) error {
				if wait := time.Until(t); wait > 0 && wait < time.Second {
					time.AfterFunc(wait, func() { _ = c.Conn.SetWriteDeadline(longAgo) })
				}
				return c.Conn.SetWriteDeadline(t)
			}
		})),
	planted("there is one deadline for both directions", "Read and write deadlines are separate",
		eachStream(func(_ *testing.T, c *hookedConn) { c.readBy, c.writeBy = c.bothBy, c.bothBy })),
}

var plantedInClose = []broken[network]{
	planted("the end of a stream has its own error", "Read returns io.EOF after the peer has closed",
		eachStream(func(_ *testing.T, c *hookedConn) { c.read = onError(c.read, io.EOF, withoutCause) })),
	planted("Close of an accepted stream does not tell the peer", "Read returns io.EOF after the peer has closed",
		someStreams(false, true, func(t *testing.T, c *hookedConn) {
			t.Cleanup(func() { _ = c.Conn.Close() })
			c.close = func() error { return c.Conn.SetDeadline(longAgo) }
		})),
	planted("Close discards the buffer", "Data written before Close arrives",
		someStreams(false, true, func(t *testing.T, c *hookedConn) {
			c.write = func(p []byte) (int, error) {
				if len(p) > 1 {
					return c.Conn.Write(p)
				}
				late := []byte{p[0]}
				go func() { nap(t, time.Millisecond); _, _ = c.Conn.Write(late) }()
				return 1, nil
			}
		})),
	planted("Close ends only the direction to the peer", "Close of a stream ends a blocked Read",
		eachStream(func(t *testing.T, c *hookedConn) {
			t.Cleanup(func() { _ = c.Conn.Close() })
			c.close = c.closeWrite
		})),
	planted("Close waits for Read", "Close of a stream ends a blocked Read",
		closeBehind(func(c *hookedConn) *func([]byte) (int, error) { return &c.read })),
	planted("Close waits for Write", "Close of a stream ends a blocked Write",
		closeBehind(func(c *hookedConn) *func([]byte) (int, error) { return &c.write })),
	planted("a second Close panics", "Close of a stream can be called again",
		eachStream(func(_ *testing.T, c *hookedConn) {
			var closed atomic.Bool
			c.close = func() error {
				if closed.Swap(true) {
					panic("close of closed channel")
				}
				return c.Conn.Close()
			}
		})),
	planted("CloseWrite closes both directions", "CloseWrite ends one direction",
		eachStream(func(_ *testing.T, c *hookedConn) { c.closeWrite = c.close })),
	planted("RemoteAddr of a dialed stream is nil", "RemoteAddr returns the host that packets come from",
		someStreams(true, false, func(_ *testing.T, c *hookedConn) { c.remote = func() net.Addr { return nil } })),
}

var plantedInLoad = []broken[network]{
	planted("Read drops the rest of a message", "Streams carry bytes in parts of any size",
		eachStream(func(_ *testing.T, c *hookedConn) {
			c.read = func(p []byte) (int, error) {
				message := make([]byte, max(len(p), 100))
				n, err := c.Conn.Read(message)
				return copy(p, message[:n]), err
			}
		})),
	planted("a message has at most 4 MiB", "Streams carry bytes in parts of any size",
		eachStream(func(_ *testing.T, c *hookedConn) {
			c.write = func(p []byte) (int, error) {
				if len(p) > 4<<20 {
					return 0, errors.New("the message is too large")
				}
				return c.Conn.Write(p)
			}
		})),
	planted("all streams share one writer", "A full stream holds up nothing else",
		streamsOf(func(t *testing.T, s *faultyStreams) {
			lock := make(chanLock, 1)
			s.wrapStreams(func(conn net.Conn, _ bool) net.Conn {
				c := hooked(conn)
				c.write = lock.around(t, c.write)
				return c
			})
		})),
	planted("Close of one stream closes the connection of all", "A full stream holds up nothing else",
		streamsOf(func(_ *testing.T, s *faultyStreams) {
			var all sync.Map
			s.wrapStreams(func(conn net.Conn, _ bool) net.Conn {
				all.Store(conn, nil)
				c := hooked(conn)
				c.close = func() error {
					for other := range all.Range {
						_ = other.(net.Conn).Close()
					}
					return nil
				}
				return c
			})
		})),
	planted("closed streams count against a limit of 100", "Many streams work at a time and in a row",
		streamsOf(func(_ *testing.T, s *faultyStreams) {
			var opened atomic.Int64
			s.dial = func(ctx context.Context, to string) (net.Conn, error) {
				if opened.Add(1) > 100 {
					<-ctx.Done()
				}
				return s.Memory.DialStream(ctx, to)
			}
		})),
	planted("a dial that is not accepted in time counts as refused", "DialStream to a busy peer ends and is not refused",
		func(t *testing.T) network {
			var accepting sync.Map
			return streamsOf(func(_ *testing.T, s *faultyStreams) {
				s.accept = func() (net.Conn, error) { accepting.Store(s.Addr(), nil); return s.Memory.AcceptStream() }
				s.dial = func(ctx context.Context, to string) (net.Conn, error) {
					nap(t, time.Millisecond)
					if _, ok := accepting.Load(to); !ok {
						return nil, syscall.ECONNREFUSED
					}
					return s.Memory.DialStream(ctx, to)
				}
			})(t)
		}),
}

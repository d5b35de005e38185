package swimtest

import (
	"bufio"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"sync"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
)

// framed sends packets over TCP, each after its length. It gives up in the
// middle of a packet that takes too long, and of the hundredth in any case.
type framed struct {
	net.Listener
	packets chan []byte
	// hangUp says whether to close the connection after that.
	hangUp bool
	mu     sync.Mutex
	conn   net.Conn // the last one that was written to
	sent   int
	closed chan struct{}
}

func listenFramed(t *testing.T, hangUp bool) network {
	return func() swim.Transport {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		f := &framed{Listener: l, packets: make(chan []byte), hangUp: hangUp, closed: make(chan struct{})}
		go f.accept()
		t.Cleanup(func() { _ = f.Close() })
		return f
	}
}

func (f *framed) accept() {
	for {
		conn, err := f.Accept()
		if err != nil {
			return
		}
		_ = conn.(*net.TCPConn).SetReadBuffer(1 << 18)
		go f.receive(conn)
	}
}

func (f *framed) receive(conn net.Conn) {
	defer func() { _ = conn.Close() }()
	in := bufio.NewReader(conn)
	for {
		var head [2]byte
		if _, err := io.ReadFull(in, head[:]); err != nil {
			return
		}
		p := make([]byte, binary.BigEndian.Uint16(head[:]))
		if _, err := io.ReadFull(in, p); err != nil {
			return
		}
		select {
		case f.packets <- p:
		case <-f.closed:
			return
		}
	}
}

func (f *framed) Addr() string { return f.Listener.Addr().String() }

func (f *framed) ReadPacket(p []byte) (int, string, error) {
	select {
	case data := <-f.packets:
		return copy(p, data), "", nil
	case <-f.closed:
		return 0, "", net.ErrClosed
	}
}

func (f *framed) WritePacket(p []byte, to string) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.conn == nil {
		conn, err := net.Dial("tcp", to)
		if err != nil {
			return err
		}
		_ = conn.(*net.TCPConn).SetWriteBuffer(1 << 18) // to fill it sooner
		f.conn = conn
	}
	if err := f.conn.SetWriteDeadline(time.Now().Add(5 * time.Millisecond)); err != nil {
		return err
	}
	frame := append(binary.BigEndian.AppendUint16(nil, uint16(len(p))), p...)
	if f.sent++; f.sent == 100 {
		frame = frame[:len(frame)/2]
	}
	_, err := f.conn.Write(frame)
	if f.sent == 100 {
		err = errors.New("the packet takes too long")
	}
	if err != nil && f.hangUp {
		_ = f.conn.Close()
		f.conn = nil
	}
	return err
}

func (f *framed) Close() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	select {
	case <-f.closed:
		return nil
	default:
		close(f.closed)
	}
	if f.conn != nil {
		_ = f.conn.Close()
	}
	return f.Listener.Close()
}

func TestFloodFindsTruncatedPackets(t *testing.T) {
	testenv.Slow(t)
	t.Parallel() // it mostly waits
	for name, hangUp := range map[string]bool{"goes on": false, "hangs up": true} {
		t.Run(name, func(t *testing.T) {
			w := new(witness)
			s := sentence[network]{check: func(t testing.TB, listen network) { surviveFlood(t, listen, patience) }}
			observe(w, t, &s, func(t *testing.T) network { return listenFramed(t, hangUp) })
			if w.Failed() == hangUp {
				t.Errorf("a transport that %s after half a packet; the suite said:\n%s", name, w.said())
			}
		})
	}
}

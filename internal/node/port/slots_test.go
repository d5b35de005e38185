package port

import (
	"errors"
	"net"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/swim-go/swim/internal/node/cause"
)

// pipeEnd is one end of a pipe that seems to come from somewhere.
type pipeEnd struct {
	net.Conn
	from   string
	closed atomic.Bool
}

func (p *pipeEnd) RemoteAddr() net.Addr { return named(p.from) }

func (p *pipeEnd) Close() error {
	p.closed.Store(true)
	return p.Conn.Close()
}

type named string

func (named) Network() string  { return "pipe" }
func (n named) String() string { return string(n) }

func newPipe(t *testing.T, from string) (end *pipeEnd, peer net.Conn) {
	t.Helper()
	ours, peer := net.Pipe()
	t.Cleanup(func() { _, _ = ours.Close(), peer.Close() })
	return &pipeEnd{Conn: ours, from: from}, peer
}

// A new stream never waits: the host that has the most gives way, with its
// slowest, unless their requests are complete.
func TestSlowestOfTheGreediestGivesWay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var replaced atomic.Uint64
		table := newPeerStreams(1, 1, arrivingPerSlot, &replaced)
		admit := func(from string) (*peerStream, net.Conn) {
			end, peer := newPipe(t, from)
			start := time.Now()
			s := table.admit(&conn{Conn: end, closers: newClosers()}, false)
			if took := time.Since(start); took > 0 {
				t.Errorf("admitted after %v", took)
			}
			time.Sleep(minArriveTime)
			return s, peer
		}
		alone, _ := admit("[2001:db8:1::1]:1") // the slowest of all
		quick, peer := admit("[2001:db8:2::1]:1")
		slow, _ := admit("[2001:db8:2::2]:1")
		last, _ := admit("[2001:db8:2:0:3::]:1")
		var complete []*peerStream
		for range arrivingPerSlot - 4 {
			s, _ := admit("[2001:db8:2::4]:1")
			s.setStage(waiting)
			complete = append(complete, s)
		}
		go func() { _, _ = peer.Write(make([]byte, minStreamRate)) }()
		if _, err := quick.Read(make([]byte, minStreamRate)); err != nil {
			t.Fatal(err)
		}
		for i, want := range []*peerStream{slow, last, quick} {
			s, _ := admit("10.0.0.3:1")
			if s == nil {
				t.Fatal("not admitted")
			}
			s.setStage(waiting)
			if _, err := want.Read(make([]byte, 1)); !want.wasReplaced() || !errors.Is(err, cause.ErrCrowded) || int(replaced.Load()) != i+1 {
				t.Errorf("%d gave way, and %s: %v, %v", replaced.Load(), want.RemoteAddr(), want.wasReplaced(), err)
			}
			want.release() // as the goroutine that serves it does
			if got := table.taken(); got != arrivingPerSlot {
				t.Errorf("%d streams, want %d", got, arrivingPerSlot)
			}
		}
		if s, _ := admit("10.0.0.4:1"); s == nil || !alone.wasReplaced() {
			t.Error("the last one without a request did not give way")
		}
		table.mu.Lock()
		for s := range table.open {
			s.stage = waiting
		}
		table.mu.Unlock()
		if s, _ := admit("10.0.0.5:1"); s != nil {
			t.Error("admitted instead of a complete request")
		}
		for _, s := range complete {
			if s.wasReplaced() {
				t.Error("a complete request gave way")
			}
		}
	})
}

// If many honest nodes join at once, they do not replace each other before their
// requests are read.
func TestYoungStreamsStay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		table := newPeerStreams(1, 1, arrivingPerSlot, new(atomic.Uint64))
		admitted := 0
		for range 3 * arrivingPerSlot {
			if end, _ := newPipe(t, "10.0.0.1:1"); table.admit(&conn{Conn: end, closers: newClosers()}, false) != nil {
				admitted++
			}
		}
		if admitted != arrivingPerSlot || table.replaced.Load() != 0 {
			t.Errorf("%d admitted, %d replaced", admitted, table.replaced.Load())
		}
	})
}

// A complete request waits for a slot. A peer that does not read its response
// loses its slot after a minimum time.
func TestSlotsAreKeptForAWhile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		table := newPeerStreams(1, 1, arrivingPerSlot, new(atomic.Uint64))
		request := func(from string, closing chan struct{}) (s *peerStream, ok bool, took time.Duration) {
			end, _ := newPipe(t, from)
			s, start := table.admit(&conn{Conn: end, closers: newClosers()}, false), time.Now()
			ok = s.takeSlot(closing)
			return s, ok, time.Since(start)
		}
		first, _, _ := request("a", nil)
		first.setStage(responding)
		s, ok, took := request("b", nil)
		synctest.Wait()
		if !ok || took != minSlotTime || !first.Conn.(*pipeEnd).closed.Load() {
			t.Fatalf("a slot after %v: %v", took, ok)
		}
		if _, ok, took := request("c", nil); ok || took != maxSlotWait { // b waits for this node
			t.Errorf("%v after %v, want none after %v", ok, took, maxSlotWait)
		}
		time.AfterFunc(maxSlotWait/2, s.release)
		s, ok, took = request("d", nil)
		if !ok || took != maxSlotWait/2 {
			t.Errorf("%v after %v", ok, took)
		}
		closing := make(chan struct{})
		close(closing)
		if _, ok, took := request("e", closing); ok || took != 0 {
			t.Errorf("closing: %v after %v", ok, took)
		}
		s.release()
	})
}

// A peer that reads slowly has its time, and one that stops reading no more
// than that.
func TestWritesHaveToMakeHeadway(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, test := range []struct {
			rate  int // bytes a second
			whole bool
		}{{2 * minStreamRate, true}, {minStreamRate / 8, false}, {0, false}} {
			end, peer := newPipe(t, "a")
			s := newPeerStreams(1, 1, arrivingPerSlot, new(atomic.Uint64)).admit(&conn{Conn: end, closers: newClosers()}, false)
			stop := make(chan struct{})
			go func() {
				buf := make([]byte, 1024)
				for test.rate > 0 {
					select {
					case <-time.After(time.Second * time.Duration(len(buf)) / time.Duration(test.rate)):
					case <-stop:
						return
					}
					if _, err := peer.Read(buf); err != nil {
						return
					}
				}
			}()
			start := time.Now()
			n, err := s.Write(make([]byte, 20*minStreamRate))
			if whole := err == nil && n == 20*minStreamRate; whole != test.whole {
				t.Errorf("at %d bytes a second: %d bytes written in %v, %v", test.rate, n, time.Since(start), err)
			}
			if took := time.Since(start); !test.whole && took > 2*streamGrace {
				t.Errorf("at %d bytes a second: given up after %v", test.rate, took)
			}
			close(stop)
			s.release()
			_ = peer.Close()
		}
	})
}

// A stream can be replaced just after the last byte of its request.
func TestReplacedStreamTakesNoSlot(t *testing.T) {
	table := newPeerStreams(1, 1, arrivingPerSlot, new(atomic.Uint64))
	end, _ := newPipe(t, "a")
	s := table.admit(&conn{Conn: end, closers: newClosers()}, false)
	table.replace(s)
	s.takeSlot(nil)
	s.release()
	if table.inSlots != 0 {
		t.Error("its slot is lost")
	}
}

package interop

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/guest"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/transport"
)

// tapped are sockets that count the streams that they dial, with the messages and
// bytes in both directions. A node does not watch over them.
type tapped struct {
	*transport.Memory
	dials, open, writes, bytes atomic.Int64
}

func (s *tapped) DialStream(ctx context.Context, to string) (net.Conn, error) {
	conn, err := s.Memory.DialStream(ctx, to)
	if err != nil {
		return nil, err
	}
	s.dials.Add(1)
	s.open.Add(1)
	return tappedStream{conn, s}, nil
}

func (s *tapped) AcceptStream() (net.Conn, error) {
	conn, err := s.Memory.AcceptStream()
	return tappedStream{conn, new(tapped)}, err
}

type tappedStream struct {
	net.Conn
	all *tapped
}

func (c tappedStream) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	c.all.bytes.Add(int64(n))
	return n, err
}

func (c tappedStream) Write(p []byte) (int, error) {
	c.all.writes.Add(1)
	c.all.bytes.Add(int64(len(p)))
	return c.Conn.Write(p)
}

// RemoteAddr tells nothing about the member, as behind a proxy.
func (tappedStream) RemoteAddr() net.Addr {
	return &net.TCPAddr{IP: net.IPv4(10, 9, 9, 9), Port: 50000}
}

func (c tappedStream) Close() error {
	c.all.open.Add(-1)
	return c.Conn.Close()
}

// ledger is a StateDelegate that records its calls.
type ledger struct {
	swim.DelegateFuncs
	state func() string

	mu     sync.Mutex
	reads  int
	merges []string // the sender and the state
}

func (l *ledger) LocalState(bool) []byte {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.reads++
	return []byte(l.state())
}

func (l *ledger) MergeState(from swim.Member, state []byte, join bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !join {
		l.merges = append(l.merges, from.Name+" "+string(state))
	}
}

// take returns the calls since the last time.
func (l *ledger) take() (reads int, merges []string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	reads, merges, l.reads, l.merges = l.reads, l.merges, 0, nil
	return reads, merges
}

const (
	syncEvery = time.Minute
	// comparisonBytes is the maximum size of a comparison, with a key and a label.
	comparisonBytes = 320
	// headerBytes is that of two push/pulls without rows and states.
	headerBytes = 140
)

var large = strings.Repeat("state ", 10_000)

// syncingPair starts two nodes with these states. Only the first begins exchanges.
func syncingPair(t *testing.T, sealed bool, states ...func() string) (tap *tapped, users [2]*ledger) {
	newTroop(t, 2, func(i int, m *transport.Memory, c *Config, s *swim.Config) {
		users[i] = &ledger{state: states[i]}
		s.Delegate, s.Timing.SyncInterval, c.Sockets = users[i], -1, &tapped{Memory: m}
		if i == 0 {
			tap, s.Timing.SyncInterval = c.Sockets.(*tapped), syncEvery
		}
		if sealed {
			c.Label, c.Keys = "blue", [][]byte{capturedKey}
		}
	})
	for _, u := range users {
		u.take()
	}
	return tap, users
}

// nextExchange waits for an exchange, and returns the number of its round trips
// and bytes.
func (s *tapped) nextExchange() (trips, size int) {
	s.writes.Store(0)
	s.bytes.Store(0)
	for before := s.dials.Load(); s.dials.Load() == before; {
		time.Sleep(time.Second)
	}
	time.Sleep(time.Second)
	return int(s.writes.Load()), int(s.bytes.Load())
}

func (l *ledger) want(t *testing.T, from, state string) {
	t.Helper()
	var want []string
	if state != "" {
		want = []string{from + " " + state}
	}
	if reads, merges := l.take(); reads != 1 || !slices.Equal(merges, want) {
		t.Errorf("%d calls of LocalState and the merges %.20q, want 1 and %.20q", reads, merges, want)
	}
}

func TestOnlyDifferentStatesAreSent(t *testing.T) {
	// Each pair is the states in one exchange.
	steps := [][2]string{
		{large, large},
		{large + "x", large},
		{large + "x", large + "x"},
		{large + "x", large + "y"},
		{"1" + large, "2" + large},
		{"", large},
		{large, ""},
		{"", ""},
	}
	for _, sealed := range []bool{false, true} {
		testenv.Virtual(t, func(t *testing.T) {
			var step atomic.Int32
			tap, users := syncingPair(t, sealed,
				func() string { return steps[step.Load()][0] }, func() string { return steps[step.Load()][1] })
			for i, states := range steps {
				step.Store(int32(i))
				wantTrips, most := 1, comparisonBytes
				if states[0] != states[1] {
					wantTrips, most = 2, most+headerBytes+len(states[0])+len(states[1])
				}
				if trips, size := tap.nextExchange(); trips != wantTrips || size > most {
					t.Errorf("sealed %v, step %d: %d round trips with %d bytes, want %d with at most %d",
						sealed, i, trips, size, wantTrips, most)
				}
				users[0].want(t, "n1", states[1])
				users[1].want(t, "n0", states[0])
			}
			if n := tap.dials.Load(); n != int64(len(steps)) {
				t.Errorf("%d streams for %d exchanges", n, len(steps))
			}
		})
	}
}

// States that are serialised from maps differ from call to call.
func TestAStateThatAlwaysDiffers(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		counter := func(name string) func() string {
			calls := 0
			return func() string { calls++; return fmt.Sprint(name, calls, large) }
		}
		tap, users := syncingPair(t, false, counter("a"), counter("b"))
		for call := 2; call < 5; call++ { // the join was the first
			if trips, size := tap.nextExchange(); trips != 2 || size > 2*len(large)+comparisonBytes+headerBytes {
				t.Errorf("%d round trips with %d bytes for two states of %d", trips, size, len(large))
			}
			users[0].want(t, "n1", fmt.Sprint("b", call, large))
			users[1].want(t, "n0", fmt.Sprint("a", call, large))
		}
	})
}

// By default a node sends no state that memberlist would refuse.
func TestStateBytesLimitsTheStateDelegate(t *testing.T) {
	for _, test := range []struct {
		setting, size int
		sent          bool
	}{
		{1000, 1000, true},
		{1000, 1001, false},
		{0, guest.MaxStateBytes + 1, false},
		{guest.MaxStateBytes + 1, guest.MaxStateBytes + 1, true},
	} {
		testenv.Virtual(t, func(t *testing.T) {
			m, err := transport.NewMemoryNetwork(1).Listen(ownAddr)
			if err != nil {
				t.Fatal(err)
			}
			tr, err := Listen(Config{Sockets: m, StateBytes: test.setting})
			if err != nil {
				t.Fatal(err)
			}
			own := &ledger{state: func() string { return strings.Repeat("x", test.size) }}
			node, err := swim.Start(swim.Config{Name: "b", Transport: tr, Delegate: own, Logger: slog.New(slog.DiscardHandler)})
			if err != nil {
				t.Fatal(err)
			}
			defer node.Close()
			if got := len(tr.localState(true)); (got == test.size) != test.sent || (got == 0) == test.sent {
				t.Errorf("%+v: %d bytes are sent", test, got)
			}
		})
	}
}

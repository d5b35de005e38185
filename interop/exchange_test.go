package interop

import (
	"errors"
	"maps"
	"net"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/swim-go/swim/internal/guest"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/transport"
	"github.com/swim-go/swim/wire"
)

// side is a transport whose node is played by the test.
type side struct {
	*bench
	tap    *tapped
	state  []byte
	reads  int
	merged []string
	sizes  []int // of Callbacks.List
}

// sides returns a and b, which know each other as swim nodes, and c.
func sides(t *testing.T, cfg Config) (a, b *side) {
	network := transport.NewMemoryNetwork(1)
	versions := string([]byte{leastProtocol, greatestProtocol, 2, 0, 0, 0})
	start := func(name string, epoch uint64) *side {
		s := &side{state: []byte(large), bench: &bench{T: t, members: map[string]wire.Member{
			"a": {Name: "a", Addr: peerAddr, Epoch: epoch, State: wire.Alive, Token: versions},
			"b": {Name: "b", Addr: ownAddr, Epoch: epoch, State: wire.Alive, Token: versions},
			"c": {Name: "c", Addr: "127.7.1.3:17946", Epoch: epoch, State: wire.Alive, Token: versions},
		}}}
		m, err := network.Listen(s.members[name].Addr)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = m.Close() })
		s.tap = &tapped{Memory: m}
		cfg.PlainStreams, cfg.Callbacks = true, Callbacks{
			LocalState: func(bool) []byte { s.reads++; return s.state },
			MergeState: func(p []byte, _ bool) { s.merged = append(s.merged, string(p)); clear(p) },
			List:       func(size int) { s.sizes = append(s.sizes, size) },
		}
		s.Transport = listen(t, s.tap, cfg)
		s.Meet(guest.Host{Name: name, Members: s.list, Member: func(name string) (wire.Member, bool) {
			m, ok := s.members[name]
			return m, ok
		}})
		for _, m := range s.members {
			s.sources.add(m.Addr, m.Name)
			s.kin.set(&m, takesAsides, s.knows)
		}
		return s
	}
	return start("a", 7), start("b", 9)
}

func (s *side) list() []wire.Member {
	return slices.SortedFunc(maps.Values(s.members), func(a, b wire.Member) int { return strings.Compare(a.Name, b.Name) })
}

func (s *side) writeList(conn net.Conn, kind uint8) error {
	m := wire.Message{Kind: kind, Seq: 5}
	for _, member := range s.list() {
		m.Updates = append(m.Updates, wire.Update{Member: member})
	}
	_, err := conn.Write(s.frame(m))
	return err
}

// request sends a Sync to b.
func (s *side) request() net.Conn {
	conn, err := s.DialStream(s.Context(), ownAddr)
	if err == nil {
		err = s.writeList(conn, protocol.Sync)
	}
	if err != nil {
		s.Fatal(err)
	}
	return conn
}

// exchangeWith runs an exchange, and returns the messages that the nodes get.
// before runs first in the goroutine of b, if it is not nil.
func (s *side) exchangeWith(b *side, before func()) (request, response wire.Message) {
	served := make(chan error)
	go func() {
		if before != nil {
			before()
		}
		conn, err := b.AcceptStream()
		if err == nil {
			err = errors.Join(b.readFrame(conn, &request), b.writeList(conn, protocol.SyncReply), conn.Close())
		}
		served <- err
	}()
	conn := s.request()
	if err := errors.Join(s.readFrame(conn, &response), conn.Close(), <-served); err != nil {
		s.Fatal(err)
	}
	for _, s := range []*side{s, b} {
		if s.reads != 1 || !slices.Equal(s.merged, []string{large}) || string(s.state) != large {
			s.Errorf("%s has %d calls of LocalState, the merges %.20q and the state %.20q", s.host.Name, s.reads, s.merged, s.state)
		}
		if len(s.sizes) != 1 || s.sizes[0] < len(large)+100 {
			s.Errorf("%s reports the sizes %d, want one with its list and its state", s.host.Name, s.sizes)
		}
	}
	return request, response
}

func TestOnlyDifferentListsAreSent(t *testing.T) {
	keep := func(*wire.Member) {}
	forget := func(m *wire.Member) { m.Name = "" }
	become := func(s wire.State) func(*wire.Member) { return func(m *wire.Member) { m.State = s } }
	for _, c := range []struct {
		name     string
		one, two func(*wire.Member) // change c on either side
		sent     bool
	}{
		{"equal", keep, keep, false},
		{"a forgotten tombstone", become(wire.Failed), forget, false},
		{"two tombstones", become(wire.Failed), become(wire.Left), false},
		{"a missed failure", become(wire.Failed), keep, true},
		{"a missed verdict", become(wire.Failed), become(wire.Suspect), true},
		{"a missed departure", become(wire.Left), keep, true},
		{"a missed suspicion", become(wire.Suspect), keep, true},
		{"a missed join", keep, forget, true},
		{"incarnation", keep, func(m *wire.Member) { m.Incarnation++ }, true},
		{"metadata", keep, func(m *wire.Member) { m.Meta = "new" }, true},
		{"address", keep, func(m *wire.Member) { m.Addr = "127.7.1.4:17946" }, true},
		{"versions", keep, func(m *wire.Member) { m.Token = m.Token[:4] + "\x01\x00" }, true},
	} {
		for _, changes := range [][2]func(*wire.Member){{c.one, c.two}, {c.two, c.one}} {
			synctest.Test(t, func(t *testing.T) {
				a, b := sides(t, Config{Label: "blue", Keys: [][]byte{capturedKey}})
				for i, s := range []*side{a, b} {
					m := s.members["c"]
					changes[i](&m)
					if s.members["c"] = m; m.Name == "" {
						delete(s.members, "c")
					}
				}
				request, response := a.exchangeWith(b, nil)
				if len(request.Updates) > 0 != c.sent || len(response.Updates) > 0 != c.sent {
					t.Errorf("%s: the nodes get %d and %d rows", c.name, len(request.Updates), len(response.Updates))
				}
				if request.Sender.Name != "a" || response.Sender.Name != "b" {
					t.Errorf("%s: the senders are %q and %q", c.name, request.Sender.Name, response.Sender.Name)
				}
				if size := a.tap.bytes.Load(); size > int64(len(large))/20 {
					t.Errorf("%s: %d bytes, although the states are equal", c.name, size)
				}
			})
		}
	}
}

func TestAJoinHasNoDigests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, b := sides(t, Config{})
		defer a.Join(ownAddr)()
		defer a.request().Close()
		_, in, err := b.readRequest()
		if err != nil {
			t.Fatal(err)
		}
		if all, err := b.readTable(in); err != nil || !all.join || len(all.rows) != 3 || string(all.state) != large {
			t.Errorf("the join has %d rows and %d bytes of state (%v)", len(all.rows), len(all.state), err)
		}
	})
}

// readRequest accepts a stream, and reads its first message after the type.
func (s *side) readRequest() (*metered, *input, error) {
	socket, err := s.sockets.AcceptStream()
	if err != nil {
		return nil, nil, err
	}
	conn := &metered{Conn: socket, all: &s.streamBytes}
	_, in, err := s.readMessage(conn, true)
	return conn, in, err
}

// ackPlainly responds to a ping over a stream as a process of memberlist does.
func (s *side) ackPlainly() {
	conn, in, err := s.readRequest()
	if err != nil {
		s.Error(err)
		return
	}
	ping := in.record()
	if ping.node != "" {
		s.Errorf("the ping is for %q, and a process with another name would log it", ping.node)
	}
	_, _ = conn.Write(s.wrapStream(appendAck(nil, ping.seq, nil), false))
	_ = conn.Close()
}

// After a rollback, a member still has the mark of a swim node.
func TestAStaleMarkLosesNoExchange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, b := sides(t, Config{Label: "blue", Keys: [][]byte{capturedKey}})
		began := time.Now()
		request, response := a.exchangeWith(b, b.ackPlainly)
		if len(request.Updates) != 3 || len(response.Updates) != 3 || time.Since(began) > 0 {
			t.Errorf("the nodes get %d and %d rows after %v", len(request.Updates), len(response.Updates), time.Since(began))
		}
		if synctest.Wait(); a.tap.open.Load() != 0 {
			t.Errorf("%d streams stay open", a.tap.open.Load())
		}

		a.tap.writes.Store(0)
		for _, s := range []*side{a, b} {
			s.reads, s.merged, s.sizes = 0, nil, nil
		}
		if a.exchangeWith(b, nil); a.tap.writes.Load() != 1 || a.tap.bytes.Load() < 4*int64(len(large)) {
			t.Error("the next exchange begins with digests again")
		}
	})
}

func TestCloseEndsTheSecondStream(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, b := sides(t, Config{})
		go b.ackPlainly()
		conn := a.request()
		time.AfterFunc(time.Second, func() { _ = conn.Close() })
		if err := a.readFrame(conn, new(wire.Message)); err == nil || a.tap.dials.Load() != 2 || len(a.merged) > 0 {
			t.Errorf("%d streams and %d merges without a response (%v)", a.tap.dials.Load(), len(a.merged), err)
		}
	})
}

func digestPing(digests []byte) []byte {
	return appendAside(appendPing(nil, 1, "", "a", home(1)), aside{opDigest, digests})
}

// serve sends messages to b over one stream, and returns the request that its node
// gets.
func (s *side) serve(b *side, messages ...[]byte) (request wire.Message, err error) {
	out, err := s.sockets.DialStream(s.Context(), ownAddr)
	if err != nil {
		s.Fatal(err)
	}
	defer out.Close()
	in, err := b.AcceptStream()
	if err != nil {
		s.Fatal(err)
	}
	defer in.Close()
	go func() {
		for _, m := range messages {
			_, _ = out.Write(m)
			_, _ = out.Read(make([]byte, firstRead))
		}
	}()
	defer time.AfterFunc(time.Second, func() { _ = out.Close() }).Stop()
	err = b.readFrame(in, &request)
	return request, err
}

func TestDigestsOfAnotherLengthGetAPlainAck(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, b := sides(t, Config{})
		for _, size := range []int{0, digestsBytes - 1, digestsBytes + 1} {
			if m, err := a.serve(b, digestPing(make([]byte, size))); err != nil || m.Kind != protocol.Ping || b.reads > 0 {
				t.Errorf("%d bytes: the node gets %+v (%v), with %d calls of LocalState", size, m, err, b.reads)
			}
		}
	})
}

// A short ping makes the node hold its state until the peer goes on.
func TestHeldStatesCountForTheBudget(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, b := sides(t, Config{})
		b.streamBytes.Store(maxSharedBytes)
		if _, err := a.serve(b, digestPing(make([]byte, digestsBytes))); !errors.Is(err, errBudget) {
			t.Errorf("got %v, want errBudget", err)
		}
	})
}

// FuzzComparison sends digests and a second message. No state is merged before
// the node has responded, and the stream returns its part of the budget.
func FuzzComparison(f *testing.F) {
	f.Add(make([]byte, digestsBytes), unhex(f, joinOfB))
	f.Add(make([]byte, digestsBytes), appendPushPull(nil, 0, 1, false))
	f.Add([]byte{1}, digestPing(nil))
	f.Fuzz(func(t *testing.T, digests, second []byte) {
		synctest.Test(t, func(t *testing.T) {
			a, b := sides(t, Config{})
			_, _ = a.serve(b, digestPing(digests), second)
			if b.reads > 1 || len(b.merged) > 0 || b.streamBytes.Load() != 0 {
				t.Errorf("%d calls of LocalState, %d merges, %d bytes of the budget", b.reads, len(b.merged), b.streamBytes.Load())
			}
		})
	})
}

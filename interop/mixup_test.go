package interop

import (
	"bytes"
	"context"
	"errors"
	"io"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/guest"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/transport"
	"github.com/swim-go/swim/wire"
)

// A member that joins learns no suspects, so it never becomes a second accuser.
func TestSuspectThatNoOtherMemberKnowsFails(t *testing.T) {
	for delay := time.Second; delay < 5*time.Second; delay += time.Second / 2 {
		testenv.Virtual(t, func(t *testing.T) {
			c := newTroop(t, 3, func(i int, m *transport.Memory, c *Config, s *swim.Config) {
				withoutSyncs(i, m, c, s)
				s.Timing.DisableCrashDetection = true
			})
			_, _ = c.nodes[1].Close(), c.nodes[2].Close()
			time.Sleep(delay)
			c.nodes = append(c.nodes, c.start(3, ""))
			c.join(3, 0)
			time.Sleep(75 * time.Second)
			if all := c.nodes[0].Members(); len(all) != 2 {
				t.Errorf("with a join after %v, n0 lists %v", delay, all)
			}
		})
	}
}

// A roll call gives one number to the requests about all members.
func TestResponseIsAboutTheMemberThatWasAsked(t *testing.T) {
	for _, kind := range []uint8{protocol.Ping, protocol.PingReq} {
		b, names := newBench(t), []string{"a", "c", "d"}
		var numbers []uint32
		for _, name := range names {
			b.members[name] = wire.Member{Name: name, Addr: peerAddr, State: wire.Alive}
			packet := b.sends(wire.Message{Kind: kind, Seq: 5, Target: name})[0]
			numbers = append(numbers, (&input{data: packet, at: 1}).record().seq)
		}
		for i, name := range names {
			if got := b.receives(appendAck(nil, numbers[i], nil)); len(got) != 1 || got[0].Target != name || got[0].Seq != 5 {
				t.Errorf("for the ack about %s, the node gets %+v", name, got)
			}
		}
	}
}

func TestNackFromTheAddressOfTheTargetIsNotFromIt(t *testing.T) {
	b := newBench(t)
	b.members["before"] = wire.Member{Name: "before", Addr: peerAddr, State: wire.Failed}
	b.sends(wire.Message{Kind: protocol.Ping, Seq: 5, Target: "before"})
	b.sends(wire.Message{Kind: protocol.PingReq, Seq: 5, Target: "before"})
	if got := b.receives(appendNack(nil, 5)); len(got) != 1 || got[0].Sender.Name != "a" {
		t.Errorf("the node gets %+v", got)
	}
}

// The ack of the new process would keep the old one alive there.
func TestNoRelayForAnEarlierAddress(t *testing.T) {
	b := newBench(t)
	b.members["c"] = wire.Member{Name: "c", Addr: "127.7.1.3:17946", State: wire.Alive}
	for host, want := range map[byte]string{3: "c", 4: "127.7.1.4:17946"} {
		if got := b.receives(appendIndirectPing(nil, 5, "c", home(host), "a", home(1))); len(got) != 1 || got[0].Target != want {
			t.Errorf("the node gets %+v, want a request for %s", got, want)
		}
	}
}

func TestSkipStreamPingMayCallTheNode(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		started := make(chan *swim.Node, 1)
		c := newTroop(t, 3, func(i int, _ *transport.Memory, c *Config, s *swim.Config) {
			if s.Timing.DisableCrashDetection = true; i == 0 {
				c.Callbacks.SkipStreamPing = func(string) bool {
					node := <-started
					started <- node
					return node.Stats().Health < 0
				}
			}
		})
		started <- c.nodes[0]
		if took := c.kill(2); took > 20*time.Second {
			t.Errorf("the end is known to all after %v", took)
		}
		c.wantFailed("n2")
	})
}

func TestIdleWatchEndsWithThePresentKey(t *testing.T) {
	b := newBenchWith(t, Config{WatchAll: true})
	b.noteHeard("a", new(record))
	ours, theirs := b.watchPeer()
	if err := b.SetKeys([]byte("0123456789abcdef")); err != nil {
		t.Fatal(err)
	}
	_ = ours.Close()
	if got, _ := io.ReadAll(theirs); len(got) == 0 || got[0] != typeEncrypted {
		t.Errorf("the peer gets %q", got)
	}
}

func (b *bench) watchRequest(data []byte) []byte {
	b.host.Watches = true
	return b.wrapStream(appendAside(appendPing(nil, 9, "b", "a", home(1)), aside{opWatch, data}), true)
}

// A watch lasts for days.
func TestWatchHoldsNoBudget(t *testing.T) {
	b := newBench(t)
	if m, _ := b.exchange(b.watchRequest(make([]byte, 1<<20))); m.Kind != protocol.Watch || b.streamBytes.Load() != 0 {
		t.Errorf("the node gets a %s, which holds %d bytes", protocol.KindName(m.Kind), b.streamBytes.Load())
	}
	ours, theirs := b.watchPeer()
	go func() {
		_, _ = theirs.Write(compress(appendAside(appendAck(nil, 9, nil), aside{opWatch, make([]byte, 1<<20)})))
	}()
	var m wire.Message
	if err := b.readFrame(ours, &m); err != nil || b.streamBytes.Load() != 0 {
		t.Errorf("the greeting holds %d bytes: %v", b.streamBytes.Load(), err)
	}
}

// It would replace the watch of the member with that name.
func TestNoWatchFromARefusedSource(t *testing.T) {
	b := newBenchWith(t, Config{Callbacks: Callbacks{AliveFrom: func(string) error { return errRefused }}})
	if m, _ := b.exchange(b.watchRequest(nil)); m.Kind != protocol.Ping {
		t.Errorf("the node gets a %s", protocol.KindName(m.Kind))
	}
}

// Two clusters of one program have the same names.
func TestNamesakeIsNoConsentToARejoin(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		b := newBench(t)
		b.host.Members = func() []wire.Member { return []wire.Member{b.members["b"]} }
		b.host.Apply = func(context.Context, *wire.Message, string) error { return errors.New("the list is merged") }
		list := appendRow(appendPushPull(nil, 2, 0, false), "a", "", 1, home(1), stateAlive, b.versions)
		list = appendRow(list, "b", "", 1, home(9), stateAlive, b.versions)
		go func() {
			for conn, err := b.peer.AcceptStream(); err == nil; conn, err = b.peer.AcceptStream() {
				_, _ = conn.Read(make([]byte, 1<<10))
				_, _ = conn.Write(list)
				_ = conn.Close()
			}
		}()
		err := b.Rejoin(t.Context(), b.members["a"])
		if _, refused := errors.AsType[*guest.Refusal](err); !refused {
			t.Errorf("the result is %v", err)
		}
	})
}

func TestSendEndsWithItsContext(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		b := newBenchWith(t, Config{PlainStreams: true})
		ctx, cancel := context.WithCancel(t.Context())
		time.AfterFunc(time.Second, cancel)
		if err := b.Send(ctx, peerAddr, bytes.Repeat([]byte{1}, 8<<20)); !errors.Is(err, context.Canceled) {
			t.Errorf("the result is %v", err)
		}
	})
}

// A node with one other member declares it failed only if it is silent.
func TestRequestOfANamesakeIsNotFromTheMember(t *testing.T) {
	b := newBench(t)
	b.members["c"] = wire.Member{Name: "c", Addr: "127.7.1.3:17946", State: wire.Suspect}
	for _, packet := range [][]byte{appendPing(nil, 5, "b", "c", home(1)), appendIndirectPing(nil, 5, "x", home(9), "c", home(1))} {
		if got := b.receives(packet); len(got) != 1 || got[0].Sender.Name == "c" {
			t.Errorf("the node gets %+v", got)
		}
	}
	if m, _ := b.exchange(appendPing(nil, 5, "b", "c", home(1))); m.Sender.Name == "c" {
		t.Errorf("over a stream, the node gets %+v", m)
	}
}

package cluster_test

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/codec"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/wire"
)

// Hundreds of streams that send nothing, or next to nothing, are opened as fast
// as they are closed. A node that joins meanwhile has its turn, and they have
// no more than their slots.
func TestSilentStreamsKeepNobodyOut(t *testing.T) {
	testenv.Long(t)
	for name, interval := range testenv.SampleByName("silent", map[string]time.Duration{"silent": time.Hour, "trickle": time.Second}) {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, n network) {
				a := n.start("a")
				evil := n.attacker(a)
				attack, stop := context.WithCancel(t.Context())
				var attackers sync.WaitGroup
				defer attackers.Wait()
				defer stop()
				for range 300 {
					attackers.Go(func() {
						for attack.Err() == nil {
							conn, err := evil.DialStream(attack, "a")
							if err != nil {
								return
							}
							say(attack, conn, interval)
							pause(100 * time.Millisecond)
						}
					})
				}
				n.pass(3 * time.Second)
				for i := range 5 {
					joiner := n.start(fmt.Sprintf("b%d", i))
					start := time.Now()
					n.join(joiner, "a")
					if took := time.Since(start); took > time.Second {
						t.Errorf("joined after %v", took)
					}
					n.pass(time.Second)
				}
				s := a.Stats()
				if s.Alive != 6 || s.StreamsIn > 64*9 || s.Drops.StreamsReplaced+s.Drops.StreamsSlow < 100 || s.Protocol.Suspicions > 0 {
					t.Errorf("%d alive, %d streams, %d suspicions, dropped %+v", s.Alive, s.StreamsIn, s.Protocol.Suspicions, s.Drops)
				}
			})
		})
	}
}

// say writes a byte now and then until the stream is closed, or ctx ends.
func say(ctx context.Context, conn net.Conn, interval time.Duration) {
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	closed := make(chan struct{})
	go func() {
		_, _ = io.Copy(io.Discard, conn)
		close(closed)
	}()
	defer conn.Close()
	for {
		timer := time.NewTimer(interval)
		select {
		case <-closed:
			return
		case <-timer.C:
			if _, err := conn.Write([]byte{0}); err != nil {
				return
			}
		}
	}
}

// A large question over a thin line is heard out.
func TestSlowButSteadyQuestionsAreHeard(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		a := n.start("a", func(c *swim.Config) { c.Limits.StreamTimeout = time.Minute })
		conn := n.attacker(a).dial()
		question := frame(make([]byte, 20*16<<10))
		for len(question) > 0 {
			part := question[:min(len(question), 20<<10)] // a second
			if _, err := conn.Write(part); err != nil {
				t.Fatalf("%d bytes before the end: %v", len(question), err)
			}
			question = question[len(part):]
			n.pass(time.Second)
		}
		if d := a.Stats().Drops; d.StreamsSlow != 0 || d.OtherVersion != 1 {
			t.Errorf("dropped %+v", d)
		}
	})
}

// Streams and questions for the table above the rate are shed, by host.
func TestStreamsAboveTheRateAreShed(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		a := n.start("a", func(c *swim.Config) {
			c.Limits.StreamRate = 5 // ten at once, and ten requests for the member list
		})
		evil := n.attacker(a)
		question := frame(enclose(t, "", syncMessage(t)))
		answered := 0
		for i := range 20 {
			if i == 10 {
				n.pass(time.Second) // five more, of which one may ask
			}
			conn := evil.dial()
			_, _ = conn.Write(question)
			if got, _ := io.ReadAll(conn); len(got) > 0 && !isRejection(got) {
				answered++
			}
		}
		if d := a.Stats().Drops; answered != 11 || d.StreamRate != 5 || d.SyncRate != 4 {
			t.Errorf("%d of 20 questions answered, dropped %+v", answered, d)
		}
		n.join(n.start("b"), "a") // another host
	})
}

// countingCodec counts how many messages are decoded at a time.
type countingCodec struct {
	codec.Msgpack
	now, most *atomic.Int64
}

func (c countingCodec) Decode(m *wire.Message, data []byte) error {
	if now := c.now.Add(1); now > c.most.Load() {
		c.most.Store(now)
	}
	defer c.now.Add(-1)
	pause(100 * time.Millisecond)
	return c.Msgpack.Decode(m, data)
}

// Only a few messages are decompressed at the same time.
func TestFewStreamsAreDecodedAtATime(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		var now, most atomic.Int64
		a := n.start("a", func(c *swim.Config) { c.Codec = countingCodec{now: &now, most: &most} })
		evil := n.attacker(a)
		var asking sync.WaitGroup
		for range 40 {
			asking.Go(func() {
				conn := evil.dial()
				_, _ = conn.Write(frame(enclose(t, "", syncMessage(t))))
				if got, err := io.ReadAll(conn); err != nil || len(got) < 4 || int(binary.BigEndian.Uint32(got)) != len(got)-4 {
					t.Errorf("answered %d bytes, %v", len(got), err)
				}
			})
		}
		asking.Wait()
		if got := most.Load(); got < 2 || got > 4 {
			t.Errorf("%d decoded at a time, want 4", got)
		}
	})
}

// Many nodes that start on one host at once are no flood.
func TestJoinStormIsNoFlood(t *testing.T) {
	testenv.Slow(t)
	bubble(t, func(t *testing.T, n network) {
		const joiners = 128
		start := func(i int) *swim.Node {
			addr := fmt.Sprintf("127.0.0.1:%d", 10_000+i)
			return n.start("unused "+addr, func(c *swim.Config) { c.Name, c.Transport = addr, n.listen(addr) })
		}
		seed := start(0)
		nodes := []*swim.Node{seed}
		for i := range joiners {
			nodes = append(nodes, start(i+1))
		}
		var joining sync.WaitGroup
		for _, node := range nodes[1:] {
			joining.Go(func() {
				if err := node.Join(t.Context(), seed.Local().Addr); err != nil {
					t.Errorf("%s: %v", node.Local().Name, err)
				}
			})
		}
		joining.Wait()
		n.waitLive(seed, joiners+1)
		for _, node := range nodes {
			d := node.Stats().Drops
			if d.MemberRate+d.SourceRate+d.StreamRate+d.SyncRate+d.ResponsesFull+d.TooManyStreams+d.StreamsReplaced > 0 {
				t.Errorf("%s dropped %+v", node.Local().Name, d)
			}
		}
	})
}

// If more nodes join at once than their seed admits, it says so, and they try
// again by themselves, with Join and with Config.Seeds.
func TestBusySeedIsContactedAgain(t *testing.T) {
	testenv.Long(t)
	bubble(t, func(t *testing.T, n network) {
		const joiners = 40
		seed := n.start("10.0.0.2:1", func(c *swim.Config) { c.Limits.StreamRate = 5 })
		var joining sync.WaitGroup
		start := time.Now()
		for i := range joiners {
			addr := fmt.Sprintf("10.0.0.1:%d", i+1)
			joining.Go(func() {
				node := n.start(addr, func(c *swim.Config) {
					if i%2 == 0 {
						c.Seeds = []string{"10.0.0.2:1"}
					}
				})
				if i%2 == 0 {
					return
				}
				if err := node.Join(t.Context(), "10.0.0.2:1"); err != nil {
					t.Errorf("%s: %v", addr, err)
				}
			})
		}
		joining.Wait()
		n.waitLive(seed, joiners+1)
		if d := seed.Stats().Drops; d.StreamRate+d.SyncRate == 0 {
			t.Error("the seed was not busy")
		}
		t.Logf("all joined after %v", time.Since(start))
	})
}

// If ctx ends before a busy seed has time, the error of Join says so.
func TestJoinNamesABusySeed(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		n.start("10.0.0.2:1", func(c *swim.Config) { c.Limits.StreamRate = 1 })
		evil := n.attacker(nil)
		for range 100 {
			conn, err := evil.DialStream(t.Context(), "10.0.0.2:1")
			if err != nil {
				t.Fatal(err)
			}
			defer conn.Close()
		}
		ctx, cancel := context.WithTimeout(t.Context(), 300*time.Millisecond)
		defer cancel()
		err := n.start("evil:2").Join(ctx, "10.0.0.2:1")
		if !errors.Is(err, context.DeadlineExceeded) || !strings.Contains(err.Error(), "too many requests from this host") {
			t.Errorf("Join = %v", err)
		}
	})
}

// The member list of a large cluster fits into the budget for bytes that are not
// opened yet, also if several nodes join at the same time.
func TestManyJoinALargeCluster(t *testing.T) {
	testenv.Exhaustive(t)
	bubble(t, func(t *testing.T, n network) {
		const members, joiners = 10_000, 12
		seed := n.start("a")
		list := wire.Message{Kind: protocol.Sync, Seq: 1, Sender: wire.Sender{Name: "evil", Epoch: 1}}
		for i := range members {
			list.Updates = append(list.Updates, wire.Update{Member: wire.Member{
				Name: fmt.Sprint("member", i), Addr: fmt.Sprint("10.0.0.1:", i), Meta: fmt.Sprintf("%0100d", i*i), Epoch: 1, State: wire.Alive,
			}})
		}
		message, err := codec.Msgpack{}.Append(nil, &list)
		if err != nil {
			t.Fatal(err)
		}
		conn := n.attacker(seed).dial()
		if _, err := conn.Write(frame(enclose(t, "", message))); err != nil {
			t.Fatal(err)
		}
		if _, err := io.ReadAll(conn); err != nil {
			t.Fatal(err)
		}
		var joining sync.WaitGroup
		for i := range joiners {
			joining.Go(func() {
				node := n.start(fmt.Sprint("joiner", i))
				if err := node.Join(t.Context(), "a"); err != nil {
					t.Error(err)
				}
				if got := len(node.Members()); got < members {
					t.Errorf("%d members, want %d", got, members)
				}
			})
		}
		joining.Wait()
		if d := seed.Stats().Drops; d.UnopenedFull+d.TooManyStreams > 0 {
			t.Errorf("dropped %+v", d)
		}
	})
}

// A peer that a node rejects without reading its request learns the cause,
// although TCP resets such a connection.
func TestRejectionPrecedesTheReset(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("other systems drop what was received before a reset")
	}
	node := start(t, swim.Config{Limits: swim.Limits{StreamRate: 1}})
	request := frame(enclose(t, "", syncMessage(t)))
	var rejected, silent int
	despiteStalls(func() bool {
		rejected, silent = 0, 0
		for range 50 {
			conn, err := net.Dial("tcp", node.Local().Addr)
			if err != nil {
				t.Fatal(err)
			}
			_, _ = conn.Write(request) // it may be reset already
			got, _ := io.ReadAll(conn)
			_ = conn.Close()
			if len(got) == 0 {
				silent++
			}
			if isRejection(got) {
				rejected++
			}
		}
		return silent == 0
	})
	if rejected < 30 || silent > 0 {
		t.Errorf("%d of 50 requests rejected, and %d closed without a cause", rejected, silent)
	}
}

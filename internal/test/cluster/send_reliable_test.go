package cluster_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/codec"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/transport"
	"github.com/swim-go/swim/wire"
)

// inboxOf is a Delegate that notes messages.
func inboxOf(mu *sync.Mutex, got *[]string) swim.DelegateFuncs {
	return swim.DelegateFuncs{Message: func(from swim.Member, payload []byte) {
		mu.Lock()
		defer mu.Unlock()
		*got = append(*got, fmt.Sprintf("%s %.20s", from.Name, payload))
	}}
}

func TestSendReliable(t *testing.T) {
	for _, streams := range []bool{true, false} {
		bubble(t, func(t *testing.T, n network) {
			var (
				mu  sync.Mutex
				got []string
			)
			configure := func(c *swim.Config) {
				if !streams {
					c.Transport = packetsOnly{c.Transport}
				}
			}
			a := n.start("a", configure, with(inboxOf(&mu, &got)))
			b := n.start("b", configure)
			n.join(b, "a")
			n.waitLive(a, 2)
			n.SetFaults(transport.Faults{MinDelay: time.Millisecond, MaxDelay: 2 * time.Millisecond, Loss: 0.3, Duplicate: 0.3})
			for i := range 20 {
				payload := fmt.Appendf(nil, "hello %d", i)
				if err := b.Send(t.Context(), "a", payload); err != nil {
					t.Fatal(err)
				}
				clear(payload)
			}
			n.pass(time.Second)
			mu.Lock()
			defer mu.Unlock()
			if len(got) != 20 {
				t.Errorf("streams %v: received %q", streams, got)
			}
			for i, text := range got {
				if text != fmt.Sprint("b hello ", i) {
					t.Errorf("streams %v: number %d is %q", streams, i, text)
				}
			}
		})
	}
}

func TestSendReliableRefuses(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		nodes := []*swim.Node{n.start("a"), n.start("b", with(swim.DelegateFuncs{Message: func(swim.Member, []byte) {}}))}
		n.join(nodes[1], "a")
		n.waitLive(nodes[0], 2)
		for _, name := range []string{"nobody", ""} {
			if err := nodes[0].Send(t.Context(), name, nil); !errors.Is(err, swim.ErrUnknownMember) || !strings.Contains(err.Error(), strconv.Quote(name)) {
				t.Errorf("to %q: %v", name, err)
			}
		}
		var size *swim.SizeError
		if err := nodes[0].Send(t.Context(), "b", make([]byte, 1<<20+1)); !errors.As(err, &size) || size.Limit != 1<<20 {
			t.Errorf("too large: %v", err)
		}
		if err := nodes[0].Send(t.Context(), "b", bytes.Repeat([]byte("large"), 1<<17)); err != nil {
			t.Errorf("0.6 MiB: %v", err)
		}
		n.Partition([]string{"a"}, []string{"b"})
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if err := nodes[0].Send(ctx, "b", nil); !errors.Is(err, swim.ErrUnconfirmed) || !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("cut off: %v", err)
		}
		start := time.Now()
		if err := nodes[0].Send(t.Context(), "b", nil); !errors.Is(err, swim.ErrUnconfirmed) {
			t.Errorf("cut off, without an end: %v after %v", err, time.Since(start))
		}
		_ = nodes[0].Close()
		if err := nodes[0].Send(t.Context(), "b", nil); !errors.Is(err, swim.ErrClosed) {
			t.Errorf("closed: %v", err)
		}
	})
}

// A blocked Delegate confirms the messages that fit into its queue, and no
// more.
func TestSendReliableToABlockedDelegate(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		release := make(chan struct{})
		var mu sync.Mutex
		var got []string
		count := inboxOf(&mu, &got)
		a, b := n.start("a"), n.start("b", with(swim.DelegateFuncs{Message: func(from swim.Member, payload []byte) {
			<-release
			count.Message(from, payload)
		}}))
		n.join(b, "a")
		n.waitLive(a, 2)
		acknowledged := 0
		for range 2000 {
			ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
			err := a.Send(ctx, "b", []byte("hello"))
			cancel()
			if err != nil {
				break
			}
			acknowledged++
		}
		if acknowledged < 1024 || acknowledged > 1025 {
			t.Errorf("%d acknowledged", acknowledged)
		}
		close(release)
		n.pass(time.Second)
		mu.Lock()
		if len(got) != acknowledged {
			t.Errorf("%d delivered, %d acknowledged", len(got), acknowledged)
		}
		mu.Unlock()
		if err := a.Send(t.Context(), "b", []byte("again")); err != nil {
			t.Error(err)
		}
	})
}

// The member gets it once, however often it was sent.
func TestSendReliableOnceUnderLoad(t *testing.T) {
	testenv.Long(t)
	bubble(t, func(t *testing.T, n network) {
		var mu sync.Mutex
		times := 0
		packets := func(c *swim.Config) { c.Transport = packetsOnly{c.Transport} }
		a := n.start("a", packets, with(swim.DelegateFuncs{Message: func(from swim.Member, payload []byte) {
			mu.Lock()
			defer mu.Unlock()
			if string(payload) == "debit" {
				times++
			}
		}}))
		b, c := n.start("b", packets), n.start("c", packets)
		n.join(b, "a")
		n.join(c, "a")
		for _, node := range []*swim.Node{a, b, c} {
			n.waitLive(node, 3)
		}
		n.Cut([]string{"a"}, []string{"b"}) // the receipt is lost, and with it the stream waits
		sent := make(chan error, 1)
		go func() { sent <- b.Send(t.Context(), "a", []byte("debit")) }()
		n.pass(100 * time.Millisecond)
		var wg sync.WaitGroup
		for range 32 {
			wg.Go(func() {
				for range 150 {
					if err := c.Send(t.Context(), "a", []byte("other")); err != nil {
						t.Error(err)
						return
					}
				}
			})
		}
		wg.Wait()
		n.Heal()
		err := <-sent
		n.pass(time.Second)
		mu.Lock()
		defer mu.Unlock()
		t.Logf("SendReliable = %v, it came %d times", err, times)
		if times > 1 {
			t.Errorf("it came %d times", times)
		}
	})
}

// spyCodec notes the number of the last message to a member.
type spyCodec struct {
	codec.Msgpack
	seq *atomic.Uint32
}

func (c spyCodec) Append(dst []byte, m *wire.Message) ([]byte, error) {
	if m.Kind == protocol.User {
		c.seq.Store(m.Seq)
	}
	return c.Msgpack.Append(dst, m)
}

// Only the receiver confirms a message. The response to another request with the
// same number does not.
func TestSendIsConfirmedByItsReceiver(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		var seq atomic.Uint32
		a, b := n.start("a", func(c *swim.Config) { c.Codec = spyCodec{seq: &seq} }), n.start("b")
		n.join(b, "a")
		n.waitLive(a, 2)
		evil := n.attacker(a)
		n.Partition([]string{"a", "evil"}, []string{"b"})
		ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
		defer cancel()
		time.AfterFunc(time.Second, func() {
			answer := wire.Message{Kind: protocol.Comparison, Seq: seq.Load(), Sender: wire.Sender{Name: "evil", Epoch: 1}}
			if err := evil.WritePacket(enclose(t, "", sure(codec.Msgpack{}.Append(nil, &answer))), "a"); err != nil {
				t.Error(err)
			}
		})
		if err := a.Send(ctx, "b", []byte("hello")); !errors.Is(err, swim.ErrUnconfirmed) {
			t.Errorf("the message to a silent member: %v", err)
		}
	})
}

// Messages to this node itself go the same way as others, in order and without
// loss, also if there are more than its Delegate has room for.
func TestSendToItself(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		var got atomic.Int64
		a := n.start("a", with(swim.DelegateFuncs{Message: func(from swim.Member, payload []byte) {
			pause(time.Millisecond) // before it counts, so that none is left at the end
			if want := strconv.Itoa(int(got.Add(1))); string(payload) != want || from.Name != "a" {
				t.Errorf("got %s from %s, want %s", payload, from.Name, want)
			}
		}}))
		for i := range 2000 {
			if err := a.Send(t.Context(), "a", []byte(strconv.Itoa(i+1))); err != nil {
				t.Fatal(err)
			}
		}
		n.eventually("all have arrived", func() bool { return got.Load() == 2000 })
	})
}

// The limit of 30 seconds includes the wait for earlier messages.
func TestSendLimitsAllWaits(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		hold := make(chan struct{})
		defer close(hold)
		a := n.start("a")
		n.join(n.start("b", with(swim.DelegateFuncs{Message: func(swim.Member, []byte) { <-hold }})), "a")
		n.waitLive(a, 2)
		for range 1025 { // the queue there is full
			if err := a.Send(t.Context(), "b", []byte("x")); err != nil {
				t.Fatal(err)
			}
		}
		for range 64 {
			go func() { _ = a.Send(context.Background(), "b", []byte("x")) }()
		}
		n.pass(10 * time.Second)
		start := time.Now()
		err := a.Send(t.Context(), "b", []byte("x"))
		if took := time.Since(start); took > 30*time.Second+time.Millisecond || !errors.Is(err, swim.ErrUnconfirmed) {
			t.Errorf("after %v: %v", took, err)
		}
	})
}

// A message to the own node waits until the Delegate has room, also where nothing
// else happens.
func TestSendToItselfContinuesAtOnce(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		a := n.start("a", with(swim.DelegateFuncs{Message: func(swim.Member, []byte) { time.Sleep(time.Millisecond) }}))
		n.pass(10 * time.Second)
		for i := range 1200 {
			start := time.Now()
			if err := a.Send(t.Context(), "a", []byte("x")); err != nil || time.Since(start) > 2*time.Millisecond {
				t.Fatalf("message %d after %v: %v", i, time.Since(start), err)
			}
		}
		n.pass(2 * time.Second) // the Delegate has all
	})
}

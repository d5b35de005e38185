package cluster_test

import (
	"cmp"
	"context"
	"math/rand/v2"
	"net"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/codec"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/selector"
	"github.com/swim-go/swim/wire"
)

// trap is a callback that ends its goroutine, or panics, when it is called for
// the second time, or as often as first says. Several goroutines may call it.
type trap struct {
	calls atomic.Int64
	first int64
	end   func()
}

func (t *trap) step() {
	if t.calls.Add(1) == cmp.Or(t.first, 2) && t.end != nil {
		t.end()
	}
}

// trapped is a Delegate all of whose callbacks are traps, if they are the one
// that is tested.
type trapped struct {
	swim.DelegateFuncs
	*trap
	name string
}

func (d *trapped) at(name string) {
	if d.name == name {
		d.step()
	}
}
func (d *trapped) NotifyEvent(swim.Event)                        { d.at("Event") }
func (d *trapped) NotifyMessage(swim.Member, []byte)             { d.at("Message") }
func (d *trapped) NotifyBroadcast(swim.Member, string, []byte)   { d.at("Broadcast") }
func (d *trapped) NotifyMissed(swim.Member, int)                 { d.at("Missed") }
func (d *trapped) NotifyPing(swim.Member, time.Duration, []byte) { d.at("Ping") }
func (d *trapped) MergeState(swim.Member, []byte, bool)          { d.at("MergeState") }
func (d *trapped) LocalState(bool) []byte                        { d.at("LocalState"); return []byte("ours") }

func (d *trapped) Write(p []byte) (int, error) { d.at("Logger"); return len(p), nil }

func (d *trapped) discover(context.Context) ([]string, error) { d.at("Discover"); return nil, nil }

func (d *trapped) admit(swim.Member, string) error { d.at("Admit"); return nil }

func (d *trapped) merge(context.Context, swim.Member, []swim.Member) error { d.at("Merge"); return nil }

// Whichever callback ends its goroutine, as t.FailNow does, or panics: that is
// counted and logged, its next call comes, and the node goes on.
func TestNoCallbackIsTheLast(t *testing.T) {
	testenv.Long(t)
	for how, end := range map[string]func(){"Goexit": runtime.Goexit, "panic": func() { panic("oh") }} {
		for _, name := range testenv.Sample([]string{
			"Event", "Message", "Broadcast", "Missed", "Ping", "LocalState", "MergeState", "Discover", "Admit", "Merge", "Logger",
		}) {
			t.Run(name+"/"+how, func(t *testing.T) {
				bubble(t, func(t *testing.T, n network) {
					d := &trapped{trap: &trap{end: end}, name: name}
					if name == "Merge" { // whose next call is that of the next join
						d.first = 1
					}
					var out testenv.Log
					a := n.start("a", with(d), func(c *swim.Config) {
						c.Discover, c.Admit, c.Merge = d.discover, d.admit, d.merge
						c.Timing.SeedInterval = time.Second
						c.Logger = hclog.New(&hclog.LoggerOptions{Level: hclog.Info, Output: both{&out, d}})
					})
					other := newWords("theirs")
					b := n.start("b", with(other))
					useAll(t, n, a, b)
					if name == "Missed" {
						missAll(t, n, a, b)
					}
					if calls := d.calls.Load(); calls <= cmp.Or(d.first, 2) {
						t.Errorf("it was called %d times", calls)
					}
					if got := a.Stats(); got.Drops.Panics != 1 || got.Alive != 2 || a.Err() != nil {
						t.Errorf("%d panics counted, %d members alive, %v", got.Drops.Panics, got.Alive, a.Err())
					}
					if want := map[string]string{"Goexit": "ended its goroutine", "panic": "panicked"}[how]; name != "Logger" && out.Count(want) == 0 {
						t.Errorf("the log does not say %q", want)
					}
				})
			})
		}
	}
}

// both writes to two writers.
type both struct {
	*testenv.Log
	to *trapped
}

func (b both) Write(p []byte) (int, error) {
	_, _ = b.Log.Write(p)
	return b.to.Write(p)
}

// useAll has two nodes do all that they can, several times.
func useAll(t *testing.T, n network, a, b *swim.Node) {
	for range 10 {
		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
		_ = b.Join(ctx, "a")
		_ = b.SetMeta(time.Now().String())
		_ = b.Send(ctx, "a", nil)
		_ = b.Broadcast(ctx, "test", nil)
		cancel()
		n.pass(20 * time.Second)
	}
	n.waitLive(a, 2)
}

// missAll has a miss broadcasts of b, several times.
func missAll(t *testing.T, n network, a, b *swim.Node) {
	for range 4 {
		n.Partition([]string{"a"}, []string{"b"})
		if err := b.Broadcast(t.Context(), "test", nil); err != nil {
			t.Error(err)
		}
		n.pass(time.Minute)
		n.Heal()
		n.join(b, "a")
		n.waitLive(a, 2)
		n.pass(time.Minute)
	}
}

// endingTransport has methods that end their goroutine once.
type endingTransport struct {
	swim.StreamTransport
	read, write, dial, accept *trap
}

func (e endingTransport) ReadPacket(p []byte) (int, string, error) {
	e.read.step()
	return e.StreamTransport.ReadPacket(p)
}

func (e endingTransport) WritePacket(p []byte, to string) error {
	e.write.step()
	return e.StreamTransport.WritePacket(p, to)
}

func (e endingTransport) AcceptStream() (net.Conn, error) {
	e.accept.step()
	return e.StreamTransport.AcceptStream()
}

func (e endingTransport) DialStream(ctx context.Context, to string) (net.Conn, error) {
	e.dial.step()
	return e.StreamTransport.DialStream(ctx, to)
}

// endingCodec ends the goroutine of a reader once.
type endingCodec struct {
	codec.Msgpack
	decode *trap
}

func (c endingCodec) Decode(m *wire.Message, data []byte) error {
	c.decode.step()
	return c.Msgpack.Decode(m, data)
}

// endingSelector ends the goroutine that uses the Machine: the loop in Next, and the reader
// of packets in Add.
type endingSelector struct {
	selector.RoundRobin
	next, add trap
}

func (s *endingSelector) Next(rng *rand.Rand) (wire.Ref, bool) {
	s.next.step()
	return s.RoundRobin.Next(rng)
}

func (s *endingSelector) Add(ref wire.Ref, m wire.Member, rng *rand.Rand) {
	s.add.step()
	s.RoundRobin.Add(ref, m, rng)
}

// endingSealer does so when it seals a packet, from some moment on.
type endingSealer struct {
	reversingSealer
	ends *atomic.Bool
}

// Prompt lets the protocol call Seal, and not the writer, which another one replaces.
func (endingSealer) Prompt() bool { return true }

func (s endingSealer) Seal(dst, plain, header []byte) ([]byte, error) {
	if s.ends.Load() {
		runtime.Goexit()
	}
	return s.reversingSealer.Seal(dst, plain, header)
}

// A layer that ends a goroutine of the node does not stop it in silence.
func TestLayersMayEndTheirGoroutines(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		traps := make([]*trap, 5)
		for i := range traps {
			traps[i] = &trap{end: runtime.Goexit}
		}
		listens := with(swim.DelegateFuncs{Message: func(swim.Member, []byte) {}})
		a := n.start("a", listens, func(c *swim.Config) {
			c.Transport = endingTransport{c.Transport.(swim.StreamTransport), traps[0], traps[1], traps[2], traps[3]}
			c.Codec = endingCodec{decode: traps[4]}
		})
		b := n.start("b", listens)
		useAll(t, n, a, b)
		for range 10 {
			if err := a.Send(t.Context(), "b", make([]byte, 5000)); err != nil {
				t.Error(err)
			}
			n.pass(time.Second)
		}
		for i, trap := range traps {
			if calls := trap.calls.Load(); calls < 3 {
				t.Errorf("trap %d: %d calls", i, calls)
			}
		}
		if s := a.Stats(); s.Drops.Panics < 4 || s.Alive != 2 || b.Stats().Alive != 2 {
			t.Errorf("%d counted, %d alive", s.Drops.Panics, s.Alive)
		}
	})
}

// The protocol cannot go on after that, and the node says why it has ended.
func TestProtocolThatALayerEnds(t *testing.T) {
	testenv.Long(t)
	var joined atomic.Bool
	for name, layer := range map[string]func(*swim.Config){
		"Selector in the loop":   func(c *swim.Config) { c.Selector = &endingSelector{next: trap{end: runtime.Goexit}} },
		"Selector in the reader": func(c *swim.Config) { c.Selector = &endingSelector{add: trap{end: runtime.Goexit}} },
		"Sealer":                 func(c *swim.Config) { c.Sealer = endingSealer{ends: &joined} },
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, n network) {
				sealed := func(c *swim.Config) { c.Sealer = reversingSealer{} }
				a, b := n.start("a", sealed, layer), n.start("b", sealed)
				n.join(b, "a")
				_ = n.start("c", sealed).Join(t.Context(), "b") // a hears of it in a packet
				joined.Store(true)
				defer joined.Store(false)
				var calls sync.WaitGroup
				for range 10 {
					calls.Go(func() {
						for a.SetMeta("x") == nil {
							pause(time.Millisecond)
						}
					})
				}
				<-a.Done()
				calls.Wait()
				if err := a.Err(); err == nil || !strings.Contains(err.Error(), strings.Fields(name)[0]) {
					t.Errorf("Err = %v", err)
				}
				n.waitState(b, "a", swim.Failed)
			})
		})
	}
}

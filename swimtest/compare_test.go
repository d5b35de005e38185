package swimtest

import (
	"errors"
	"math"
	"math/rand/v2"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/codec"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/selector"
	"github.com/swim-go/swim/transport"
	"github.com/swim-go/swim/wire"
)

func TestCompareTable(t *testing.T) {
	const ms = time.Millisecond
	got := formatTable(32, []*contender{
		{name: "default", reports: []Report{
			{5 * ms, 60 * ms, 3100 * ms, 85.2, 850, 0}, {5 * ms, 58 * ms, 2900 * ms, 84.9, 900, 2},
		}},
		{name: "größer", notes: []string{"a cause"}, reports: []Report{
			{Never, 60 * ms, Never, 85, math.Inf(1), 0}, {Never, 60 * ms, 3000 * ms, 85, math.Inf(1), 0},
		}},
		{name: "invalid", failure: "starting node-0:\nit is invalid\nfor many reasons"},
		{name: "unix", realTime: true, reports: []Report{{ms, 3000 * ms, Unmeasured, 80, 700, -1}}},
	})
	want := `32 members, ranges of 3 runs in virtual time
variant  spread ms  kill ms  vanish s   idle B/s  change B  false failures
default  5          58-60    2.9-3.1    85        850-900   0-2
größer   never      60       3.0-never  85        never     0
invalid  starting node-0: it is invalid
unix *   1          3000     -          80        700       -
* one run in real time
größer: a cause`
	if got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

// hookedCodec calls hook before it encodes a message.
type hookedCodec struct {
	codec.Msgpack
	hook func(*wire.Message) error
}

func (c hookedCodec) Append(dst []byte, m *wire.Message) ([]byte, error) {
	if err := c.hook(m); err != nil {
		return nil, err
	}
	return c.Msgpack.Append(dst, m)
}

func withHook(hook func(*wire.Message) error) func(int, *swim.Config) {
	return func(_ int, cfg *swim.Config) { cfg.Codec = hookedCodec{hook: hook} }
}

// probesNone never has a member to probe.
type probesNone struct{ selector.Random }

func (*probesNone) Next(*rand.Rand) (wire.Ref, bool) { return 0, false }

// sendsNothing drops all packets, and has no streams.
type sendsNothing struct{ swim.Transport }

func (sendsNothing) WritePacket([]byte, string) error { return nil }

// wantRows fails t unless the table has a line for each pattern, in that order.
// A space in a pattern stands for one or more, and N for a figure.
func wantRows(t *testing.T, variants map[string]func(int, *swim.Config), patterns ...string) {
	t.Helper()
	table := formatTable(4, compareAll(t, 4, variants))
	t.Log(table)
	expand := strings.NewReplacer(" ", " +", "N", `\d[\d.-]*`)
	for _, pattern := range patterns {
		at := regexp.MustCompile("(?m)^" + expand.Replace(pattern)).FindStringIndex(table)
		if at == nil {
			t.Errorf("no line %q at its place", pattern)
			continue
		}
		table = table[at[1]:]
	}
}

func TestCompareBrokenVariants(t *testing.T) {
	testenv.Exhaustive(t)
	shared := new(selector.RoundRobin)
	wantRows(t, map[string]func(int, *swim.Config){
		"blind":  func(_ int, cfg *swim.Config) { cfg.Selector = new(probesNone) },
		"apart":  func(i int, cfg *swim.Config) { cfg.Cluster = strconv.Itoa(i) },
		"faulty": func(_ int, cfg *swim.Config) { cfg.Selector = new(selector.Zoned) },
		"frozen": func(_ int, cfg *swim.Config) {
			cfg.Admit = func(m swim.Member, _ string) error {
				if m.Meta != "" && m.Name != cfg.Name {
					return errors.New("no metadata")
				}
				return nil
			}
		},
		"mute":   withHook(func(*wire.Message) error { return errors.New("no encoding") }),
		"panics": func(int, *swim.Config) { panic("boom") },
		"shared": func(_ int, cfg *swim.Config) { cfg.Selector = shared },
		"silent": func(_ int, cfg *swim.Config) { cfg.Transport = sendsNothing{cfg.Transport} },
		"stuck":  withHook(func(*wire.Message) error { select {} }),
		"wraps": func(_ int, cfg *swim.Config) {
			cfg.Transport = struct{ swim.Transport }{cfg.Transport.(*transport.Memory)}
		},
	},
		"default N N N N N 0$",
		"apart node-1 joins: ",
		"blind N N never N N 0$",
		"faulty starting node-0: .*Zone",
		"frozen never ",
		"mute node-1 joins: ",
		"panics panic: boom$",
		"shared two nodes got the same .selector.RoundRobin",
		"silent node-1 joins: ",
		"stuck .*a layer blocks",
		`wraps N \d{4}\S* N N N 0$`,
		"blind: .* did not see node-. fail after its vanish",
	)
}

// blockedSelector never returns from Remove, or with early from Add.
type blockedSelector struct {
	selector.Random
	early bool
}

func (s *blockedSelector) Add(ref wire.Ref, m wire.Member, rng *rand.Rand) {
	if s.early {
		select {}
	}
	s.Random.Add(ref, m, rng)
}

func (*blockedSelector) Remove(wire.Ref) { select {} }

func TestBlockedRunIsAbandoned(t *testing.T) {
	testenv.Long(t)
	v := &contender{configure: func(_ int, cfg *swim.Config) { cfg.Selector = &blockedSelector{early: true} }}
	if got := v.runInRealTime(t, 4, 100*time.Millisecond).failure; !strings.Contains(got, "stood still for 100ms: a layer blocks") {
		t.Errorf("the failure is %q", got)
	}
}

// The protocol holds a lock while the selector blocks, which stops virtual time.
func TestCompareBlockedSelector(t *testing.T) {
	testenv.Exhaustive(t)
	wantRows(t, map[string]func(int, *swim.Config){
		"blocks": func(_ int, cfg *swim.Config) { cfg.Selector = new(blockedSelector) },
	}, "default N N N N N 0$", "blocks .*a layer blocks")
}

// A pool that is made on first use must not belong to the first bubble.
func TestCompareLazyState(t *testing.T) {
	pool := sync.OnceValue(func() chan struct{} { return make(chan struct{}, 100) })
	wantRows(t, map[string]func(int, *swim.Config){
		"lazy": withHook(func(*wire.Message) error {
			pool() <- struct{}{}
			<-pool()
			return nil
		}),
	}, "lazy N N N N N 0$")
}

// workerCodec waits for a goroutine before it encodes a message.
type workerCodec struct {
	codec.Msgpack
	requests chan chan struct{}
}

func newWorkerCodec(t *testing.T) workerCodec {
	c := workerCodec{requests: make(chan chan struct{})}
	go func() {
		for done := range c.requests {
			close(done)
		}
	}()
	t.Cleanup(func() { close(c.requests) })
	return c
}

func (c workerCodec) Append(dst []byte, m *wire.Message) ([]byte, error) {
	done := make(chan struct{})
	c.requests <- done
	<-done
	return c.Msgpack.Append(dst, m)
}

// outsideBubbles returns variants that would crash or freeze a bubble.
func outsideBubbles(t *testing.T) map[string]func(int, *swim.Config) {
	outside := newWorkerCodec(t)
	return map[string]func(int, *swim.Config){
		"outside": func(_ int, cfg *swim.Config) { cfg.Codec = outside },
		"sockets": onLoopback,
		"worker":  func(_ int, cfg *swim.Config) { cfg.Codec = newWorkerCodec(t) },
	}
}

func TestCompareRehearses(t *testing.T) {
	testenv.Slow(t)
	t.Parallel() // it mostly waits
	for name, configure := range outsideBubbles(t) {
		v := &contender{configure: configure}
		if v.rehearse(t); !v.realTime || v.replaces != (name == "sockets") || v.failure != "" {
			t.Errorf("%s: %+v", name, v)
		}
	}
}

func TestCompareInRealTime(t *testing.T) {
	testenv.Exhaustive(t)
	variants := outsideBubbles(t)
	variants["locks"] = func(_ int, cfg *swim.Config) {
		var mu sync.Mutex
		cfg.Codec = hookedCodec{hook: func(*wire.Message) error {
			mu.Lock()
			defer mu.Unlock()
			time.Sleep(time.Microsecond)
			return nil
		}}
	}
	wantRows(t, variants,
		"default N N N N N 0$",
		`locks \* N N N N N -$`,
		`outside \* N N N N N -$`,
		`sockets \* N N - N N -$`,
		`worker \* N N N N N -$`,
		`default on UDP \* N N - N N -$`,
		"locks: in real time, because virtual time stood still",
		"outside: in real time, because its layers share a channel",
		"worker: in real time, because a layer has goroutines",
	)
}

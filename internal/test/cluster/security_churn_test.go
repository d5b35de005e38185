package cluster_test

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/security"
)

// Two sealed nodes stay. Two others leave, are killed or vanish in turn, and
// return under new names. That lasts a week with SWIM_TESTS=all, and otherwise
// three hours at a higher pace.
func TestHeapIsFlatUnderSealedChurn(t *testing.T) {
	testenv.Sequential(t)
	testenv.Slow(t)
	if !inOwnProcess(t) {
		return
	}
	// All tables have their final size after warm.
	pace, warm, step, steps := 20*time.Second, 2*time.Hour, time.Hour, 1
	if testenv.All() {
		pace, warm, step, steps = time.Minute, 6*time.Hour, 27*time.Hour, 6
	}
	bubble(t, func(t *testing.T, n network) {
		c := &churn{network: n, keys: security.NewKeyring(security.GenerateKey())}
		for i := range c.nodes {
			c.start(i)
		}
		defer func() {
			for _, node := range c.nodes {
				_ = node.Close()
			}
		}()
		first := c.run(warm, pace)
		for range steps {
			if heap := c.run(step, pace); heap > first+churnSlack {
				t.Errorf("the heap has grown from %d to %d KiB", first>>10, heap>>10)
			}
		}
		if got, want := c.delivered.Load(), int64(c.rounds*len(c.nodes)); got < want {
			t.Errorf("%d messages and broadcasts arrived, want %d", got, want)
		}
		for _, node := range c.nodes {
			if d := node.Stats().Drops; d.ClockSkew+d.Replayed+d.TooManySenders > 0 {
				t.Errorf("%s has rejected running members: %+v", node.Local().Name, d)
			}
		}
	})
}

// churnSlack is the growth in bytes that buffers and maps may cause. In a week,
// it is about 5 bytes for each node that stays and each process that ends.
const churnSlack = 96 << 10

// inOwnProcess reports whether t has a process of its own, in which no other test
// changes the heap. If not, it runs t in one.
func inOwnProcess(t *testing.T) bool {
	const variable = "SWIM_OWN_PROCESS"
	if os.Getenv(variable) != "" {
		return true
	}
	cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$", "-test.v", "-test.timeout=20m")
	// Reading the seed puts it into the key of a cached result.
	cmd.Env = append(os.Environ(), variable+"=1", "SWIM_SEED="+os.Getenv("SWIM_SEED"))
	output, err := cmd.CombinedOutput()
	if t.Logf("%s", output); err != nil {
		t.Error(err)
	}
	return false
}

// churn is a cluster that keeps nothing of its ended nodes.
type churn struct {
	network
	keys      *security.Keyring
	nodes     [4]*swim.Node
	started   int
	rounds    int
	delivered atomic.Int64
}

// start puts a node with a new name and address at index i.
func (c *churn) start(i int) {
	name := fmt.Sprintf("node-%05d", c.started)
	c.started++
	timing := swim.WAN() // a week takes less CPU time with it
	timing.ForgetAfter = 10 * time.Minute
	node, err := swim.Start(swim.Config{
		Timing: timing,
		Name:   name, Transport: c.listen(name), Sealer: security.NewAESGCM(c.keys), Logger: slog.New(slog.DiscardHandler),
		Delegate: swim.DelegateFuncs{
			Message:   func(swim.Member, []byte) { c.delivered.Add(1) },
			Broadcast: func(swim.Member, string, []byte) { c.delivered.Add(1) },
		},
	})
	if err != nil {
		c.Fatal(err)
	}
	if c.nodes[i] = node; i > 0 {
		c.join(node, c.nodes[0].Local().Name)
	}
}

// run replaces a node in each pace. It returns the median of the heap in the
// last rounds, since buffers come and go.
func (c *churn) run(d, pace time.Duration) uint64 {
	var heaps []uint64
	for left := d / pace; left > 0; left-- {
		if c.round(pace); left <= 5 {
			var m runtime.MemStats
			runtime.GC()
			runtime.GC() // empties the pools
			runtime.ReadMemStats(&m)
			heaps = append(heaps, m.HeapAlloc)
		}
	}
	slices.Sort(heaps)
	heap := heaps[len(heaps)/2]
	c.Logf("after %v and %d processes: %d KiB, %d goroutines", time.Duration(c.rounds)*pace, c.started, heap>>10, runtime.NumGoroutine())
	return heap
}

func (c *churn) round(pace time.Duration) {
	c.rounds++
	ctx, cancel := context.WithTimeout(context.Background(), pace)
	defer cancel()
	check := func(err error) {
		if err != nil {
			c.Fatalf("round %d: %v", c.rounds, err)
		}
	}
	i := 2 + c.rounds%2
	switch c.rounds % 3 {
	case 0:
		check(c.nodes[i].Leave(ctx))
	case 1:
		c.Isolate(c.nodes[i].Local().Name)
	}
	_ = c.nodes[i].Close()
	c.start(i)
	c.pass(pace / 2)
	c.Heal() // or the network would remember each vanished host

	from, to := c.nodes[c.rounds%4], c.nodes[(c.rounds+1)%4]
	check(from.SetMeta(fmt.Sprint(c.rounds)))
	// Every fifth broadcast is long enough for the sender's second session.
	check(from.Broadcast(ctx, "all", make([]byte, 100+c.rounds%5/4*8000)))
	check(to.BroadcastLatest(ctx, "latest", "key", make([]byte, 100)))
	check(from.Send(ctx, to.Local().Name, make([]byte, 100)))
	check(from.SendPacket(ctx, to.Local().Name, make([]byte, 100)))
	c.pass(pace / 2)
}

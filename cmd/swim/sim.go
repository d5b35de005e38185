package main

import (
	"context"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/swim-go/swim/internal/core/params"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/sim"
	"github.com/swim-go/swim/wire"
)

const (
	// simMembers is the maximum number of simulated members: each knows
	// all.
	simMembers = 5000
	// settleTime is the time before the failure, and simTime the maximum
	// time to wait for its end.
	settleTime = 30 * time.Second
	simTime    = 10 * time.Minute
)

var simPresets = map[string]func() params.Params{"lan": params.LAN, "wan": params.WAN, "fast": params.Fast}

func simCommand(c *call) func(context.Context, []string) error {
	n := c.flags.Int("n", 100, "`number` of members")
	loss := c.flags.Float64("loss", 0, "`share` of packets that is lost, such as 0.05")
	preset := c.flags.String("preset", "lan", "timing: lan, wan or fast")
	runs := c.flags.Int("runs", 3, "`number` of runs with different seeds")
	kill := c.flags.Int("kill", 1, "`number` of hosts that go down at the same time")
	return func(ctx context.Context, args []string) error {
		if err := want(args, 0, 0, "sim [flags]"); err != nil {
			return err
		}
		switch {
		case *n < 2 || *n > simMembers:
			return usageError{fmt.Sprintf("-n %d is not between 2 and %d", *n, simMembers)}
		case *kill < 1 || *kill >= *n:
			return usageError{fmt.Sprintf("-kill %d is not between 1 and %d", *kill, *n-1)}
		case math.IsNaN(*loss) || *loss < 0 || *loss >= 1:
			return usageError{fmt.Sprintf("-loss %g is not a share from 0 to 1", *loss)}
		case simPresets[*preset] == nil:
			return usageError{fmt.Sprintf("-preset %s is not one of lan, wan, fast", *preset)}
		case *runs < 1:
			return usageError{"-runs is less than 1"}
		}
		began, results := time.Now(), []simResult(nil)
		for seed := range *runs {
			if ctx.Err() != nil {
				return ctx.Err()
			}
			results = append(results, simulate(uint64(seed+1), *n, *kill, *loss, simPresets[*preset]()))
		}
		return c.printResults(results, fmt.Sprintf("%d members, %g %% loss, %d runs in %.1f s", *n, 100**loss, *runs, time.Since(began).Seconds()))
	}
}

// simResult is the result of one run.
type simResult struct {
	// Declared is the time until the first member declared the first host
	// failed, and Known the time until all knew that of all.
	Declared time.Duration `json:"declared"`
	Known    time.Duration `json:"known"`
	// Wrong is the number of times that a healthy member was declared
	// failed.
	Wrong int `json:"wrong"`
	// BytesPerSecond is the traffic that a member sends in a quiet cluster.
	BytesPerSecond float64 `json:"bytesPerSecond"`
}

func simulate(seed uint64, n, kill int, loss float64, params params.Params) (r simResult) {
	s := sim.New(seed)
	s.Net.Loss, s.Params = loss, params
	for i := range n {
		s.Start(fmt.Sprint("n", i))
	}
	for _, node := range s.Nodes()[1:] {
		s.Join(node, "n0")
	}
	s.Run(settleTime)
	gone, missing, at := make(map[string]bool), 0, time.Duration(0)
	s.OnEvent = func(node *sim.Node, e *step.Event) {
		switch {
		case e.Kind != step.Changed || e.After.State != wire.Failed || gone[node.Name]:
		case !gone[e.After.Name]:
			r.Wrong++
		default:
			if missing--; r.Declared == 0 {
				r.Declared = s.Now() - at
			}
		}
	}
	before := sent(s)
	s.Run(s.Now() + settleTime)
	r.BytesPerSecond = float64(sent(s)-before) / settleTime.Seconds() / float64(n)
	at, missing = s.Now(), kill*(n-kill)
	for _, i := range s.Rand().Perm(n)[:kill] {
		gone[s.Nodes()[i].Name] = true
		s.Vanish(s.Nodes()[i])
	}
	s.RunUntil(at+simTime, func() bool { return missing <= 0 })
	r.Known = s.Now() - at
	return r
}

// sent returns the number of bytes that all members have sent.
func sent(s *sim.Sim) (bytes uint64) {
	for _, node := range s.Nodes() {
		bytes += node.Sent.PacketBytes + node.Sent.StreamBytes
	}
	return bytes
}

func (c *call) printResults(results []simResult, title string) error {
	if c.json {
		return c.print(results)
	}
	middle := func(read func(simResult) float64) float64 {
		var all []float64
		for _, r := range results {
			all = append(all, read(r))
		}
		slices.Sort(all)
		return all[len(all)/2]
	}
	wrong := 0
	for _, r := range results {
		wrong += r.Wrong
	}
	c.printf("%s\n", title)
	if known := middle(func(r simResult) float64 { return r.Known.Seconds() }); known < simTime.Seconds() {
		c.printf("a host goes down: declared failed after %.1f s, known to all after %.1f s\n",
			middle(func(r simResult) float64 { return r.Declared.Seconds() }), known)
	} else {
		c.printf("a host goes down: not reported by all members within %.0f s\n", known)
	}
	c.printf("healthy members declared failed: %d; each member sends %.0f B/s\n", wrong, middle(func(r simResult) float64 { return r.BytesPerSecond }))
	return nil
}

package main

import (
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/swim-go/swim/codec"
	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/core/params"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/sim"
	"github.com/swim-go/swim/wire"
)

// settleTime is the time before a new cluster is measured.
const settleTime = 15 * time.Second

// setting is a cluster to measure: its parameters, its size, and changes to it
// or its network.
type setting struct {
	params params.Params
	n      int
	setup  func(s *sim.Sim) // called before the nodes start; nil for a LAN without loss
	begin  func(s *cluster) // called after settleTime, or nil
}

// cluster is a running simulation.
type cluster struct {
	*sim.Sim
	news []step.Disseminator // the queue of each node, in the order of Nodes
}

// start returns a cluster whose members know each other. With the same seed,
// settings of one size get the same random numbers as long as they behave the
// same.
func (c *setting) start(seed uint64) *cluster {
	s := &cluster{Sim: sim.New(seed)}
	s.Params = c.params
	s.Net.StreamTime = sim.StreamTime
	s.Net.Delay = between(50*time.Microsecond, 100*time.Microsecond)
	if c.setup != nil {
		c.setup(s.Sim)
	}
	configure := s.Configure
	s.Configure = func(n *sim.Node, cfg *core.Config) {
		if configure != nil {
			configure(n, cfg)
		}
		s.news = append(s.news, cfg.Disseminator)
	}
	for i := range c.n {
		s.Start(fmt.Sprintf("m%03d", i))
	}
	s.Introduce(s.Nodes())
	s.Run(settleTime)
	if c.begin != nil {
		c.begin(s)
	}
	return s
}

// silent reports whether no running member has news to send.
func (s *cluster) silent() bool {
	for i, n := range s.Nodes() {
		if n.Up() && s.news[i].Len() > 0 {
			return false
		}
	}
	return true
}

// silencePatience is the limit for awaitSilence. In a cluster with constant
// suspicions there is always news.
const silencePatience = 15 * time.Second

// awaitSilence runs the cluster until it is silent.
func (s *cluster) awaitSilence() {
	end := s.Now() + silencePatience
	for looks := 0; looks < 2 && s.Now() < end; looks++ { // packets in flight at the first look may bring more news
		if s.Run(s.Now() + 200*ms); !s.silent() {
			looks = -1
		}
	}
}

// between returns a function that draws one-way delays.
func between(least, most time.Duration) func(*rand.Rand) time.Duration {
	return func(rng *rand.Rand) time.Duration { return least + time.Duration(rng.Int64N(int64(most-least)+1)) }
}

// encoding is the codec of the simulator.
var encoding codec.Msgpack

// traffic is a number of packets and bytes.
type traffic struct{ packets, bytes float64 }

func sent(s *cluster) (t traffic) {
	for _, n := range s.Nodes() {
		t.packets += float64(n.Sent.Packets + n.Sent.Streams)
		t.bytes += float64(n.Sent.PacketBytes + n.Sent.StreamBytes)
	}
	return t
}

func (t traffic) minus(before traffic) traffic {
	return traffic{t.packets - before.packets, t.bytes - before.bytes}
}

func (t traffic) per(x float64) traffic { return traffic{t.packets / x, t.bytes / x} }

// failed reports whether an event declares a live member failed.
func failed(e *step.Event) bool {
	return e.Kind == step.Changed && e.After.State == wire.Failed && protocol.Live(e.Before.State)
}

// verdicts counts false verdicts: those that declare a running member failed.
type verdicts struct {
	all     int             // the sum over all observers
	members map[string]bool // the members that were declared failed
}

func (v *verdicts) watch(s *cluster) {
	v.members = make(map[string]bool)
	s.OnEvent = func(_ *sim.Node, e *step.Event) {
		if failed(e) && s.Node(e.After.Name).Up() {
			v.all++
			v.members[e.After.Name] = true
		}
	}
}

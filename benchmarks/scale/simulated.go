package main

import (
	"math/rand/v2"
	"time"

	"github.com/swim-go/swim/benchmarks/internal/gauge"
	"github.com/swim-go/swim/benchmarks/internal/report"
	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/sim"
	"github.com/swim-go/swim/wire"
)

// simulated is a cluster in the simulator, where messages take processor time and
// links have a limit. It has no watches, and compresses nothing.
type simulated struct {
	sim     *sim.Sim
	numbers map[*sim.Node]int
	seekers [seeds]*sim.Seekers
	place   func(node int) *sim.Host
}

// newHost returns a processor about as fast as that of the measurements in
// docs/performance.md, system calls included, with a link of 1 Gbit/s.
func newHost() *sim.Host {
	return &sim.Host{MessageTime: 25 * time.Microsecond, ByteTime: 20 * time.Nanosecond, LinkRate: 125e6}
}

// socketBytes is what fits into the usual receive buffer of Linux.
const socketBytes = 128 << 10

// newSimulated returns an empty cluster. place returns the host of each node.
func newSimulated(c *census, seed uint64, place func(node int) *sim.Host) *simulated {
	s := &simulated{sim: sim.New(seed), numbers: make(map[*sim.Node]int), place: place}
	s.sim.SocketBytes, s.sim.Net.StreamTime = socketBytes, sim.StreamTime
	s.sim.Net.Delay = func(*rand.Rand) time.Duration { return delay }
	s.sim.Configure = func(n *sim.Node, cfg *core.Config) { cfg.Meta = nodeMeta(len(s.numbers)) }
	s.sim.OnEvent = func(n *sim.Node, e *step.Event) {
		if e.Kind != step.Changed {
			return
		}
		if live := protocol.Live(e.After.State); live != protocol.Live(e.Before.State) {
			c.report(s.numbers[n], e.After.Name, live)
		}
		if e.After.State == wire.Suspect && e.Before.State == wire.Alive {
			c.suspect(s.numbers[n], e.After.Name)
		}
	}
	for i := range s.seekers {
		s.seekers[i] = sim.Seek(s.sim, nodeName(i))
	}
	return s
}

func (s *simulated) node(number int) *sim.Node { return s.sim.Nodes()[number] }

func (s *simulated) start(node, seed int) {
	n := s.sim.Start(nodeName(node))
	if n.Host, s.numbers[n] = s.place(node), node; seed != node {
		s.seekers[seed].Start(n)
	}
}

func (s *simulated) leave(node int) {
	s.sim.Leave(s.node(node))
	s.sim.At(s.sim.Now()+time.Second, func() { s.kill(node) })
}

func (s *simulated) kill(node int) { s.sim.Crash(s.node(node)) }

func (s *simulated) vanish(nodes []int) {
	for _, node := range nodes {
		s.sim.Vanish(s.node(node))
	}
}

func (s *simulated) cut(side []int) {
	var names []string
	for _, node := range side {
		names = append(names, nodeName(node))
	}
	s.sim.Net.Partition(names)
}

func (s *simulated) heal() { s.sim.Net.Heal() }

func (s *simulated) pass(d time.Duration) { s.sim.Run(s.sim.Now() + d) }

func (s *simulated) sent() (packets, bytes uint64) {
	for _, n := range s.sim.Nodes() {
		packets += n.Sent.Packets
		bytes += n.Sent.PacketBytes + n.Sent.StreamBytes
	}
	return packets, bytes
}

// heap measures a whole node that is told of n members, since simulated nodes
// share their strings.
func (*simulated) heap(n int) float64 {
	bytes, err := gauge.HeapOfMembers(n, metaBytes)
	if err != nil {
		report.Exit(err)
	}
	return bytes
}

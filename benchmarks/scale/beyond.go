package main

import (
	"fmt"
	"math"
	"time"

	"github.com/swim-go/swim/benchmarks/internal/gauge"
	"github.com/swim-go/swim/benchmarks/internal/report"
	"github.com/swim-go/swim/codec"
	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/sim"
	"github.com/swim-go/swim/wire"
)

// beyond is the size of a cluster that is too large for the simulator. One node that
// knows as many members is not, and shows the costs of their list.
const beyond = 100_000

// The defaults in swim.Limits that bound the size of a cluster, and the maximum number
// of bytes per second that a node gossips after many changes.
const (
	limitMembers     = 65536
	limitStreamBytes = 16 << 20
	gossipRate       = 128 << 10
)

// calculate prints the costs of a node among beyond members, and the number of members
// at which each limit is reached. c has the costs in the largest simulated cluster.
func calculate(r *report.Report, c *costs) {
	r.Title("calculated from measured costs: %d members", beyond)
	r.Note("One simulated node takes in a list of %d members, and compares it. The changes come from the cluster of %d nodes above: gossip grows", beyond, c.nodes)
	r.Note("with the number of changes, and a suspicion lasts one gossip interval longer each time that the cluster doubles.")
	add := func(setting, metric string, value float64, unit string) {
		r.Add(report.Row{Experiment: "scale", Setting: setting, Metric: metric, Value: value, Unit: unit})
	}
	costs := fmt.Sprintf("calculated, n=%d", beyond)
	l := measureList(beyond)
	timing := core.LAN().Timing
	add(costs, "list of a join", l.bytes/1e6, "MB")
	add(costs, "CPU to encode, decode and apply it", l.joined.Seconds(), "s")
	add(costs, "CPU per node to compare lists", 2*l.compared.Seconds()*1e6/syncInterval(beyond).Seconds(), "µs/s")
	if heap, err := gauge.HeapOfMembers(10_000, 0); err == nil {
		add(costs, "heap of a real node for its members", heap/10_000*beyond/1e6, "MB")
	}
	add(costs, "1 % restart, lists from one seed at 1 Gbit/s", beyond/100*l.bytes*8/1e9, "s")
	add(costs, "1 % restart, gossip at the maximum rate", beyond/100*c.restartBytes/gossipRate, "s")
	doublings := math.Log2(beyond / float64(c.nodes))
	add(costs, "a host vanishes, known to all", (c.vanished + time.Duration(doublings*float64(timing.GossipInterval))).Seconds(), "s")

	first, what := float64(limitMembers), "Limits.Members"
	add("defaults", "Limits.Members allows", limitMembers, "members")
	for _, meta := range []int{0, 100, 1000} {
		most := math.Floor(limitStreamBytes / (l.bytes/beyond + float64(meta)))
		add("defaults", fmt.Sprintf("Limits.StreamBytes allows, with metadata of %d bytes", meta), most, "members")
		if meta <= 100 && most < first {
			first, what = most, fmt.Sprintf("Limits.StreamBytes with metadata of %d bytes", meta)
		}
	}
	r.Note("The first to break is %s, at %.0f members, failed and departed ones included.", what, first)
}

// listCosts are the costs of a list of members.
type listCosts struct {
	bytes            float64
	joined, compared time.Duration // CPU time
}

// measureList gives a list of n members to a node.
func measureList(n int) (l listCosts) {
	s := newSimulation(1)
	s.Configure = func(_ *sim.Node, cfg *core.Config) { cfg.MaxMembers = n + 2 }
	node, teller := s.Start("a"), s.Start("b")
	self := teller.M.Local()
	sender := wire.Sender{Name: self.Name, Epoch: self.Epoch}
	list := wire.Message{Kind: protocol.SyncReply, Sender: sender, Updates: []wire.Update{{Member: self}}}
	for i := range n - 1 {
		list.Updates = append(list.Updates, wire.Update{Member: wire.Member{
			Name: fmt.Sprintf("m%05d", i), Addr: fmt.Sprintf("10.%d.%d.%d:7946", i>>16, i>>8&255, i&255), Epoch: self.Epoch, State: wire.Alive,
		}})
	}
	from := core.Path{Addr: teller.Addr, Stream: true}
	began := gauge.CPU()
	var encoding codec.Msgpack
	data, err := encoding.Append(nil, &list)
	if err != nil {
		panic(err)
	}
	var received wire.Message
	if err := encoding.Decode(&received, data); err != nil {
		panic(err)
	}
	s.Inject(node, from, &received)
	l.bytes, l.joined = float64(len(data)), gauge.CPU()-began
	if node.M.Len() != n+1 {
		panic(fmt.Sprintf("the node knows %d of %d members", node.M.Len(), n+1))
	}

	const times = 16 // fewer than a node answers in a period
	began = gauge.CPU()
	for i := range times {
		compare := wire.Message{Kind: protocol.Compare, Seq: uint32(i + 1), Sender: sender, Payload: make([]byte, 1024)}
		*protocol.RowCount(&compare) = uint32(n)
		s.Inject(node, from, &compare)
	}
	l.compared = (gauge.CPU() - began) / times
	return l
}

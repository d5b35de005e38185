package main

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/swim-go/swim/codec"
	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/core/params"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/sim"
	"github.com/swim-go/swim/selector"
	"github.com/swim-go/swim/wire"
)

// symbolBytes is the assumed size of a coded symbol of a rateless invertible table: a sum
// of 8-byte hashes, a sum of 4-byte checksums, and a count of one byte. The published
// 1.35 to 1.72 symbols for each difference hold for any size.
const symbolBytes = 8 + 4 + 1

// antiEntropy measures the cost of a comparison of two tables by the number of rows that
// differ.
func antiEntropy(b *bench) {
	b.Title("E18: what a comparison of two tables costs, by how much differs")
	b.Note("Two members have tables of n rows, and one of them compares. All other members are invented, and there are no probes and no gossip. Of four")
	b.Note("rows that differ, one is newer here, one is newer there, and each side has one that the other lacks. That makes 1.5·d elements that only one")
	b.Note("side has: the d of the floor, d·log2(U/d) bits with U = 2^64, and of the %d-byte symbols of a rateless table. Both floors find the rows that", symbolBytes)
	b.Note("differ and do not send them, as a comparison without its claims. Bytes are of messages, without the headers of IP, UDP and TCP. A full sync")
	b.Note("sends both tables once. A round trip is a request and its response.")
	for _, streams := range []bool{true, false} {
		for _, n := range pick(b, []int{1000}, []int{1000, 10000}) {
			for _, d := range []int{0, 1, 10, 100, 1000} {
				compareOnce(b, n, d, streams)
			}
		}
	}
	b.Title("E18: what anti-entropy costs where nothing changes")
	b.Note("%d members of a cluster of n compare equal tables for ten sync intervals. Digests are the bytes that they add to a ping and an ack, of which", comparers)
	b.Note("each member sends one a second.")
	for _, n := range []int{128, 1000, 10000} {
		steadyComparisons(b, n)
	}
}

// bystander is a selector of running members for comparisons. It chooses none to probe.
type bystander struct {
	selector.RoundRobin
	refs []wire.Ref
}

func (*bystander) Next(*rand.Rand) (wire.Ref, bool) { return 0, false }

func (s *bystander) Add(ref wire.Ref, m wire.Member, _ *rand.Rand) {
	if m.Name[0] == 'm' && !slices.Contains(s.refs, ref) {
		s.refs = append(s.refs, ref)
	}
}

func (s *bystander) Pick(dst []wire.Ref, n int, _ wire.Purpose, except wire.Ref, rng *rand.Rand) []wire.Ref {
	for ; n > 0 && len(s.refs) > 0; n-- {
		if ref := s.refs[rng.IntN(len(s.refs))]; ref != except {
			return append(dst, ref)
		}
	}
	return dst
}

// tables is a cluster in which only some members run. The other rows are invented.
type tables struct {
	*sim.Sim
	bytes, claims, questions int
}

func newTables(running, comparing int, streams bool, seed uint64) *tables {
	t := &tables{}
	p := params.LAN()
	p.GossipInterval, p.ReconnectInterval = 0, 0
	t.Sim = newCluster(ours(p), running, seed, func(s *sim.Sim) {
		s.Net.Streams = streams
		s.Configure = func(_ *sim.Node, c *core.Config) {
			if c.Selector, c.Neighbours = new(bystander), false; len(s.Nodes()) > comparing {
				c.SyncInterval = 0
			}
		}
	})
	t.OnPacket = func(_ *sim.Node, p *step.Packet) {
		t.bytes += codec.Msgpack{}.Size(p.Msg)
		for i := range p.Msg.Updates {
			t.claims += codec.Msgpack{}.UpdateSize(&p.Msg.Updates[i])
		}
		if p.Msg.Kind == protocol.Compare || p.Msg.Kind == protocol.Sync {
			t.questions++
		}
	}
	return t
}

// invented returns a row for a member that does not exist.
func invented(i int, incarnation uint32) wire.Update {
	return wire.Update{Member: wire.Member{
		Name: fmt.Sprintf("node-%05d", i), Addr: fmt.Sprintf("10.%d.%d.%d:7946", 1+i>>16, i>>8&255, i&255),
		Epoch: 1_700_000_000_000_000_000 + uint64(i), Incarnation: incarnation, State: wire.Alive,
	}}
}

// tell adds rows to a table.
func (t *tables) tell(n *sim.Node, rows []wire.Update) {
	t.Inject(n, step.Path{Addr: "teller"}, &wire.Message{Kind: protocol.Gossip, Sender: wire.Sender{Name: "teller"}, Updates: rows})
}

// differ gives two members tables of n rows, of which d differ.
func (t *tables) differ(x, y *sim.Node, n, d int) {
	var rows [2][]wire.Update
	for i := range n - 2 {
		here, there := true, true
		incarnation := [2]uint32{}
		if i < d {
			switch i % 4 {
			case 0, 1:
				incarnation[i%4] = 1
			default:
				here, there = i%4 == 2, i%4 == 3
			}
		}
		if here {
			rows[0] = append(rows[0], invented(i, incarnation[0]))
		}
		if there {
			rows[1] = append(rows[1], invented(i, incarnation[1]))
		}
	}
	t.tell(x, rows[0])
	t.tell(y, rows[1])
}

func equalTables(x, y *sim.Node) bool {
	if x.M.Len() != y.M.Len() {
		return false
	}
	for m := range x.M.Members() {
		if other, ok := y.M.Member(m.Name); !ok || other != m {
			return false
		}
	}
	return true
}

func compareOnce(b *bench, n, d int, streams bool) {
	t := newTables(2, 1, streams, b.SeedOf(18, n, d))
	x, y := t.Nodes()[0], t.Nodes()[1]
	t.differ(x, y, n, d)
	t.bytes, t.claims, t.questions = 0, 0, 0
	asked := func() bool { return x.M.Stats().Comparisons > 0 }
	if !t.RunUntil(time.Hour, asked) {
		b.Note("n=%d, d=%d: no comparison", n, d)
		return
	}
	began := t.Now()
	agreed := t.RunUntil(began+time.Minute, func() bool { return t.questions > 1 && equalTables(x, y) })
	took := t.Now() - began
	t.Run(t.Now() + 5*time.Second) // until the last response
	whole := 0
	for m := range x.M.Members() {
		whole += 2 * codec.Msgpack{}.UpdateSize(&wire.Update{Member: m})
	}
	setting := fmt.Sprintf("n=%d, d=%d, streams", n, d)
	if !streams {
		setting = fmt.Sprintf("n=%d, d=%d, packets", n, d)
	}
	add := func(metric string, value float64, unit, reference, source string) {
		b.Add(row("E18", setting, metric, value, unit, reference, source))
	}
	add("bytes", float64(t.bytes), "B", fmt.Sprint(whole), "full sync")
	elements, reference := 1.5*float64(d), ""
	if d > 0 {
		floor := elements * (64 - math.Log2(elements)) / 8
		reference = fmt.Sprintf("%.0f; %.0f-%.0f", floor, 1.35*elements*symbolBytes, 1.72*elements*symbolBytes)
	}
	add("of these, to find what differs", float64(t.bytes-t.claims), "B", reference, "floor; rateless table")
	add("round trips", float64(t.questions), "", "1", "full sync over a stream")
	if d > 0 {
		add("until the tables are equal", float64(took)/1e6, "ms", "", "")
		add("equal in the end", percent(btoi(agreed), 1), "%", "100", "aim")
	}
}

func btoi(b bool) int {
	if b {
		return 1
	}
	return 0
}

// comparers is the number of running members in a large cluster. The load of one does
// not depend on the number of others.
const comparers = 32

func steadyComparisons(b *bench, n int) {
	t := newTables(comparers, comparers, true, b.SeedOf(18, n))
	rows := make([]wire.Update, 0, n)
	for i := range n - comparers {
		rows = append(rows, invented(i, 0))
	}
	for _, node := range t.Nodes() {
		t.tell(node, rows)
	}
	t.Run(firstSyncs)
	t.bytes, t.questions = 0, 0
	window := 10 * syncInterval(n)
	t.Run(t.Now() + window)
	setting := fmt.Sprintf("n=%d", n)
	perMember := window.Seconds() * comparers
	b.Add(row("E18", setting, "bytes per member, comparisons", float64(t.bytes)/perMember, "B/s", "", ""))
	b.Add(row("E18", setting, "comparisons per member and sync interval", float64(t.questions)/10/comparers, "", "1", "aim"))
	ping := wire.Message{Kind: protocol.Ping, Sender: wire.Sender{Name: "m"}}
	plain := codec.Msgpack{}.Size(&ping)
	ping.Digest = math.MaxUint64
	b.Add(row("E18", setting, "bytes per member, digests", 2*float64(codec.Msgpack{}.Size(&ping)-plain), "B/s", "", ""))
	full := 2 * n * codec.Msgpack{}.UpdateSize(&rows[0])
	b.Add(row("E18", setting, "bytes per member, if tables were exchanged whole", float64(full)/syncInterval(n).Seconds(), "B/s", "", ""))
}

package sim

import (
	"slices"
	"time"

	"github.com/swim-go/swim/internal/core/bootstrap"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
)

// Seekers are nodes that look for members at seeds, by the same
// [bootstrap.SeedSchedule] as a Node.
type Seekers struct {
	// Asked is the number of requests to seeds by all nodes.
	Asked int

	s       *Sim
	seeds   []string // names
	seeking map[*Node]*seeker
}

// Seek returns Seekers without a node. The seeds are names of nodes, which may start
// later or never. Seek calls the OnEvent that s has after its own. Code that replaces
// OnEvent later has to do the same.
func Seek(s *Sim, seeds ...string) *Seekers {
	k := &Seekers{s: s, seeds: seeds, seeking: make(map[*Node]*seeker)}
	onEvent := s.OnEvent
	s.OnEvent = func(n *Node, e *step.Event) {
		if e.Kind == step.Synced || e.Kind == step.Unanswered || e.Kind == step.Refused || e.Kind == step.Looped {
			if x := k.seeking[n]; x != nil {
				x.answered(e.Seq, e.Kind == step.Synced)
			}
		}
		if onEvent != nil {
			onEvent(n, e)
		}
	}
	return k
}

// Start makes a node look for members until its process ends. Call it once in
// each life of the node.
func (k *Seekers) Start(n *Node) {
	x := &seeker{Seekers: k, n: n, life: n.life, schedule: bootstrap.NewSeedSchedule(k.s.Params.SeedInterval), open: make(map[uint32]bool)}
	k.seeking[n] = x
	x.after(0, x.round)
}

// seeker looks for members during one life of a node, in rounds. A round ends
// when each of its seeds has responded, has failed or was skipped.
type seeker struct {
	*Seekers
	n        *Node
	life     int
	schedule bootstrap.SeedSchedule

	work              bootstrap.SeedRound
	pending, accepted int             // the numbers of seeds in this round
	open              map[uint32]bool // requests, by Seq
}

// after calls fn after a delay, unless the search has ended by then.
func (x *seeker) after(delay time.Duration, fn func()) {
	x.s.At(x.s.now+delay, func() {
		switch {
		case !x.n.up || x.n.life != x.life || x.n.leaving:
		case x.n.stall == frozen: // its timer is late
			x.after(bootstrap.MinSeedPause, fn)
		default:
			fn()
		}
	})
}

func (x *seeker) round() {
	var found []string
	switch x.work = x.schedule.Begin(x.n.M.Situation()); {
	case x.work == bootstrap.NoMoreRounds:
		return
	case x.work == bootstrap.FindCluster:
		found = x.resolve()
	case bootstrap.LooksAround(x.n.M.Len(), x.s.rng):
		found = slices.DeleteFunc(x.resolve(), x.livesAt)
		found = found[:min(len(found), bootstrap.EnoughSeeds)]
	}
	x.pending, x.accepted = len(found), 0
	for i, addr := range found {
		x.after(bootstrap.SeedDelay(i), func() { x.ask(addr) })
	}
	x.endSeeds(0)
}

// resolve returns the addresses of the other seeds, in random order.
func (x *seeker) resolve() (found []string) {
	for _, name := range x.seeds {
		if seed := x.s.byName[name]; seed != nil && seed != x.n {
			found = append(found, seed.Addr)
		}
	}
	x.s.rng.Shuffle(len(found), func(i, j int) { found[i], found[j] = found[j], found[i] })
	return found
}

// livesAt reports whether the node knows a live member at addr.
func (x *seeker) livesAt(addr string) bool {
	m, ok := x.n.M.Member(x.s.byAddr[addr].Name)
	return ok && protocol.Live(m.State)
}

// ask joins a seed, unless other seeds have made that needless.
func (x *seeker) ask(addr string) {
	if x.accepted >= bootstrap.EnoughSeeds || x.accepted > 0 && x.livesAt(addr) {
		x.endSeeds(1)
		return
	}
	x.Asked++
	seq := x.n.M.Rejoin(x.n.clock(x.s.now), addr)
	x.open[seq] = true // before settle, which can end the request
	x.s.settle(x.n)
	patience := bootstrap.SeedTimeout
	if x.s.Net.Streams && x.s.Net.StreamTime > 0 {
		patience = x.s.Net.StreamTime // a stream that times out may cause no event
	}
	x.after(patience, func() {
		if x.open[seq] {
			x.n.M.Abandon(x.n.clock(x.s.now), seq)
			x.s.settle(x.n)
			x.answered(seq, false)
		}
	})
}

// answered ends a request, if it is open.
func (x *seeker) answered(seq uint32, accepted bool) {
	if !x.open[seq] {
		return
	}
	if delete(x.open, seq); accepted {
		x.accepted++
	}
	x.endSeeds(1)
}

// endSeeds counts seeds as done. If none is pending, it schedules the next round.
func (x *seeker) endSeeds(count int) {
	if x.pending -= count; x.pending == 0 {
		failed := x.work == bootstrap.FindCluster && x.accepted == 0
		x.after(x.schedule.End(x.n.M.Situation(), failed, x.s.rng), x.round)
	}
}

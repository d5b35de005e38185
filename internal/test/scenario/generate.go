package scenario

import (
	"cmp"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"time"
)

const (
	// faultSpan is the time within which most faults begin, so that they overlap.
	faultSpan = 40 * time.Second
	// longestFault is the maximum duration of a fault.
	longestFault = 120 * time.Second
	// maxNodes is the maximum number of places, except for hugeNodes.
	maxNodes = 40
	// firstLayeredSeed is the first seed whose plan draws its layers. The seeds
	// below it keep their plans, which are on record.
	firstLayeredSeed = 2_000_000
)

type generator struct {
	*rand.Rand
	plan
	moments []time.Duration // at which faults begin and end
}

// generate returns the plan of a seed.
func generate(seed uint64) plan {
	g := generator{Rand: rand.New(rand.NewPCG(seed, 22)), plan: plan{seed: seed}}
	if seed >= firstStandingSeed {
		return g.standing()
	}
	if seed >= firstLoadSeed {
		return g.loaded()
	}
	if seed >= firstPublishingSeed {
		return g.publishing()
	}
	if seed >= firstColdSeed {
		return g.coldStart()
	}
	if g.nodes = 2 + g.IntN(9); g.IntN(10) == 0 {
		g.nodes = 11 + g.IntN(maxNodes-10)
	}
	layered := seed >= firstLayeredSeed
	if layered && g.IntN(5) == 0 { // a pair has no third member to ask
		g.nodes = 2
	}
	g.places, g.discover, g.sealed = g.nodes, g.IntN(2) == 0, g.IntN(3) == 0
	if g.IntN(3) == 0 {
		g.places = min(g.nodes+1+g.IntN(2), maxNodes)
	}
	faults := 3 + g.IntN(8)
	if layered && g.IntN(3) == 0 { // so that the promises of a calm cluster apply
		faults = 1 + faults%2
	}
	for range faults {
		g.fault()
	}
	for place := g.nodes; place < g.places; place++ {
		g.add(step{at: g.moment(), kind: startNew, a: []int{place}})
	}
	g.calls()
	if seed >= firstDismissingSeed {
		g.dismissals()
	}
	if layered {
		g.drawLayers()
	}
	return g.sorted()
}

func (g *generator) sorted() plan {
	slices.SortStableFunc(g.steps, func(a, b step) int { return cmp.Compare(a.at, b.at) })
	return g.plan
}

// drawLayers replaces about half of the layers, and fits the steps to them.
func (g *generator) drawLayers() {
	for _, layer := range slices.Sorted(maps.Keys(choices)) {
		if g.IntN(2) == 0 && (layer != "sealer" || g.sealed) {
			g.layers = g.layers.with(layer, pick(g, choices[layer]...))
		}
	}
	scale := g.layers.bounds().period / time.Second
	for i := range g.steps {
		s := &g.steps[i]
		if s.at *= scale; s.kind != pause || s.lasts > pauseGrace {
			s.lasts, s.every = s.lasts*scale, s.every*scale
		}
		if g.layers["transport"] == "packets" && slices.Contains(callKinds, s.kind) {
			s.n = min(s.n, smallPayload)
		}
	}
}

func (g *generator) add(s step) {
	g.steps = append(g.steps, s)
	if !slices.Contains(callKinds, s.kind) {
		g.moments = append(g.moments, s.at, s.at+s.lasts)
	}
}

func (g *generator) fault() {
	s := step{at: g.moment(), lasts: g.between(time.Second, longestFault)}
	if g.IntN(6) == 0 { // long enough for the bounds of a minute
		s.lasts = time.Minute + g.upTo(longestFault-time.Minute)
	}
	switch choice := g.IntN(20); {
	case choice < 5:
		g.end(s.at)
		return
	case choice < 7:
		s.kind, s.a = pause, g.few()
		if g.IntN(3) > 0 {
			s.lasts = time.Second + g.upTo(4*time.Second)
		}
	case choice < 8:
		s.kind, s.a, s.n = slow, g.few(), pick(g, 20, 300, 3000)
	case choice < 15:
		s.kind = pick(g, cut, cut, oneWay)
		s.a, s.b = g.sides()
		if len(s.b) > 1 && g.IntN(4) == 0 { // one place is the bridge
			i := g.IntN(len(s.b))
			s.b = slices.Delete(s.b, i, i+1)
		}
		if g.IntN(2) == 0 {
			s.a, s.b = s.b, s.a
		}
		if g.IntN(4) == 0 {
			s.every = g.between(500*time.Millisecond, 20*time.Second)
		}
	default:
		s.kind = pick(g, loss, delay, mtu, noPackets, noStreams)
		s.n = map[kind]int{loss: pick(g, 1, 5, 10, 20, 30), delay: pick(g, 5, 20, 50, 200), mtu: pick(g, 548, 1232, 1372)}[s.kind]
		if s.a, s.b = g.sides(); g.IntN(2) == 0 {
			s.a, s.b = sequence(g.places), sequence(g.places)
		}
	}
	g.add(s)
}

// end lets some processes end, and mostly starts others in their places.
func (g *generator) end(at time.Duration) {
	places := g.few()
	g.add(step{at: at, kind: pick(g, kill, kill, vanish, vanish, leave), a: places})
	if g.IntN(3) > 0 {
		g.add(step{at: at + g.between(10*time.Millisecond, time.Minute), kind: pick(g, startKinds...), a: places})
	}
}

func (g *generator) calls() {
	for range 6 + g.IntN(10) {
		s := step{at: g.moment(), kind: pick(g, setMeta, broadcast, broadcast, send, ask), a: []int{g.IntN(g.places)}}
		s.n = pick(g, 20, 20, 20, 200, 1200, 4000)
		switch s.kind {
		case setMeta:
			s.n = pick(g, 10, 10, 300)
		case send:
			s.b = []int{g.IntN(g.places)}
		}
		if g.IntN(3) == 0 {
			s.every = pick(g, time.Millisecond, 100*time.Millisecond, time.Second, 10*time.Second)
			s.lasts = s.every * time.Duration(1+g.IntN(5))
		}
		g.add(s)
	}
	// A member publishes a figure, such as its load, throughout a fault.
	if s := g.steps[0]; g.IntN(3) == 0 {
		if len(s.b) > 0 && len(s.b) < len(s.a) {
			s.a = s.b
		}
		every := pick(g, time.Second, 3*time.Second, 10*time.Second)
		g.add(step{at: s.at, kind: setMeta, a: s.a[:1], lasts: s.lasts, every: every, n: 10})
	}
	if g.sealed {
		g.add(step{at: g.moment(), kind: rotate})
	}
}

// moment returns a time for a step. Half of them are close to the beginning or
// the end of an early fault, where nodes disagree.
func (g *generator) moment() time.Duration {
	if len(g.moments) > 0 && g.IntN(2) == 0 {
		if at := pick(g, g.moments...); at < 2*faultSpan {
			return max(at+pick(g, -1, 1, time.Duration(1))*g.between(time.Millisecond, 10*time.Second), 0)
		}
	}
	return g.upTo(faultSpan)
}

// few returns one place, or sometimes up to all but one.
func (g *generator) few() []int {
	n := 1
	if g.IntN(4) == 0 {
		n += g.IntN(g.places - 1)
	}
	return slices.Sorted(slices.Values(g.Perm(g.places)[:n]))
}

// sides divides the places in two. The first side is the smaller one.
func (g *generator) sides() (a, b []int) {
	all, n := g.Perm(g.places), 1
	if g.IntN(3) > 0 {
		n += g.IntN(g.places / 2)
	}
	return slices.Sorted(slices.Values(all[:n])), slices.Sorted(slices.Values(all[n:]))
}

func (g *generator) upTo(most time.Duration) time.Duration {
	return time.Duration(g.Int64N(int64(most))).Round(time.Millisecond)
}

// between returns a duration of which each order of magnitude is equally
// likely.
func (g *generator) between(least, most time.Duration) time.Duration {
	return time.Duration(float64(least) * math.Pow(float64(most)/float64(least), g.Float64())).Round(time.Millisecond)
}

func pick[T any](g *generator, from ...T) T { return from[g.IntN(len(from))] }

// sequence returns the numbers from 0 to n-1.
func sequence(n int) []int {
	all := make([]int, n)
	for i := range all {
		all[i] = i
	}
	return all
}

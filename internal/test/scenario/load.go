package scenario

import (
	"fmt"
	"slices"
	"time"
)

const (
	// firstLoadSeed is the first seed whose plan has load.
	firstLoadSeed = 20_000_000_000
	// One of hugeEvery seeds with load has hugeNodes nodes. Such a plan takes
	// seconds, so their number in a hunt is not left to chance.
	hugeNodes, hugeEvery = 100, 200
	// loadSends is the approximate maximum number of sends in a step of load,
	// each of sendsInRow messages.
	loadSends = 400
)

// loaded returns a plan with load. Half of these plans have no fault.
func (g *generator) loaded() plan {
	faults := pick(g, 0, 0, 0, 1, 2, 4)
	switch {
	case g.seed%hugeEvery == hugeEvery-1:
		g.nodes, faults = hugeNodes, min(faults, 1)
	case g.IntN(4) == 0:
		g.nodes = 11 + g.IntN(maxNodes-10)
	default:
		g.nodes = 2 + g.IntN(9)
	}
	g.places, g.discover, g.sealed = g.nodes, g.IntN(2) == 0, g.IntN(3) == 0
	if g.IntN(8) == 0 {
		g.settings = []string{fmt.Sprint("Limits.Streams=", pick(g, 16, 32))}
	}
	for range faults {
		g.fault()
	}
	// Registries and TLS have a cost for each pair of members.
	costly := func() bool { return g.nodes <= 10 || g.IntN(4) == 0 }
	g.load(costly())
	return g.loadedLayers(g.nodes <= maxNodes && costly())
}

// loadedLayers completes a plan with load. If draws is set, it draws its layers.
func (g *generator) loadedLayers(draws bool) plan {
	if draws {
		g.drawLayers()
	}
	// A faster series would fill the window of a stream in memory, 64 KiB, while
	// the stream opens. Its messages would then wait for the network.
	for i, s := range g.steps {
		if s.kind == send {
			g.steps[i].every = max(s.every, g.layers.bounds().latency)
		}
	}
	return g.sorted()
}

// load adds steady messages from one place to all and from all to one, and the
// other calls at the same time.
func (g *generator) load(registries bool) {
	// The long periods let streams become idle or old.
	every := pick(g, 5, 50, 50, 250, time.Duration(2000)) * time.Millisecond
	lasts := every * time.Duration(min(3+g.IntN(30), loadSends/g.places))
	at := g.upTo(5 * time.Second)
	if len(g.moments) > 0 { // a fault begins or ends during the load
		at = max(pick(g, g.moments...)-g.upTo(lasts), 0)
	}
	hub := []int{g.IntN(g.places)}
	others := slices.Delete(sequence(g.places), hub[0], hub[0]+1)
	g.add(step{at: at, kind: send, a: hub, b: others, lasts: lasts, every: every, n: pick(g, 20, 4000)})
	g.add(step{at: at + g.upTo(every), kind: send, a: others, b: hub, lasts: lasts, every: every, n: pick(g, 20, 4000)})

	beside := func(k kind, bytes int) {
		caller := pick(g, hub[0], g.IntN(g.places))
		g.add(step{at: at + g.upTo(every), kind: k, a: []int{caller}, lasts: lasts, every: lasts / 2, n: bytes})
	}
	beside(broadcast, pick(g, 20, 4000))
	beside(ask, pick(g, 20, 4000))
	beside(setMeta, 10)
	if registries {
		beside(publish, pick(g, 10, 2000))
	}
}

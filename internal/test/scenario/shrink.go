package scenario

import (
	"iter"
	"slices"
	"time"
)

// shrinkSeeds is the number of seeds with which a smaller plan is tried. Each
// change of a plan also changes the choices of the nodes.
const shrinkSeeds = 2

// shrink returns a smaller plan for which fails is still true. It calls fails
// about the given number of times at most.
func shrink(p plan, runs int, fails func(plan) bool) plan {
	for progress := true; progress; {
		progress = false
		for _, smaller := range []func(plan) iter.Seq[plan]{fewerSteps, fewerPlaces, simpler} {
			// After a success the candidates that were tried are skipped.
			for tried, again := 0, true; again; {
				again = false
				candidates := slices.Collect(smaller(p))
				for ; tried < len(candidates) && !again; tried++ {
					c := candidates[tried]
					for i := 0; i < shrinkSeeds && !again; i++ {
						if runs--; runs < 0 {
							return p
						}
						if c.seed = p.seed + uint64(i); fails(c) {
							p, again, progress = c, true, true
							tried--
						}
					}
				}
			}
		}
	}
	return p
}

// fewerSteps yields p without its calls, and without each step, the last first.
func fewerSteps(p plan) iter.Seq[plan] {
	return func(yield func(plan) bool) {
		c := p
		c.steps = slices.DeleteFunc(slices.Clone(p.steps), func(s step) bool { return slices.Contains(callKinds, s.kind) })
		if len(c.steps) < len(p.steps) && !yield(c) {
			return
		}
		for i := range slices.Backward(p.steps) {
			if c.steps = slices.Delete(slices.Clone(p.steps), i, i+1); !yield(c) {
				return
			}
		}
	}
}

// fewerPlaces yields p without each place.
func fewerPlaces(p plan) iter.Seq[plan] {
	return func(yield func(plan) bool) {
		for place := p.places - 1; place >= 0; place-- {
			c := p
			if c.places--; place < c.nodes {
				c.nodes--
			}
			c.steps, c.seeds = slices.Clone(p.steps), without(p.seeds, place)
			for i := range c.steps {
				s := &c.steps[i]
				s.a, s.b = without(s.a, place), without(s.b, place)
			}
			if c.nodes < 2 || !yield(c) {
				return
			}
		}
	}
}

// without removes a place, and renumbers those after it.
func without(places []int, gone int) (rest []int) {
	for _, place := range places {
		if place < gone {
			rest = append(rest, place)
		} else if place > gone {
			rest = append(rest, place-1)
		}
	}
	return rest
}

// simpler yields p without each option and layer, and with shorter and rounder
// steps.
func simpler(p plan) iter.Seq[plan] {
	return func(yield func(plan) bool) {
		plain, seedless := p, p
		plain.sealed, seedless.discover = false, false
		if p.sealed && !yield(plain) || p.discover && !yield(seedless) {
			return
		}
		for _, layer := range p.layers.names() {
			c := p
			if c.layers = p.layers.with(layer, ""); !yield(c) {
				return
			}
		}
		for i, s := range p.steps {
			steady, shorter, round := s, s, s
			steady.every, shorter.lasts = 0, (s.lasts / 2).Truncate(time.Second)
			round.at, round.lasts = s.at.Round(time.Second), s.lasts.Round(time.Second)
			for _, other := range []step{steady, shorter, round} {
				c := p
				c.steps = slices.Clone(p.steps)
				if c.steps[i] = other; other.String() != s.String() && !yield(c) {
					return
				}
			}
		}
	}
}

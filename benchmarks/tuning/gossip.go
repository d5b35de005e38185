package main

import (
	"fmt"

	"github.com/swim-go/swim/benchmarks/internal/progress"
	"github.com/swim-go/swim/internal/core/params"
)

// gossipAlone measures RetransmitMult at more sizes. The number of times that a
// claim is sent grows in steps, and just before a step there are the fewest for
// each member.
func gossipAlone(b *bench) {
	b.Title("RetransmitMult by size: the changes that reach all, and their times")
	b.Note("Conditions as for the fields. Changes of metadata one at a time, no loss.")
	for n := range progress.Parts(b.Progress, pick(b, []int{9, 64}, []int{9, 32, 64, 99, 128, 256, 512}), byMembers) {
		b.Progress.Now("gossip, n=%d", n)
		for mult := range progress.Parts(b.Progress, pick(b, []int{3, 4}, []int{3, 4, 5, 6}), nil) {
			c := setting{params: params.LAN(), n: n}
			c.params.RetransmitMult = mult
			f := &figures{changes: pick(b, 40, max(min(100_000/n, 1000), 300))}
			progress.Each(nil, []share{
				func(f *figures) { f.news = c.measureNews(b.SeedOf(n, 2), f.changes) },
				func(f *figures) { f.gossip = c.measureGossip(b.SeedOf(n, 3), f.changes) },
			}, func(run share) struct{} { run(f); return struct{}{} })
			f.printNews(b.Adder("gossip", fmt.Sprintf("RetransmitMult=%d, n=%d", mult, n)))
		}
		b.Flush()
	}
}

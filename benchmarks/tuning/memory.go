package main

import (
	"fmt"

	"github.com/swim-go/swim/benchmarks/internal/gauge"
	"github.com/swim-go/swim/benchmarks/internal/progress"
	"github.com/swim-go/swim/benchmarks/internal/report"
)

// memory measures the heap of a real node for each member that it knows.
func memory(b *bench) {
	b.Title("memory of a node by members")
	b.Note("One real node on a network in memory, which learns of members with names of 12 bytes. The heap after a garbage collection, without that of the node")
	b.Note("alone. It includes the queued news about the members, as after a join.")
	for n := range progress.Parts(b.Progress, pick(b, []int{1000}, []int{1000, 10_000}), byMembers) {
		for _, meta := range []int{0, 100} {
			bytes, err := gauge.HeapOfMembers(n, meta)
			if err != nil {
				report.Exit(err)
			}
			b.Adder("memory", fmt.Sprintf("n=%d, metadata of %d bytes", n, meta))("heap for each member", bytes/float64(n), "B")
		}
	}
}

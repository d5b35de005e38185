package main

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/swim-go/swim/benchmarks/internal/report"
	"github.com/swim-go/swim/internal/test/scenario"
)

// row is one row of the table: all cases of a way to go on a network.
type row struct {
	how     scenario.How
	network scenario.Network
}

// maxShown is the number of cases of each row whose problems are printed.
const maxShown = 3

// show prints the table and the problems. It reports whether there were none.
func show(r *report.Report, cases []scenario.Case, results []scenario.Result) bool {
	slowest := make(map[scenario.Case]time.Duration) // by how, network and members
	failed := make(map[scenario.Case]int)
	var rows []row
	var calls scenario.Result
	for i, c := range cases {
		if at := (row{c.How, c.Network}); !slices.Contains(rows, at) {
			rows = append(rows, at)
		}
		cell := scenario.Case{How: c.How, Network: c.Network, Members: c.Members}
		result := &results[i]
		slowest[cell] = max(slowest[cell], result.Agreed)
		calls.Ready = max(calls.Ready, result.Ready)
		calls.Join = max(calls.Join, result.Join)
		calls.Leave = max(calls.Leave, result.Leave)
		calls.Broadcast = max(calls.Broadcast, result.Broadcast)
		if len(result.Problems) > 0 {
			failed[cell]++
		}
	}
	r.Title("Time in seconds until all members that run agree, after others went")
	line := fmt.Sprintf("%-20s %-14s", "members go", "network")
	for _, n := range scenario.Sizes {
		line += fmt.Sprintf("%8s", fmt.Sprint("of ", n))
	}
	r.Note("%s", line)
	for _, at := range rows {
		line := fmt.Sprintf("%-20v %-14v", at.how, at.network)
		for _, n := range scenario.Sizes {
			cell := scenario.Case{How: at.how, Network: at.network, Members: n}
			figure := ""
			if took, ran := slowest[cell]; ran && failed[cell] == 0 {
				figure = fmt.Sprintf("%.1f", took.Seconds())
				r.Save(report.Row{
					Experiment: "faults", Setting: fmt.Sprintf("%v, %v, %d members", at.how, at.network, n),
					Metric: "until all agree", Value: took.Seconds(), Unit: "s",
				})
			}
			line += fmt.Sprintf("%8s", figure)
		}
		r.Note("%s", strings.TrimRight(line, " "))
	}
	r.Note("")
	r.Note("slowest calls: Ready %.1f s, Join %.1f s, Leave %.1f s, Broadcast until all have it %.1f s",
		calls.Ready.Seconds(), calls.Join.Seconds(), calls.Leave.Seconds(), calls.Broadcast.Seconds())
	if len(failed) == 0 {
		return true
	}
	r.Title("Problems")
	for _, at := range rows {
		more := 0
		for i, c := range cases {
			switch {
			case at != (row{c.How, c.Network}) || len(results[i].Problems) == 0:
			case more < maxShown:
				r.Note("%v: %s", c, results[i].Problems[0])
				more++
			default:
				more++
			}
		}
		if more > maxShown {
			r.Note("and %d more cases: %v, %v", more-maxShown, at.how, at.network)
		}
	}
	r.Note("")
	r.Note("replay with: (cd .. && go test ./internal/test/scenario -run TestMatrix -v -case CASE)")
	return false
}

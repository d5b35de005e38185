package main

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/swim-go/swim/benchmarks/internal/peer"
	"github.com/swim-go/swim/benchmarks/internal/report"
	"github.com/swim-go/swim/internal/sim"
)

// The experiments of -run. Each fills columns of the table.
const (
	ofMemberlist = "memberlist"
	ofSwim       = "swim"
	ofSimulator  = "simulated"
	ofStorm      = "storm"
)

var experiments = []string{ofMemberlist, ofSwim, ofSimulator, ofStorm}

const (
	// fewNodes and manyNodes are the sizes of clusters of whole nodes.
	fewNodes, manyNodes = 100, 1000
	// leastNodes is the size from which on a tenth is a node.
	leastNodes = 10
	// mostNodes is the default size of the largest simulated cluster.
	mostNodes = 5000
	// stormNodes is the number of nodes that join at once on two processors.
	stormNodes = 1024
	// fewRuns is the number of runs with up to fewNodes, where chance matters most.
	fewRuns = 10
)

// column is one experiment with one size.
type column struct {
	experiment string
	nodes      int
}

// takes returns the usual real time of a column. All nodes hear of all others.
func (c column) takes() time.Duration {
	each := map[string]time.Duration{ofMemberlist: 1500, ofSwim: 200, ofSimulator: 40, ofStorm: 10}[c.experiment] * time.Microsecond
	return time.Duration(c.nodes*c.nodes*pick(c.nodes <= fewNodes, fewRuns, 1)) * each
}

// columns returns those of the experiments that are wanted, with at most that
// many nodes.
func columns(wants func(string) bool, most int) []column {
	few, many := min(fewNodes, most), min(manyNodes, most)
	all := []column{{ofMemberlist, few}, {ofSwim, few}, {ofMemberlist, many}, {ofSwim, many}, {ofSimulator, many}, {ofSimulator, most}, {ofStorm, min(stormNodes, most)}}
	if few == many {
		all = all[2:]
	}
	return slices.DeleteFunc(slices.Compact(all), func(c column) bool { return !wants(c.experiment) })
}

// The metrics of an event.
const (
	agreedMetric     = "until all agree"
	bytesMetric      = "bytes per node"
	peakMetric       = "bytes per node in the busiest second"
	suspicionsMetric = "false suspicions per node"
	failuresMetric   = "false failures"
	rateMetric       = "idle bytes per node"
	heapMetric       = "heap per node"
)

// measure runs a column several times. Its rows have the mean of each metric,
// but the sum of the false failures. If a run does not agree, the time is -1.
func (c column) measure(t *testing.T, o *report.Options, idle time.Duration, progress func(event string)) (rows []report.Row) {
	runs := pick(c.nodes <= fewNodes && !o.Quick, fewRuns, 1)
	for run := range runs {
		next := 0
		c.run(t, o.SeedOf(run), idle, func(event string, spent cost) {
			progress(event)
			add := func(metric string, value float64, unit string) {
				if run == 0 {
					rows = append(rows, report.Row{Experiment: c.experiment, Setting: fmt.Sprintf("n=%d, %s", c.nodes, event), Metric: metric, Unit: unit})
				}
				switch sum := &rows[next].Value; {
				case metric == agreedMetric && (value < 0 || *sum < 0):
					*sum = -1
				case metric == failuresMetric:
					*sum += value
				default:
					*sum += value / float64(runs)
				}
				next++
			}
			if event == idling {
				add(rateMetric, spent.bytes/spent.lasted.Seconds(), "B/s")
				add(heapMetric, spent.heap/1024, "KiB")
			} else {
				add(agreedMetric, spent.agreed.Seconds(), "s")
				add(bytesMetric, spent.bytes, "B")
				add(peakMetric, spent.peak, "B")
			}
			add(suspicionsMetric, spent.suspicions, "")
			add(failuresMetric, float64(spent.failures), "")
		})
	}
	return rows
}

func (c column) run(t *testing.T, seed uint64, idle time.Duration, done func(string, cost)) {
	e := experiment{census: new(census), rng: rand.New(rand.NewPCG(seed, 0))}
	run := func(nodes cluster) {
		e.cluster = nodes
		e.run(c.nodes, idle, done)
	}
	switch c.experiment {
	case ofMemberlist:
		inVirtualTime(t, &peer.Memberlist{}, e.census, seed, run)
	case ofSwim:
		inVirtualTime(t, &peer.Swim{}, e.census, seed, run)
	case ofSimulator:
		run(newSimulated(e.census, seed, func(int) *sim.Host { return newHost() }))
	case ofStorm:
		shared := [...]*sim.Host{newHost(), newHost()}
		e.cluster = newSimulated(e.census, seed, func(node int) *sim.Host { return shared[node%len(shared)] })
		done(coldStart, e.measure(func() { e.startAll(c.nodes, 0) }))
	}
}

// markdown returns the tables of docs/performance.md. Each has a column for each
// experiment and size in rows.
func markdown(rows []report.Row) string {
	g := newGrid(rows)
	var times, bytes, peaks string
	for _, event := range g.events {
		if event != idling {
			times += g.line(event, event, agreedMetric, func(s float64) string { return pick(s < 0, "never", rounded(s)+" s") })
			bytes += g.line(event, event, bytesMetric, func(b float64) string { return rounded(b/1000) + " kB" })
			peaks += g.line(event, event, peakMetric, func(b float64) string { return rounded(b/1000) + " kB/s" })
		}
	}
	return strings.Join([]string{
		g.head("an idle node") +
			g.line("traffic", idling, rateMetric, func(b float64) string { return fmt.Sprintf("%.0f B/s", b) }) +
			g.line("heap", idling, heapMetric, func(k float64) string { return fmt.Sprintf("%.0f KiB", k) }),
		g.head("time until all nodes agree") + times +
			g.line("false failures in all events", allEvents, failuresMetric, func(n float64) string { return fmt.Sprintf("%.0f", n) }),
		g.head("bytes that a node sends") + bytes,
		g.head("its rate in the busiest second") + peaks,
	}, "\n")
}

// grid has the values of rows by column, event and metric.
type grid struct {
	columns, events []string
	values          map[[3]string]float64
}

// allEvents is the event under which a grid has the sum of each metric.
const allEvents = ""

func newGrid(rows []report.Row) grid {
	g := grid{values: make(map[[3]string]float64)}
	for _, row := range rows {
		size, event, _ := strings.Cut(strings.TrimPrefix(row.Setting, "n="), ", ")
		column := row.Experiment + ", " + size
		if !slices.Contains(g.columns, column) {
			g.columns = append(g.columns, column)
		}
		if !slices.Contains(g.events, event) {
			g.events = append(g.events, event)
		}
		g.values[[3]string{column, event, row.Metric}] = row.Value
		g.values[[3]string{column, allEvents, row.Metric}] += row.Value
	}
	return g
}

func (g grid) head(title string) string {
	return fmt.Sprintf("| %s | %s |\n|%s\n", title, strings.Join(g.columns, " | "), strings.Repeat(" --- |", 1+len(g.columns)))
}

// line returns a line of a table, with one metric of one event.
func (g grid) line(title, event, metric string, format func(float64) string) string {
	line := "| " + title + " |"
	for _, column := range g.columns {
		value, measured := g.values[[3]string{column, event, metric}]
		line += " " + pick(measured, format(value), "–") + " |"
	}
	return line + "\n"
}

// rounded formats a value with at least two significant digits.
func rounded(v float64) string {
	return fmt.Sprintf("%.*f", cmp.Or(pick(v < 0.1, 3, 0), pick(v < 1, 2, 0), pick(v < 10, 1, 0)), v)
}

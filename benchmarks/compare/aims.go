package main

import (
	"fmt"
	"math"
	"strings"
)

// aim is one line of the table in docs/comparison.md.
type aim struct {
	name       string
	experiment string
	setting    string
	metrics    []string // their sum
	more       bool     // more is better; else less is
	// times is the ratio to reach, or 0 for no aim. none says that the right
	// figure is zero.
	times float64
	none  bool
	// why explains a missed aim, or a figure that is worse than the other.
	why string
}

// aims has all lines in order.
var aims = []aim{
	{
		name: "answering a ping: CPU", experiment: "packet", setting: "ping, defaults", metrics: []string{"CPU"}, times: 10,
	},
	{
		name: "answering a ping: allocations", experiment: "packet", setting: "ping, defaults", metrics: []string{"allocations"}, none: true,
	},
	{
		name: "answering a ping, memberlist without compression: CPU", experiment: "packet", setting: "ping, no compression", metrics: []string{"CPU"},
	},
	{
		name: "answering a ping with 8 updates: CPU", experiment: "packet", setting: "ping with 8 updates, defaults", metrics: []string{"CPU"},
	},
	{
		name: "64 idle nodes: CPU of each", experiment: "idle", setting: "udp, n=64", metrics: []string{"CPU per node"},
	},
	{
		name: "64 idle nodes: heap of each", experiment: "idle", setting: "udp, n=64", metrics: []string{"heap per node"},
	},
	{
		name: "64 idle nodes: traffic of each", experiment: "idle", setting: "udp, n=64", metrics: []string{"bytes per node"},
	},
	{
		name: "64 idle nodes: garbage of each", experiment: "idle", setting: "udp, n=64", metrics: []string{"garbage per node"}, times: 10,
	},
	{
		name: "comparing lists of 10,000 equal members: traffic", experiment: "sync", setting: "n=10000, nothing changed", metrics: []string{"bytes"}, times: 100,
	},
	{
		name: "the same with 10 differences", experiment: "sync", setting: "n=10000, 10 rows changed", metrics: []string{"bytes"},
	},
	{
		name: "broadcasts that a node forwards, of 1,000 members", experiment: "relay", setting: "broadcasts of 200 bytes, n=1000", metrics: []string{"relayed"}, more: true, times: 20,
	},
	{
		name: "changes of members that a node forwards, of 1,000", experiment: "relay", setting: "members with 200 bytes of metadata, n=1000", metrics: []string{"relayed"}, more: true,
	},
	{
		name: "32 nodes, one killed: known to all after", experiment: "kill", setting: "udp, n=32", metrics: []string{"known to all, mean"}, times: 2,
	},
	{
		name: "32 nodes, one killed: false failures", experiment: "kill", setting: "udp, n=32", metrics: []string{"false failures"}, none: true,
	},
	{
		name: "128 nodes, one killed: known to all after", experiment: "kill", setting: "udp, n=128", metrics: []string{"known to all, mean"}, times: 2,
	},
	{
		name: "128 nodes, one killed: false failures", experiment: "kill", setting: "udp, n=128", metrics: []string{"false failures"}, none: true,
	},
	{
		name: "256 nodes join at once: false suspicions", experiment: "storm", setting: "udp, n=256", metrics: []string{"suspicions while joining", "suspicions afterwards"}, none: true,
	},
	{
		name: "largest cluster in one process without a false suspicion, UDP", experiment: "largest", setting: "udp", metrics: []string{"nodes without a false suspicion"}, more: true, times: 4,
	},
	{
		name: "iterating over 10,000 members", experiment: "look", setting: "n=10000", metrics: []string{"CPU"},
	},
	{
		name: "`Members()` of 10,000", experiment: "members", setting: "n=10000", metrics: []string{"CPU"},
		why: "swim returns a sorted copy, memberlist pointers into its own table; to iterate without a copy, see the line above",
	},
}

// of returns the figures of both libraries.
func (a *aim) of(p *pairs) (unit string, both [len(libraries)]measured) {
	for library := range both {
		var parts []measured
		for _, metric := range a.metrics {
			part := p.find(key{a.experiment, a.setting, metric})
			if part == nil {
				return "", [len(libraries)]measured{}
			}
			unit = part.unit
			parts = append(parts, part.of[library])
		}
		both[library] = sum(parts)
	}
	return unit, both
}

// holds reports whether the aim is reached. It is not if a figure is missing.
func (a *aim) holds(both [len(libraries)]measured) bool {
	switch {
	case !both[ours].there, a.times > 0 && !both[theirs].there:
		return false
	case a.none:
		return both[ours].negligible("")
	}
	return a.times == 0 || a.ratio(both) >= a.times
}

// ratio returns how many times better swim is, below 1 if it is worse.
func (a *aim) ratio(both [len(libraries)]measured) float64 {
	if a.more {
		return both[ours].value / both[theirs].value
	}
	return both[theirs].value / both[ours].value
}

// verdict returns the last column of the table.
func (a *aim) verdict(both [len(libraries)]measured) string {
	text := ""
	switch r := a.ratio(both); {
	case !both[ours].there || !both[theirs].there:
		text = "not measured"
	case !a.none && !math.IsInf(r, 0) && !math.IsNaN(r):
		text = times(r)
	}
	switch {
	case a.none && !a.holds(both):
		text += " (aim: none)"
	case a.times > 0 && !a.holds(both):
		text += fmt.Sprintf(" (aim: %s)", times(a.times))
	}
	return strings.TrimSpace(text)
}

// aims returns the table in docs/comparison.md.
func (p *pairs) aims() [][]string {
	table := [][]string{{"", libraries[ours], libraries[theirs], "better by"}}
	for i := range aims {
		a := &aims[i]
		unit, both := a.of(p)
		table = append(table, []string{a.name, both[ours].format(unit), both[theirs].format(unit), a.verdict(both)})
	}
	return table
}

// notes returns the text below the table: explanations of worse figures, and how
// the figures were measured.
func (p *pairs) notes() (notes []string) {
	for i := range aims {
		a := &aims[i]
		_, both := a.of(p)
		known := both[ours].there && both[theirs].there
		if known && a.why != "" && (!a.holds(both) || a.ratio(both) < 1) {
			notes = append(notes, fmt.Sprintf("On “%s”: %s.", a.name, a.why))
		}
	}
	return append(notes, fmt.Sprintf("Measured with %s and %s, each with its defaults for a LAN, in turn in one process (%s). "+
		"Each figure is the median of its repeats, with the least and the greatest in brackets. The ratios carry over to other machines, the figures do not. "+
		"In [`benchmarks`](../benchmarks), `go run ./peers -save results/peers.jsonl` repeats all of it, and "+
		"`go run ./compare < results/peers.jsonl` prints further figures.", p.versions[ours], p.versions[theirs], p.machine))
}

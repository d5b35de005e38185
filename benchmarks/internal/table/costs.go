package table

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// cost is one line of the table of costs. A %d in its name and its setting is
// the largest size that was measured with both libraries.
type cost struct{ name, experiment, setting, metric string }

// headline has the lines that the headline command measures, including each
// kind of value in which memberlist is as good or better.
var headline = []cost{
	{"answering a ping: CPU", "packet", "ping, defaults", "CPU"},
	{"answering a ping: CPU, without compression", "packet", "ping, no compression", "CPU"},
	{"answering a ping: allocations", "packet", "ping, defaults", "allocations"},
	{"an idle node of %d: CPU", "idle", "udp, n=%d", "CPU per node"},
	{"an idle node of %d: CPU, without compression", "variants", "nothing compressed, udp, n=%d", "CPU per node"},
	{"an idle node of %d: heap", "idle", "udp, n=%d", "heap per node"},
	{"an idle node of %d: goroutines", "idle", "udp, n=%d", "goroutines per node"},
	{"an idle node of %d: traffic", "idle", "udp, n=%d", "bytes per node"},
	{"an idle node of %d: traffic, with AES-GCM", "variants", "AES-GCM, udp, n=%d", "bytes per node"},
	{"%d nodes join: time until all see all", "largest", "udp, n=%d", "all see all"},
	{"a broadcast among %d: mean delay", "news", "udp, n=%d", "broadcast, mean"},
	{"a change of metadata among %d: mean delay", "news", "udp, n=%d", "metadata, mean"},
	{"comparing equal lists of %d: traffic", "sync", "n=%d, nothing changed", "bytes"},
	{"a loop over %d members: CPU", "look", "n=%d", "CPU"},
	{"`Members()` of %d, a copy in swim: CPU", "members", "n=%d", "CPU"},
}

// further has the lines that only the command peers measures.
var further = []cost{
	{"answering a ping with 8 updates: CPU", "packet", "ping with 8 updates, defaults", "CPU"},
	{"an idle node of %d: garbage", "idle", "udp, n=%d", "garbage per node"},
	{"comparing lists of %d with 10 differences: traffic", "sync", "n=%d, 10 rows changed", "bytes"},
	{"broadcasts that a node of %d forwards", "relay", "broadcasts of 200 bytes, n=%d", "relayed"},
	{"changes of members that a node of %d forwards", "relay", "members with 200 bytes of metadata, n=%d", "relayed"},
	{"one of %d nodes is killed: time until all know", "kill", "udp, n=%d", "known to all, mean"},
	{"one of %d nodes is killed: false failures", "kill", "udp, n=%d", "false failures"},
	{"%d nodes join at once: time until all see all", "storm", "udp, n=%d", "all see all"},
	{"%d nodes join at once: false suspicions meanwhile", "storm", "udp, n=%d", "suspicions while joining"},
	{"largest cluster in one process without a false suspicion", "largest", "udp", "nodes without a false suspicion"},
}

// find returns the values of the line and their size, or nil.
func (c *cost) find(r *Run) (found *pair, size int) {
	for _, q := range r.all {
		if q.experiment != c.experiment || q.metric != c.metric || !q.of[ours].there || !q.of[theirs].there {
			continue
		}
		if q.setting == c.setting {
			return q, 0
		}
		n := 0
		if _, err := fmt.Sscanf(q.setting, c.setting, &n); err == nil && n > size {
			found, size = q, n
		}
	}
	return found, size
}

// summary returns the table of those lines that were measured, and the
// experiments of the others.
func (r *Run) summary(lines []cost) (rows [][]string, missing []string) {
	rows = [][]string{{"cost", libraries[ours], libraries[theirs], libraries[ours] + "'s is"}}
	for _, c := range lines {
		q, size := c.find(r)
		if q == nil {
			if !slices.Contains(missing, c.experiment) {
				missing = append(missing, c.experiment)
			}
			continue
		}
		name := strings.Replace(c.name, "%d", grouped(fmt.Sprint(size)), 1)
		rows = append(rows, []string{name, plain(q.of[ours].value, q.unit, 3), plain(q.of[theirs].value, q.unit, 3), q.relation()})
	}
	return rows, missing
}

// Lacks returns the experiments of which Costs lacks a line.
func (r *Run) Lacks() []string {
	_, missing := r.summary(headline)
	return missing
}

// Costs returns the table of costs of the headline command, and its footer.
func (r *Run) Costs(s Style) string {
	rows, _ := r.summary(headline)
	return s.table(rows) + s.note(r.footer()+" Each idle node is a process of its own. For joins and delays, a cluster is one process. Pings bypass the kernel.")
}

// The experiment and the metrics of the rows that describe the machine.
const (
	Machine    = "machine"
	Processors = "processors" // its setting names Go and the system
	Load       = "load before the run"
)

// footer returns the versions, the machine and the conditions.
func (r *Run) footer() string {
	var machine, load string
	for _, row := range r.rows {
		switch {
		case row.Experiment != Machine:
		case row.Metric == Processors:
			machine = fmt.Sprintf("; %s, %.0f processors", row.Setting, row.Value)
		case row.Metric == Load:
			load = fmt.Sprintf(", load %.1f at the start", row.Value)
		}
	}
	return fmt.Sprintf("%s, %s, LAN defaults, loopback%s%s.",
		cmp.Or(r.versions[ours], libraries[ours]), cmp.Or(r.versions[theirs], libraries[theirs]), machine, load)
}

package table

import (
	"fmt"
	"slices"
	"strings"
)

// Detection is the experiment of the table of detection times. The setting of a
// row is the name of a library, and its metric is a fault or Mistakes. Rows with
// the setting Conditions describe all of them.
const Detection = "detection"

// The metrics of a library.
const (
	Crash    = "crash (SIGKILL)"
	Vanished = "vanished host"
	Stopped  = "stopped (SIGSTOP)"
	Mistakes = "wrongly failed"
)

const (
	// Pair ends the setting of a cluster of two.
	Pair = ", a pair"
	// Slowest ends the metric of the longest time of a fault.
	Slowest = ", slowest"
)

// The setting and the metrics of the conditions.
const (
	Conditions = "conditions"
	Processes  = "processes"
	Hosts      = "network namespaces" // 1, or 0 on loopback
	Trials     = "trials"
	Pauses     = "pauses"
	Pause      = "length of a pause"
)

// Detection returns the table of detection times, and its conditions.
func (r *Run) Detection(s Style) string { return r.detection(s, false) }

// BriefDetection is Detection without the slowest times, and with only the
// pairs of swim's default and of memberlist.
func (r *Run) BriefDetection(s Style) string { return r.detection(s, true) }

func (r *Run) detection(s Style, brief bool) string {
	var names []string
	metrics := []string{Crash, Vanished, Stopped, Mistakes}
	measured := make(map[string]bool)
	for _, row := range r.rows {
		if row.Experiment == Detection && row.Setting != Conditions {
			if measured[row.Metric] = true; !slices.Contains(names, row.Setting) {
				names = append(names, row.Setting)
			}
		}
	}
	metrics = slices.DeleteFunc(metrics, func(m string) bool { return !measured[m] })
	rows := [][]string{append([]string{"time until all know"}, metrics...)}
	for _, name := range names {
		if library, pair := strings.CutSuffix(name, Pair); brief && pair && library != "swim over UDP" && library != libraries[theirs] {
			continue
		}
		cells := []string{name}
		for _, metric := range metrics {
			cell := "error" // which the command has printed
			if row, ok := r.row(key{Detection, name, metric}); ok {
				cell = plain(row.Value, row.Unit, 2)
			}
			if row, ok := r.row(key{Detection, name, metric + Slowest}); ok && !brief {
				cell += " (" + plain(row.Value, row.Unit, 2) + ")"
			}
			cells = append(cells, cell)
		}
		rows = append(rows, cells)
	}
	condition := func(metric string) float64 {
		row, _ := r.row(key{Detection, Conditions, metric})
		return row.Value
	}
	network, slowest := "on loopback", " (and the slowest)"
	if condition(Hosts) > 0 {
		network = "each in a network namespace of its own"
	}
	if brief {
		slowest = ""
	}
	return s.table(rows) + s.note(fmt.Sprintf("%v processes or a pair, %s; the median%s of %v. The last column counts reports of running members as failed, in all trials and during %v pauses of %v s.",
		condition(Processes), network, slowest, condition(Trials), condition(Pauses), condition(Pause)))
}

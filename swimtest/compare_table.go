package swimtest

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"
)

// reportColumn is one figure of a Report in the table. Its value is +Inf for
// "never", and NaN for "-".
type reportColumn struct {
	title    string
	decimals int
	value    func(Report) float64
}

var reportColumns = []reportColumn{
	{"spread ms", 0, func(r Report) float64 { return 1000 * tableSeconds(r.Spread) }},
	{"kill ms", 0, func(r Report) float64 { return 1000 * tableSeconds(r.Kill) }},
	{"vanish s", 1, func(r Report) float64 { return tableSeconds(r.Vanish) }},
	{"idle B/s", 0, func(r Report) float64 { return r.IdleBytes }},
	{"change B", 0, func(r Report) float64 { return r.ChangeBytes }},
	{"false failures", 0, func(r Report) float64 {
		if r.FalseFailures < 0 {
			return math.NaN()
		}
		return float64(r.FalseFailures)
	}},
}

func tableSeconds(d time.Duration) float64 {
	switch d {
	case Never:
		return math.Inf(1)
	case Unmeasured:
		return math.NaN()
	}
	return d.Seconds()
}

// cell returns the range of the figure in reports.
func (c reportColumn) cell(reports []Report) string {
	order := func(a, b Report) int { return cmp.Compare(c.value(a), c.value(b)) }
	least, most := c.text(slices.MinFunc(reports, order)), c.text(slices.MaxFunc(reports, order))
	if least == most {
		return least
	}
	return least + "-" + most
}

func (c reportColumn) text(r Report) string {
	v := c.value(r)
	switch {
	case math.IsNaN(v):
		return "-"
	case math.IsInf(v, 1):
		return "never"
	}
	return strconv.FormatFloat(v, 'f', c.decimals, 64)
}

// cells returns the row of v. A failure takes the place of all figures.
func (v *contender) cells() []string {
	cells := []string{v.name}
	if v.failure != "" {
		reason, _, _ := strings.Cut(strings.ReplaceAll(v.failure, ":\n", ": "), "\n")
		return append(cells, reason)
	}
	if v.realTime {
		cells[0] += " *"
	}
	for _, c := range reportColumns {
		cells = append(cells, c.cell(v.reports))
	}
	return cells
}

// formatTable returns a heading, the aligned rows, and their notes.
func formatTable(n int, rows []*contender) string {
	lines := [][]string{{"variant"}}
	for _, c := range reportColumns {
		lines[0] = append(lines[0], c.title)
	}
	for _, row := range rows {
		lines = append(lines, row.cells())
	}
	// The last cell of a line is not padded, so a failure widens no column.
	widths := make([]int, len(reportColumns))
	for _, cells := range lines {
		for i, cell := range cells[:len(cells)-1] {
			widths[i] = max(widths[i], utf8.RuneCountInString(cell))
		}
	}
	var b strings.Builder
	fmt.Fprintf(&b, "%d members, ranges of %d runs in virtual time", n, compareRuns)
	for _, cells := range lines {
		b.WriteByte('\n')
		for i, cell := range cells[:len(cells)-1] {
			fmt.Fprintf(&b, "%-*s  ", widths[i], cell)
		}
		b.WriteString(cells[len(cells)-1])
	}
	if slices.ContainsFunc(rows, func(row *contender) bool { return row.realTime && row.failure == "" }) {
		b.WriteString("\n* one run in real time")
	}
	for _, row := range rows {
		for _, note := range row.notes {
			fmt.Fprintf(&b, "\n%s: %s", row.name, note)
		}
	}
	return b.String()
}

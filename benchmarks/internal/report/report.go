// Package report has the flags that all benchmark commands share, prints their
// results as rows, and shows their progress meanwhile. Tables and plots are made of
// rows alone.
package report

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"text/tabwriter"

	"github.com/swim-go/swim/benchmarks/internal/progress"
)

// Row is one measured value.
type Row struct {
	Experiment string  `json:"experiment"`
	Setting    string  `json:"setting"`
	Metric     string  `json:"metric"`
	Value      float64 `json:"value"`
	Unit       string  `json:"unit"`
	// Reference is a published value or that of another library, as text since
	// it may be a range.
	Reference string `json:"reference,omitempty"`
	// Source names the publication or version that Reference is from.
	Source string `json:"source,omitempty"`
}

// Options are the flags that all commands share.
type Options struct {
	Quick bool
	Seed  uint64
	JSON  bool
	// Save is the path of a file to which the rows are also written, as JSON
	// lines, after one with the command, the commit and the machine.
	Save string
	only []string
}

// Parse reads the flags of the command line. experiments are the names that
// -run accepts; without any the command has no -run.
func Parse(experiments ...string) *Options {
	o := new(Options)
	flag.BoolVar(&o.Quick, "quick", false, "run small clusters and few trials")
	flag.Uint64Var(&o.Seed, "seed", 1, "seed of all random choices")
	flag.BoolVar(&o.JSON, "json", false, "print JSON lines instead of tables, and no progress")
	flag.StringVar(&o.Save, "save", "", "also write the rows as JSON lines to this `file`")
	run := ""
	if len(experiments) > 0 {
		flag.StringVar(&run, "run", "", "run only these comma-separated `experiments`: "+strings.Join(experiments, ","))
	}
	flag.Parse()
	if flag.NArg() > 0 {
		Exit(fmt.Errorf("unexpected argument %q", flag.Arg(0)))
	}
	for name := range strings.SplitSeq(run, ",") {
		if name = strings.TrimSpace(name); name == "" {
			continue
		}
		if !slices.Contains(experiments, name) {
			Exit(fmt.Errorf("-run: unknown experiment %q; use %s", name, strings.Join(experiments, ", ")))
		}
		o.only = append(o.only, name)
	}
	return o
}

// Wants reports whether -run asks for an experiment.
func (o *Options) Wants(experiment string) bool {
	return len(o.only) == 0 || slices.Contains(o.only, experiment)
}

// SeedOf returns the seed of one run, from -seed and the parameters of the run.
func (o *Options) SeedOf(parts ...int) uint64 {
	h := o.Seed
	for _, p := range parts {
		h = (h ^ uint64(p)) * 0x9e3779b97f4a7c15
		h ^= h >> 29
	}
	return h
}

// Context returns a context that ends at SIGINT or SIGTERM, which then no
// longer end the command.
func Context() context.Context {
	ctx, _ := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	return ctx
}

// stderr takes errors. New puts them above the progress line.
var stderr io.Writer = os.Stderr

// Exit prints err and ends the command with status 1.
func Exit(err error) {
	fmt.Fprintln(stderr, err)
	os.Exit(1)
}

// Report prints rows as they come, and remarks between them.
type Report struct {
	// Progress shows on standard error how far the command is. It is nil with -json.
	Progress *progress.Line

	out  io.Writer
	save io.Writer // nil for none
	json bool
	rows []Row
}

// New returns a Report that prints to standard output, and begins to show progress.
// The command line is printed first, so that saved output says how it was made.
func New(o *Options) *Report {
	line := progress.Start(o.JSON)
	stderr = line.Above(os.Stderr)
	r := To(line.Above(os.Stdout), o)
	r.Progress = line
	return r
}

// To returns a Report that prints to out and shows no progress.
func To(out io.Writer, o *Options) *Report {
	r := &Report{out: out, json: o.JSON}
	if o.Save != "" {
		file, err := os.Create(o.Save)
		if err != nil {
			Exit(err)
		}
		if err := json.NewEncoder(file).Encode(thisRun()); err != nil {
			Exit(err)
		}
		r.save = file
	}
	r.print("# %s\n", command(os.Args))
	return r
}

// Add adds a row to the next table. With -json it prints the row at once.
func (r *Report) Add(row Row) {
	r.Save(row)
	if !r.json {
		r.rows = append(r.rows, row)
	}
}

// Adder returns a function that adds rows of one experiment and setting.
func (r *Report) Adder(experiment, setting string) func(metric string, value float64, unit string) {
	return func(metric string, value float64, unit string) {
		r.Add(Row{Experiment: experiment, Setting: setting, Metric: metric, Value: value, Unit: unit})
	}
}

// Save is Add for commands that print a table of their own: it prints the row only
// with -json.
func (r *Report) Save(row Row) {
	line, err := json.Marshal(row)
	if err != nil {
		Exit(err)
	}
	line = append(line, '\n')
	if r.save != nil {
		if _, err := r.save.Write(line); err != nil {
			Exit(err)
		}
	}
	if !r.json {
		return
	}
	if _, err := r.out.Write(line); err != nil {
		Exit(err)
	}
}

// Title prints the heading of an experiment. With -json, Title and Note print
// nothing.
func (r *Report) Title(format string, args ...any) {
	r.Flush()
	r.print("\n== "+format+"\n", args...)
}

// Note prints a remark, such as a difference from the conditions of a paper.
func (r *Report) Note(format string, args ...any) {
	r.Flush()
	r.print("   "+format+"\n", args...)
}

func (r *Report) print(format string, args ...any) {
	if !r.json {
		fmt.Fprintf(r.out, format, args...)
	}
}

// Flush prints a table of the rows since the last one.
func (r *Report) Flush() {
	if len(r.rows) == 0 {
		return
	}
	w := tabwriter.NewWriter(r.out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, "   setting\tmetric\tvalue\tunit\treference\t")
	for _, row := range r.rows {
		reference := row.Reference
		if reference != "" && row.Source != "" {
			reference += " (" + row.Source + ")"
		}
		fmt.Fprintf(w, "   %s\t%s\t%s\t%s\t%s\t\n", row.Setting, row.Metric, Figure(row.Value), row.Unit, reference)
	}
	if err := w.Flush(); err != nil {
		Exit(err)
	}
	r.rows = r.rows[:0]
}

// Figure prints a value with four significant digits.
func Figure(v float64) string {
	if v == float64(int64(v)) {
		return strconv.FormatInt(int64(v), 10)
	}
	return strconv.FormatFloat(v, 'g', 4, 64)
}

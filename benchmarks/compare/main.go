// Command compare prints a comparison of the libraries from the rows that the
// command peers has saved, or updates the tables of the documentation. It takes
// a second.
//
//	go run ./peers -quick -save rows.jsonl
//	go run ./compare < rows.jsonl        as text
//	go run ./compare -md < rows.jsonl    as Markdown
//	go run ./compare -csv < rows.jsonl   everything, for a spreadsheet
//	go run ./compare -write              update README.md and docs/performance.md from results/headline.jsonl
//
// The last of several rows for the same value counts, so repeated experiments
// can be appended. Only the file of -write must hold a single run.
package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/swim-go/swim/benchmarks/internal/report"
	"github.com/swim-go/swim/benchmarks/internal/table"
)

func main() {
	csv := flag.Bool("csv", false, "print comma-separated values")
	md := flag.Bool("md", false, "print Markdown")
	write := flag.Bool("write", false, "replace the tables in README.md and docs/performance.md by those of results/headline.jsonl")
	flag.Parse()
	var err error
	switch {
	case flag.NArg() > 0:
		err = fmt.Errorf("unexpected argument %q", flag.Arg(0))
	case *write:
		err = updatePages("..", true)
	default:
		err = render(*csv, *md)
	}
	if err != nil {
		report.Exit(err)
	}
}

// render prints the rows from standard input.
func render(csv, md bool) error {
	run, err := table.Read(os.Stdin)
	switch {
	case err != nil:
	case csv:
		err = run.CSV(os.Stdout)
	case md:
		_, err = fmt.Print(run.All(table.Markdown))
	default:
		_, err = fmt.Print(run.All(table.Text))
	}
	return err
}

// results is the file of the rows. Like the pages, it is relative to the root
// of the repository.
const results = "benchmarks/results/headline.jsonl"

// blocks are the generated parts of the pages.
var blocks = []struct {
	page, name string
	text       func(*table.Run, table.Style) string
}{
	{"README.md", "detection", (*table.Run).BriefDetection},
	{"docs/performance.md", "detection", (*table.Run).Detection},
	{"docs/performance.md", "costs", (*table.Run).Costs},
}

var errStale = errors.New("the table differs from the results; run go run ./compare -write")

// updatePages replaces all blocks. Without write it only returns errStale if
// one would change.
func updatePages(root string, write bool) error {
	file, err := os.Open(filepath.Join(root, results))
	if err != nil {
		return err
	}
	defer func() { _ = file.Close() }() // was only read
	run, err := table.Read(file)
	if err == nil {
		err = run.Single()
	}
	if err != nil {
		return fmt.Errorf("%s: %w", results, err)
	}
	for _, b := range blocks {
		if err := updateBlock(filepath.Join(root, b.page), b.name, b.text(run, table.Markdown), write); err != nil {
			return fmt.Errorf("%s, %s: %w", b.page, b.name, err)
		}
	}
	return nil
}

func updateBlock(page, name, text string, write bool) error {
	before, err := os.ReadFile(page)
	if err != nil {
		return err
	}
	begin, end := "<!-- "+name+": begin -->", "<!-- "+name+": end -->"
	head, rest, _ := strings.Cut(string(before), begin)
	_, tail, ok := strings.Cut(rest, end)
	switch after := head + begin + "\n\n" + text + "\n" + end + tail; {
	case !ok:
		return fmt.Errorf("no table; add the lines %s and %s", begin, end)
	case after == string(before):
		return nil
	case !write:
		return errStale
	default:
		return os.WriteFile(page, []byte(after), 0o644)
	}
}

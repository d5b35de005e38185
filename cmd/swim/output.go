package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"text/tabwriter"

	"github.com/swim-go/swim/internal/control"
)

// block is an argument of printf that keeps its line breaks and tabs. All other
// text is printed as one cell, so no member can forge a line.
type block string

// cells returns the arguments of printf with each text as one cell.
func cells(args []any) []any {
	safe := make([]any, len(args))
	for i, arg := range args {
		switch arg := arg.(type) {
		case string:
			safe[i] = oneCell(arg)
		case []byte:
			safe[i] = oneCell(string(arg))
		case error:
			safe[i] = oneCell(arg.Error())
		case []string:
			safe[i] = oneCell(fmt.Sprint(arg))
		default:
			safe[i] = arg
		}
	}
	return safe
}

// row returns a line for printTable.
func row(texts ...string) string {
	safe := make([]string, len(texts))
	for i, text := range texts {
		safe[i] = oneCell(text)
	}
	return strings.Join(safe, "\t")
}

// errorText returns an error for the terminal. It can quote a member, so its
// further lines are indented.
func errorText(text string) string {
	return strings.Map(visible, strings.NewReplacer("\n", "\n  ", "\t", " ").Replace(text))
}

// warn prints a remark on the standard error, where it does not disturb a
// script.
func (c *call) warn(format string, args ...any) {
	text := "swim: " + fmt.Sprintf(format, args...)
	if c.json {
		_ = control.NewEncoder(c.problems).Encode(map[string]string{"warning": text})
		return
	}
	_, _ = fmt.Fprintln(c.problems, errorText(text))
}

// sink is the standard output. It hides errors from the command, so that a
// closed pipe neither interrupts its work nor changes its exit status.
type sink struct {
	to     io.Writer
	err    error
	failed func() // called at the error, or nil
}

func (s *sink) Write(p []byte) (int, error) {
	if s.err == nil {
		if _, s.err = s.to.Write(p); s.err != nil && s.failed != nil {
			s.failed()
		}
	}
	return len(p), nil
}

// failure returns the error of a write, unless the reader has only gone, as
// head does.
func (s *sink) failure() error {
	const brokenPipe, noData = syscall.Errno(109), syscall.Errno(232) // of Windows
	if s.err == nil || errors.Is(s.err, syscall.EPIPE) || errors.Is(s.err, io.ErrClosedPipe) ||
		runtime.GOOS == "windows" && (errors.Is(s.err, brokenPipe) || errors.Is(s.err, noData)) {
		return nil
	}
	return fmt.Errorf("swim: the output is incomplete: %w", s.err)
}

// whileRead returns a context that also ends when the output is closed. A
// command without an end of its own runs in it.
func (c *call) whileRead(ctx context.Context) (_ context.Context, stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	if c.sink.failed = cancel; c.sink.err != nil {
		cancel()
	}
	stopWatching := onClose(c.sink.to, cancel)
	return ctx, func() {
		stopWatching()
		cancel()
	}
}

// print prints a value as JSON.
func (c *call) print(value any) error { return control.NewEncoder(c.out).Encode(value) }

// printf prints text. Any member can announce any name, tag or answer, so
// control characters are replaced: they could change the rest of the screen.
// Only format and arguments of type block can begin a line.
func (c *call) printf(format string, args ...any) {
	_, _ = io.WriteString(c.out, strings.Map(visible, fmt.Sprintf(format, cells(args)...)))
}

func visible(r rune) rune {
	if r == '\n' || r == '\t' {
		return r
	}
	return control.Visible(r)
}

// oneCell returns text of another member that cannot forge a row or a column.
var oneCell = strings.NewReplacer("\n", " ", "\t", " ").Replace

// printTable prints lines whose cells are separated by tabs.
func (c *call) printTable(lines []string) {
	var text strings.Builder
	table := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	for _, line := range lines {
		_, _ = fmt.Fprintln(table, strings.Map(visible, strings.ReplaceAll(line, "\n", " "))) // a Builder takes everything
	}
	_ = table.Flush()
	_, _ = io.WriteString(c.out, text.String())
}

// exact returns text as it is if it prints so on one line, and otherwise quoted.
func exact(text string) string {
	if control.Printable(text) {
		return text
	}
	return strconv.Quote(text)
}

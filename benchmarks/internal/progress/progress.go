// Package progress shows the progress of a long command on standard error: the
// work that runs, the share that is done, and an estimate of the time that the
// rest takes. On a terminal this is one line that is rewritten, elsewhere a new
// line now and then.
package progress

import (
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"
	"unicode/utf8"
)

const (
	// interval is the time between two updates. Work that ends before the first
	// prints nothing.
	interval = time.Second
	// Outside of a terminal, a new line is printed after logInterval, or a tenth
	// of the time so far if that is longer, or after nameInterval if the name of
	// the work has changed.
	logInterval  = 30 * time.Second
	nameInterval = 5 * time.Second
	// columns is the maximum length of the line on a terminal. A line that
	// wraps cannot be rewritten.
	columns = 79
	// trust is the weight of the expected time in the estimate, as a share of
	// the work. Without it, a slow first part would multiply the estimate.
	trust = 0.1
)

var blank = strings.Repeat(" ", columns)

// Line is the progress of one command. The methods of a nil Line print nothing.
// Any goroutine may call Now, the function that Steps returns, and the writers
// that Above returns.
type Line struct {
	out      io.Writer
	terminal bool
	stop     chan struct{}
	began    time.Time

	mu       sync.Mutex // guards all below
	expected time.Duration
	name     string
	// done is the share of the work that is finished, and since is the time at
	// which it was reached. next is the share at the end of the running step,
	// and end that at the end of the innermost part.
	done, next, end float64
	since           time.Time

	buffer  []byte    // of text
	shown   int       // characters of the line on the terminal
	partial bool      // whether the last output through Above did not end its line
	logged  string    // the name in the last line of a log
	at      time.Time // of that line
}

// Start shows the progress of this command on standard error until Stop. It
// returns nil if quiet is set.
func Start(quiet bool) *Line {
	if quiet {
		return nil
	}
	info, err := os.Stderr.Stat()
	return start(os.Stderr, err == nil && info.Mode()&os.ModeCharDevice != 0)
}

func start(out io.Writer, terminal bool) *Line {
	now := time.Now()
	l := &Line{out: out, terminal: terminal, stop: make(chan struct{}), began: now, since: now, next: 1, end: 1}
	go func() {
		tick := time.NewTicker(interval)
		defer tick.Stop()
		for {
			select {
			case <-tick.C:
				l.show(time.Now())
			case <-l.stop:
				return
			}
		}
	}()
	return l
}

// Stop removes the line. Call it once, before the command ends.
func (l *Line) Stop() {
	if l == nil {
		return
	}
	close(l.stop)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.erase()
	l.out = io.Discard // a tick may be under way
}

// Expect sets the usual time of all the work. The estimate begins with it, and
// then follows the time that finished work has taken.
func (l *Line) Expect(all time.Duration) {
	if l == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.expected = all
}

// Now names the work that runs.
func (l *Line) Now(format string, args ...any) {
	if l == nil {
		return
	}
	name := fmt.Sprintf(format, args...)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.name = name
}

// Above returns a writer for output that stays above the line. It removes the
// line before each write to w. The next update shows it again.
func (l *Line) Above(w io.Writer) io.Writer {
	if l == nil {
		return w
	}
	return &above{l, w}
}

type above struct {
	line *Line
	out  io.Writer
}

func (a *above) Write(p []byte) (int, error) {
	a.line.mu.Lock()
	defer a.line.mu.Unlock()
	a.line.erase()
	if len(p) > 0 {
		a.line.partial = p[len(p)-1] != '\n'
	}
	return a.out.Write(p)
}

// erase removes the line from the terminal.
func (l *Line) erase() {
	if l.shown > 0 {
		l.print("\r", blank[:l.shown], "\r")
		l.shown = 0
	}
}

func (l *Line) print(all ...string) {
	for _, s := range all {
		_, _ = io.WriteString(l.out, s) // without standard error there is no progress to see
	}
}

// show updates the line. It does not allocate, since some commands measure the
// allocations of this process.
func (l *Line) show(now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	silence := now.Sub(l.at)
	switch {
	case l.partial:
	case l.terminal:
		text := l.text(now)
		length, end := 0, 0
		for ; end < len(text) && length < columns; length++ {
			_, size := utf8.DecodeRune(text[end:])
			end += size
		}
		l.print("\r")
		_, _ = l.out.Write(text[:end])
		l.print(blank[:max(l.shown-length, 0)]) // over the rest of a longer line
		l.shown = length
	case silence >= max(logInterval, now.Sub(l.began)/10), silence >= nameInterval && l.logged != l.name:
		_, _ = l.out.Write(append(l.text(now), '\n'))
		l.logged, l.at = l.name, now
	}
}

// text returns the line, which is valid until the next call.
func (l *Line) text(now time.Time) []byte {
	share, left := l.estimate(now)
	text := strconv.AppendInt(l.buffer[:0], int64(100*min(share, 0.99)), 10)
	text = append(text, " % done"...)
	if left > 0 {
		text = append(text, ", about "...)
		text = appendTime(text, left)
		text = append(text, " left"...)
	}
	if l.name != "" {
		text = append(text, ": "...)
		text = append(text, l.name...)
	}
	l.buffer = text
	return text
}

// estimate returns the share of the work that is done and the time that the
// rest takes. The running step counts by its time, but not beyond its end. The
// time is 0 if it is unknown: at the beginning without an expected time, and
// when the last step takes longer than expected.
func (l *Line) estimate(now time.Time) (share float64, left time.Duration) {
	known := 0.0
	if l.expected > 0 {
		known = trust
	}
	if l.done+known == 0 {
		return 0, 0
	}
	all := (float64(l.since.Sub(l.began)) + known*float64(l.expected)) / (l.done + known)
	share = min(l.done+float64(now.Sub(l.since))/max(all, 1), l.next)
	return share, time.Duration(all * (1 - share))
}

// appendTime appends a time with the precision of an estimate.
func appendTime(text []byte, d time.Duration) []byte {
	switch {
	case d < 100*time.Second:
		return append(strconv.AppendInt(text, int64(5*(d/(5*time.Second)+1)), 10), " s"...)
	case d < 100*time.Minute:
		return append(strconv.AppendFloat(text, d.Minutes(), 'f', 0, 64), " min"...)
	}
	return append(strconv.AppendFloat(text, d.Hours(), 'f', 1, 64), " h"...)
}

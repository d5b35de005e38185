package support

import (
	"context"
	"log/slog"
	"strings"
	"sync"
	"unicode"
	"unicode/utf8"

	"github.com/swim-go/swim/internal/node/directory"
)

// maxLogRecords is the maximum number of log records that wait for the Logger.
// Later records are dropped.
const maxLogRecords = 256

// Log writes to the Logger from a goroutine of its own, so that a Logger that
// blocks, because of a full pipe or a broken disk, does not stop the protocol
// and make the node look failed. The goroutine exists only while there is
// something to write. Any goroutine may add a record.
type Log struct {
	logger   Logger
	counters *Counters
	changes  *directory.Subscription // nil until Start

	mu      sync.Mutex // guards all below
	records []record
	running bool // a goroutine writes
	again   bool // it has to look once more
	closing bool // the last record is due
	closed  bool // it was written
}

type record struct {
	write func(msg string, args ...any)
	msg   string
	args  []any
}

// Start begins to write, and to log the changes of members.
func (l *Log) Start(d *directory.Directory) {
	changes := d.SubscribeWhile(l.infos, l.wake)
	l.mu.Lock()
	l.changes = changes
	l.mu.Unlock()
	l.wake()
}

// Debugs and infos report whether the Logger wants such records, as far as it
// can say. To make a record for each dropped packet or changed member costs more
// than to process it.
func (l *Log) Debugs() bool { return l.wants(slog.LevelDebug) }
func (l *Log) infos() bool  { return l.wants(slog.LevelInfo) }

func (l *Log) wants(level slog.Level) bool {
	switch logger := l.logger.(type) {
	case interface {
		IsDebug() bool
		IsInfo() bool
	}: // hclog
		if level == slog.LevelDebug {
			return logger.IsDebug()
		}
		return logger.IsInfo()
	case interface {
		Enabled(context.Context, slog.Level) bool
	}:
		return logger.Enabled(context.Background(), level)
	}
	return true
}

// Debug, Info, Warn and Error queue a record, or drop it if the queue is full.
func (l *Log) Debug(msg string, args ...any) { l.add(l.logger.Debug, msg, args) }
func (l *Log) Info(msg string, args ...any)  { l.add(l.logger.Info, msg, args) }
func (l *Log) Warn(msg string, args ...any)  { l.add(l.logger.Warn, msg, args) }
func (l *Log) Error(msg string, args ...any) { l.add(l.logger.Error, msg, args) }

func (l *Log) add(write func(string, ...any), msg string, args []any) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed {
		return
	}
	if len(l.records) == maxLogRecords {
		l.counters.LogFull.Add(1)
		return
	}
	l.records = append(l.records, record{write, msg, args})
	l.look()
}

// wake makes sure that what waits is written.
func (l *Log) wake() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.look()
}

// Close queues the last record. It does not wait until that is written, since
// the Logger may be blocked.
func (l *Log) Close() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.closing = true
	l.look()
}

func (l *Log) look() {
	switch {
	case l.changes == nil || l.closed:
	case l.running:
		l.again = true
	default:
		l.running = true
		go l.run()
	}
}

// run writes until nothing waits. If the Logger ends this goroutine, a new
// goroutine continues.
func (l *Log) run() {
	ended := false
	defer func() {
		if !ended {
			_ = recover()
			l.counters.Panics.Add(1) // a record of it would meet the same Logger
			go l.run()
		}
	}()
	for more := true; more; {
		l.writeRecords()
		l.logChanges()
		more = l.goOn()
	}
	ended = true
}

// goOn reports whether there may be more to write. If not, this goroutine ends.
func (l *Log) goOn() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case l.again || len(l.records) > 0:
		l.again = false
	case l.closing && !l.closed:
		l.closed = true
		l.records = []record{{l.logger.Info, "node closed", nil}}
	default:
		l.running = false
	}
	return l.running
}

// writeRecords writes the records that wait, but none that are added meanwhile:
// if the Logger is slow, changes of members must not wait for all of them.
func (l *Log) writeRecords() {
	for left := l.waiting(); left > 0; left-- {
		l.mu.Lock()
		r := l.records[0]
		l.records[0] = record{}
		l.records = l.records[1:]
		l.mu.Unlock()
		r.write(r.msg, r.args...)
	}
}

// waiting returns the number of records that wait. If there are none, it frees
// their memory.
func (l *Log) waiting() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.records) == 0 {
		l.records = nil
	}
	return len(l.records)
}

func (l *Log) logChanges() {
	for {
		c, ok := l.changes.Next()
		if !ok {
			return
		}
		for _, e := range c.Events() {
			if e.Kind < directory.EventIsolated { // the others have a warning of their own
				l.logger.Info("member "+e.Kind.String(), "name", e.Member.Name, "addr", e.Member.Addr, "reason", e.Reason, "by", e.By)
			}
		}
	}
}

// Logger is the same interface as swim.Logger.
type Logger interface {
	Debug(msg string, args ...any)
	Info(msg string, args ...any)
	Warn(msg string, args ...any)
	Error(msg string, args ...any)
}

// Printable replaces characters that could forge or break a line of a log.
func Printable(s string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsPrint(r) {
			return r
		}
		return utf8.RuneError
	}, s)
}

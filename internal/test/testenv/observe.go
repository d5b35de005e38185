package testenv

import (
	"strings"
	"sync"
	"testing"
	"time"
)

// Eventually waits until a condition holds, and ends the test if it does not
// within limit. It checks the condition every step.
func Eventually(t testing.TB, limit, step time.Duration, what string, holds func() bool) {
	t.Helper()
	for end := time.Now().Add(limit); !holds(); time.Sleep(step) {
		if time.Now().After(end) {
			t.Fatalf("not within %v: %s", limit, what)
		}
	}
}

// Log captures a log or other output. A test may read it while other goroutines
// write. The zero value is empty and ready.
type Log struct {
	mu     sync.Mutex
	writes []string
}

// Write implements io.Writer.
func (l *Log) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.writes = append(l.writes, string(p))
	return len(p), nil
}

// String returns all output so far.
func (l *Log) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return strings.Join(l.writes, "")
}

// Count returns the number of writes that contain text. A logger writes each
// record at once.
func (l *Log) Count(text string) (n int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, write := range l.writes {
		if strings.Contains(write, text) {
			n++
		}
	}
	return n
}

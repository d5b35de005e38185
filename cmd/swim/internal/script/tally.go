package script

import (
	"sync"
	"time"
)

// reportInterval is the minimum time between two reports of a Tally.
const reportInterval = 10 * time.Second

// Tally counts losses, so that a burst of them costs two lines in the log. It
// reports the first at once, and then the sum of each reportInterval.
type Tally struct {
	report    func(count int)
	reporting sync.Mutex // lets Flush wait for a report under way

	mu     sync.Mutex
	count  int
	active bool // a timer is set
}

// NewTally returns a Tally that calls report.
func NewTally(report func(count int)) *Tally { return &Tally{report: report} }

// Add counts n losses. It does not wait for the report.
func (t *Tally) Add(n int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.count += n; t.count > 0 && !t.active {
		t.active = true
		go t.tick()
	}
}

func (t *Tally) tick() {
	t.Flush()
	time.AfterFunc(reportInterval, func() {
		t.mu.Lock()
		t.active = false
		t.mu.Unlock()
		t.Add(0)
	})
}

// Flush reports the losses that have not been reported yet.
func (t *Tally) Flush() {
	t.reporting.Lock()
	defer t.reporting.Unlock()
	t.mu.Lock()
	count := t.count
	t.count = 0
	t.mu.Unlock()
	if count > 0 {
		t.report(count)
	}
}

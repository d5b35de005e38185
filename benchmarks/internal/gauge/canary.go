package gauge

import (
	"slices"
	"time"

	"github.com/swim-go/swim/benchmarks/internal/report"
)

// Canary measures how late the timers of this process are: its goroutine wakes
// every few milliseconds. A process that uses little CPU itself may still
// starve beside others.
type Canary struct {
	stop  chan struct{}
	ended chan struct{}
	late  []time.Duration
}

const (
	canaryInterval = 5 * time.Millisecond
	// maxLate is the maximum number of measurements: those of an hour.
	maxLate = 720_000
)

// StartCanary starts a Canary. Stop ends it.
func StartCanary() *Canary {
	c := &Canary{stop: make(chan struct{}), ended: make(chan struct{})}
	go func() {
		defer close(c.ended)
		for len(c.late) < maxLate {
			due := time.Now().Add(canaryInterval)
			select {
			case <-time.After(canaryInterval):
			case <-c.stop:
				return
			}
			c.late = append(c.late, time.Since(due))
		}
	}()
	return c
}

// Stop returns the 99th percentile and the maximum of the delays. It is called
// once.
func (c *Canary) Stop() (rarely, most time.Duration) {
	close(c.stop)
	<-c.ended
	if len(c.late) == 0 {
		return 0, 0
	}
	return report.Quantile(c.late, 0.99), slices.Max(c.late)
}

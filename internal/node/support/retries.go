package support

import (
	"context"
	"time"
)

// Retries has the requests to a goroutine to repeat its periodic work now.
type Retries chan chan<- struct{}

// Request asks for a retry, and waits until the retry, [Retries.Sleep] or ctx
// has ended. A goroutine that is busy or has ended only costs that time.
func (r Retries) Request(ctx context.Context) {
	done := make(chan struct{})
	select {
	case r <- done:
	case <-ctx.Done():
		return
	}
	select {
	case <-done:
	case <-ctx.Done():
	}
}

// minRetryPause is the minimum time between two retries.
const minRetryPause = 100 * time.Millisecond

// Sleep waits for d, and calls retry for each request meanwhile. It returns
// false if it receives from end first.
func (r Retries) Sleep(d time.Duration, end <-chan struct{}, retry func()) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	for last := (time.Time{}); ; {
		select {
		case <-timer.C:
			return true
		case <-end:
			return false
		case done := <-r:
			if pause := minRetryPause - time.Since(last); pause > 0 && !Sleep(pause, end) {
				close(done)
				return false
			}
			retry()
			last = time.Now()
			close(done)
		}
	}
}

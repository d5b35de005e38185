package node

import (
	"context"
	"sync"
	"time"
)

// goroutines starts the goroutines of a node, and tells them when to end.
type goroutines struct {
	context context.Context // ends when the node stops
	closing <-chan struct{} // context.Done()
	running sync.WaitGroup  // all goroutines, except those that a user can block
	log     *asyncLogger
}

// newGoroutines returns an empty group, and the function that tells it to end.
func newGoroutines(log *asyncLogger) (*goroutines, context.CancelFunc) {
	ctx, cancel := context.WithCancel(context.Background())
	return &goroutines{context: ctx, closing: ctx.Done(), log: log}, cancel
}

// run runs f in a goroutine of the node. If a layer ends that goroutine, f is
// run again.
func (g *goroutines) run(f func()) {
	g.runOnce(f, func() {
		sleep(minPause, g.closing)
		g.run(f)
	})
}

// runOnce runs f in a goroutine of the node. If a layer ends that goroutine, it
// calls ended, which may be nil.
func (g *goroutines) runOnce(f, ended func()) {
	g.running.Go(func() {
		returned := false
		defer onGoexit(&returned, func() {
			g.log.ended("a layer", nil)
			if ended != nil {
				ended()
			}
		})
		f()
		returned = true
	})
}

// onGoexit calls f if the function that defers it neither returns nor panics.
// A panic goes on and ends the process: a layer may have left any state behind.
func onGoexit(returned *bool, f func()) {
	if *returned {
		return
	}
	if p := recover(); p != nil {
		panic(p)
	}
	f()
}

// sleep returns false if the channel is closed before the time has passed.
func sleep(d time.Duration, closing <-chan struct{}) bool {
	timer := time.NewTimer(max(d, 1)) // see alarm
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-closing:
		return false
	}
}

// backoff is the pause after a failed read. It doubles with each failure in a
// row: a transport that always fails at once must not use a whole processor.
type backoff struct{ pause time.Duration }

const (
	minPause = 5 * time.Millisecond
	maxPause = time.Second
)

func (b *backoff) reset()      { b.pause = 0 }
func (b *backoff) first() bool { return b.pause == 0 }

// wait returns false if the node closes meanwhile.
func (b *backoff) wait(closing <-chan struct{}) bool {
	b.pause = min(max(2*b.pause, minPause), maxPause)
	return sleep(b.pause, closing)
}

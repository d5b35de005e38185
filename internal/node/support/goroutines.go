package support

import "time"

// restartPause is the time after which Run replaces a goroutine that has ended.
const restartPause = 5 * time.Millisecond

// Run runs f in a goroutine of the node. If a layer ends that goroutine, f is
// run again.
func (e *Env) Run(f func()) {
	e.RunOnce(f, func() {
		Sleep(restartPause, e.Closing)
		e.Run(f)
	})
}

// RunOnce runs f in a goroutine of the node. If a layer ends that goroutine, it
// calls ended, which may be nil.
func (e *Env) RunOnce(f, ended func()) {
	e.Running.Go(func() {
		returned := false
		defer OnGoexit(&returned, func() {
			e.Log.Ended("a layer", nil)
			if ended != nil {
				ended()
			}
		})
		f()
		returned = true
	})
}

// OnGoexit calls f if the function that defers it neither returns nor panics.
// A panic goes on and ends the process: a layer may have left any state behind.
func OnGoexit(returned *bool, f func()) {
	if *returned {
		return
	}
	if p := recover(); p != nil {
		panic(p)
	}
	f()
}

// Sleep returns false if the channel is closed before the time has passed.
func Sleep(d time.Duration, closing <-chan struct{}) bool {
	timer := time.NewTimer(max(d, 1)) // a timer that is due at once can crash the race detector: go.dev/issue/78156
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-closing:
		return false
	}
}

// NewStoppedTimer returns a timer for a later Reset.
func NewStoppedTimer() *time.Timer {
	t := time.NewTimer(time.Hour)
	t.Stop()
	return t
}

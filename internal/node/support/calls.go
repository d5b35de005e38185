package support

import (
	"errors"
	"fmt"
	"runtime/debug"
)

// The code of a user can panic, and it can end its goroutine with
// runtime.Goexit, which t.FailNow and t.Fatal do as well. Neither may end the
// other callbacks, or the node, without a trace. So each callback runs in a
// goroutine that can be replaced, and the following code counts and logs what
// happened.

// Advice is the remedy for a callback or a layer that has ended its goroutine.
const Advice = "runtime.Goexit, t.FailNow and t.Fatal end the goroutine that calls them; call them only in your own"

// Ended counts and logs a callback that has not returned. panicked is the result
// of recover, or nil if the callback has ended its goroutine.
func (l *Log) Ended(callback string, panicked any) {
	l.counters.Panics.Add(1)
	if panicked == nil {
		l.Error(callback+" ended its goroutine", "remedy", Advice, "stack", string(debug.Stack()))
		return
	}
	l.Error(callback+" panicked", "panic", fmt.Sprint(panicked), "stack", string(debug.Stack()))
}

// ErrNotReturned is the result of a callback that has panicked or ended its
// goroutine.
var ErrNotReturned = errors.New("it has panicked or ended its goroutine; see the log there")

// Call runs f, which calls the named callback, in a goroutine of its own. The
// channel receives the result.
func (l *Log) Call(callback string, f func() error) <-chan error {
	result := make(chan error, 1)
	go func() {
		err := ErrNotReturned
		defer func() {
			if p := recover(); errors.Is(err, ErrNotReturned) {
				l.Ended(callback, p)
			}
			result <- err
		}()
		err = f()
	}()
	return result
}

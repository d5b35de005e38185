package node

import (
	"errors"
	"fmt"
	"reflect"
	"runtime"
	"runtime/debug"

	"github.com/swim-go/swim/wire"
)

// The code of a user can panic, and it can end its goroutine with runtime.Goexit,
// which t.FailNow and t.Fatal do as well. Neither may end the other callbacks, or
// the node, without a trace. So each callback runs in a goroutine that can be
// replaced, and the following code counts and logs what happened.

const advice = "runtime.Goexit, t.FailNow and t.Fatal end the goroutine that calls them; call them only in your own"

// ended counts and logs a callback that has not returned. panicked is the result
// of recover, or nil if the callback has ended its goroutine.
func (l *asyncLogger) ended(callback string, panicked any) {
	l.counters.Panics.Add(1)
	if panicked == nil {
		l.error(callback+" ended its goroutine", "remedy", advice, "stack", string(debug.Stack()))
		return
	}
	l.error(callback+" panicked", "panic", fmt.Sprint(panicked), "stack", string(debug.Stack()))
}

// errNotReturned is the result of a callback that has panicked or ended its
// goroutine.
var errNotReturned = errors.New("it has panicked or ended its goroutine; see the log there")

var errAdmitPanic = errors.New("its Config.Admit has panicked or ended its goroutine")

// call runs f, which calls the named callback, in a goroutine of its own. The
// channel receives the result.
func (l *asyncLogger) call(callback string, f func() error) <-chan error {
	result := make(chan error, 1)
	go func() {
		err := errNotReturned
		defer func() {
			if p := recover(); errors.Is(err, errNotReturned) {
				l.ended(callback, p)
			}
			result <- err
		}()
		err = f()
	}()
	return result
}

// inCallback is the key of a value in the context of a Join that a callback of a
// Delegate has called.
type inCallback struct{}

// calledBack reports whether a Delegate's callback is among the callers of this
// function. That a callback is running does not say it: the caller may be another
// goroutine.
func calledBack() bool {
	call := runtime.FuncForPC(reflect.ValueOf((*delivery).call).Pointer()).Name()
	for skip, callers := 0, make([]uintptr, 64); ; skip += len(callers) {
		count := runtime.Callers(skip, callers)
		for frames := runtime.CallersFrames(callers[:count]); count > 0; {
			frame, more := frames.Next()
			if frame.Function == call {
				return true
			}
			if !more {
				break
			}
		}
		if count < len(callers) {
			return false
		}
	}
}

// guardAdmit returns admit for the loop, which must not end with it.
func (n *Node) guardAdmit(admit func(wire.Member) error) func(wire.Member) error {
	if admit == nil {
		return nil
	}
	return func(m wire.Member) error {
		err := <-n.log.call("Config.Admit", func() error { return admit(m) })
		if errors.Is(err, errNotReturned) {
			return errAdmitPanic
		}
		return err
	}
}

// errLoopEnded is the reason for the end of a node whose loop was ended by a
// layer. The Machine may have been in the middle of an input, so it cannot go on.
var errLoopEnded = errors.New("swim: the Codec, Sealer, Selector or Disseminator has ended the goroutine of the protocol; " + advice)

// runLoop runs the loop, and stops the node if a layer ends it.
func (n *Node) runLoop() {
	returned := false
	defer onGoexit(&returned, func() {
		n.log.ended("a layer", nil)
		n.stop(errLoopEnded)
	})
	n.loop()
	returned = true
}

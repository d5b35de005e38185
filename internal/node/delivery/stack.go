package delivery

import (
	"reflect"
	"runtime"
)

// InCallback reports whether a Delegate's callback is among the callers of this
// function. A running callback does not prove that: the caller may be another
// goroutine.
func InCallback() bool {
	call := runtime.FuncForPC(reflect.ValueOf((*Delivery).call).Pointer()).Name()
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

// Package nest lets the Delegate of a package, such as query, wrap another one
// without hiding its optional methods.
package nest

import (
	"time"

	"github.com/swim-go/swim"
)

// Delegate returns outer with the optional methods of next: the result is a
// swim.StateDelegate or a swim.PingDelegate if next is one.
func Delegate(outer, next swim.Delegate) swim.Delegate {
	states, hasState := next.(swim.StateDelegate)
	pings, hasPings := next.(swim.PingDelegate)
	switch {
	case hasState && hasPings:
		return struct {
			swim.Delegate
			stateful
			pinger
		}{outer, states, pings}
	case hasState:
		return struct {
			swim.Delegate
			stateful
		}{outer, states}
	case hasPings:
		return struct {
			swim.Delegate
			pinger
		}{outer, pings}
	}
	return outer
}

// The methods that swim.StateDelegate and swim.PingDelegate add to
// swim.Delegate.
type (
	stateful interface {
		LocalState(join bool) []byte
		MergeState(from swim.Member, state []byte, join bool)
	}
	pinger interface {
		NotifyPing(member swim.Member, rtt time.Duration, payload []byte)
	}
)

// Package host stands in for the wall clock and the addresses of the machine, so
// that tests in virtual time can give each node a machine of its own.
package host

import (
	"sync/atomic"
	"time"
)

// Host is a simulated machine. nil is the real one.
type Host struct {
	// Ahead is the error of its wall clock, in nanoseconds.
	Ahead atomic.Int64
	// Addrs returns the addresses at which its node listens now. It may be nil.
	Addrs func() []string
}

// Next is the machine of the nodes and sealers that are made from now on.
var Next atomic.Pointer[Host]

// Wall returns t, a reading of the system's clock, as the machine shows it.
func (h *Host) Wall(t time.Time) time.Time {
	if h == nil {
		return t
	}
	return t.Add(time.Duration(h.Ahead.Load()))
}

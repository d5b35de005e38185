// Package testhook has what tests in virtual time need and users must not see:
// a wall clock and addresses for each node, and the cuts of a network in memory.
package testhook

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

// Cut reports whether a *transport.MemoryNetwork is cut between two addresses, in
// either direction. Package transport sets it.
var Cut func(network any, a, b string) bool

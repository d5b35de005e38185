// Package sim runs many Machines in one goroutine on a virtual clock. It is a
// discrete-event simulator of a cluster, its layers and its network. It runs
// the Machines of packages core and broadcast, but neither a Node nor watches.
//
// Nodes work in no time, unless they are put on a [Host].
//
// The seed and the calls determine a run, on any computer. Events of the same time
// happen in the order in which they were scheduled.
package sim

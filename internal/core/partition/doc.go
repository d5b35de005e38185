// Package partition finds out which members answer this node.
//
// After a partition, SWIM takes many periods to notice all members on the other
// side, and a node that is cut off would accuse all of them. This package tells
// the users sooner, through local states, and accuses no member itself:
//
//	file           question                             guarantee
//	contact.go     does a message prove contact?        all below
//	sweep.go       which members are on this side?      majority-ends
//	sample.go      the same in a large cluster          majority-ends
//	localstate.go  may a joining member count at once?  majority-returns
//	isolation.go   what if no member answers?           alone-is-known
//	deferral.go    when are all members given up?       pause-is-no-failure
//	outage.go      has OutageGrace passed?              no-false-failure
//
// Invariants:
//   - A local state is suspect or failed, and is not gossiped as a state.
//   - A node is isolated before it is alone, and one answer of a live member
//     ends both.
//   - When it becomes alone, all live members become locally failed.
//   - A member has at most one pending check, and none while this node is
//     isolated.
package partition

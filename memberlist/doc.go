// Package memberlist offers the interface of github.com/hashicorp/memberlist
// v0.7.0 on top of swim. A program changes to it with one line in its go.mod:
//
//	replace github.com/hashicorp/memberlist => github.com/swim-go/swim/memberlist latest
//
// Then "go mod tidy" turns "latest" into a version.
//
// Its nodes are members of the same clusters as before, because they speak the
// same protocol. So a fleet can change one process at a time, and back.
//
// # Differences
//
//   - Failures are detected by swim. While a node of the original is a member,
//     they take as long as there. Otherwise they are detected sooner.
//   - A node that has left cannot join again. Create a new one.
//   - [Memberlist.Leave] after Shutdown returns an error instead of a panic.
//     A timeout of Leave or [Memberlist.UpdateNode] is no error.
//   - Events, pings and the messages in packets are delivered by one goroutine.
//     Changes of a member that happen while it is busy are merged into one.
//   - Each [Node] is a copy. It does not follow later changes of the member.
//   - A name has at most 255 bytes of UTF-8 without control characters.
//   - The name of a failed member is free at once for another address.
//   - The Node that NotifyLeave gets has the State StateDead or StateLeft.
//     Memberlist leaves it StateAlive.
//   - Changes of the Config after Create are not followed, not even those that
//     turn encryption on. The methods of its Keyring do take effect.
//   - Some fields of Config have no effect. Their comments say so, and [Create]
//     logs a line for each that is set.
package memberlist

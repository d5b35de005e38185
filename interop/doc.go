// Package interop makes a node a member of a cluster of
// github.com/hashicorp/memberlist, such as that of Serf, Consul or Alertmanager,
// without a change of the other members:
//
//	t, err := interop.Listen(interop.Config{Bind: bind})
//	if err != nil {
//		return nil, err
//	}
//	return swim.Start(swim.Config{Transport: t, Seeds: seeds})
//
// Here bind is an address of this host that the other members reach, such as
// "10.0.0.5:7946", and seeds are the addresses of some of those members.
//
// The [Transport] translates each message to the wire protocol of memberlist
// v0.7.0 and back. The others see a member like any other: it responds to their
// probes, repeats them for others, refutes suspicions, and exchanges the member
// list and the state of a swim.StateDelegate.
//
// # What works
//
//   - joins, departures and failures in both directions, and changes of metadata
//   - encryption with the rotation of keys, labels, checksums and compression
//   - IPv4 and IPv6, whichever form of addresses the others announce
//   - swim.StateDelegate, which others know as LocalState and MergeRemoteState
//   - messages: Node.SendPacket and [Transport.Send] of this node arrive in
//     NotifyMsg there, and the messages of the others in NotifyMessage here
//
// # Between swim nodes
//
// Swim nodes tell each other more, in fields that memberlist skips:
//
//   - They watch each other, so a crash is known at once; see
//     [Config].DirectPackets and WatchAll. A quick restart is a failure and a join.
//   - A periodic exchange leaves out the list or the state if it is equal.
//   - Package ops/status shows the views of all; give it no queries.
//
// A node also pings failed members until Timing.ForgetAfter has passed, and
// joins one that responds. So the sides of a long partition reunite.
//
// # What does not
//
// Memberlist has no counterpart of some functions of swim:
//
//   - Node.Broadcast and Node.Send return an error, because members of memberlist
//     confirm no messages.
//   - Start rejects the fields Cluster, Codec, Sealer, Token, Admit and Merge of
//     swim.Config.
//
// # Timing
//
// Suspicions last as long as memberlist's: [Config].SuspicionMult, scaled by
// ProbeInterval and SuspicionMult of swim.Timing. With a shorter time, this node
// would declare members failed for the whole cluster that the others would have
// forgiven.
//
// A Member.Epoch differs from node to node: only incarnations are exchanged.
package interop

// Package interop makes a node a member of a cluster of
// github.com/hashicorp/memberlist, such as that of Serf, Consul or Alertmanager,
// without a change of the other members:
//
//	t, err := interop.Listen(interop.Config{Bind: "10.0.0.5:7946"})
//	if err != nil {
//		return err
//	}
//	node, err := swim.Start(swim.Config{Transport: t, Seeds: []string{"10.0.0.1:7946"}})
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
// # What does not
//
// Memberlist has no counterpart of some functions of swim:
//
//   - Node.Broadcast and Node.Send return an error, because members of memberlist
//     confirm no messages.
//   - Crashes are not detected at once, because members do not watch each other
//     over streams.
//   - Start rejects the fields Cluster, Codec, Sealer, Token, Admit and Merge of
//     swim.Config.
//
// # Timing
//
// While a node of memberlist is a member, suspicions last as long as
// memberlist's default, scaled by ProbeInterval and SuspicionMult of swim.Timing.
// With a shorter time, this node would declare members failed for the whole
// cluster that the others would have forgiven. Ten probe intervals after the
// last of them has gone, swim's own timing applies, so failures are detected
// sooner. The node logs each change at the level info.
//
// Swim nodes recognise each other by a field in their messages that memberlist
// ignores. Those of versions without it count as nodes of memberlist.
//
// A Member.Epoch differs from node to node: only incarnations are exchanged.
package interop

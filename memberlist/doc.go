// Package memberlist offers the interface of github.com/hashicorp/memberlist
// v0.7.0 on top of swim. A program changes to it with one line in its go.mod:
//
//	replace github.com/hashicorp/memberlist => github.com/swim-go/swim/memberlist latest
//
// Then "go mod tidy" turns "latest" into a version. To update, write "latest"
// there again. The line takes the place of one for a fork of memberlist. Tidy
// may also raise the modules golang.org/x/... and klauspost/compress.
//
// Its nodes speak memberlist's protocol, so a fleet can change one process at a
// time, and back. The [migration guide] has the steps, and the environment
// variables that [Create] reads. A wrong value of one is an error, except that
// a bad path for the socket is only logged.
//
// # Crashes
//
// Each node keeps an idle TCP connection, a watch, to three other swim nodes.
// If a process ends, or calls Shutdown without Leave, its watchers tell all
// members, also those of memberlist. SWIM_WATCH=off turns that off.
//
//   - A second survivor has to confirm the end, and one of another host if the
//     cluster has one. So it takes three swim nodes, or a cluster of two.
//   - The restart of a proxy that carries UDP too would look like a crash. So
//     watches need the default transport, or a [NetTransport] that is not
//     wrapped. With SWIM_WATCH=auto, a node is not watched while pings arrive
//     from other ports than their senders announce, and logs that. Choose
//     "swim" if the kernel translates the ports, and "off" behind a proxy that
//     keeps the source of packets.
//   - With "all", a node also watches up to 12 processes of memberlist. Each of
//     those gets about three connections, and lines in its debug log, in each
//     half of TCPTimeout. One with a shorter TCPTimeout logs an error for each
//     watcher once in an hour; below 1 s it does so again and again.
//
// # Partitions
//
// Memberlist forgets a failed member after GossipToTheDeadTime, so the sides of
// a longer partition stay apart. A swim node remembers up to 1,024 failed
// members for an hour, pings them by name, and joins one that responds.
// That also brings back a restarted process that never calls Join, such as a
// seed, but not one that has called Leave. SWIM_HEAL=off ends the search after
// GossipToTheDeadTime.
//
// The two nodes that meet see an ordinary join. All others get NotifyJoin at
// once, and the states of the other side with their next periodic exchanges. If
// a MergeDelegate, an AliveDelegate or CIDRsAllowed refuses, the next attempt
// comes after 1 to 16 minutes.
//
//   - A process that ends without Leave, and restarts within the hour with the
//     same name, address, key and label, is joined even if it was meant to be a
//     cluster of its own. Serf's force-leave prevents that only with -prune.
//     Call Leave, change the name, or set SWIM_HEAL=off on all nodes.
//   - Nodes of memberlist log a refutation for each reunion. If a process of
//     another cluster takes the address of a failed member, it logs an error
//     for each ping, about one a second, for up to that hour.
//   - If a partition ends while a small side of memberlist's nodes is declaring
//     the others failed, its last reports cause NotifyLeave for living
//     members, which return at once. That also happens without swim nodes.
//
// # Custom transports
//
// A Transport may wait seconds for each packet to a vanished host. So unless it
// is a bare [NetTransport], a node sends a silent member few packets:
//
//   - A suspect gets no gossip and no broadcasts. Neither does a member get
//     broadcasts while a write to it blocks.
//   - The search for failed members dials, also with DisableTcpPings: in each
//     5 s, one node for each failed member, up to four. Healing takes longer if
//     many members are gone for good.
//   - Such a dial has half of ProbeTimeout, and every fifth has twice
//     ProbeTimeout. A member whose dials were always slow gets twice its fastest
//     time. If dials take longer still, raise ProbeTimeout, or nothing heals.
//   - The node then rests nine times as long as a short dial takes. Set
//     SWIM_HEAL=off if dials ignore their timeout and delay writes, or succeed
//     without reaching the host.
//   - With two or three members, or heavy loss without pings over TCP, a crash
//     can be known a few probe intervals later than with memberlist.
//
// # Equal states
//
// A periodic exchange between swim nodes begins with digests of the member list
// and of the result of LocalState, and sends only the parts that differ. Each
// side calls LocalState and MergeRemoteState once; if the states are equal, the
// merge gets a copy of the node's own bytes. To gain from this, sort the keys of
// maps in LocalState, and leave out the present time.
//
// # Status
//
// [Memberlist.StatusHandler] serves a status page and metrics.
// SWIM_STATUS_SOCKET opens a socket for those commands of swim that only read,
// such as "swim doctor". Only the user of the process can open it; on Windows,
// the folder decides. Further nodes of one process get PATH.2 and so on.
//
// Each swim node reports its view, even if it serves no page. Nodes of
// memberlist cannot report theirs, which the page notes, but not as a fault.
// Each report opens a stream to up to 128 members that are silent, suspect or failed, to
// name the cause. A failure is listed for an hour if it came after the first
// call of StatusHandler, or if the node has the socket.
//
// # Logs and metrics
//
// Lines keep their "[LEVEL] memberlist:", but their texts differ. Changes of
// members are logged as INFO. A packet or stream that cannot be read is a
// warning, once for each reason in 10 s, and so is a node without a key on a
// network, once.
//
// The series memberlist.msg.* count changes of members; a crash that a watch
// finds counts as dead, but not as suspect. Of memberlist.degraded.* there is
// only probe, and memberlist.tcp.* include watches. They go to the global
// registry that has a sink, that of hashicorp/go-metrics or else that of
// armon/go-metrics. The build tag armonmetrics prefers the second, and gives
// MetricLabels the type any: assign a whole slice instead of appending. A
// program needs the tag if the compiler says "cannot use ... as
// memberlist.metricLabels value".
//
// # Other differences
//
// Calls:
//
//   - Join returns an error after Leave or Shutdown. Errors wrap their causes.
//   - Leave after Shutdown, and UpdateNode with more than 512 bytes, return an
//     error instead of panicking. LocalNode always returns the node.
//   - Leave and UpdateNode send at once. They fail only if a timeout below
//     GossipInterval passes without a confirmation.
//   - Leave sends up to eight broadcasts of the last 5 s again to all, since
//     programs announce their departure in them. That takes at most 2 s.
//   - [TransmitLimitedQueue] keeps both of two messages with the same length.
//
// Callbacks:
//
//   - Messages that wait for NotifyMsg arrive oldest first, not newest first.
//   - Changes that happen while the EventDelegate is busy are merged.
//   - NotifyAlive is not called in an exchange of equal lists.
//   - A kept *Node follows Meta, so reads outside the EventDelegate race as in
//     the original. Another address or version gives a new Node.
//   - NotifyUpdate for the node itself gets a copy of LocalNode, also if the
//     metadata was overwritten in place.
//   - In NotifyConflict, the other node has its versions instead of 0.
//
// Limits:
//
//   - Empty metadata is nil. If that of LocalNode exceeds 512 bytes, Join
//     returns an error.
//   - Create fails for a name above 512 bytes. Members with such a name, or
//     none, are ignored. An empty Config.Name becomes the address.
//   - A state or a reliable message may have 32 MiB, or SWIM_STATE_BYTES. The
//     original allows 20 MiB, and up to v0.5 any state.
//   - The reliable messages that are arriving or in NotifyMsg share 128 MiB, or
//     four times SWIM_STATE_BYTES if that is more. The receiver drops and logs
//     further messages above 32 KiB, and SendReliable may still return nil.
//   - A packet may have 64 KiB before compression, or UDPBufferSize if that is
//     more, instead of 40 MiB. Packets below 256 bytes are not compressed.
//   - A HandoffQueueDepth, UDPBufferSize or TCPTimeout of 0 stops nothing.
//   - A node outside its own CIDRsAllowed is in its own list.
//   - A running node keeps its UDPBufferSize and Label, and its Keyring if the
//     field becomes nil.
//
// [Config] describes those of DeadNodeReclaimTime, ProbeInterval,
// AwarenessMaxMultiplier and DNSConfigPath, and of SkipInboundLabelCheck with
// SWIM_ANY_LABEL=on.
//
// [migration guide]: https://github.com/swim-go/swim/blob/main/docs/migration.md
package memberlist

// Package core is the SWIM protocol as a pure state machine, the [Machine].
//
// A Machine has no clock, socket, goroutine, lock or global randomness. Time,
// packets and commands go in; packets and events come out. So the same code
// runs over UDP in production and ten thousand times over in a simulator, and
// the same seed and inputs give the same outputs on any machine. For that,
// no decision may rest on the order of a map or on floating point.
//
// # Reading path
//
// These files are SWIM (Das, Gupta and Motivala, 2002) and Lifeguard (Dadgar,
// Phillips and Currey, 2018). Read them in this order:
//
//	machine.go            the inputs: Receive and Tick
//	receive.go            updates and responses go to their owners
//	probe.go              ping and ping-req          SWIM 3.1, 4.3
//	ping.go               ack and nack               SWIM 3.1, Lifeguard IV-A
//	relay.go              pinging for others         SWIM 3.1, Lifeguard IV-A
//	suspicion.go          from suspect to failed     SWIM 4.2
//	suspicion/timer.go    independent suspicions     Lifeguard IV-B
//	suspicion/timeout.go  the shrinking timeout      Lifeguard IV-B
//	update.go             applying an update         SWIM 4.2
//	refute/refutation.go  incarnations               SWIM 4.2
//	gossip/gossip.go      piggybacking               SWIM 4.1
//	send/ping.go          the buddy system           Lifeguard IV-C
//	health/health.go      local health multiplier    Lifeguard IV-A
//
// Two policies of SWIM are layers that users can replace: package selector has
// the round-robin order, and package disseminator the queue of updates.
// [params.LAN] has the default numbers.
//
// # Terms
//
// docs/glossary.md has all terms. The path needs these:
//
//   - A member is a row of the table, and a [wire.Ref] is its index.
//   - An epoch tells the processes of one member apart.
//   - SWIM's Confirm is the state Failed. To confirm means what it does in
//     Lifeguard: a further accuser suspects the same member independently.
//   - A cause is what an accuser has found: Silent (no answer), Paused (the
//     host still accepts streams) or Ended (the process is gone), in
//     increasing order.
//   - A packet is a datagram, and a stream is a connection, such as TCP.
//   - A digest is a hash of the live members. Some fields call it view, which
//     has nothing to do with package view.
//   - A node is isolated if no member has answered it for five periods. A member
//     is locally failed if only the users of this node see it as failed.
//   - A cluster is large above 65 members.
//   - Names such as views-agree are the guarantees in docs/guarantees.md.
//
// # Extensions
//
// Everything else answers faults that the papers leave out. The fields of
// [Machine] are in two groups. The path calls the services directly. It calls
// the extensions only where machine.go and receive.go pass on an input, and at
// the occasions in extensions.go, whose names begin with "on".
//
// On a first reading, follow only onSuspicionDue. It sends the final probe,
// without which no suspicion expires; suspicion/deferral.go has that rule. Skip
// the branches for FewPackets, LoneTime and LeastSuspicion, which are set only
// in a cluster of memberlist.
//
// Each package below this one says in its comment what it is for, and
// ARCHITECTURE.md has the list. A few extensions are files of this package,
// because they change rows or probes:
//
//	verify.go        pinging a member before believing an accusation
//	crash.go         processes whose end package watch has seen
//	transmission.go  pings that were not sent, or wait for a connection
//	deferral.go      probes whose failure says nothing about the target
//	isolation.go     giving up all members when none answers
//	tombstone.go     keeping and forgetting members that have gone
//	addresscheck.go  pings for members that check their own address
//
// deferral.md lists all that can delay the failure of a member.
package core

// Package params has the numbers of the protocol: the settings with their
// presets, and the constants that several packages need. It has no state.
package params

import "time"

// Timing has the intervals and multipliers of the protocol that a user can set.
// All nodes of a cluster should have the same, but correctness does not depend
// on it. The zero value of a field turns its function off where the comment
// says so.
//
// The root package has the same struct, so the order of the fields matters.
type Timing struct {
	// ProbeInterval is the time between two probes: SWIM's protocol period.
	ProbeInterval time.Duration
	// ProbeTimeout is the longest time after which a node in good health
	// repeats a probe through relays.
	ProbeTimeout time.Duration
	// IndirectProbes is the number of relays: SWIM's k.
	IndirectProbes int
	// GossipInterval is the time between two packets of updates. 0 sends
	// updates only in the packets of probes.
	GossipInterval time.Duration
	// GossipFanout is the number of members that each of them goes to.
	GossipFanout int
	// RetransmitMult is SWIM's λ: each node sends an update λ·⌈log10(n+1)⌉
	// times, adjusted by transmitLimit in package gossip.
	RetransmitMult int
	// SuspicionMult scales the minimum suspicion timeout; see
	// suspicion/timeout.go.
	SuspicionMult int
	// ReturnDelay is the time for which a member that was declared failed twice
	// within a short time must be healthy before it refutes the second failure.
	// It doubles with each further failure. 0 refutes all of them at once.
	ReturnDelay time.Duration
	// ReconnectInterval is the time between two attempts to reach a failed
	// member, so that the halves of a partition merge again. 0 turns that off.
	ReconnectInterval time.Duration
	// SyncInterval is the time between two comparisons of the member list with
	// that of another member, in a small cluster. It is longer in large ones. 0
	// turns that off.
	SyncInterval time.Duration
	// SeedInterval is the time between two lookups of the seeds. The Machine
	// does not use it. 0 ends the lookups when another member is known.
	SeedInterval time.Duration
	// ForgetAfter is the time for which failed and departed members are kept,
	// so that old updates do not bring them back.
	ForgetAfter time.Duration
	// DisableCrashDetection turns package watch off. The Machine does not use
	// it.
	DisableCrashDetection bool
	// PauseGrace is the minimum duration of a suspicion if the host of the
	// suspect accepts streams. 0 turns that off.
	PauseGrace time.Duration
	// OutageGrace is the minimum duration of a silence that fails a member. 0
	// turns that off.
	OutageGrace time.Duration
}

// Params are all numbers of the protocol: Timing, and those that only
// experiments change.
type Params struct {
	Timing

	FailureTiming
	Rules
	// HealthMax is Lifeguard's S: a node that seems slow extends its own probe
	// interval and timeout by a factor of up to S+1. 0 turns that off.
	HealthMax int
}

// Rules adapt a Machine to a cluster of another protocol. Among swim nodes,
// none is set.
type Rules struct {
	// WholeLists is for members without digests. A periodic sync exchanges whole
	// lists, and none is deferred. The updates of a join are gossiped, since one
	// that gossip misses would wait for the next sync.
	WholeLists bool
	// FewStreams keeps gossip and address checks in packets, also if those are
	// blocked: a ping over a stream has no space for updates.
	FewStreams bool
	// SteadyGossip keeps the interval of gossip, also for news and while packets
	// are full. Only the end of a member gets quick rounds.
	SteadyGossip bool
	// OneWayGossip does not respond to gossip to tell its sender that it is
	// accused. Each update of a packet is a message, and would get a response.
	OneWayGossip bool
	// TrustedReturns shows a member that returns without waiting for its answer.
	// Responses do not name their process, and those of failed members are dropped.
	TrustedReturns bool
	// LongAckPayloads accepts payloads of acks above MaxAckPayloadBytes.
	LongAckPayloads bool
	// NoReconnects leaves the search for failed members to the node, which
	// remembers them beyond ForgetAfter. So a Machine that is alone forgets its
	// members after that time, too.
	NoReconnects bool
	// NoReminders does not repeat the packet that tells a later process with
	// the local name of the conflict; see refute/reminder.go.
	NoReminders bool
	// FewPackets is for a transport in which a packet to a silent member delays
	// the other packets; see route/headofline.go.
	FewPackets bool
}

// FailureTiming has the parameters, besides Timing, that decide how long a silent
// member has until it is declared failed.
type FailureTiming struct {
	// SuspicionMaxMult is Lifeguard's β: the suspicion timeout begins at β
	// times its minimum and shrinks with each confirmation. 1 makes it fixed,
	// as in SWIM.
	SuspicionMaxMult int
	// Confirmations is Lifeguard's K: the number of further accusers that
	// shrink the suspicion timeout to its minimum. Unless it is 0, a failure
	// with one accuser needs more responses from relays; see relaysResponded in
	// package suspicion.
	Confirmations int
	// LeastSuspicion is a minimum of the suspicion timeout for clusters of up
	// to ten members. It grows with the logarithm of the size. Members of
	// another protocol need it that accept the first report of a failure. 0 is
	// none.
	LeastSuspicion time.Duration
	// LoneTime is the time without packets after which the others count as
	// failed for the users of this node, if their ports refuse connections or
	// there are at most two. Members of another protocol need it. 0 means the
	// times in partition/deferral.go.
	LoneTime time.Duration
}

// LAN returns the defaults. They suit a local network or a data centre.
func LAN() Params {
	return Params{
		Timing: Timing{
			ProbeInterval:     time.Second,
			ProbeTimeout:      500 * time.Millisecond,
			IndirectProbes:    3,
			GossipInterval:    200 * time.Millisecond,
			GossipFanout:      3,
			RetransmitMult:    3,
			SuspicionMult:     1,
			ReturnDelay:       15 * time.Second,
			ReconnectInterval: 10 * time.Second,
			SyncInterval:      30 * time.Second,
			SeedInterval:      30 * time.Second,
			ForgetAfter:       time.Hour,
			PauseGrace:        5 * time.Second,
		},
		FailureTiming: FailureTiming{SuspicionMaxMult: 3, Confirmations: 1},
		HealthMax:     8,
	}
}

// WAN returns the parameters for round trips of up to a second.
func WAN() Params {
	p := LAN()
	p.ProbeInterval = 5 * time.Second
	p.ProbeTimeout = 3 * time.Second
	p.GossipInterval = 500 * time.Millisecond
	p.GossipFanout = 4
	p.SuspicionMult = 2
	p.ReturnDelay = time.Minute
	p.ReconnectInterval = 30 * time.Second
	p.SyncInterval = time.Minute
	return p
}

// Fast returns the parameters that find a vanished host within a second, for
// round trips of a few milliseconds.
func Fast() Params {
	p := LAN()
	p.ProbeInterval = 200 * time.Millisecond
	p.ProbeTimeout = 100 * time.Millisecond
	p.GossipInterval = 30 * time.Millisecond
	return p
}

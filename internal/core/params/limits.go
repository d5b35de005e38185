package params

import "time"

// MinTimeoutShare is ProbeTimeout divided by the shortest wait for a response.
const MinTimeoutShare = 5

// MaxDoublings is the number of times that the retry timeout of a final probe
// or of a join doubles.
const MaxDoublings = 3

const (
	// IsolationPeriods is the number of periods without any answer after which
	// a node with live members is isolated. Probes and a sweep have asked.
	IsolationPeriods = 5
	// RefusedPeriods replaces it if the ports of all refuse connections.
	RefusedPeriods = 2
	// AlonePeriods is the number of periods without any answer after which
	// an isolated node declares all members failed, to its own users.
	AlonePeriods = 30
)

// FewPeers is the number of other members up to which relays cannot make up for
// a lost ping. A node then keeps all of its periodic probes, with both pings.
const FewPeers = 2

// MaxExtraProbes is the maximum number of extra probes at the same time.
const MaxExtraProbes = 64

// MaxIndirect is the maximum of Params.IndirectProbes.
const MaxIndirect = 16

// ConflictPeriods is the number of periods between two reminders of a name
// conflict, and for which a sign of that conflict counts.
const ConflictPeriods = 5

// StalePeriods is the longest pause of this process, in periods, after which
// earlier answers still count.
const StalePeriods = 5

// MaxAckPayloadBytes is the maximum size of the payload of an ack. It leaves
// most of the packet to updates.
const MaxAckPayloadBytes = 256

// MaxPings is the maximum number of pings for the user at the same time.
const MaxPings = 16

// MaxUnconfirmed is the maximum number of messages to one member that wait for
// a confirmation. Further calls of Node.Send wait until one of them has ended,
// so that a member that does not respond fills no queue that others need.
const MaxUnconfirmed = 64

// SendTimeout is the time after which a message of the user fails.
const SendTimeout = 30 * time.Second

// MaxRelays is the maximum number of indirect probes for other members at a time.
const MaxRelays = 256

// MaxLeaveNotices is the maximum number of members whose notices a node that
// leaves remembers.
const MaxLeaveNotices = 1024

package partition

import (
	"time"

	"github.com/swim-go/swim/internal/core/params"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
)

// isCutOff reports whether this node is isolated.
func (c *Tracker) isCutOff() bool {
	return c.table.Peers() > 0 && (c.health.Unanswered() > params.IsolationPeriods*c.ProbeInterval || c.refusedTooLong())
}

// refusedTooLong reports whether the ports of all members refuse connections,
// and no message has arrived for a while. With a LoneTime, pauses of this
// process count too: its packets wait in the socket, and a refusal is newer
// than they are.
func (c *Tracker) refusedTooLong() bool {
	if c.LoneTime > 0 {
		return c.Now()-c.health.LastHeard() >= c.LoneTime && c.AllRefuse()
	}
	return c.health.Silence() > params.RefusedPeriods*c.ProbeInterval && c.AllRefuse()
}

// blockedFactor multiplies [params.AlonePeriods] while the transport takes no
// packets.
const blockedFactor = 10

// isAlone reports whether an isolated node gives up all members, and why. It
// need not wait if all their ports refuse connections: then it is more likely
// that the processes have ended than that a firewall rejects everything. The
// failures are local states. Each becomes the state of the row when a later
// probe of the member fails.
func (c *Tracker) isAlone() (protocol.Reason, bool) {
	if c.AllRefuse() {
		return protocol.PortClosed, true
	}
	wait := params.AlonePeriods * c.ProbeInterval
	if c.LoneTime > 0 && c.table.Peers() <= params.FewPeers && !c.stillHears() {
		wait = c.LoneTime
	}
	reason := protocol.Expired
	if paused := c.suspicions.NumPaused(); paused > 0 {
		wait = max(wait, c.PauseGrace+2*c.ProbeInterval) // the silence began before the pause
		if paused == c.table.Peers() {
			reason = protocol.Paused
		}
	}
	ignored := c.health.Ignored() >= wait && c.Now() >= c.askedAgain()
	return reason, ignored || c.health.Unanswered() >= blockedFactor*wait || c.Now() >= c.PairDeadline()
}

// stillHears reports whether packets have arrived within LoneTime. So few probes
// fit into that time that their loss alone does not show this node to be alone.
func (c *Tracker) stillHears() bool { return c.FewPackets && c.Now()-c.health.LastHeard() < c.LoneTime }

// askedAgain returns the time by which a probe has ended since the last long pause of either side.
func (c *Tracker) askedAgain() time.Duration {
	return max(c.recent.streamsAt, c.recent.closedAt) + c.ProbeInterval
}

// PairDeadline returns the time at which a node gives up its only other member,
// if no message comes from it. A pair has no relay whose response could show
// that the network works, but this node cannot be wrong about many members. It
// waits as long as an isolation takes, from its first ping on, and for the end
// of a pause that it cannot rule out.
func (c *Tracker) PairDeadline() time.Duration {
	if c.send.AskedAt() == 0 || c.table.Peers() != 1 || c.prolonged.alone || c.LoneTime > 0 || !c.table.SelfLive() {
		return step.NoDeadline
	}
	wait := params.IsolationPeriods * c.ProbeInterval
	if c.suspicions.NumPaused() == c.suspicions.Len() { // no suspicion rules out a pause
		wait = max(wait, c.PauseGrace)
	}
	return max(c.send.AskedAt()+wait+c.ProbeTimeout, c.askedAgain(), c.graceEnd(), c.Now())
}

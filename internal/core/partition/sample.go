package partition

import (
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// This file chooses the members for a sweep, and draws the conclusions about
// those that were not asked.

// sample counts the checks that stand for all members.
type sample struct {
	size, answered, missed int
	random                 bool // otherwise its members all had a local state
}

// start asks all live members, or a sample.
func (c *Sweep) start() {
	if !c.table.IsLarge() {
		for ref := range c.table.Refs() {
			if c.table.Peer(ref) && !c.has(ref) && c.mayCheck() {
				c.startCheck(check{ref: ref})
			}
		}
		return
	}
	if len(c.checks) > maxChecks/2 || c.sample.size > 0 || !c.maySample() {
		return // the checks before are not decided, or there would be too few
	}
	c.sample.random = true
	for c.mayCheck() { // not by the Selector, which may prefer the zone of this node
		if ref := wire.Ref(c.Rand.IntN(c.table.Span())); c.table.Peer(ref) && !c.has(ref) {
			c.startCheck(check{ref: ref, sampled: true})
		}
	}
}

// checkLocalStates asks members that the users do not see as their rows are.
func (c *Sweep) checkLocalStates() {
	if !c.more || len(c.checks) > maxChecks/2 {
		return
	}
	c.more = false
	sampled := c.sample.size == 0 && c.table.IsLarge() && c.table.InMinority() && c.maySample()
	rows := c.table.Span()
	for i, first := 0, c.Rand.IntN(rows); i < rows && !c.more; i++ {
		ref := wire.Ref((first + i) % rows)
		if r := c.table.Row(ref); r.LocalState() != 0 && r.LocalState() != r.State() && !c.has(ref) {
			c.more = !c.mayCheck()
			if !c.more {
				c.startCheck(check{ref: ref, sampled: sampled})
			}
		}
	}
	if c.more {
		c.next = min(c.next, c.Now()+c.ProbeInterval)
	}
}

// weighSample applies the result of a sample to the members that were not
// asked.
func (c *Sweep) weighSample() {
	switch s := c.sample; {
	case 4*s.answered > 3*s.size:
		minority := c.table.InMinority()
		for ref := range c.table.Refs() {
			if r := c.table.Row(ref); minority && r.LocalState() == wire.Suspect && r.State() == wire.Alive && !c.has(ref) {
				c.view.Show(ref, 0, protocol.Refuted)
			}
		}
	case s.answered+s.missed < s.size || s.size == 0:
		return
	case s.random && 4*s.answered < s.size && !c.table.InMinority() && !c.isOverloaded():
		c.requestSweeps()
		c.view.SuspectAll()
		c.more, c.next = true, min(c.next, c.Now()+calmPeriods*c.ProbeInterval)
	}
	c.sample = sample{}
	for i := range c.checks {
		c.checks[i].sampled = false
	}
}

// requestSweeps tells the members that have answered to start a sweep.
func (c *Sweep) requestSweeps() {
	told := 0
	for ref := range c.table.Refs() {
		if c.table.Row(ref).SeenAlive() && !c.has(ref) && told < maxChecks {
			told++
			c.send.NewPing(ref, c.seq, c.router.BlocksPackets(ref) && told <= maxStreams).Payload = sweepRequest
		}
	}
}

// skips reports whether a check counts as missed without being sent. In a large
// cluster, each node would otherwise ask dozens of suspects that their accusers
// and relays ask anyway. A missed check would confirm a local failure.
func (c *Sweep) skips(k *check) bool {
	return c.table.IsLarge() && !k.followUp && c.table.Row(k.ref).State() == wire.Suspect && !c.table.LocallyFailed(k.ref)
}

// mayCheck reports whether there is room for another check. The guarantees of a
// small cluster need all of its checks, and those overload no host.
func (c *Sweep) mayCheck() bool {
	return len(c.checks) < maxChecks && (!c.table.IsLarge() || c.health.Budget() > 0)
}

// isOverloaded reports whether the silence of a checked member says nothing,
// since answers come late. A check is then a single ping, and no member is
// suspected locally.
func (c *Sweep) isOverloaded() bool { return c.table.IsLarge() && c.health.Overloaded() }

// maySample reports whether the budget has enough checks to stand for all
// members.
func (c *Sweep) maySample() bool { return c.health.Budget() >= maxChecks/2 }

package route

import (
	"slices"
	"time"

	"github.com/swim-go/swim/internal/core/params"
	"github.com/swim-go/swim/wire"
)

// correlatedFailure handles the failure of many members at the same time, for example of a
// zone. With one probe in each period, two survivors of 100 would need minutes
// to find the 98 others. And most of their relay requests and gossip would go
// to failed members, so neither would hear of the other's suspicions.
//
// A relay that sends neither an ack nor a nack is silent itself. If all relays
// of a probe are, many members may have failed. Then this node sends extra
// probes to many members in each period, as long as most do not
// respond. Relay requests and gossip go first to the member that this node
// heard last, and last to suspects.
//
// A node that is cut off sees the same; see noRelayResponse in package core.
type correlatedFailure struct {
	until time.Duration
	// refused reports that a port began to refuse connections in this period.
	refused bool
}

const (
	// correlatedPeriods is the number of periods after which a correlated
	// failure is over if there is no other sign of it.
	correlatedPeriods = 2
	// correlatedProbes is the number of members that get an extra probe in each period.
	correlatedProbes = 32
)

// manyMayHaveFailed reports whether many members may have failed.
func (rt *Router) manyMayHaveFailed() bool {
	return rt.Now() < rt.correlated.until || 2*rt.suspicions.Len() > rt.table.Peers()
}

// NoteClosedPort records that a port has begun to refuse connections.
func (rt *Router) NoteClosedPort() { rt.correlated.refused = true }

// Stop forgets all signs of a correlated failure.
func (rt *Router) Stop() { rt.correlated = correlatedFailure{} }

// NoteSilence notes a failed probe with silent relays as a sign of a correlated
// failure.
func (rt *Router) NoteSilence(asked, missed, unsent int) {
	if missed > 0 && (missed == asked || rt.Now() < rt.correlated.until && 2*missed >= asked) {
		lasts := correlatedPeriods * rt.ProbeInterval
		// Failed probes slow this node down. If packets could not be sent, the
		// hosts are gone, and it needs the time. If they may just be lost, a
		// longer time would raise many more false suspicions.
		if unsent > 0 {
			lasts = rt.health.Patience(lasts)
		}
		rt.correlated.until = rt.Now() + lasts
	}
}

// ExtraTargets returns many members to probe during a correlated failure. An
// isolated node also gets some, but fewer: one that responds is enough to end
// the isolation. Once it is alone, its periodic probes have to do.
func (rt *Router) ExtraTargets(alone bool, except wire.Ref) []wire.Ref {
	count, refused := correlatedProbes, rt.correlated.refused
	rt.correlated.refused = false
	switch {
	case alone, rt.FewPackets && !refused:
		return nil
	case refused && rt.health.Silence() > params.RefusedPeriods*rt.ProbeInterval:
		count = params.MaxExtraProbes // it may be the last one, and has to try each port to know
	case rt.health.Isolated():
		count = min(1+rt.table.Peers()/8, correlatedProbes)
	case rt.Now() >= rt.correlated.until:
		return nil
	}
	count = rt.AllowedProbes(count, refused)
	if count == 0 {
		return nil
	}
	return slices.Clone(rt.pickResponsive(count, wire.ForGossip, except))
}

// AllowedProbes returns the part of the extra probes for a correlated failure
// that is sent in this period. refused reports that a port has begun to refuse
// connections, which that of a slow member does not.
func (rt *Router) AllowedProbes(wanted int, refused bool) int {
	switch {
	case rt.health.Mute(): // they would only wait here
		return 0
	case refused:
		return wanted
	}
	return min(wanted, rt.health.Budget())
}

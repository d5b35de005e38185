package core

import (
	"github.com/swim-go/swim/internal/core/params"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// In SWIM, a node applies each newer update. But an update may come from the
// other side of a partition, where all members of this side are accused. So
// these three kinds take effect only if the member does not refute them.

// verifyAccusation starts the check of an update that supersedes the row, and
// reports whether it needs one. The short check of a failure passes it on at
// once, so that the checks of all nodes overlap.
func (m *Machine) verifyAccusation(ref wire.Ref, u *wire.Update, fromList, spread bool) bool {
	wait, probe := m.unverified.CheckTime(ref, u, fromList)
	if probe {
		wait = m.directTimeout(ref) + m.relayTimeout()
	}
	if wait == 0 {
		return false
	}
	if u.State == wire.Suspect && probe && len(m.probes.extra) >= params.MaxExtraProbes {
		return true // other nodes check other members, and the next comparison brings it again
	}
	passes := !probe && u.State == wire.Failed
	kept, isNew := m.unverified.Hold(ref, u, wait, spread && !passes)
	if !isNew {
		return true
	}

	if !m.router.Avoids(ref) {
		m.send.NewPing(ref, m.env.Requests.Next(), m.router.BlocksPackets(ref))
	}
	if probe {
		m.probeNow(ref)
	} else if spread && passes {
		m.gossip.Disseminate(kept)
		if m.table.Row(ref).State() != wire.Suspect {
			m.gossip.Hurry()
		}
	}
	return true
}

// suspectDeparture suspects a member that is said to have left. If it
// does not refute that, the suspicion ends with Left instead of Failed. Other
// members get the update as it was received, and decide themselves.
func (m *Machine) suspectDeparture(ref wire.Ref, u *wire.Update, spread bool) {
	suspected := *u
	suspected.State, suspected.From, suspected.Age = wire.Suspect, "", 0
	before := m.table.Member(ref)
	if wire.Supersedes(&suspected.Member, &before) {
		m.setState(ref, &suspected, protocol.Announced, false)
	} else if !m.table.SelfLive() || m.suspicions.Departed(ref) || !sameState(&suspected.Member, &before) {
		m.env.Stats.ClaimsStale++
		return
	} // otherwise the suspicion came from a member list before this update
	m.suspicions.NoteDeparture(ref)
	if spread {
		told := *u
		told.Member = m.table.Member(ref)
		told.State, told.From = wire.Left, ""
		m.gossip.Disseminate(told)
		m.gossip.Hurry()
	}
}

func isForceLeave(u *wire.Update) bool {
	if u.From == protocol.WriteOff {
		return u.State == wire.Failed || u.State == wire.Left
	}
	return u.State == wire.Failed && u.Cause == wire.Dismissed && u.From != ""
}

// applyForceLeave applies the force-leave of another node, and the failure or
// departure that it is about.
func (m *Machine) applyForceLeave(u *wire.Update, fromList, spread bool) {
	if protocol.CheckUpdate(u) != nil {
		m.env.Stats.ClaimsInvalid++
		return
	}
	plain := *u
	if u.From == protocol.WriteOff {
		plain.From = ""
	} else {
		plain.Cause = wire.Silent
	}
	by := plain.From
	if u.State == wire.Failed {
		// The suspicion does not wait for a probe, since the force-leave is kept with it.
		if _, live := m.table.FindPeer(u.Name); live && (fromList || !m.suspicions.HadTimeToRefute(u)) {
			plain.State, plain.From = wire.Suspect, ""
		}
		fromList = false
	}
	m.applyUpdate(&plain, fromList, spread)
	if ref, ok := m.table.Find(u.Name); ok && ref != wire.Self {
		m.view.ForceLeave(ref, by, &u.Member, spread)
	}
}

package core

import (
	"slices"

	"github.com/swim-go/swim/wire"
)

// picker chooses members to send to. The parts of the Machine leave that to the
// detector, which knows the members that are likely to respond.
type picker interface {
	pick(n int, purpose wire.Purpose, except wire.Ref) []wire.Ref
}

// picks is memory that is used again, so that pick allocates nothing.
type picks struct{ picked, best []wire.Ref }

// pick returns up to n members from the Selector. It drops invalid ones. The
// result is valid until the next call.
func (m *Machine) pick(n int, purpose wire.Purpose, except wire.Ref) []wire.Ref {
	if n <= 0 {
		return nil
	}
	if m.inOutage() {
		return m.pickResponsive(n, purpose, except)
	}
	m.picks.picked = m.cfg.Selector.Pick(m.picks.picked[:0], n, purpose, except, m.rng)
	kept := m.picks.picked[:0]
	for _, ref := range m.picks.picked {
		if !m.table.peer(ref) || ref == except || len(kept) == n {
			m.stats.SelectorFaults++
			continue
		}
		kept = append(kept, ref)
	}
	return kept
}

// spareSample is the number of members that replace silent ones in a pick.
const spareSample = 32

// pickHeard is pick without silent members. Only the rule FewPackets leaves them
// out if there are too few others.
func (m *Machine) pickHeard(n int, purpose wire.Purpose, except wire.Ref) []wire.Ref {
	isSilent := func(ref wire.Ref) bool {
		return m.spares(ref) || m.manyAccused() && m.table.row(ref).state == wire.Suspect
	}
	picked := m.pick(n, purpose, except)
	if !slices.ContainsFunc(picked, isSilent) {
		return picked
	}
	if picked = slices.DeleteFunc(m.pick(n+spareSample, purpose, except), isSilent); len(picked) < n && !m.FewPackets {
		return m.pick(n, purpose, except)
	}
	return picked[:min(n, len(picked))]
}

// prefer puts a member before the other picked ones, unless it is except. If it
// was none of them, the last one is dropped.
func (m *Machine) prefer(picked []wire.Ref, ref, except wire.Ref) {
	if len(picked) == 0 || ref == except || !m.table.peer(ref) || m.spares(ref) {
		return
	}
	i := slices.Index(picked, ref)
	if i < 0 {
		i = len(picked) - 1
	}
	copy(picked[1:], picked[:i])
	picked[0] = ref
}

// pickResponsive is pick during an outage. The member that this node heard last
// comes first, and those that are probably dead come last.
func (m *Machine) pickResponsive(n int, purpose wire.Purpose, except wire.Ref) []wire.Ref {
	sampled := max(sampleEach, 2*n)
	m.pickAmong(sampled, n, purpose, except)
	if sampled < m.table.peers() && (len(m.picks.best) < n || m.rank(m.picks.best[n-1]) > 0) {
		m.pickAmong(m.table.peers(), n, purpose, except)
	}
	return m.picks.best
}

// sampleEach is the number of members among which the responsive ones are first
// looked for. There may be thousands, and each suspect needs a relay.
const sampleEach = 256

// pickAmong picks the best n of some members.
func (m *Machine) pickAmong(sampled, n int, purpose wire.Purpose, except wire.Ref) {
	heard := m.health.LastSender()
	m.picks.picked = m.cfg.Selector.Pick(append(m.picks.picked[:0], heard), min(sampled, m.table.peers()), purpose, except, m.rng)
	best := m.picks.best[:0]
	for rank := range ranks {
		for i, ref := range m.picks.picked {
			if len(best) == n {
				break
			}
			if m.table.peer(ref) && ref != except && (i == 0 || ref != heard) && m.rank(ref) == rank {
				best = append(best, ref)
			}
		}
	}
	m.picks.best = best
}

// ranks is the number of values of rank.
const ranks = 3

func (m *Machine) rank(ref wire.Ref) int {
	switch r := m.table.row(ref); {
	case r.refuses:
		return 2
	case r.state == wire.Suspect, m.spares(ref):
		return 1
	}
	return 0
}

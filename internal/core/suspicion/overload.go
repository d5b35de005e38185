package suspicion

import (
	"time"

	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/wire"
)

// joinStorm is a time in which many members join. That overloads the hosts that they
// share, also if this node runs on time.
type joinStorm struct {
	joins step.Load
	until time.Duration
}

// More than stormJoins in stormPeriods are a join storm, which lasts as long
// again.
const stormJoins, stormPeriods = 128, 10

// NoteJoin counts a new member.
func (q *Set) NoteJoin() {
	if window := stormPeriods * q.ProbeInterval; !q.joinStorm.joins.Add(q.Now(), window, stormJoins) {
		q.joinStorm.until = q.Now() + window
	}
}

// hold puts off the final probe of a suspect until the end of a congestion.
func (q *Set) hold(s *timer) {
	s.final, s.asked, s.inMass = finalProbes{}, true, q.inMass(s)
	q.schedule(s, q.heldUntil(s)+q.ProbeTimeout+q.Jitter(q.refutationTime()))
}

// ManyAccused reports whether many members are suspect together, or were until
// they were declared failed. The bytes of each node then grow with their
// number, so it saves those that a single failure can afford: quick rounds,
// gossip to suspects, and final probes by several accusers.
func (q *Set) ManyAccused() bool { return q.Now() < q.manyUntil }

// manySilent reports whether there are manySuspects that are not just paused.
// Paused ones will read their gossip, and must not miss it.
func (q *Set) manySilent() bool {
	count := 0
	for i := 0; i < len(q.heap) && count < manySuspects; i++ {
		if q.heap[i].cause != wire.Paused {
			count++
		}
	}
	return count == manySuspects
}

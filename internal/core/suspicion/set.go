package suspicion

import (
	"time"

	"github.com/swim-go/swim/internal/core/health"
	"github.com/swim-go/swim/internal/core/member"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/wire"
)

// Set holds the active suspicions by member, and by deadline in a binary
// heap: after a partition, half of a large cluster can be suspect at once.
// Equal deadlines are ordered by Ref, so that a run does not depend on the
// history of the heap.
type Set struct {
	*step.Env
	table  *member.Table
	health *health.Local

	heap  []*timer
	byRef map[wire.Ref]*timer
	spare []*timer
	// refutedLate is the last time that a suspect refuted after the minimum
	// timeout.
	refutedLate time.Duration
	manyUntil   time.Duration // see ManyAccused
	joinStorm   joinStorm
}

// NewSet returns a Set without suspects.
func NewSet(e *step.Env, t *member.Table, h *health.Local) Set {
	return Set{Env: e, table: t, health: h}
}

func (q *Set) of(ref wire.Ref) *timer { return q.byRef[ref] }

// Deadline returns the time at which Due next has work, or step.NoDeadline.
func (q *Set) Deadline() time.Duration {
	if len(q.heap) == 0 {
		return step.NoDeadline
	}
	return q.heap[0].due
}

// add returns an empty suspicion of a member, in place of any that it has. The
// caller sets the times and then calls fix.
func (q *Set) add(ref wire.Ref) *timer {
	s := q.byRef[ref]
	if s == nil {
		if n := len(q.spare); n > 0 {
			s, q.spare = q.spare[n-1], q.spare[:n-1]
		} else {
			s = new(timer)
		}
		if q.byRef == nil {
			q.byRef = make(map[wire.Ref]*timer)
		}
		s.heapIndex, q.byRef[ref] = len(q.heap), s
		q.heap = append(q.heap, s)
	}
	*s = timer{ref: ref, accusers: s.accusers[:0], heapIndex: s.heapIndex}
	return s
}

func (q *Set) remove(ref wire.Ref) {
	s := q.byRef[ref]
	if s == nil {
		return
	}
	delete(q.byRef, ref)
	last := len(q.heap) - 1
	i := s.heapIndex
	q.swap(i, last)
	q.heap[last] = nil
	q.heap = q.heap[:last]
	if i < last {
		q.fix(q.heap[i])
	}
	clear(s.accusers)
	q.spare = append(q.spare, s)
}

// Clear stops all timers, because this node has left.
func (q *Set) Clear() {
	for len(q.heap) > 0 {
		q.remove(q.heap[len(q.heap)-1].ref)
	}
}

// fix restores the order of the heap after s.due has changed.
func (q *Set) fix(s *timer) {
	for s.heapIndex > 0 && q.less(s.heapIndex, (s.heapIndex-1)/2) {
		q.swap(s.heapIndex, (s.heapIndex-1)/2)
	}
	for {
		least := s.heapIndex
		for child := 2*s.heapIndex + 1; child <= 2*s.heapIndex+2 && child < len(q.heap); child++ {
			if q.less(child, least) {
				least = child
			}
		}
		if least == s.heapIndex {
			return
		}
		q.swap(s.heapIndex, least)
	}
}

func (q *Set) less(i, j int) bool {
	a, b := q.heap[i], q.heap[j]
	if a.due != b.due {
		return a.due < b.due
	}
	return a.ref < b.ref
}

func (q *Set) swap(i, j int) {
	q.heap[i], q.heap[j] = q.heap[j], q.heap[i]
	q.heap[i].heapIndex, q.heap[j].heapIndex = i, j
}

// Len returns the number of suspects.
func (q *Set) Len() int { return len(q.heap) }

// NoteDeparture makes a suspicion end with Left, and without a second accuser.
func (q *Set) NoteDeparture(ref wire.Ref) {
	if s := q.of(ref); s != nil {
		s.departed, s.needed = true, 0
		q.schedule(s, q.endOf(s))
	}
}

// SkipsProbe reports whether a member gets no further probe, because its
// failure would add nothing to the suspicion.
func (q *Set) SkipsProbe(ref wire.Ref) bool {
	if !q.FewPackets {
		return false
	}
	s := q.of(ref)
	return s != nil && !s.wants(q.Cfg.Name)
}

// Departed reports whether a member is suspect because it is said to have left.
func (q *Set) Departed(ref wire.Ref) bool {
	s := q.of(ref)
	return s != nil && s.departed
}

// Accusation returns the accusers of a suspect, read-only, and what they have
// found. Both are zero if the member has no timer.
func (q *Set) Accusation(ref wire.Ref) (accusers []string, cause wire.Cause) {
	s := q.of(ref)
	if s == nil {
		return nil, 0
	}
	return s.accusers, s.cause
}

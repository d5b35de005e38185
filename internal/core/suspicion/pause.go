package suspicion

import (
	"slices"

	"github.com/swim-go/swim/wire"
)

// A pause is not a death. The kernel of a stopped process still accepts its
// streams, while that of an ended one refuses them, and a vanished host is
// silent. So an accuser whose ping over a stream was accepted, and neither
// answered nor closed, gives the suspect PauseGrace to refute. It gossips that
// as the Cause of the suspicion, since the first failure declaration of any
// node counts.
//
// A proxy may accept for a process that has ended. Most then close the stream,
// some only after retries: that ends the grace. If one holds it, the watchers
// of the process still see its end, and their Cause wins.

// SeeksCause reports whether a stream may still show that a suspect is paused.
func (q *Set) SeeksCause(ref wire.Ref) bool {
	return q.Cfg.Streams && q.PauseGrace > 0 && q.of(ref).cause < wire.Paused
}

// asksHost reports whether this node, as an accuser, has yet to try a stream
// before that of its final probe. One lost packet must not make a paused
// process look vanished, and the others have to hear of the cause in time. Most
// suspicions are refuted before, and cost no stream.
func (q *Set) asksHost(s *timer) bool {
	return !s.asked && s.final.count == 0 && s.grace == 0 && q.SeeksCause(s.ref)
}

// raiseCause gives a suspicion a greater cause, and reports whether that is
// news for other members.
func (q *Set) raiseCause(s *timer, cause wire.Cause) bool {
	if cause <= s.cause {
		return false
	}
	s.cause = cause
	if cause == wire.Silent {
		return false
	}
	if cause == wire.Paused && s.began+q.PauseGrace > s.deadline {
		s.final = finalProbes{} // the new end needs a final probe of its own
	}
	q.schedule(s, q.endOf(s))
	return true
}

// NumPaused returns the number of suspects that seem to be paused.
func (q *Set) NumPaused() (count int) {
	for _, s := range q.heap {
		if s.cause == wire.Paused {
			count++
		}
	}
	return count
}

// NoteStream records whether the stream to a suspect is open, and reports whether
// a paused suspect has closed it.
func (q *Set) NoteStream(seq uint32, accepted bool) (ref wire.Ref, closed bool) {
	i := slices.IndexFunc(q.heap, func(s *timer) bool { return s.streamSeq == seq })
	if i < 0 || seq == 0 {
		return wire.Self, false
	}
	s := q.heap[i]
	closed, s.accepted = s.accepted && !accepted && s.cause == wire.Paused, accepted
	return s.ref, closed
}

// AdoptStream makes a suspicion wait for the open stream of a failed probe.
func (q *Set) AdoptStream(ref wire.Ref, seq uint32) {
	if s := q.of(ref); s != nil && s.streamSeq == 0 {
		s.streamSeq, s.accepted = seq, true
		q.schedule(s, s.deadline) // see asksHost
	}
}

// askHost reports whether there is time for a ping over a stream before the next
// step. There is only one such chance.
func (q *Set) askHost(s *timer) bool {
	s.asked = true
	q.schedule(s, s.deadline)
	return s.due > q.Now()
}

// NextStream returns the number for a ping to a suspect over a stream.
func (q *Set) NextStream(ref wire.Ref) uint32 {
	s := q.of(ref)
	s.streamSeq, s.accepted = q.Requests.Next(), false
	return s.streamSeq
}

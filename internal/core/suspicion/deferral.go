package suspicion

import (
	"time"

	"github.com/swim-go/swim/internal/core/params"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// deferral is a reason not to declare a suspect failed yet. After each, the
// suspect gets a final probe: it is told again, and a relay pings it.
type deferral uint8

const (
	noDeferral deferral = iota
	// congested: two members have responded a period late, or this process was
	// paused, and many members are suspect. The final probe waits for
	// heldUntil, and a random part of refutationTime.
	congested
	// paused: the host of the suspect has accepted a stream, and no accuser had
	// found that before. The suspicion then lasts PauseGrace.
	paused
	// hostNotAsked: this node has yet to open such a stream. It delays nothing.
	hostNotAsked
	// noFinalProbe: the suspect has had no final probe. That is due
	// ProbeTimeout before the end, so it delays the failure only if it is late.
	noFinalProbe
	// noRelayResponse: relays have responded to too few final probes; see
	// finalprobe.go. That ends when members respond, or when this node gives up
	// all of them; see partition/deferral.go.
	noRelayResponse
)

// deferralOf returns the first reason against a failure declaration, when the
// next step of a suspicion is due.
func (q *Set) deferralOf(s *timer) deferral {
	switch {
	case q.Now() < q.heldUntil(s):
		return congested
	case s.accepted && s.cause < wire.Paused && q.PauseGrace > 0:
		return paused
	case q.asksHost(s):
		return hostNotAsked
	case s.final.count == 0:
		return noFinalProbe
	case !q.relaysResponded(s):
		return noRelayResponse
	}
	return noDeferral
}

// loneResponses is the number of responses from relays that replace a second
// accuser. There may never be one: other members need not know or admit the
// suspect.
const loneResponses = 3

// relaysResponded reports whether the silence of a suspect counts. One accuser
// is weak evidence: a node that loses most of its packets gets neither acks nor
// refutations. A suspect that admits that it is not reached needs no relay's
// response.
func (q *Set) relaysResponded(s *timer) bool {
	if s.needed == 0 || s.named() >= 2 {
		return s.admitted || s.final.responses > 0
	}
	return s.admitted || s.final.responses >= loneResponses
}

const (
	// manySuspects is the number of suspects from which on ManyAccused is true,
	// and a congestion holds them.
	manySuspects = 4
	// It holds a suspicion at most until that is heldPeriods and heldDelays
	// times its delay old, which is 0 to 2 periods. Failures have to be found
	// in a cluster that is always overloaded, too.
	heldPeriods = 10
	heldDelays  = 25
	// From massSuspects on, an overload holds them until none has refuted late
	// for heldPeriods, and at most massPeriods. Failed members do not refute.
	massSuspects = 16
	massPeriods  = 60
)

// heldUntil returns the time until which a congestion holds a suspicion. The
// port of a member that is only slow does not refuse connections.
func (q *Set) heldUntil(s *timer) time.Duration {
	if q.Len() < manySuspects && !q.inMass(s) || q.table.Row(s.ref).Refuses() {
		return 0
	}
	until, delay := q.health.Congestion()
	until = min(until, s.began+heldPeriods*q.ProbeInterval+heldDelays*delay)
	if !q.inMass(s) {
		return until
	}
	return max(until, min(max(s.began, q.refutedLate)+heldPeriods*q.ProbeInterval, s.began+massPeriods*q.ProbeInterval))
}

// inMass reports whether a suspect is or was in a join storm, or one of many in
// an overload.
func (q *Set) inMass(s *timer) bool {
	return s.inMass || q.Now() < q.joinStorm.until || q.Len() >= massSuspects && q.health.Overloaded()
}

// retryTimeout returns the time from a final probe to the next one, unless a
// relay responds. It grows, so that a node that is cut off sends few probes.
func (q *Set) retryTimeout(s *timer) time.Duration {
	return 2 * q.ProbeTimeout << min(s.final.missed/3, params.MaxDoublings)
}

// Downgrades reports whether the failure declaration of another node about a
// live member only counts as a suspicion here, and confirms none. After a
// partition, each half lists the other one as failed. And the accuser of a
// paused member may not have reached its host.
func (q *Set) Downgrades(ref wire.Ref, u *wire.Update, fromList bool) bool {
	if u.State != wire.Failed || !q.table.Peer(ref) {
		return false
	}
	s := q.of(ref)
	paused := s != nil && s.cause == wire.Paused && u.Cause < wire.Paused && q.Now() < s.began+q.PauseGrace
	return fromList || paused
}

// HadTimeToRefute reports whether the member of an update has been suspect here
// for the minimum timeout. Until then a force-leave is as unreliable as a
// failure in a member list: it may be as old. Afterwards it has to count, since
// relays that list the member as failed respond with it, and confirm no
// suspicion.
func (q *Set) HadTimeToRefute(u *wire.Update) bool {
	ref, ok := q.table.FindPeer(u.Name)
	if !ok || !q.table.Is(ref, u.Name, u.Epoch) || q.table.Row(ref).Incarnation() != u.Incarnation {
		return false
	}
	s := q.of(ref)
	return s != nil && q.Now()-s.began >= s.least
}

// checkShare is ProbeTimeout divided by the shortest check of an accusation, and
// checkTrips its time in round trips.
const checkShare, checkTrips = 25, 4

// uncheckedSuspects is the number of suspects up to which gossip adds another
// without a check.
const uncheckedSuspects = 32

// CheckTime returns the time for which an accusation waits for the answer to a
// ping: it may come from the other side of a cut, where each member of this
// side is accused. One from a member list, and a failure without a suspicion
// before it, most likely do, and wait for a whole probe. The proof of a watch
// does not wait: it has the cause Ended, and no age.
func (h *Unverified) CheckTime(ref wire.Ref, u *wire.Update, fromList bool) (wait time.Duration, probe bool) {
	r, s, checked := h.table.Row(ref), h.suspicions.of(ref), false
	switch u.State {
	case wire.Suspect:
		checked = r.SeenAlive() && !h.WholeLists && (fromList || h.suspicions.Len() >= uncheckedSuspects)
		probe = fromList
	case wire.Failed:
		checked = protocol.Live(r.State()) && (u.Cause != wire.Ended || u.Age != 0)
		probe = u.Cause != 0 && (s == nil || h.Now()-s.began < h.ProbeTimeout)
	}
	switch {
	case !checked || u.Epoch != r.Identity().Epoch || !h.table.SelfLive():
		return 0, false
	case probe:
		return 0, true // the caller knows the time of a probe
	}
	trip, _ := r.RoundTrip()
	if trip == 0 {
		trip = h.roundTrip
	}
	return min(max(checkTrips*trip, h.ProbeTimeout/checkShare), h.ProbeTimeout), false
}

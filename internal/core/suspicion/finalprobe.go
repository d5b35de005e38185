package suspicion

import (
	"time"

	"github.com/swim-go/swim/internal/core/params"
	"github.com/swim-go/swim/internal/core/request"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// finalProbes are the pings to a suspect before it is declared failed. Its
// silence counts only if a relay responds: each final probe leaves together
// with a request to a relay, and the response to that shows that this node
// sends, hears and runs. So one rule covers a node that is cut off, deaf,
// blocked, paused or lossy.
//
// The request is to ping the suspect. The response is the nack, which also
// shows that the relay got no response either. It counts however late it comes,
// because a relay may be far away or have longer timeouts. Where there can be
// no such request, the relay gets a ping, and the response is the ack.
type finalProbes struct {
	count     int
	at        time.Duration // of the latest one
	from      uint32        // the request number of the first probe or last response
	responses int
	missed    int // the number of probes since the last response
}

// maxMissed is the number of final probes without a relay's response after
// which a stream from a member counts as a response.
const maxMissed = 6

// ReceiveNack reports whether a nack responds to a final probe, and counts it.
func (q *Set) ReceiveNack(msg *wire.Message) bool {
	ref, _ := q.table.Find(msg.Target)
	return q.countResponse(q.of(ref), msg.Seq)
}

// ReceiveAck is the same for the ack of a relay that got a ping. An ack of the
// suspect, which a relay passes on, does not count.
func (q *Set) ReceiveAck(r request.Request, msg *wire.Message) bool {
	if protocol.AckTarget(msg) != msg.Sender.Name || msg.Sender.Name == r.Member {
		return false
	}
	ref, _ := q.table.Find(r.Member)
	return q.countResponse(q.of(ref), msg.Seq)
}

// countResponse counts one response for each request number since the first
// final probe.
func (q *Set) countResponse(s *timer, seq uint32) bool {
	if s == nil || s.final.count == 0 || !q.Requests.UsedSince(s.final.from, seq) || seq == s.final.from && s.final.responses > 0 {
		return false
	}
	s.final.from, s.final.responses, s.final.missed = seq, s.final.responses+1, 0
	q.schedule(s, q.endOf(s))
	return true
}

// StartFinalProbe records a final probe. It returns its request number, whether
// it is the first, and the number of final probes since a relay last responded.
// streamedAt is the time of the last stream from a member, and contact the
// member that answered last.
func (q *Set) StartFinalProbe(ref wire.Ref, streamedAt time.Duration, contact wire.Ref) (seq uint32, first bool, missed int) {
	s := q.of(ref)
	f := &s.final
	// A firewall may pass only the streams that others open. They have to do then.
	if f.missed >= maxMissed && streamedAt > f.at && contact != ref && !q.health.Lagging() {
		f.responses++
	}
	seq, first, missed = q.Requests.Next(), f.count == 0, f.missed
	if first {
		f.from = seq
	}
	f.count++
	f.missed++
	f.at = q.Now()
	q.schedule(s, q.endOf(s))
	return seq, first, missed
}

// RepeatFinalProbes gives the suspects another final probe, after a pause of
// this process.
func (q *Set) RepeatFinalProbes() {
	for _, s := range q.heap {
		if q.Now() < s.began+q.OutageGrace+params.AlonePeriods*q.ProbeInterval { // the pauses may never end
			s.final = finalProbes{}
		}
	}
}

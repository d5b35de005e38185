package core

import (
	"cmp"
	"slices"
	"time"

	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// agreement lists the members that responded with the local digest, one after
// another. It starts again when the local digest changes.
type agreement struct {
	view    uint32
	with    []wire.Ref
	differs string // the last member that responded with another digest, or ""
}

// agreeWanted is the number of members that have to agree, if there are so
// many. One is not enough: it may lack the same member, because this node has
// its list from there.
const agreeWanted = 3

// noteAgreement records the digest in an ack, which may have come through a
// relay.
func (a *antiEntropy) noteAgreement(with wire.Ref, digest uint32) {
	ag, own := &a.agreement, a.detector.digest()
	if digest <= protocol.NoView {
		return
	}
	if digest != own || ag.view != own {
		ag.view, ag.with, ag.differs = own, ag.with[:0], ""
	}
	switch {
	case digest != own:
		ag.differs = a.table.name(with)
	case len(ag.with) < agreeWanted && !slices.Contains(ag.with, with):
		ag.with = append(ag.with, with)
	}
}

// agreed returns the agreement with the current digest.
func (a *antiEntropy) agreed() (have, want int, differs string) {
	if a.agreement.view == a.detector.digest() {
		have, differs = len(a.agreement.with), a.agreement.differs
	}
	return have, min(agreeWanted, a.table.peers()), differs
}

// agrees reports whether a member has responded with the current digest.
func (a *antiEntropy) agrees(ref wire.Ref) bool {
	return a.agreement.view == a.detector.digest() && slices.Contains(a.agreement.with, ref)
}

// poll is a series of pings that ask for agreement, because a user waits for it.
// Probes would take a period for each member. These pings raise no suspicion, and
// carry no news: a member has to agree by what has reached it anyway.
type poll struct {
	asked                   []wire.Ref
	began, pickedAt, nextAt time.Duration
	rounds                  [8]round // the latest ones, in any order
	count                   int
}

// round is the number of some pings, and their digest.
type round struct{ seq, view uint32 }

// pollShare is the part of ProbeTimeout that is the least time between two rounds.
const pollShare = 100

// PollAgreement pings members that have yet to agree, unless the last call has
// just done so. The pause grows with the wait, up to a period.
func (m *Machine) PollAgreement(now time.Duration) {
	m.begin(now)
	if m.poll == nil {
		m.poll = &poll{began: m.now}
	}
	p := m.poll
	if m.now < p.nextAt {
		return
	}
	if m.now > p.nextAt+m.ProbeInterval { // the user has stopped waiting in between
		p.began = m.now
	}
	p.nextAt = m.now + min(max((m.now-p.began)/3, m.ProbeTimeout/pollShare), m.ProbeInterval)
	// Each new member may cost a connection, but the last ones may be gone.
	if len(p.asked) < min(agreeWanted, m.table.peers()) || m.now-p.pickedAt >= m.ProbeTimeout {
		p.asked, p.pickedAt = append(p.asked[:0], m.pick(agreeWanted, wire.ForSync, wire.Self)...), m.now
	}
	r := round{m.nextSeq(), m.digest()}
	p.rounds[p.count%len(p.rounds)] = r
	p.count++
	for _, ref := range p.asked {
		if m.table.peer(ref) && !m.antiEntropy.agrees(ref) {
			m.newPing(ref, r.seq, m.blocksPackets(ref))
		}
	}
}

// ackPoll reports whether an ack is the response to a poll, and counts it.
func (m *Machine) ackPoll(msg *wire.Message) bool {
	if m.poll == nil || msg.Seq == 0 {
		return false
	}
	i := slices.IndexFunc(m.poll.rounds[:], func(r round) bool { return r.seq == msg.Seq })
	if i >= 0 && m.in.from != wire.Self {
		m.antiEntropy.noteAgreement(m.in.from, cmp.Or(*protocol.ViewDigest(msg), m.poll.rounds[i].view))
	}
	return i >= 0
}

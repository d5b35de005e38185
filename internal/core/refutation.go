package core

import (
	"cmp"
	"strings"
	"time"

	"github.com/swim-go/swim/internal/health"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// refutation answers the question: may this node say that it lives? It owns the
// local member's identity and incarnation. Usually it refutes an accusation at
// once. It waits if this node is declared failed again and again
// (probation.go), is not reached at the address that it announces (reach.go),
// or has been replaced by another process (conflict.go).
type refutation struct {
	*env
	table    *table
	out      *outbox
	gossip   *gossip
	health   *health.Local
	detector picker

	told      told
	verdict   verdict
	conflict  conflict
	successor successor
	namesake  namesake
	probation probation
	reach     reach
	move      move
	epochSeq  uint32 // the first request number of this epoch
	withheld  bool   // a change of the local member is not gossiped yet
}

// told is what the message in hand has said about this node.
type told struct {
	anything bool
	wrong    bool // the response corrects it
	accused  bool // this node is suspect or has failed
}

// begin starts another input.
func (r *refutation) begin() { r.told = told{} }

func (r *refutation) tick() {
	r.reclaimName()
	r.endProbation()
	r.advanceCheck()
	r.remindNamesake()
}

func (r *refutation) deadline() time.Duration {
	return min(r.probation.deadline(), r.reach.deadline(), r.successor.deadline())
}

// claim returns the update with which this node describes itself.
func (r *refutation) claim() wire.Update {
	u := r.table.claim(wire.Self, r.now)
	if r.isOut() {
		u.State, u.Incarnation, u.Age = wire.Failed, r.probation.incarnation, age(r.now-r.probation.declaredAt)
	}
	return u
}

// identity returns the latest identity of the local member. During a probation,
// the table still has the one that was announced.
func (r *refutation) identity() Identity {
	identity := *cmp.Or(r.probation.identity, r.table.self().identity)
	identity.Epoch = r.table.epoch()
	return identity
}

// applyClaim applies an update about the local member. Only the member
// itself increases its incarnation, and only to respond (SWIM 4.2).
func (r *refutation) applyClaim(u *wire.Update) {
	r.told.anything = true
	self := r.table.member(wire.Self)
	r.noteVerdict(u)
	r.conflict.listed = r.conflict.listed || u.Epoch == self.Epoch
	if self.State == wire.Left || !wire.Supersedes(&u.Member, &self) {
		r.stats.ClaimsStale++
		// The sender has missed the refutation, and gossip may no
		// longer carry it.
		if u.State != wire.Alive && wire.Supersedes(&self, &u.Member) {
			r.told.wrong = true
		}
		return
	}
	r.told.accused = u.State == wire.Suspect || u.State == wire.Failed
	switch {
	case u.Epoch > self.Epoch:
		r.applyLaterEpoch(u)
	case u.State == wire.Alive && u.Addr != self.Addr:
		// Another process has the local name and epoch. Refuting its updates
		// would increase both incarnations without end.
		r.reportConflict(strings.Clone(u.Addr), u.Epoch)
	case u.Incarnation > self.Incarnation && r.cfg.Rollbacks: // only this process raises it
		r.leaveFuture(self.Epoch)
	case r.reach.unreached:
		r.withholdRefutation(u)
	case r.told.accused && r.reach.check.awaitsStream():
		// A refutation now would let a member with a wrong address fail twice.
		// Each response repeats the accusation.
	case r.delaysRefutation(u):
	default:
		r.refuteAbove(u.Incarnation, self)
	}
}

// verdict is the last one about this node that its user was told of.
type verdict struct {
	epoch       uint64
	incarnation uint32
	at          time.Duration
}

// toldPeriods is the time in which a refutation reaches all members that it can.
const toldPeriods = 30

// noteVerdict reports that others declared this node failed, once for each
// incarnation. The verdict is news also if it comes after a refutation: often
// the node hears of the suspicion first, and refutes that. And it is news again
// if a member has believed it until long after that, and says so; see untold.
func (r *refutation) noteVerdict(u *wire.Update) {
	last, self := &r.verdict, r.table.self()
	if u.State != wire.Failed || self.state == wire.Left || u.Epoch != r.table.epoch() || r.in.replaced {
		return
	}
	if u.Epoch != last.epoch || u.Incarnation > last.incarnation {
		*last = verdict{u.Epoch, u.Incarnation, r.now}
	} else if u.From == r.in.sender && u.Incarnation < self.incarnation && r.now-last.at >= toldPeriods*r.ProbeInterval {
		last.at = r.now
	} else {
		return
	}
	r.out.event(Event{Kind: DeclaredFailed, By: r.table.keepName(u.From)})
}

// refuteAbove refutes an update with the local epoch and the given incarnation.
func (r *refutation) refuteAbove(incarnation uint32, before wire.Member) {
	if incarnation = max(incarnation, before.Incarnation); incarnation >= maxIncarnation {
		r.startEpoch(before.Epoch + 1)
	} else {
		r.table.setSelf(r.table.self().identity, incarnation+1)
	}
	r.refute(before)
}

// refute announces the new incarnation of the local member. A suspicion is a
// sign that this node is slow (Lifeguard IV-A).
func (r *refutation) refute(before wire.Member) {
	r.endWait()
	r.told.wrong = true
	r.stats.Refutations++
	r.health.NoteSlow()
	r.out.event(Event{Kind: LocalChanged, Before: before, After: r.table.member(wire.Self), Reason: protocol.Refuted})
	u := r.claim()
	u.From = r.reach.witness
	r.gossip.disseminate(u)
}

// startEpoch starts another epoch without a restart, because an update about
// this process cannot be refuted in the current one.
func (r *refutation) startEpoch(epoch uint64) {
	identity := *r.table.self().identity
	identity.Epoch, r.epochSeq = epoch, r.nextSeq()
	r.table.setSelf(r.table.keepIdentity(identity), 0)
}

// renew announces another epoch.
func (r *refutation) renew() {
	if r.cfg.Rollbacks {
		r.leaveFuture(r.table.epoch())
	} else {
		r.announceEpoch(r.table.epoch() + 1)
	}
}

// announceEpoch starts and announces an epoch, unless this node has left.
func (r *refutation) announceEpoch(epoch uint64) {
	if before := r.table.member(wire.Self); before.State != wire.Left {
		r.startEpoch(epoch)
		r.refute(before)
	}
}

package refute

import (
	"cmp"
	"time"

	"github.com/swim-go/swim/internal/core/params"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// A member may announce an address at which no other member reaches it, such as
// that of a container, or 10.0.2.15 in a virtual machine. Its own requests are
// answered all the same, because responses go to the source of a packet. So it
// would hear of each suspicion, refute it, and be suspected again without end.
//
// The member itself can tell: pings and gossip arrive at the announced address,
// responses do not. If it is unsure, it requests an address check: another
// member sends one ping to the announced address, and responds with a nack if
// there is no ack. If there are nacks and no ping, the address is unreached.
// From then on, the member refutes nothing. The others declare it failed once,
// and need no record of it. It continues to request checks, and the first
// message at the announced address ends this state.
//
// An address check is a PingReq in which the sender is the target. It contains
// the update with the announced address, so it works before a join, and for a
// member that the others have forgotten.
//
// If no packets arrive at all, the check is repeated over a stream, and so is its
// ping. A stream gets its response at once, so there the nack only says that the
// ping is on its way, and the member itself waits for it.

// reach is what this node knows about its announced address.
type reach struct {
	proven    bool          // a message has arrived there
	provenAt  time.Duration // the last time
	provenBy  string        // the member that sent it
	checkedAt time.Duration // of the last checkUnpinged
	unreached bool          // a check got only nacks, and nothing arrived there
	check     addressCheck
	// A packet has arrived lately, so until packetsUntil checks need no streams.
	packetsUntil time.Duration
}

// addressCheck is a series of requests for a ping to the announced address.
type addressCheck struct {
	seq      uint32 // of all its requests, 0 if there is no check
	to       string // "" requests each ping from a random member
	trial    string // the address to check in place of the announced one; see move.go
	accused  bool   // this node was accused during the trial; see checkAsSuspect
	sure     bool   // to is known to lead to a member
	most     int    // the maximum number of requests
	sent     int
	last     string // the address that got the last request
	streamed bool   // that request went over a stream
	nacks    int
	by       string // the sender of the last nack
	nackFrom string // its address
	source   string // the address that it sends responses to
	nextAt   time.Duration
}

const (
	// checkTries is the number of requests in an address check, so that a few
	// lost packets do not make an address unreached.
	checkTries = 3
	// suspectTries is that number if this node is suspected. Then it is worth
	// more packets to find a member that reaches it.
	suspectTries = 8
	// provenPeriods is the number of protocol periods for which a message at
	// the announced address proves that it is reached. Each member gets about
	// one ping in each period.
	provenPeriods = 1
	// unpingedPeriods is the number of periods without such a message that is unusual
	// in a pair. Up to four times as many pass among more members.
	unpingedPeriods = 3
	// packetPeriods is the number of periods after a packet in which checks
	// need no streams.
	packetPeriods = 2
	// streamTimeouts times ProbeTimeout is the time that a check waits for a
	// stream. It leaves time for the first retransmission of TCP.
	streamTimeouts = 3
	// unprovenPeriods is the number of periods without a message at the announced
	// address before a check uses a stream. That asks a single member, and others
	// may reach this node.
	unprovenPeriods = 30
)

func (r *reach) deadline() time.Duration {
	if r.check.seq == 0 && !r.unreached {
		return step.NoDeadline
	}
	return r.check.nextAt
}

// awaitsStream reports whether a ping over a stream is on its way.
func (c *addressCheck) awaitsStream() bool { return c.streamed && c.nacks > 0 }

// isProven reports whether a message has arrived at the announced address
// lately.
func (r *Refuter) isProven() bool {
	return r.reach.proven && r.Now()-r.reach.provenAt <= provenPeriods*r.ProbeInterval
}

// RequestOnePing requests a ping that belongs to no check.
func (r *Refuter) RequestOnePing(to string) {
	if !r.isProven() && r.reach.check.trial == "" {
		r.requestPing(r.out.NewPacket(to, protocol.PingReq), r.Requests.Next())
	}
}

// CheckAddress starts a check if one is needed, and reports whether one is
// pending.
func (r *Refuter) CheckAddress(to string) bool {
	if r.isProven() || r.table.Self().State() == wire.Left {
		return false
	}
	// A check through a member that announces a wrong address too gets no response.
	if c := &r.reach.check; c.seq == 0 || !c.sure && c.nacks == 0 && c.trial == "" {
		r.startCheck(to, checkTries)
		c.sure = true
	}
	return true
}

// CheckAfter checks the announced address through the sender of a message, if
// that says that this node is suspect or has failed, or is the first one to join
// it.
func (r *Refuter) CheckAfter(from step.Path, msg *wire.Message) {
	if protocol.IsAddressCheck(msg) {
		r.checkInReturn(from, msg)
		return
	}
	joined := r.In.Newcomer && msg.Kind == protocol.Sync && !r.reach.proven
	if !r.told.accused && !joined || r.reach.check.seq != 0 || r.reach.unreached || r.isProven() {
		return
	}
	to := from.Addr
	if ref, ok := r.table.Find(msg.Sender.Name); ok && from.Stream { // no packet reaches the other end of a stream
		to = r.table.Addr(ref)
	}
	r.startCheck(to, checkTries)
}

// checkInReturn checks an address that was never reached through a member that checks
// its own. That one may announce a wrong address, but its packet shows a way to it.
func (r *Refuter) checkInReturn(from step.Path, msg *wire.Message) {
	if ref, ok := r.table.FindPeer(msg.Sender.Name); ok && !from.Stream && from.Addr != r.table.Addr(ref) && !r.reach.proven && !r.reach.unreached {
		r.CheckAddress(from.Addr)
	}
}

// checkUnpinged checks the address if members respond, but do not ping. An
// accusation may not come: a member without a relay makes none, and a response to an
// unknown source may have no space for it.
func (r *Refuter) checkUnpinged(to string) {
	quiet, periods := r.Now()-max(r.reach.provenAt, r.reach.checkedAt, r.Born()), unpingedPeriods*time.Duration(min(max(r.table.Peers(), 1), 4))
	if !r.reach.unreached && !r.WholeLists && quiet > periods*r.ProbeInterval {
		r.reach.checkedAt = r.Now()
		r.CheckAddress(to)
	}
}

// checkAsSuspect asks several members whether any of them reaches the announced
// address. It waits for the end of a trial: a ping does not tell at which
// address it has arrived, so that of the trial would prove the announced one.
func (r *Refuter) checkAsSuspect() {
	if r.reach.check.trial != "" {
		r.reach.check.accused = true
		return
	}
	r.startCheck("", suspectTries)
}

func (r *Refuter) startCheck(to string, tries int) {
	r.reach.check = addressCheck{seq: r.Requests.Next(), to: to, most: tries, nextAt: r.Now()}
	r.advanceCheck()
}

// advanceCheck sends the next request of a check, or ends it.
func (r *Refuter) advanceCheck() {
	if r.Now() < r.reach.deadline() {
		return
	}
	c := &r.reach.check
	switch {
	case c.seq == 0: // still unreached
		r.startCheck("", 1)
		return
	case c.sent == c.most:
		if !r.checkOverStream() {
			r.endCheck()
		}
		return
	}
	to := c.to
	if preferred, ok := r.table.Find(r.reach.provenBy); ok && r.table.Peer(preferred) && c.sent == 0 && c.trial == "" {
		to = r.table.Addr(preferred)
	}
	if to == "" {
		for _, ref := range r.router.Pick(1, wire.ForRelay, wire.Self) {
			to = r.table.Addr(ref)
		}
	}
	if to != "" {
		c.last = to
		r.requestPing(r.out.NewPacket(to, protocol.PingReq), c.seq)
	}
	c.sent++
	c.nextAt = r.Now() + r.ProbeTimeout/params.MinTimeoutShare
	if c.sent == c.most {
		c.nextAt = r.Now() + r.ProbeTimeout
	}
}

// checkOverStream repeats an unanswered check over a stream, and reports whether it
// did.
func (r *Refuter) checkOverStream() bool {
	c := &r.reach.check
	separate := r.Cfg.Streams && !r.Cfg.OneWay && !r.FewStreams
	if !separate || c.streamed || c.nacks > 0 || c.last == "" || r.Now() < r.reach.packetsUntil {
		return false
	}
	if r.reach.proven && r.Now()-r.reach.provenAt < unprovenPeriods*r.ProbeInterval {
		return false
	}
	c.streamed, c.nextAt = true, r.Now()+streamTimeouts*r.ProbeTimeout
	r.requestPing(r.out.NewStream(c.last, protocol.PingReq), c.seq)
	return true
}

// requestPing makes a new message a request for a ping to the announced
// address, or to the one that this node will announce after flap damping.
func (r *Refuter) requestPing(msg *wire.Message, seq uint32) {
	msg.Seq, msg.Target = seq, r.Cfg.Name
	self, latest := wire.Update{Member: r.table.Member(wire.Self)}, r.identity()
	self.Addr, self.Meta, self.Token = cmp.Or(r.reach.check.trial, latest.Addr), latest.Meta, latest.Token
	if !r.out.AddUpdate(msg, self) {
		r.out.Retract()
	}
}

// endCheck ends a check without a message at the announced address. Without a
// nack, the requests or the nacks were lost, which says nothing.
func (r *Refuter) endCheck() {
	c := r.reach.check
	r.reach.check = addressCheck{nextAt: step.NoDeadline}
	if c.nacks > 0 && c.trial == "" {
		r.noteUnreached(&c)
	}
	r.out.Event(step.Event{Kind: step.AddressChecked, By: c.by, Text: c.source})
	if !r.reach.unreached {
		return
	}
	if r.ReconnectInterval > 0 {
		r.reach.check.nextAt = r.Now() + r.ReconnectDelay()
	}
	if c.trial == "" {
		r.admitSuspicion()
	} else if c.accused {
		r.checkAsSuspect()
	}
	r.tryOtherAddr()
}

// stopCheck ends a check without a result, and forgets what is known about the
// announced address.
func (r *Refuter) stopCheck() {
	if r.reach.check.seq != 0 {
		r.out.Event(step.Event{Kind: step.AddressChecked})
	}
	r.reach = reach{}
}

// ReceiveCheckNack processes the message that this node did not respond to a
// ping at its announced address. It returns false if that belongs to no check.
func (r *Refuter) ReceiveCheckNack(from step.Path, msg *wire.Message) bool {
	c := &r.reach.check
	if c.seq == 0 || msg.Seq != c.seq || msg.Target != r.Cfg.Name {
		return false
	}
	c.nacks, c.nackFrom = c.nacks+1, from.Addr
	if r.Cfg.OneWay || from.Stream { // that is the end of a connection
		c.nackFrom = c.last
	}
	c.by, c.source = r.table.KeepName(msg.Sender.Name), string(msg.Payload[:min(len(msg.Payload), protocol.MaxAddrBytes)])
	switch {
	case c.streamed && c.nacks == 1:
		c.nextAt = r.Now() + streamTimeouts*r.ProbeTimeout
	case !c.streamed && c.nacks >= c.most:
		r.endCheck()
	}
	return true
}

// isAddressed reports whether a message was sent to the announced address, and
// not in response to one of this node.
func isAddressed(msg *wire.Message) bool {
	switch msg.Kind {
	case protocol.Ping:
		return true
	case protocol.PingReq, protocol.Gossip:
		return *protocol.Receiver(msg) != 0
	}
	return false
}

// noteReached records a message from another node. One to the announced address
// proves that it is reached.
func (r *Refuter) noteReached(from step.Path, msg *wire.Message) {
	if !from.Stream {
		r.reach.packetsUntil = r.Now() + packetPeriods*r.ProbeInterval
	}
	if msg.Kind == protocol.Ack && !from.Stream {
		r.checkUnpinged(from.Addr)
	}
	if !isAddressed(msg) {
		return
	}
	if r.reach.check.trial != "" && r.acceptTrial(msg) {
		return // a late ping may have been for another address, so that is checked again
	}
	r.reach.proven, r.reach.provenAt = true, r.Now()
	if r.reach.provenBy != msg.Sender.Name {
		r.reach.provenBy = r.table.KeepName(msg.Sender.Name)
	}
	if r.reach.check.seq != 0 || r.reach.unreached {
		r.reach.unreached, r.reach.check = false, addressCheck{}
		r.out.Event(step.Event{Kind: step.AddressChecked})
		r.releaseRefutation()
	}
}

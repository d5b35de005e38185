package sim

import (
	"time"

	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// stall says whether a process runs, and if not, in which way it is stopped.
type stall uint8

const (
	running stall = iota
	// blocked: sends and receives block, and timers run.
	blocked
	// frozen: nothing runs, as when the process or its machine is paused.
	frozen
	// queued: it waits for the processor of its Host.
	queued
)

// socketBytes is the default of Sim.SocketBytes.
const socketBytes = 2 << 20

// Block stalls a process as Lifeguard's evaluation does (section V): its sends and
// receives block, and its timers run. Messages that arrive wait. Of each activity of
// the process, such as probing or gossip, the next packet waits and later ones are
// not made.
func (s *Sim) Block(n *Node) {
	if n.stall == running || n.stall == queued {
		n.stall, n.stalledAt = blocked, s.now
		n.tellBlocked(true)
		s.arm(n) // timers do not wait for the inbox any more
	}
}

// Freeze stops a process completely, as SIGSTOP does.
func (s *Sim) Freeze(n *Node) {
	if n.stall == running || n.stall == queued {
		n.stall, n.stalledAt = frozen, s.now
	}
}

// Release ends a stall. Packets that waited are sent. Then the process receives the
// messages in its inbox and runs its timers, or with Sim.TimersFirst the other way
// round.
//
// The clock of a core.Machine leaves a freeze out from the time of its next timer on:
// a Node notices the freeze because that timer is late.
func (s *Sim) Release(n *Node) {
	was := n.stall
	n.stall = running
	switch {
	case !n.up:
		s.discard(n)
		n.held = nil
		return
	case was == running:
		return
	}
	if was == blocked {
		n.tellBlocked(false)
	}
	if was != blocked && n.M != nil && !s.Unnoticed {
		if due := n.wall(n.deadline()); s.now > due && (was == frozen || s.now-due > pauseTime) {
			pause := s.now - max(due, n.stalledAt)
			n.slept += pause
			n.M.Resumed(n.clock(s.now), pause)
			s.settle(n)
			if n.B != nil {
				n.B.Paused(pause)
			}
		}
	}
	held := n.held
	n.held = nil
	for i := range held {
		held[i].packet.Msg = &held[i].msg
		s.forward(n, &held[i].packet)
	}
	if s.putOff(n); !s.timersWait(n) {
		s.runTimers(n)
	}
	if !n.inbox.draining {
		s.drain(n)
	}
}

// runTimers runs the timers that are due.
func (s *Sim) runTimers(n *Node) {
	if n.Machine.Deadline() <= n.clock(s.now) { // otherwise there are no outputs
		n.Host.work(s.now, 0, false)
		n.Machine.Tick(n.clock(s.now))
		s.finish(n, true)
	}
	if n.B != nil && n.B.Deadline() <= n.clock(s.now) {
		n.B.Tick(n.clock(s.now))
		s.settleBroadcasts(n)
	}
	s.arm(n)
}

// clock converts the time of the simulation to that of the Machine, and wall back.
func (n *Node) clock(now time.Duration) time.Duration { return now - n.slept }

func (n *Node) wall(at time.Duration) time.Duration {
	if at > at+n.slept { // overflow: there is no deadline
		return at
	}
	return at + n.slept
}

func (n *Node) tellBlocked(blocked bool) {
	if m, ok := n.Machine.(Blocker); ok {
		m.SetBlocked(blocked)
	}
}

// held is a packet that waits because its process is blocked.
type held struct {
	packet step.Packet
	msg    wire.Message
}

// activity returns the kind that stands for the activity that sends a message: the
// prober sends Ping and PingReq.
func activity(k uint8) uint8 {
	if k == protocol.PingReq {
		return protocol.Ping
	}
	return k
}

// hold keeps a packet of a blocked process if it is the first of its activity.
func (n *Node) hold(p *step.Packet) {
	for i := range n.held {
		if activity(n.held[i].msg.Kind) == activity(p.Msg.Kind) {
			return
		}
	}
	h := held{packet: *p, msg: *p.Msg}
	h.msg.Updates = append([]wire.Update(nil), p.Msg.Updates...)
	n.held = append(n.held, h)
}

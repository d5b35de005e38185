package node

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/node/cause"
	"github.com/swim-go/swim/internal/node/port"
	"github.com/swim-go/swim/internal/node/support"
	"github.com/swim-go/swim/internal/protocol"
)

// flush passes on the outputs of the Machine's last input once. The input was the
// message in, if it was one. Changes come before packets: if a member can
// conclude from our response that we know of its departure, our own user has to
// see it too.
func (n *Node) flush(in *port.Inbound) {
	n.noteStanding()
	if events := n.machine.Events(); len(events) > 0 {
		n.directory.Apply(events)
		for i := range events {
			n.publish(&events[i], in)
		}
	}
	n.transmit(n.machine.Packets(), in)
	n.machine.ClearOutputs() // a command may give the Machine no input before the next flush
}

// burst is the number of packets after an input that are sent at once. The
// port's writer sends the rest.
const burst = 4

// transmit passes on packets. Responses over a stream are for the message in.
func (n *Node) transmit(packets []step.Packet, in *port.Inbound) {
	for i := range packets {
		switch p := &packets[i]; {
		case p.Stream && p.Reply:
			n.port.Reply(p, in)
		case p.Stream && p.Msg.Kind == protocol.User:
			if w, waits := n.waiters[p.Msg.Seq]; waits {
				n.port.Post(w.ctx, p.To, p.Msg)
			}
		case p.Stream:
			w := n.waiters[p.Msg.Seq]
			n.port.Dial(w.ctx, w.dialTime, p)
		case p.Msg.Kind == protocol.User && p.Msg.Seq != 0 && n.port.Carries(p.To, p.Msg):
		default:
			n.sendPacket(p, i < burst, in != nil && in.Unknown)
		}
	}
}

// send sends a packet as it is. If a request is not sent, the Machine is told
// later, since its outputs are still being passed on.
func (n *Node) send(p *step.Packet, direct, unknown bool) {
	m, err := p.Msg, n.port.Send(p, direct, unknown)
	if err == nil || !protocol.AwaitsResponse(m.Kind, m.Seq) {
		return
	}
	if !errors.Is(err, cause.ErrDropped) {
		select {
		case n.failures <- port.Failure{Seq: m.Seq, Kind: m.Kind, Err: err}:
			return
		default:
		}
	}
	n.unsent = append(n.unsent, m.Seq)
}

// publish passes on an event that is not a change of a member.
func (n *Node) publish(e *step.Event, in *port.Inbound) {
	switch e.Kind {
	case step.Changed, step.RowChanged:
		if n.search != nil {
			n.search.noteLost(e)
		}
		if e.Kind == step.Changed {
			n.states.noteChange(&e.Before, &e.After)
			n.noteSharedAddress(&e.After, in)
		}
		if !e.Private {
			n.broadcasts.MemberChanged(n.now(), &e.Before, &e.After)
			if n.watches.enabled {
				n.watches.MemberChanged(n.now(), &e.Before, &e.After)
				if !protocol.Live(e.After.State) {
					n.port.DismissWatcher(e.After.Name)
				}
			}
		} else {
			n.watches.NoteChange(e.After.Name)
		}
	case step.RolledBack:
		n.rolledBack(e.By)
	case step.Synced:
		n.joined(e)
	case step.Unanswered:
		err := cmp.Or(n.waiters[e.Seq].problem, cause.ErrUnanswered)
		if e.By != "" {
			err = cause.ErrNamesake
		}
		n.waiters.answer(e.Seq, answer{err: err})
	case step.Looped:
		n.waiters.answer(e.Seq, answer{err: cause.ErrSelf})
	case step.Refused:
		n.rejected(e)
	case step.Departed:
		close(n.left)
	case step.Acknowledged:
		n.waiters.answer(e.Seq, answer{by: e.By, took: e.Took})
	case step.Knocked:
		if n.waiters[e.Seq].knocked != nil { // any node can cause it, so it ends no other request
			n.waiters.answer(e.Seq, knocked(&in.Msg))
		}
	case step.NotTaken:
		n.waiters.answer(e.Seq, answer{err: fmt.Errorf("%w: %q", cause.ErrNoDelegate, e.By)})
	case step.Undelivered:
		n.waiters.answer(e.Seq, answer{err: cause.ErrUnconfirmed, problem: n.waiters[e.Seq].problem})
	case step.StateDue:
		n.states.begin(e.After, false)
	case step.AddressChecked:
		n.addressChecked(e)
	case step.Isolated:
		n.logEvent(e)
		n.seekIfUnreached()
	case step.Conflicted:
		n.Log.Warn("another process uses this node's name", "name", e.After.Name, "addr", e.After.Addr)
	default:
		n.logEvent(e)
	}
	if n.delivery != nil {
		n.delivery.Publish(e)
	}
}

// rolledBack gives up all that depends on the last epoch. by may be "".
func (n *Node) rolledBack(by string) {
	if n.layers.RenewSeal != nil {
		n.layers.RenewSeal()
	}
	n.broadcasts.RolledBack(n.now())
	for _, m := range n.machine.Peers(nil, 1) {
		n.states.owe(cmp.Or(by, m.Name))
	}
	if n.MayWarn() {
		n.Log.Warn("members have seen a later state of this process: continuing as if restarted",
			"remedy", "none if its machine was rolled back to a snapshot; otherwise look for a copy of that machine")
	}
}

// logEvent logs the events about the network around this node.
func (n *Node) logEvent(e *step.Event) {
	switch e.Kind {
	case step.Isolated:
		n.Log.Warn("isolated: no packets from other members", "members", e.Count,
			"remedy", n.addressRemedy("none of them answers; check the network in both directions"))
	case step.Reconnected:
		n.Log.Info("reconnected: packets from other members arrive again")
	case step.DeclaredFailed:
		if n.MayWarn() {
			by := []any{"by", e.By}
			if e.By == "" { // it was gossip
				by = nil
			}
			n.Log.Warn("other members declared this node failed: what it knows may be stale", by...)
		}
	case step.PacketsBlocked:
		n.Log.Warn("no packets arrive, but members respond over streams",
			"remedy", n.addressRemedy("let firewalls pass UDP as well as TCP to the port of each node"))
	case step.StreamsBlocked:
		if n.MayWarn() {
			n.Log.Warn("a member responds to packets, but not over streams", "member", e.After.Name, "addr", e.After.Addr,
				"remedy", "let firewalls pass TCP as well as UDP to the port of each node")
		}
	case step.Moved:
		n.Log.Warn("announcing another address of this host, since the first one is not reached", "addr", e.Text, "by", e.By,
			"remedy", "none, or set Config.Advertise to choose one")
	case step.Dismissed:
		n.logDismissal(e)
	case step.Barred:
		n.Log.Warn("declared failed again: return delayed", "delay", time.Duration(e.Count)*time.Second)
	}
}

// rejected reports a node that was rejected: this one by a member, or another by
// this one.
func (n *Node) rejected(e *step.Event) {
	switch e.By {
	case "":
		n.port.NoteRefusal(e.After.Addr, "Refused")
	case n.directory.Self():
		n.waiters.answer(e.Seq, answer{err: n.cfg.Errors.refusal(e.By, e.Text)})
		return
	default:
		n.rejection = fmt.Sprintf("; the last rejection was by %q: %s", e.By, support.Printable(e.Text))
	}
	if e.Seq == 0 && !n.MayWarn() {
		return // packets from anywhere can cause it, and must not fill a log
	}
	reason := support.Printable(e.Text)
	if e.By == "" {
		n.Log.Warn("rejected a node", "name", e.After.Name, "addr", support.Printable(e.After.Addr), "reason", reason)
		return
	}
	n.Log.Warn("rejected by a member", "member", e.By, "reason", reason)
	if e.Seq != 0 {
		n.waiters.answer(e.Seq, answer{err: n.cfg.Errors.refusal(e.By, reason)})
	}
}

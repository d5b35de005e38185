package node

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/protocol"
)

// flush passes on the outputs of the Machine's last input once. The input was the
// message in, if it was one. Changes come before packets: if a member can
// conclude from our response that we know of its departure, our own user has to
// see it too.
func (n *Node) flush(in *inbound) {
	if !n.hadContact.Load() && n.machine.HadContact() {
		n.hadContact.Store(true)
	}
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
func (n *Node) transmit(packets []core.Packet, in *inbound) {
	for i := range packets {
		switch p := &packets[i]; {
		case p.Stream && p.Reply:
			n.port.reply(p, in)
		case p.Stream && p.Msg.Kind == protocol.User:
			if w, waits := n.waiters[p.Msg.Seq]; waits {
				n.port.post(w.ctx, p.To, p.Msg)
			}
		case p.Stream:
			w := n.waiters[p.Msg.Seq]
			n.port.dial(w.ctx, w.dialTime, p)
		default:
			n.sendPacket(p, i < burst, in != nil && in.unknown)
		}
	}
}

// send sends a packet as it is. If a request is not sent, the Machine is told
// later, since its outputs are still being passed on.
func (n *Node) send(p *core.Packet, direct, unknown bool) {
	m, err := p.Msg, n.port.send(p, direct, unknown)
	if err == nil || !protocol.AwaitsResponse(m.Kind, m.Seq) {
		return
	}
	if !errors.Is(err, errDropped) {
		select {
		case n.failures <- failure{seq: m.Seq, kind: m.Kind, err: err}:
			return
		default:
		}
	}
	n.unsent = append(n.unsent, m.Seq)
}

// publish passes on an event that is not a change of a member.
func (n *Node) publish(e *core.Event, in *inbound) {
	switch e.Kind {
	case core.Changed, core.RowChanged:
		n.noteLost(e)
		if !e.Private {
			n.broadcasts.MemberChanged(n.now(), &e.Before, &e.After)
			if n.watches.enabled {
				n.watches.MemberChanged(n.now(), &e.Before, &e.After)
				if !protocol.Live(e.After.State) {
					n.port.dismissWatcher(e.After.Name)
				}
			}
		}
	case core.Synced:
		n.joined(e)
	case core.Unanswered:
		err := cmp.Or(n.waiters[e.Seq].problem, errUnanswered)
		if e.By != "" {
			err = errNamesake
		}
		n.waiters.answer(e.Seq, answer{err: err})
	case core.Refused:
		n.rejected(e)
	case core.Departed:
		close(n.left)
	case core.Acknowledged:
		n.waiters.answer(e.Seq, answer{by: e.By, took: e.Took})
	case core.Knocked:
		if w, waits := n.waiters[e.Seq]; waits && w.ctx == nil { // any node can cause it, so it ends no other request
			n.waiters.answer(e.Seq, answer{by: strings.Clone(in.msg.Sender.Name)})
		}
	case core.NotTaken:
		n.waiters.answer(e.Seq, answer{err: fmt.Errorf("%w: %q", ErrNoDelegate, e.By)})
	case core.Undelivered:
		n.waiters.answer(e.Seq, answer{err: ErrUnconfirmed, problem: n.waiters[e.Seq].problem})
	case core.StateDue:
		n.states.begin(e.After, false)
	case core.AddressChecked:
		n.addressChecked(e)
	case core.Conflicted:
		n.log.warn("another process uses this node's name", "name", e.After.Name, "addr", e.After.Addr)
	default:
		n.logEvent(e)
	}
	if n.delivery != nil {
		n.delivery.publish(e)
	}
}

// logEvent logs the events about the network around this node.
func (n *Node) logEvent(e *core.Event) {
	switch e.Kind {
	case core.Isolated:
		n.log.warn("isolated: no packets from other members", "members", e.Count,
			"remedy", "none of them answers; check the network in both directions")
	case core.Reconnected:
		n.log.info("reconnected: packets from other members arrive again")
	case core.DeclaredFailed:
		if n.warnings.Allow(n.clock.elapsed(), "") {
			by := []any{"by", e.By}
			if e.By == "" { // it was gossip
				by = nil
			}
			n.log.warn("other members declared this node failed: what it knows may be stale", by...)
		}
	case core.PacketsBlocked:
		n.log.warn("no packets arrive, but members respond over streams",
			"remedy", "let firewalls pass UDP as well as TCP to the port of each node")
	case core.StreamsBlocked:
		if n.warnings.Allow(n.clock.elapsed(), "") {
			n.log.warn("a member responds to packets, but not over streams", "member", e.After.Name, "addr", e.After.Addr,
				"remedy", "let firewalls pass TCP as well as UDP to the port of each node")
		}
	case core.Dismissed:
		n.logDismissal(e)
	case core.Barred:
		n.log.warn("declared failed again: return delayed", "delay", time.Duration(e.Count)*time.Second)
	}
}

// rejected reports a node that was rejected: this one by a member, or another by
// this one.
func (n *Node) rejected(e *core.Event) {
	switch e.By {
	case "":
		n.port.noteRefusal(e.After.Addr, "Refused")
	case n.directory.Self():
		n.waiters.answer(e.Seq, answer{err: refusal{n.cfg.Errors.Refused(e.By, e.Text)}})
		return
	}
	if e.Seq == 0 && !n.warnings.Allow(n.clock.elapsed(), "") {
		return // packets from anywhere can cause it, and must not fill a log
	}
	reason := printable(e.Text)
	if e.By == "" {
		n.log.warn("rejected a node", "name", e.After.Name, "addr", printable(e.After.Addr), "reason", reason)
		return
	}
	n.log.warn("rejected by a member", "member", e.By, "reason", reason)
	if e.Seq != 0 {
		n.waiters.answer(e.Seq, answer{err: refusal{n.cfg.Errors.Refused(e.By, reason)}})
	}
}

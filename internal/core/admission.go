package core

import (
	"slices"
	"strings"

	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// admits reports whether Config.Admit accepts the identity in an update. If the
// sender itself is refused, it gets a response with the reason.
func (m *Machine) admits(u *wire.Update) bool {
	if m.cfg.Admit == nil {
		return true
	}
	err := m.in.verdict
	if m.in.vetted == nil || m.in.vetted.Member != u.Member {
		err = m.cfg.Admit(u.Member)
	}
	if err == nil {
		return true
	}
	m.stats.ClaimsRefused++
	if u.Name == m.in.sender {
		m.in.refusal = err
	}
	return false
}

// vetRestart keeps another process with the name of a member from acting as that
// member before Config.Admit has accepted it. It returns false if the message has
// to be dropped.
func (m *Machine) vetRestart(msg *wire.Message) bool {
	if msg.Kind != protocol.Ack && msg.Kind != protocol.User {
		return true
	}
	known, ok := m.Member(msg.Sender.Name)
	if !ok || known.Epoch == msg.Sender.Epoch {
		return true
	}
	if msg.Kind == protocol.User {
		m.stats.ClaimsRefused++
		return false
	}
	// An ack makes the Machine request the description of the process. But it
	// must not end a probe, or a rejected process would keep its predecessor
	// alive. The pings of Ping and Leave are no probes.
	m.in.unvetted = !m.messages.awaits(msg.Seq) && m.table.self().state != wire.Left
	return true
}

// vetSender returns the part of a message that may be processed, or nil. If
// Config.Admit rejects the update that [Credential] selects, a Sync keeps only
// that update, so that its sender is told the reason. Other messages are
// dropped.
func (m *Machine) vetSender(from Path, msg *wire.Message) *wire.Message {
	if len(msg.Updates) == 0 {
		return msg
	}
	known, _ := m.Member(msg.Sender.Name)
	i := Credential(msg, &known)
	if i < 0 {
		return msg
	}
	m.in.vetted, m.in.verdict = &msg.Updates[i], m.cfg.Admit(msg.Updates[i].Member)
	switch {
	case m.in.verdict == nil:
		return msg
	case msg.Kind == protocol.Sync:
		m.stats.ClaimsRefused += uint64(len(msg.Updates) - 1)
		own := *msg
		own.Updates = msg.Updates[i : i+1]
		return &own
	case msg.Kind == protocol.SyncReply:
		m.antiEntropy.failJoin(from, msg.Seq, Event{Kind: Refused, By: m.cfg.Name, Text: m.in.verdict.Error()})
	}
	m.stats.ClaimsRefused += uint64(len(msg.Updates))
	return nil
}

// Credential returns the index of the sender's update about itself, if the rest
// of a message counts only when Config.Admit accepts that update. Otherwise it
// returns -1. known is the member with the sender's name, or zero.
//
// The Machine applies this rule to each message. A node applies it earlier too,
// so that the member list of a rejected sender reaches no callback.
func Credential(msg *wire.Message, known *wire.Member) int {
	i := slices.IndexFunc(msg.Updates, func(u wire.Update) bool { return u.Name == msg.Sender.Name })
	if i < 0 {
		return -1
	}
	own, listed := &msg.Updates[i], known.State != 0
	newProcess, needed := !listed || known.Epoch != msg.Sender.Epoch, false
	switch msg.Kind {
	case protocol.Sync, protocol.SyncReply:
		// Two clusters would merge through the other members in its list.
		needed = newProcess
	case protocol.PingReq:
		// The ack to the ping of an address check brings members too.
		needed = newProcess && msg.Target == own.Name
	case protocol.Gossip:
		// The Machine would repeat its accusation, and the sender this
		// refutation, without end.
		changed := known.Addr != own.Addr || known.Meta != own.Meta || known.Token != own.Token
		needed = listed && known.State != wire.Alive && (newProcess || changed)
	}
	if !needed || protocol.CheckUpdate(own) != nil {
		return -1
	}
	return i
}

// refuseSender sends a Refusal if the sender, or a change of its identity, is
// not admitted. It returns true if the message needs no further response.
func (m *Machine) refuseSender(from Path, msg *wire.Message) bool {
	asked := false
	if msg.Kind == protocol.Sync && m.cfg.Admit != nil {
		_, known := m.table.find(msg.Sender.Name)
		asked = !known
	}
	if m.in.refusal == nil && !asked || msg.Kind == protocol.Refusal {
		return false
	}
	reason := "nothing is known of it"
	if m.in.refusal != nil {
		reason = m.in.refusal.Error()
	}
	if from.Stream && msg.Kind != protocol.Sync {
		return false
	}
	answer := m.out.newResponse(from, protocol.Refusal)
	if msg.Kind == protocol.Sync {
		answer.Seq = msg.Seq
	}
	answer.Payload = []byte(reason[:min(len(reason), max(m.out.freeBytes(answer)-m.reservedBytes(msg), 0), protocol.MaxReasonBytes)])
	m.stats.Refusals++
	m.out.event(Event{Kind: Refused, After: wire.Member{Name: m.table.keepName(msg.Sender.Name), Addr: announcedAddr(from, msg)}, Text: reason})
	return asked
}

// announcedAddr returns a copy of the address that the sender of a message
// announces, or else the source of the message.
func announcedAddr(from Path, msg *wire.Message) string {
	for i := range msg.Updates {
		if u := &msg.Updates[i]; u.Name == msg.Sender.Name && protocol.CheckUpdate(u) == nil {
			return strings.Clone(u.Addr)
		}
	}
	return from.Addr
}

// reservedBytes returns the part of the reply limit that a refusal leaves for
// the responses after it: an ack, or a nack and an ack.
func (m *Machine) reservedBytes(msg *wire.Message) int {
	switch one := m.out.limit.bytes/maxAmplification + len(m.cfg.Name); {
	case m.out.limit.bytes == 0:
		return 0
	case msg.Kind == protocol.PingReq:
		return 2 * one
	default:
		return one
	}
}

// receiveVisit responds with the member list to a node that does not send its
// own. Its user may still decide not to join. The Machine keeps nothing about
// it. But if there is an admission check, the node has to pass it. Otherwise
// anybody could read the list.
func (m *Machine) receiveVisit(from Path, msg *wire.Message) {
	if reason := m.refusalReason(msg); reason != "" {
		answer := m.out.newResponse(from, protocol.Refusal)
		answer.Seq, answer.Payload = msg.Seq, []byte(reason[:min(len(reason), protocol.MaxReasonBytes)])
		m.stats.Refusals++
		m.out.event(Event{Kind: Refused, After: wire.Member{Name: m.table.keepName(msg.Sender.Name), Addr: announcedAddr(from, msg)}, Text: reason})
		return
	}
	m.antiEntropy.respondWithList(from, msg.Seq)
}

// refusalReason returns the reason for which a visitor is not admitted, or "".
func (m *Machine) refusalReason(msg *wire.Message) string {
	if m.cfg.Admit == nil {
		return ""
	}
	for i := range msg.Updates {
		u := &msg.Updates[i]
		if u.Name != msg.Sender.Name || protocol.CheckUpdate(u) != nil {
			continue
		}
		err := m.cfg.Admit(u.Member)
		if err == nil {
			return ""
		}
		m.stats.ClaimsRefused++
		return err.Error()
	}
	return "nothing is known of it"
}

package core

import (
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
	err := m.cfg.Admit(u.Member)
	if err == nil {
		return true
	}
	m.stats.ClaimsRefused++
	if u.Name == m.in.sender {
		m.in.refusal = err
	}
	return false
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

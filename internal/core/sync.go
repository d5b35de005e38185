package core

import (
	"slices"
	"time"

	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// In a sync, two members exchange their lists, and each applies the claims that
// supersede its own. A stream carries one request and one response. Without
// streams the lists are sent in pages, one in each request and each response.
// So a lost page is requested again, and no request has more than one packet as
// its response.

// startSync periodically compares the member list with that of another member.
// It begins over a stream, which shows whether streams reach that member.
//
// This finds the updates that gossip has missed. For failed and departed
// members, which are in no digest, it is the only way.
func (m *Machine) startSync() {
	if m.now < m.next.sync {
		return
	}
	m.next.sync = m.now + m.syncInterval()
	for _, ref := range m.pick(1, wire.ForSync, wire.Self) {
		if m.Guest {
			m.syncWith(m.table.addr(ref), overStreams)
			continue
		}
		m.startComparison(ref, true)
	}
}

// syncWith exchanges the whole list with a member. No event reports the end.
func (m *Machine) syncWith(addr string, r route) {
	j := join{seq: m.nextSeq(), addr: addr, periodic: true, packets: !m.cfg.Streams || r == overPackets}
	switch {
	case !j.packets: // there is one response, which needs no state
		m.sendSync(&j)
	case len(m.joins.pending) >= maxJoins:
		m.stats.JoinsShed++
	default:
		m.addJoin(j)
	}
}

// syncInterval returns the time between two syncs. It grows with the logarithm
// of the cluster size, because the size of a sync grows with the cluster.
func (m *Machine) syncInterval() time.Duration {
	return m.SyncInterval * time.Duration(max(ceilLog2(uint64(max(m.table.live, 1)))-4, 1))
}

func (m *Machine) receiveSync(from Path, msg *wire.Message) {
	m.stats.SyncsAnswered++
	if *protocol.FirstRow(msg) == protocol.EndOfRows { // part of a comparison
		m.respondWithRows(from, msg)
		return
	}
	reply := m.out.newResponse(from, protocol.SyncReply)
	reply.Seq = msg.Seq
	switch {
	case *protocol.FirstRow(msg) == 0 && !m.in.newcomer && !m.Guest && m.overloaded():
		*protocol.NextRow(reply) = protocol.Later
		return
	case from.Stream:
		m.addTable(reply)
		return
	}
	*protocol.NextRow(reply) = m.addPage(reply, *protocol.FirstRow(msg))
}

func (m *Machine) receiveSyncReply(from Path, msg *wire.Message) {
	if m.receiveRows(msg) {
		return
	}
	i := m.joins.find(msg.Seq, from.Stream)
	if i < 0 {
		return // a duplicate, or the response to syncWith over a stream
	}
	j := &m.joins.pending[i]
	if *protocol.NextRow(msg) == protocol.Later {
		m.stats.Deferred++
		j.deferred, j.retryAt = true, m.now+m.ProbeInterval+m.jitter(m.ProbeInterval)
		return
	}
	if !from.Stream && j.turn(*protocol.NextRow(msg)) {
		j.seq, j.endAt, j.tries = m.nextSeq(), m.now+m.joinTime(j), 0
		m.sendSync(j)
		return
	}
	m.endJoin(i, Synced, m.table.keepName(msg.Sender.Name))
}

func (m *Machine) addTable(msg *wire.Message) {
	msg.Updates = slices.Grow(msg.Updates, m.table.size())
	msg.Updates = append(msg.Updates, m.claim(wire.Self))
	for ref := range m.table.refs() {
		if !m.table.unsettled(ref) {
			msg.Updates = append(msg.Updates, m.claim(ref))
		}
	}
}

// addPage adds as many rows as fit into the packet, and returns the first row
// of the next page, or 0 at the end. The first row is the local member.
func (m *Machine) addPage(msg *wire.Message, cursor uint32) uint32 {
	room := m.out.freeBytes(msg)
	for i := uint64(cursor); i < uint64(len(m.table.rows)); i++ {
		ref := wire.Ref(i)
		if !m.table.known(ref) || m.table.unsettled(ref) {
			continue
		}
		u := m.claim(ref)
		size := m.out.size(u)
		if size > m.out.maxUpdate {
			m.stats.ClaimsOversized++ // too large for any page
			continue
		}
		if size > room {
			return uint32(i)
		}
		room -= size
		msg.Updates = append(msg.Updates, u)
	}
	return 0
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
	m.stats.SyncsAnswered++
	reply := m.out.newResponse(from, protocol.SyncReply)
	reply.Seq = msg.Seq
	m.addTable(reply)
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

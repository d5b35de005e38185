package core

import (
	"strings"
	"time"

	"github.com/swim-go/swim/internal/netaddr"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// A node that was cut off or paused for longer than ForgetAfter still lists
// members that left meanwhile, and that all others have forgotten. It must not
// bring them back. So a member that is unknown here, although its process began
// long ago, has to say itself that it is alive, before users are told.

// youngPeriods is the number of protocol periods after which a node should know
// all old members.
const youngPeriods = 60

const (
	// maxQuestions is the maximum number of such members that are asked in a
	// protocol period. The next comparison brings the others again.
	maxQuestions = 256
	// maxHostQuestions is the same for each host. Without a Sealer, anyone
	// can invent old members at the address of a third party.
	maxHostQuestions = 4
)

// questions counts the questions since a time.
type questions struct {
	since  time.Duration
	count  int
	byHost map[netaddr.Network]int
}

// allow counts a question to an address. It returns false if there are too
// many.
func (q *questions) allow(addr string) bool {
	host := netaddr.NetworkOf(addr)
	if q.count >= maxQuestions || q.byHost[host] >= maxHostQuestions {
		return false
	}
	q.count++
	if q.byHost == nil {
		q.byHost = make(map[netaddr.Network]int)
	}
	host.Name = strings.Clone(host.Name) // addr refers to the packet
	q.byHost[host]++
	return true
}

// isForgotten reports whether an update about an unknown member may be as old as
// one that this node has forgotten.
func (m *Machine) isForgotten(u *wire.Update) bool {
	now := m.cfg.Epoch + uint64(m.now-m.born)
	return u.Name != m.in.sender && m.now-m.born > youngPeriods*m.ProbeInterval &&
		now > u.Epoch && now-u.Epoch > uint64(m.ForgetAfter)
}

// askForgotten asks a member whether it is alive. The ping has a wrong update
// about it, which the ack corrects with one of its own.
func (m *Machine) askForgotten(u *wire.Update) {
	m.stats.ClaimsStale++
	q := &m.questions
	if m.now-q.since >= m.ProbeInterval {
		*q = questions{since: m.now}
	}
	if !protocol.Live(u.State) || !q.allow(u.Addr) {
		return
	}
	id := m.table.keepIdentity(identityOf(u)) // u refers to the packet
	claim := wire.Update{From: m.cfg.Name, Member: wire.Member{
		Name: id.Name, Addr: id.Addr, Meta: id.Meta, Token: id.Token, Epoch: id.Epoch, Incarnation: u.Incarnation, State: wire.Suspect,
	}}
	if u.State == wire.Suspect && m.in.from != wire.Self {
		// The accuser needs a second one, and no member will be that.
		m.sendUpdate(m.in.from, claim)
	}
	claim.Epoch, claim.From = max(claim.Epoch, 1)-1, ""
	seq := m.nextSeq()
	// Some go over streams, in case packets do not reach it.
	msg := m.out.newMessage(claim.Addr, protocol.Ping, m.health.PacketsBlocked() || seq%4 == 0)
	msg.Seq, msg.Target = seq, claim.Name
	m.out.addUpdate(msg, claim)
}

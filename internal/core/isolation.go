package core

import (
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// Package partition decides when this node gives up its members. These
// functions act on that, since only the Machine changes the gossiped state of
// other members.

// adoptLocalFailure sets the row of a locally failed member to failed, since the
// member was silent for long and does not respond now either. That is not
// gossiped: members that know it, know better. The exception is the last member
// of a cluster, whose new peers cannot know.
func (m *Machine) adoptLocalFailure(ref wire.Ref) {
	u := wire.Update{Member: m.table.Member(ref), From: m.env.Cfg.Name, Cause: wire.Silent}
	u.State = wire.Failed
	u.Age = m.partition.OutlivedFor(ref)
	m.setState(ref, &u, protocol.Expired, u.Age > 0)
}

// giveUpMembers declares all members failed to the users of this node, when it
// has been isolated for long enough.
func (m *Machine) giveUpMembers() {
	if m.partition.Alone() {
		m.forgetLocallyFailed()
		return
	}
	reason, alone := m.partition.GiveUp()
	if !alone {
		return
	}
	for ref := range m.table.Refs() {
		if m.suspicions.Departed(ref) { // it was said to have left, and has not denied that
			m.declareFailed(ref)
		} else if m.table.Peer(ref) {
			m.view.Show(ref, wire.Failed, reason)
		}
	}
}

// forgetLocallyFailed forgets the members that were given up ForgetAfter ago, under
// the rule NoReconnects. Otherwise the first answer would show all of them to
// the users again, also those that have gone since.
func (m *Machine) forgetLocallyFailed() {
	if !m.NoReconnects {
		return
	}
	for ref := range m.table.Refs() {
		if m.table.LocallyFailed(ref) && m.env.Now()-max(m.partition.AloneSince(), m.table.ChangedAt(ref)) >= m.ForgetAfter {
			m.adoptLocalFailure(ref)
			m.forget(ref)
		}
	}
}

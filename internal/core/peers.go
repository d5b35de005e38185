package core

import "github.com/swim-go/swim/wire"

// Other protocols of a node need to know the members, too. They can use the
// Machine between two of its inputs.

// Peer returns the member with that name as this node treats it, in any state.
func (m *Machine) Peer(name string) (wire.Member, bool) {
	ref, ok := m.table.find(name)
	if !ok {
		return wire.Member{}, false
	}
	return m.table.member(ref), true
}

// Share returns an identity that equals id: the one in the table if there is one,
// so that a second list of the members needs less memory.
func (m *Machine) Share(id Identity) *Identity {
	if ref, ok := m.table.find(id.Name); ok && *m.table.rows[ref].identity == id {
		return m.table.rows[ref].identity
	}
	return new(id)
}

// Peers appends up to n live members to dst. The Selector chooses them, as for
// gossip.
func (m *Machine) Peers(dst []wire.Member, n int) []wire.Member {
	for _, ref := range m.pick(n, wire.ForGossip, wire.Self) {
		dst = append(dst, m.table.member(ref))
	}
	return dst
}

// PacketsBlocked reports whether streams reach this node, but no packets.
func (m *Machine) PacketsBlocked() bool { return m.health.PacketsBlocked() }

// BlocksPackets reports whether streams reach the named member, but no packets.
func (m *Machine) BlocksPackets(name string) bool {
	ref, ok := m.table.find(name)
	return ok && m.blocksPackets(ref)
}

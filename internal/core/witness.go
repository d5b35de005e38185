package core

import "github.com/swim-go/swim/wire"

// witnesses are the relays that are more likely than random ones to reach a
// member. Some members may reach an address that others do not, for example
// those on the same host. And after a cut, one member may reach both sides.
type witnesses struct {
	// of has a relay that has reached a member, or the one that the member names
	// in its last refutation. It stays until the member responds to a direct ping.
	of map[wire.Ref]wire.Ref
	// bridge is the last relay that has reached any member. The witness in a
	// refutation may be beyond the cut itself.
	bridge wire.Ref
}

func (m *Machine) noteWitness(of wire.Ref, name string) {
	if by, ok := m.table.findPeer(name); ok && by != of {
		if m.witnesses.of == nil {
			m.witnesses.of = make(map[wire.Ref]wire.Ref)
		}
		m.witnesses.of[of] = by
	}
}

// noteRelay records that the sender of the message in hand has reached a member.
func (m *Machine) noteRelay(to wire.Ref) {
	m.noteWitness(to, m.in.sender)
	m.witnesses.bridge = m.in.from
}

// pickRelays returns up to n members to reach another one through, the witnesses
// first. The result is valid until the next call of pick.
func (m *Machine) pickRelays(n int, to wire.Ref) []wire.Ref {
	relays := m.pickHeard(n, wire.ForRelay, to)
	if bridge := m.witnesses.bridge; m.table.row(bridge).present() == 1 {
		m.prefer(relays, bridge, to)
	}
	m.prefer(relays, m.witnesses.of[to], to)
	return relays
}

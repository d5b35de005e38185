package core

import "github.com/swim-go/swim/wire"

// Some members may reach an address that others do not, for example those on the
// same host. The others need a relay that does, and most random ones may not. So
// each member remembers a witness for such a member: a relay that has reached it,
// or the one that the member itself names in its last refutation. It is among the
// relays of each probe until the member responds to a direct ping.

// witnesses has a witness by the member that it reaches.
type witnesses map[wire.Ref]wire.Ref

func (m *Machine) noteWitness(of wire.Ref, name string) {
	if by, ok := m.table.find(name); ok && by != of && m.table.peer(by) {
		if m.witnesses == nil {
			m.witnesses = make(witnesses)
		}
		m.witnesses[of] = by
	}
}

// pickRelays returns up to n members to reach another one through, its witness first.
// The result is valid until the next call of pick.
func (m *Machine) pickRelays(n int, to wire.Ref) []wire.Ref {
	relays := m.pickHeard(n, wire.ForRelay, to)
	witness, ok := m.witnesses[to]
	if !ok || len(relays) == 0 || !m.table.peer(witness) || witness == to || m.spares(witness) {
		return relays
	}
	for i, ref := range relays {
		if ref == witness {
			relays[0], relays[i] = relays[i], relays[0]
			return relays
		}
	}
	relays[0] = witness
	return relays
}

package core

import (
	"slices"

	"github.com/swim-go/swim/wire"
)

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
		m.preferRelay(relays, bridge, to)
	}
	m.preferRelay(relays, m.witnesses.of[to], to)
	return relays
}

// preferRelay puts a member before the other relays. If it was none of them, the
// last one is dropped.
func (m *Machine) preferRelay(relays []wire.Ref, relay, to wire.Ref) {
	if len(relays) == 0 || relay == to || !m.table.peer(relay) || m.spares(relay) {
		return
	}
	i := slices.Index(relays, relay)
	if i < 0 {
		i = len(relays) - 1
	}
	copy(relays[1:], relays[:i])
	relays[0] = relay
}

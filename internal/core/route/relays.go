package route

import "github.com/swim-go/swim/wire"

// preferredRelays are the relays that are more likely than random ones to reach a
// member. Some members may reach an address that others do not, for example
// those on the same host. And after a cut, one member may reach both sides.
type preferredRelays struct {
	// of has a relay that has reached a member, or the one that the member names
	// in its last refutation. It stays until the member responds to a direct ping.
	of map[wire.Ref]wire.Ref
	// last is the last relay that has reached any member, or wire.Self. The
	// relay named in a refutation may be beyond the cut itself.
	last wire.Ref
}

func (rt *Router) preferRelay(of wire.Ref, name string) {
	if by, ok := rt.table.FindPeer(name); ok && by != of {
		if rt.preferred.of == nil {
			rt.preferred.of = make(map[wire.Ref]wire.Ref)
		}
		rt.preferred.of[of] = by
	}
}

// NoteRelay records that the sender of the message in hand has reached a member.
func (rt *Router) NoteRelay(to wire.Ref) {
	rt.preferRelay(to, rt.In.Sender)
	rt.preferred.last = rt.In.From
}

// PickRelays returns up to n members to reach another one through, the
// preferred relays first. The result is valid until the next pick.
func (rt *Router) PickRelays(n int, to wire.Ref) []wire.Ref {
	relays := rt.pickHeard(n, wire.ForRelay, to)
	if last := rt.preferred.last; rt.table.Row(last).SeenAlive() {
		rt.Prefer(relays, last, to)
	}
	rt.Prefer(relays, rt.preferred.of[to], to)
	return relays
}

// ForgetRelay forgets the relay that has reached a member.
func (rt *Router) ForgetRelay(of wire.Ref) { delete(rt.preferred.of, of) }

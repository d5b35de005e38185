package route

import (
	"github.com/swim-go/swim/wire"
)

// A transport that carries packets over connections may wait seconds for each
// packet to a vanished host, and send nothing else meanwhile. Repeating a ping
// then makes this node silent too. So under the rule FewPackets:
//
//   - A silent member gets the probes that its suspicion needs, and one final
//     probe before it is declared failed. It gets no gossip, and is no relay.
//     If it lives, the acks to its own pings tell it of the suspicion as well.
//   - While there are suspects, gossip goes in pings. Further members may have
//     vanished, and each is silent after one packet.
//   - Silence causes no sweep and no extra probes.

// Avoids reports whether a member is silent under the rule FewPackets.
func (rt *Router) Avoids(ref wire.Ref) bool {
	r := rt.table.Row(ref)
	return rt.FewPackets && (r.State() == wire.Suspect || r.Awaited())
}

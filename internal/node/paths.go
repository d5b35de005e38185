package node

import (
	"time"

	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/pathsize"
)

// safeBytes returns the size of a message in a packet that passes any path, or
// 0 if no path can be too narrow.
func (c *Config) safeBytes() int {
	if c.PacketBytes <= pathsize.SafePacketBytes || c.Machine.OneWay || c.rules.noBroadcasts {
		return 0
	}
	return max(pathsize.SafePacketBytes-(c.PacketBytes-c.Machine.PacketBytes), 0)
}

// sendPacket sends a packet of a Machine, in parts if paths are narrow.
func (n *Node) sendPacket(p *step.Packet, direct, unknown bool) {
	// Parts would exceed the limit of a response to an unknown source.
	if unknown || !n.paths.IsLong(p.Msg) || !n.paths.Split(n.now(), p) {
		n.send(p, direct, unknown)
		return
	}
	parts := n.paths.Packets()
	for i := range parts {
		if part := &parts[i]; part.Stream {
			n.port.Dial(n.Context, 0, part)
		} else {
			n.send(part, false, false) // the writer does it, since there are many
		}
	}
	n.paths.ClearOutputs()
}

// checkPaths gives the time to the Machine of package pathsize.
func (n *Node) checkPaths(now time.Duration) {
	if now < n.paths.Deadline() {
		return
	}
	path, narrow := n.paths.Tick(now)
	n.sendPathPings(true)
	if narrow {
		n.Log.Warn("long packets to a member are lost: sending short ones", "member", path.Name, "addr", path.Addr, "bytes", n.cfg.PacketBytes,
			"remedy", "lower Limits.PacketBytes on all nodes to the MTU of the path minus 48, such as 1232 for an MTU of 1280")
		n.broadcasts.Repeat(now, path.Since)
		n.flushBroadcasts(nil)
	}
}

// sendPathPings sends the pings of that Machine, which are never split.
func (n *Node) sendPathPings(direct bool) {
	pings := n.paths.Packets()
	for i := range pings {
		_ = n.port.Send(&pings[i], direct, false) // the port counts errors
	}
}

package node

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/swim-go/swim/internal/node/directory"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/tags"
)

const (
	// zoneTag is the tag with the zone of a member.
	zoneTag = "zone"
	// unmeasured and unreachable are the distances of members that were not
	// measured, and of those that this node does not reach.
	unmeasured  = time.Duration(math.MaxInt64 - 1)
	unreachable = time.Duration(math.MaxInt64)
)

// Near sorts names by their distance, as swim.Node.Near describes it.
func (n *Node) Near(names ...string) []string {
	var peers []directory.Peer
	if len(names) > 0 {
		peers = n.Peers(names...)
	}
	// The others are needed only for a member that was not measured.
	if len(names) == 0 || slices.ContainsFunc(peers, func(p directory.Peer) bool { return distanceTo(&p) == unmeasured }) {
		peers = n.Peers()
	}
	if len(names) == 0 {
		for i := range peers {
			if protocol.Live(peers[i].Member.State) {
				names = append(names, peers[i].Member.Name)
			}
		}
	}
	return near(names, n.directory.Self(), peers)
}

// near returns a sorted copy of names. peers can have more members: their round
// trips stand for others in their zones.
func near(names []string, self string, peers []directory.Peer) []string {
	zones := make(map[string][]time.Duration)
	for i := range peers {
		zone := tags.Get(peers[i].Member.Meta, zoneTag)
		if d := distanceTo(&peers[i]); d < unmeasured && zone != "" {
			zones[zone] = append(zones[zone], d)
		}
	}
	for _, distances := range zones {
		slices.Sort(distances)
	}
	distances := map[string]time.Duration{self: 0}
	for i := range peers {
		p := &peers[i]
		d := distanceTo(p)
		if measured := zones[tags.Get(p.Member.Meta, zoneTag)]; d == unmeasured && len(measured) > 0 {
			d = measured[len(measured)/2]
		}
		distances[p.Member.Name] = d
	}
	distance := func(name string) time.Duration {
		if d, known := distances[name]; known {
			return d
		}
		return unreachable
	}
	names = slices.Clone(names)
	slices.SortStableFunc(names, func(a, b string) int { return cmp.Compare(distance(a), distance(b)) })
	return names
}

// distanceTo returns the round-trip time that this node measured.
func distanceTo(p *directory.Peer) time.Duration {
	switch {
	case p.Member.State != Alive || p.Degraded:
		return unreachable
	case p.RTT == 0:
		return unmeasured
	}
	return p.RTT
}

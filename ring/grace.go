package ring

import (
	"slices"
	"time"

	"github.com/swim-go/swim"
)

// reviewInterval is the time between two readings of the members, for a ring
// with a grace. No event tells of a dismissal, or of a member that was gone
// before this node heard of it.
const reviewInterval = time.Second

// places finds the members that have a place on the ring of a node.
type places struct {
	node  *swim.Node
	grace time.Duration
	left  time.Time        // when the node was first seen to have left
	due   <-chan time.Time // receives when the result of read may have changed
}

// read returns the live members and those in their grace, sorted by name.
func (p *places) read() []swim.Member {
	if p.grace <= 0 {
		return p.node.Members()
	}
	members, wait := p.node.Members(swim.Alive, swim.Suspect, swim.Failed, swim.Left), reviewInterval
	if slices.ContainsFunc(members, isGone) {
		members, wait = p.unexpired()
	}
	p.due = time.After(wait)
	return members
}

// unexpired is read for a node that lists members as gone. It also returns the
// time until the next reading.
func (p *places) unexpired() (members []swim.Member, wait time.Duration) {
	peers, local := p.node.Peers(), p.node.Local()
	if isGone(local) && p.left.IsZero() {
		p.left = time.Now()
	}
	at := slices.IndexFunc(peers, func(peer swim.Peer) bool { return peer.Name > local.Name })
	if at < 0 {
		at = len(peers)
	}
	wait = reviewInterval
	for _, peer := range slices.Insert(peers, at, swim.Peer{Member: local, Gone: p.left}) {
		if isGone(peer.Member) {
			dismissed := peer.State == swim.Left && peer.By != ""
			rest := time.Until(peer.Gone.Add(p.grace))
			if dismissed || rest <= 0 {
				continue
			}
			wait = min(wait, rest)
		}
		members = append(members, peer.Member)
	}
	return members, wait
}

// isGone reports whether a member has failed or left.
func isGone(m swim.Member) bool { return m.State == swim.Failed || m.State == swim.Left }

package ring

import (
	"context"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/swim-go/swim"
)

// reviewInterval is the time between two readings of the members, for a ring
// with a grace. No event tells of a dismissal, or of a member that was gone
// before this node heard of it.
const reviewInterval = time.Second

const (
	// catchUpPeriods is the number of probe intervals after an absence within
	// which a node may learn of old failures.
	catchUpPeriods = 60
	// quietTime is the time without such news after which it asks for their times.
	quietTime = 2 * time.Second
)

// places finds the members that have a place on the ring of a node.
type places struct {
	node    *swim.Node
	options *Options
	left    time.Time        // when the node was first seen to have left
	due     <-chan time.Time // receives when the result of read may have changed

	back     time.Time   // when the node last returned from a pause or a partition
	news     time.Time   // of the last event that compare has not covered, or zero
	returned swim.Member // the last member that joined
}

// note records the events around an absence of this node.
func (p *places) note(e swim.Event) {
	switch e.Kind {
	case swim.EventDeclaredFailed, swim.EventReconnected:
		p.back = time.Now()
	case swim.EventJoined:
		p.returned = e.Member
	}
	if time.Since(p.back) < catchUpPeriods*p.node.Timing().ProbeInterval && e.Kind != swim.EventUpdated {
		p.news = time.Now()
	}
}

// compare exchanges the members with another node, if this one was absent and
// keeps a place: it may have learned late that the member is gone. The best node
// to ask is one that was on the other side.
func (p *places) compare(ctx context.Context, s *Snapshot) {
	if p.news.IsZero() || time.Since(p.news) < quietTime {
		return
	}
	p.news = time.Time{}
	others := slices.DeleteFunc(p.node.Members(swim.Alive), func(m swim.Member) bool { return m.Name == s.local })
	if len(others) == 0 || !slices.ContainsFunc(s.members, isGone) {
		return
	}
	if !slices.Contains(others, p.returned) {
		p.returned = others[rand.IntN(len(others))]
	}
	go p.node.Join(ctx, p.returned.Addr) // after an error, this node keeps the place for longer
}

// read returns the live members and those in their grace, sorted by name.
func (p *places) read() []swim.Member {
	if p.options.Grace <= 0 {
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
			rest := time.Until(peer.Gone.Add(p.options.Grace))
			if dismissed || rest <= 0 || p.options.weight(peer.Member) == 0 {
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

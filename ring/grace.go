package ring

import (
	"context"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/node"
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
	node     *swim.Node
	options  *Options
	turnover turnover
	left     time.Time        // when the node was first seen to have left
	due      <-chan time.Time // receives when the result of read may have changed

	back     time.Time   // when the node last returned from a pause or a partition
	news     time.Time   // of the last event that compare has not covered, or zero
	returned swim.Member // the last member that joined
}

func newPlaces(n *swim.Node, o *Options) *places {
	return &places{node: n, options: o, turnover: newTurnover(o, n.Local().Epoch, n.Timing().ProbeInterval)}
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
	go node.Of(p.node).Rejoin(ctx, p.returned.Addr) // after an error, this node keeps the place for longer
}

// read returns the live members and those in their grace, sorted by name.
func (p *places) read() []swim.Member {
	if p.options.Grace <= 0 {
		return p.node.Members()
	}
	whole := p.turnover.informed || !node.Of(p.node).Joining()
	members, gone := p.list()
	if !whole && !node.Of(p.node).Joining() {
		return p.read() // the join has ended meanwhile, perhaps without a further event
	}
	p.turnover.note(members, time.Now())
	p.turnover.informed = p.turnover.informed || whole && len(members) > 1
	kept, wait := p.graces(gone)
	p.due = time.After(wait)
	return slices.DeleteFunc(members, func(m swim.Member) bool { return isGone(m) && !kept[m.Name] })
}

// list returns all members, sorted by name, and more about those that are gone.
func (p *places) list() (members []swim.Member, gone []swim.Peer) {
	members = p.node.Members(swim.Alive, swim.Suspect, swim.Failed, swim.Left)
	if !slices.ContainsFunc(members, isGone) {
		return members, nil
	}
	peers, local := p.node.Peers(), p.node.Local()
	if isGone(local) && p.left.IsZero() {
		p.left = time.Now()
	}
	at := slices.IndexFunc(peers, func(peer swim.Peer) bool { return peer.Name > local.Name })
	if at < 0 {
		at = len(peers)
	}
	members = members[:0]
	for _, peer := range slices.Insert(peers, at, swim.Peer{Member: local, Gone: p.left}) {
		members = append(members, peer.Member)
		if isGone(peer.Member) {
			gone = append(gone, peer)
		}
	}
	return members, gone
}

// graces returns the names of the members that are in their grace, and the time
// until the next reading.
func (p *places) graces(gone []swim.Peer) (kept map[string]bool, wait time.Duration) {
	now := time.Now()
	rest := func(peer swim.Peer) time.Duration { return peer.Gone.Add(p.options.Grace).Sub(now) }
	away := slices.DeleteFunc(gone, func(peer swim.Peer) bool { return rest(peer) <= 0 || p.options.weight(peer.Member) == 0 })
	if len(away) == 0 {
		return nil, reviewInterval
	}
	writtenOff := node.Of(p.node).WrittenOff()
	p.turnover.pair(away, writtenOff, now)
	kept, wait = make(map[string]bool), reviewInterval
	for _, peer := range away {
		switch {
		case p.turnover.ended(peer.Name):
			wait = min(wait, p.writeOff(peer))
		case !writtenOff[peer.Name]:
			kept[peer.Name] = true
			wait = min(wait, rest(peer))
		}
	}
	return kept, wait
}

// maxWriteOffs is the number of times that a write-off is gossiped. In a rollout,
// much gossip goes to members that are leaving, and the next comparison of lists
// may come after the end of the grace.
const maxWriteOffs = 3

// writeOff ends the grace of a member on all nodes. It returns the time after
// which to call it again.
func (p *places) writeOff(peer swim.Peer) (wait time.Duration) {
	s, pause := p.turnover.stays[peer.Name], p.turnover.period/2
	if s.writeOffs == maxWriteOffs {
		return reviewInterval
	}
	last := s.writtenAt
	if s.writeOffs == 0 && peer.State == swim.Failed {
		// A fresh failure has to spread first: the write-off would replace its
		// update, and lacks the accuser.
		last = peer.Since
	}
	if since := time.Since(last); 0 <= since && since < pause {
		return pause - since
	}
	node.Of(p.node).WriteOff(peer.Name, peer.Epoch)
	s.writeOffs++
	s.writtenAt = time.Now()
	return pause
}

// isGone reports whether a member has failed or left.
func isGone(m swim.Member) bool { return m.State == swim.Failed || m.State == swim.Left }

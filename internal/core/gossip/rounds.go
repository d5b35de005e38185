package gossip

import (
	"time"

	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// Rounds are a GossipInterval apart, so that updates share packets. They are
// quick when waiting would save little: while updates are rare, which makes
// them news, and while packets are full. In a storm among many members, an update
// waits at most half an interval for its first round, or its hops would add up to
// more than a second.

const (
	// quickRounds is the maximum number of rounds in a GossipInterval, and
	// of quick rounds for one update.
	quickRounds = 10
	// fewHops is the number of members up to which a storm keeps the interval.
	fewHops = 32
	// maxGossipRate is the maximum number of bytes per second in quick
	// rounds.
	maxGossipRate = 128 << 10

	// newsWindow is the number of GossipIntervals over which a load is
	// measured: 2.4 s by default.
	newsWindow = 12
	// maxNews is the maximum number of updates in that time that are news.
	// More are a storm.
	maxNews = 8
	// maxEnds is the same for Hurry. Their rounds are about as many as the
	// window has anyway.
	maxEnds = 2
)

// restAfter is the time without news after which restAt comes.
const restAfter = 10 * time.Second

// scheduleRound follows a new update. The first one after a quiet time is sent
// at once. Waiting for the next interval would delay it by half an interval at
// each hop and save no packet.
func (g *Gossip) scheduleRound() {
	g.restAt, g.fresh = step.NoDeadline, true
	if !g.hasRounds() {
		return
	}
	g.next = min(g.next, max(g.Now(), g.last+g.GossipInterval))
	switch news := g.updates.Add(g.Now(), g.window(), maxNews); {
	case g.steady() || g.suspicions.ManyAccused():
	case news:
		g.startQuickRounds()
	case g.table.Live() > fewHops:
		g.next = min(g.next, max(g.Now(), g.soon, g.last+g.GossipInterval/2))
	}
}

// Hurry makes the update that was queued last news also in a storm of others,
// and on a steady node. It is for the end of a process and for departures:
// until members know of those, their requests fail.
func (g *Gossip) Hurry() {
	if g.hasRounds() && g.ends.Add(g.Now(), g.window(), maxEnds) {
		g.startQuickRounds()
	}
}

// startQuickRounds starts as many quick rounds as it takes to send a new update
// as often as it should be.
func (g *Gossip) startQuickRounds() {
	g.quick = 1 // transmitLimit depends on quick
	g.quick = min(1+g.transmitLimit()/g.GossipFanout, quickRounds)
	g.next = min(g.next, max(g.Now(), g.soon))
}

func (g *Gossip) hasRounds() bool { return g.GossipInterval > 0 && g.GossipFanout > 0 }

func (g *Gossip) window() time.Duration { return newsWindow * g.GossipInterval }

// steady reports whether this node keeps to the interval. More packets would
// make a congestion worse.
func (g *Gossip) steady() bool { return g.SteadyGossip || g.health.Congested() }

// Deadline returns the time of the next round, or step.NoDeadline.
func (g *Gossip) Deadline() time.Duration { return g.next }

// Tick sends the waiting updates to a few members. It stops when there are
// none.
func (g *Gossip) Tick(p pinger) {
	if g.Now() < g.next {
		if g.Now() >= g.restAt {
			g.out.FreeMemory()
			g.restAt = step.NoDeadline
		}
		return
	}
	g.next = step.NoDeadline
	if !g.Pending() {
		g.quick, g.restAt = 0, g.Now()+restAfter
		return
	}
	bytes, full := g.sendRound(p)
	pause := g.health.Scale(max(g.GossipInterval/quickRounds, time.Duration(bytes)*time.Second/maxGossipRate))
	g.last, g.soon, g.next = g.Now(), g.Now()+min(pause, g.GossipInterval), g.Now()+g.GossipInterval
	g.quick = max(g.quick-1, 0)
	if g.quick > 0 || full && !g.steady() {
		g.next = g.soon
	}
}

// sendRound returns the number of bytes in the packets of a round, and whether
// all of them left out updates that found no space.
func (g *Gossip) sendRound(p pinger) (bytes int, full bool) {
	full, streams := true, false
	targets := g.router.GossipTargets(g.GossipFanout, g.fresh)
	g.fresh = false
	for _, ref := range targets {
		waiting := g.Cfg.Disseminator.Len()
		if waiting == 0 {
			break
		}
		if g.router.BlocksPackets(ref) && !g.FewStreams {
			g.Piggyback(p.PingStream(ref, g.Requests.Next()))
			streams = true
			continue
		}
		if g.FewPackets && g.suspicions.Len() > 0 { // see route/headofline.go
			p.Ping(ref, g.Requests.Next())
			continue
		}
		msg := g.out.NewPacketFor(ref, protocol.Gossip)
		g.Piggyback(msg)
		if len(msg.Updates) == 0 {
			g.out.Retract()
			continue
		}
		size := g.Cfg.MessageSize(msg)
		bytes += size
		full = full && len(msg.Updates) < waiting && size > g.Cfg.PacketBytes/2
	}
	if streams { // they cost more than packets, so fewer updates are news
		g.updates.Add(g.Now(), g.window(), maxNews)
	}
	return bytes, full && bytes > 0 && !streams
}

// pinger sends the pings that carry gossip where packets of its own will not do.
type pinger interface {
	Ping(ref wire.Ref, seq uint32)
	PingStream(ref wire.Ref, seq uint32) *wire.Message
}

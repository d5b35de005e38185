package core

import (
	"time"

	"github.com/swim-go/swim/internal/health"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// gossip spreads updates (SWIM 4.1): in the packets of probes, and in rounds of
// its own while updates wait. The Disseminator holds them.
//
// Rounds are a GossipInterval apart, so that updates share packets. They are
// quick when waiting would save little: while updates are rare, which makes
// them news, and while packets are full. In a storm among many members, an update
// waits at most half an interval for its first round, or its hops would add up to
// more than a second.
type gossip struct {
	*env
	table    *table
	out      *outbox
	health   *health.Local
	detector gossipDetector

	next  time.Duration // time of the next round
	last  time.Duration // time of the last one
	soon  time.Duration // earliest time of a quick one
	quick int           // the number of quick rounds that news has left
	fresh bool          // an update has had no round yet

	updates load // of all updates
	ends    load // of those that hurry is called for

	// restAt is the time at which the memory for a burst of news is freed.
	restAt time.Duration
}

// gossipDetector is the part of the failure detector that gossip uses.
type gossipDetector interface {
	gossipTargets(n int, fresh bool) []wire.Ref
	blocksPackets(ref wire.Ref) bool
	gossipsInPings() bool
	manyAccused() bool
	isLarge() bool
	ping(ref wire.Ref, seq uint32)
	pingStream(ref wire.Ref, seq uint32) *wire.Message
}

func newGossip(e *env, t *table, out *outbox, h *health.Local, d gossipDetector) gossip {
	return gossip{
		env: e, table: t, out: out, health: h, detector: d,
		next: noDeadline, last: e.now - e.GossipInterval, soon: e.now,
		updates: load{until: e.now}, ends: load{until: e.now},
	}
}

func (g *gossip) deadline() time.Duration { return g.next }

// piggyback fills a message with waiting updates (SWIM 4.1).
func (g *gossip) piggyback(msg *wire.Message) {
	if g.cfg.Disseminator.Len() > 0 {
		msg.Updates = g.cfg.Disseminator.Fill(msg.Updates, wire.Room{
			Bytes: g.out.freeBytes(msg), Size: g.cfg.UpdateSize, Limit: g.transmitLimit(),
		})
	}
}

// transmitLimit returns the number of times that each node sends an update:
// λ·⌈log10(n+1)⌉, so that it reaches all members with high probability (SWIM
// 4.1). Below 100 members it is one logarithm more: with 6 transmissions and 64
// members, one update in seven misses a member, and with 9, one in a hundred.
// Each miss costs seconds and a comparison of member lists.
//
// News gets one more again: with 9 transmissions, one update in forty among 128
// members would be known to all but one within 0.1 s, and to that one after ten.
// A large cluster leaves that to the ring. A small one can afford both, and needs
// both while members join together and have different rings.
//
// With the ring, many accusations get one less. A node that misses a suspicion
// still hears the verdict, and the reverse.
func (g *gossip) transmitLimit() int {
	rounds := ceilLog10(uint64(g.table.live) + 1)
	if rounds <= 2 {
		rounds++
	}
	switch {
	case g.quick > 0 && (!g.hasRing() || !g.detector.isLarge()):
		rounds++
	case g.hasRing() && g.detector.manyAccused():
		rounds = max(rounds-1, 2)
	}
	return max(g.RetransmitMult, 1) * max(rounds, 1)
}

// hasRing reports whether fresh updates go to the neighbour on the ring.
func (g *gossip) hasRing() bool { return g.cfg.RingNews && g.hasRounds() && g.GossipFanout > 1 }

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
	// maxEnds is the same for hurry. Their rounds are about as many as the
	// window has anyway.
	maxEnds = 2
)

// load tells news from a storm. It is a leaky bucket that also counts updates
// above its limit. Otherwise a storm would get quick rounds whenever the bucket
// has space, and cost more than at the steady pace.
type load struct {
	until time.Duration // the time at which the bucket is empty
}

// add counts an update, and reports whether the rate is within limit updates
// for each window. A storm is forgotten within a window after its end.
func (l *load) add(now, window time.Duration, limit int) bool {
	l.until = min(max(l.until, now)+window/time.Duration(limit), now+window+window/2)
	return l.until <= now+window
}

// restAfter is the time without news after which restAt comes.
const restAfter = 10 * time.Second

// disseminate queues an update for gossip. The first one after a quiet time is
// sent at once. Waiting for the next interval would delay it by half an
// interval at each hop and save no packet.
func (g *gossip) disseminate(u wire.Update) {
	if g.out.size(u) > g.out.maxUpdate {
		g.stats.ClaimsOversized++
		return
	}
	g.cfg.Disseminator.Add(u)
	g.restAt, g.fresh = noDeadline, true
	if !g.hasRounds() {
		return
	}
	g.next = min(g.next, max(g.now, g.last+g.GossipInterval))
	switch news := g.updates.add(g.now, g.window(), maxNews); {
	case g.steady() || g.detector.manyAccused():
	case news:
		g.startQuickRounds()
	case g.table.live > fewHops:
		g.next = min(g.next, max(g.now, g.soon, g.last+g.GossipInterval/2))
	}
}

// hurry makes the update that was queued last news also in a storm of others,
// and on a steady node. It is for the end of a process and for departures:
// until members know of those, their requests fail.
func (g *gossip) hurry() {
	if g.hasRounds() && g.ends.add(g.now, g.window(), maxEnds) {
		g.startQuickRounds()
	}
}

// startQuickRounds starts as many quick rounds as it takes to send a new update
// as often as it should be.
func (g *gossip) startQuickRounds() {
	g.quick = 1 // transmitLimit depends on quick
	g.quick = min(1+g.transmitLimit()/g.GossipFanout, quickRounds)
	g.next = min(g.next, max(g.now, g.soon))
}

func (g *gossip) hasRounds() bool { return g.GossipInterval > 0 && g.GossipFanout > 0 }

func (g *gossip) window() time.Duration { return newsWindow * g.GossipInterval }

// steady reports whether this node keeps to the interval. More packets would
// make a congestion worse.
func (g *gossip) steady() bool { return g.SteadyGossip || g.health.Congested() }

// tick sends the waiting updates to a few members. It stops when there are
// none.
func (g *gossip) tick() {
	if g.now < g.next {
		if g.now >= g.restAt {
			g.out.freeMemory()
			g.restAt = noDeadline
		}
		return
	}
	g.next = noDeadline
	if g.cfg.Disseminator.Len() == 0 {
		g.quick, g.restAt = 0, g.now+restAfter
		return
	}
	bytes, full := g.sendRound()
	pause := g.health.Scale(max(g.GossipInterval/quickRounds, time.Duration(bytes)*time.Second/maxGossipRate))
	g.last, g.soon, g.next = g.now, g.now+min(pause, g.GossipInterval), g.now+g.GossipInterval
	if g.quick = max(g.quick-1, 0); g.quick > 0 || full && !g.steady() {
		g.next = g.soon
	}
}

// sendRound returns the number of bytes in the packets of a round, and whether
// all of them left out updates that found no space.
func (g *gossip) sendRound() (bytes int, full bool) {
	full, streams := true, false
	targets := g.detector.gossipTargets(g.GossipFanout, g.fresh)
	g.fresh = false
	for _, ref := range targets {
		waiting := g.cfg.Disseminator.Len()
		if waiting == 0 {
			break
		}
		if g.detector.blocksPackets(ref) && !g.FewStreams {
			g.piggyback(g.detector.pingStream(ref, g.nextSeq()))
			streams = true
			continue
		}
		if g.detector.gossipsInPings() {
			g.detector.ping(ref, g.nextSeq())
			continue
		}
		msg := g.out.newPacketFor(ref, protocol.Gossip)
		if g.piggyback(msg); len(msg.Updates) == 0 {
			g.out.retract()
			continue
		}
		size := g.cfg.MessageSize(msg)
		bytes += size
		full = full && len(msg.Updates) < waiting && size > g.cfg.PacketBytes/2
	}
	if streams { // they cost more than packets, so fewer updates are news
		g.updates.add(g.now, g.window(), maxNews)
	}
	return bytes, full && bytes > 0 && !streams
}

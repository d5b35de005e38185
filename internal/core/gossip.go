package core

import (
	"time"

	"github.com/swim-go/swim/internal/health"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// gossip spreads updates (SWIM 4.1): in the packets of probes, and in rounds of
// its own while updates wait. The Disseminator holds them.
type gossip struct {
	*env
	table    *table
	out      *outbox
	health   *health.Local
	detector gossipDetector

	next  time.Duration // time of the next round
	last  time.Duration // time of the last one
	paid  time.Duration // the time until which saved rounds are used up
	quick int           // the number of quick rounds to come
	// full is the minimum time until the next round if the last one left out
	// updates that found no space, and otherwise 0.
	full time.Duration
	// restAt is the time at which the memory for a burst of news is freed.
	restAt time.Duration
}

// gossipDetector is the part of the failure detector that gossip uses.
type gossipDetector interface {
	picker
	blocksPackets(ref wire.Ref) bool
	pingStream(ref wire.Ref, seq uint32) *wire.Message
}

func newGossip(e *env, t *table, out *outbox, h *health.Local, d gossipDetector) gossip {
	return gossip{env: e, table: t, out: out, health: h, detector: d, next: noDeadline, last: e.now - e.GossipInterval}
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
// Each miss costs seconds and a comparison of member lists. In quick rounds, it
// is one more again: with 9 transmissions, one crash in forty among 128 members
// would be known to all but one within 0.1 s, and to that one after ten.
func (g *gossip) transmitLimit() int {
	rounds := ceilLog10(uint64(g.table.live) + 1)
	if rounds <= 2 {
		rounds++
	}
	if g.quick > 0 {
		rounds++
	}
	return max(g.RetransmitMult, 1) * max(rounds, 1)
}

const (
	// savedRounds is the number of gossip rounds that a node can save up in a
	// quiet time. With them, it passes on that a member is gone in a few quick
	// rounds. Other updates wait for each other, because they need fewer
	// packets together.
	savedRounds = 9
	// quickRounds is the number of quick rounds in a GossipInterval.
	quickRounds = 10
	// maxGossipRate is the maximum number of bytes per second that a node
	// gossips while more updates wait than the packets of a round hold. Then
	// waiting for the next interval saves no packet.
	maxGossipRate = 128 << 10
)

// restAfter is the time without news after which restAt comes.
const restAfter = 10 * time.Second

// earliest returns the earliest time of the next round of gossip.
func (g *gossip) earliest() time.Duration {
	if g.full > 0 {
		return max(g.now, g.last+min(g.full, g.GossipInterval))
	}
	if g.quick > 0 {
		return max(g.now, g.last+g.GossipInterval/quickRounds, g.paid)
	}
	return max(g.now, g.last+g.GossipInterval)
}

// disseminate queues an update for gossip. The first one after a quiet time is
// sent at once. Waiting for the next interval would delay it by half an
// interval at each hop and save no packet.
func (g *gossip) disseminate(u wire.Update) {
	if g.out.size(u) > g.out.maxUpdate {
		g.stats.ClaimsOversized++
		return
	}
	g.cfg.Disseminator.Add(u)
	g.restAt = noDeadline
	if g.next == noDeadline {
		g.schedule()
	}
}

// hurry starts quick rounds for the update that was queued last: as many as it
// takes to send it as often as it should be. It is for the end of a process and
// for departures. A failure that took a suspicion of seconds gains nothing from
// them, and costs fewer packets together with others.
func (g *gossip) hurry() {
	g.quick = max(g.quick, 1) // transmitLimit depends on it
	g.quick = min(1+g.transmitLimit()/max(g.GossipFanout, 1), savedRounds)
	g.schedule()
}

func (g *gossip) schedule() {
	if g.GossipInterval > 0 && g.GossipFanout > 0 {
		g.next = g.earliest()
	}
}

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
	g.last, g.full = g.now, 0
	g.paid = min(max(g.paid, g.now-savedRounds*g.GossipInterval), g.now) + g.GossipInterval
	bytes, full := 0, true
	for _, ref := range g.detector.pick(g.GossipFanout, wire.ForGossip, wire.Self) {
		waiting := g.cfg.Disseminator.Len()
		if waiting == 0 {
			break
		}
		if g.detector.blocksPackets(ref) && !g.FewStreams {
			g.piggyback(g.detector.pingStream(ref, g.nextSeq()))
			full = false // streams cost more, and hold more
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
	if full && bytes > 0 && !g.health.Congested() && !g.SteadyGossip { // a slow node, or one in a busy network, sends less
		g.full = g.health.Scale(max(g.GossipInterval/quickRounds, time.Duration(bytes)*time.Second/maxGossipRate))
	}
	g.quick = max(g.quick-1, 0)
	g.next = g.earliest()
}

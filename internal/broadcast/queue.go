package broadcast

import (
	"slices"
	"strings"
	"time"

	"github.com/swim-go/swim/wire"
)

// queue has the broadcasts that are to be sent. Channels take turns, so one with
// many broadcasts does not delay the others. In a channel, those that were sent
// least often come first, and then the oldest.
type queue struct {
	channels   []*channel // those with broadcasts
	byName     map[string]*channel
	turn       int // index of the next one
	len, bytes int
	rounds     uint64 // number of rounds
	packets    uint64 // number of packets
}

// channel has the queued broadcasts of one name, by the number of times that
// they were sent.
type channel struct {
	name  string
	lists []items
	len   int
	bytes int
}

// items is a list of queued broadcasts, the oldest in front.
type items struct{ front, back *item }

// lookAhead is the number of broadcasts that do not fit into a packet and are
// skipped in search of smaller ones.
const lookAhead = 8

// maxChannels is the maximum number of channels that take turns, so that a member
// with ever new names does not slow down each step. The broadcasts of further ones
// share the channel without a name.
const maxChannels = 256

// find returns the channel for the broadcasts of a name, or nil if none waits.
func (q *queue) find(name string) *channel {
	if c := q.byName[name]; c != nil || len(q.channels) < maxChannels {
		return c
	}
	return q.byName[""]
}

// name returns a copy of the name of a channel, which needs no memory if the
// channel is in use.
func (q *queue) name(channel string) string {
	if c := q.byName[channel]; c != nil {
		return c.name
	}
	return strings.Clone(channel)
}

// isFull reports whether this node has to wait with a broadcast. One can always
// wait in each channel.
func (q *queue) isFull(channel string, bytes, limit int) bool {
	return q.bytes+bytes > limit && q.find(channel) != nil
}

func (q *queue) add(it *item) {
	c := q.find(it.b.Channel)
	if c == nil {
		c = &channel{name: it.b.Channel}
		if len(q.channels) >= maxChannels {
			c.name = ""
		}
		if q.byName == nil {
			q.byName = make(map[string]*channel)
		}
		q.byName[c.name] = c
		q.channels = append(q.channels, c)
	}
	it.channel, it.queued, it.sent = c, true, 0
	c.len++
	q.len++
	q.grow(it, it.bytes())
	c.link(it)
}

func (q *queue) grow(it *item, bytes int)   { it.channel.bytes += bytes; q.bytes += bytes }
func (q *queue) shrink(it *item, bytes int) { q.grow(it, -bytes) }

func (q *queue) remove(it *item) {
	c := it.channel
	c.unlink(it)
	q.shrink(it, it.bytes())
	it.channel, it.queued = nil, false
	c.len--
	q.len--
	if c.len > 0 {
		return
	}
	delete(q.byName, c.name)
	i := slices.Index(q.channels, c)
	q.channels = slices.Delete(q.channels, i, i+1)
	if q.turn > i {
		q.turn--
	}
}

// count notes that a broadcast was sent. It is removed at the limit.
func (q *queue) count(it *item, limit int) {
	if it.sent+1 >= limit {
		q.remove(it)
		return
	}
	it.channel.unlink(it)
	it.sent++
	it.channel.link(it)
}

func (c *channel) link(it *item) {
	for it.sent >= len(c.lists) {
		c.lists = append(c.lists, items{})
	}
	l := &c.lists[it.sent]
	if it.prev, it.next = l.back, nil; l.back != nil {
		l.back.next = it
	} else {
		l.front = it
	}
	l.back = it
}

func (c *channel) unlink(it *item) {
	l := &c.lists[it.sent]
	if it.prev != nil {
		it.prev.next = it.next
	} else {
		l.front = it.next
	}
	if it.next != nil {
		it.next.prev = it.prev
	} else {
		l.back = it.prev
	}
	it.prev, it.next = nil, nil
}

// worst returns the broadcast to drop if the queue is too long: of the largest
// channel, the oldest of those that were sent most often.
func (q *queue) worst() *item {
	largest := q.channels[0]
	for _, c := range q.channels {
		if c.bytes > largest.bytes {
			largest = c
		}
	}
	for i := len(largest.lists) - 1; ; i-- {
		if it := largest.lists[i].front; it != nil {
			return it
		}
	}
}

// round is one or more packets to one member.
type round struct {
	to     string
	now    time.Duration
	after  time.Duration // earlier broadcasts are not for the member
	number uint64
	least  int // broadcasts that were sent less often are left out
	limit  int // number of times that each broadcast is sent
	// ownLimit replaces limit for the broadcasts of self.
	self     *origin
	ownLimit int
}

func (q *queue) round(to string, limit int) round {
	q.rounds++
	return round{to: to, number: q.rounds, limit: limit}
}

// fill appends to dst the broadcasts that fit, and counts each as sent.
func (q *queue) fill(dst []wire.Broadcast, room int, r *round) []wire.Broadcast {
	q.packets++
	misses := 0
	for idle := 0; idle < len(q.channels) && len(dst) < wire.MaxBroadcasts && misses < lookAhead; {
		if q.turn >= len(q.channels) {
			q.turn = 0
		}
		it := q.channels[q.turn].first(r, q.packets)
		q.turn++
		switch {
		case it == nil:
			idle++
			continue
		case it.via == r.to || it.origin.name == r.to || it.came < r.after:
			// The member has it, so it counts as sent.
		case it.size > room:
			it.tried = q.packets
			misses++
			continue
		default:
			dst = append(dst, it.form())
			room -= it.size
		}
		idle = 0
		it.served = r.number
		if it.origin == r.self {
			if it.sent == 0 {
				it.pushed = r.now
			}
			q.count(it, r.ownLimit)
		} else {
			q.count(it, r.limit)
		}
	}
	return dst
}

// first returns the next broadcast for a round that was not tried for the
// packet. Those that the round has served are at the ends of the lists.
func (c *channel) first(r *round, packet uint64) *item {
	for i := r.least; i < len(c.lists); i++ {
		for it := c.lists[i].front; it != nil && it.served != r.number; it = it.next {
			if it.tried != packet {
				return it
			}
		}
	}
	return nil
}

package memberlist

import (
	"bytes"
	"cmp"
	"context"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/interop"
)

// gossip sends the broadcasts of the Delegate until the node stops.
func (m *Memberlist) gossip() {
	interval := m.config.broadcastInterval()
	pause := interval
	for rounds := newPacer(m.stop); rounds.wait(pause); {
		if m.config.Delegate == nil { // the program may set one later
			pause = max(interval, time.Second)
			continue
		}
		pause = interval
		m.sendBroadcasts()
	}
}

// broadcastInterval returns the time between two rounds of broadcasts. The
// original also sends them with its probes, so those set the slowest pace.
func (c *Config) broadcastInterval() time.Duration {
	probes := c.timing().ProbeInterval
	if c.GossipInterval <= 0 {
		return probes
	}
	return min(c.GossipInterval, probes)
}

// sendBroadcasts sends a packet of broadcasts to each of some members. It returns
// false if there was nothing to send.
func (m *Memberlist) sendBroadcasts() bool { return m.sendBroadcastsTo(m.receives) }

func (m *Memberlist) sendBroadcastsTo(wanted func(swim.Member) bool) bool {
	defer m.metrics.since(time.Now(), "gossip")
	if m.lacks(wanted) {
		return false
	}
	messages := m.config.Delegate.GetBroadcasts(interop.PayloadOverhead, m.wire.Room())
	if len(messages) == 0 {
		return false
	}
	for i, to := range m.pick(wanted) {
		if i > 0 {
			messages = m.config.Delegate.GetBroadcasts(interop.PayloadOverhead, m.wire.Room())
		}
		if len(messages) == 0 {
			break
		}
		m.last.add(messages)
		if err := m.wire.Gossip(to.Addr, messages...); err != nil {
			m.log.Printf("[ERR] memberlist: Failed to send gossip to %s: %v", to.Addr, err)
		}
	}
	return true
}

// alone reports whether no other member takes part.
func (m *Memberlist) alone() bool { return m.lacks(m.isOther) }

// lacks reports whether no member is a wanted one.
func (m *Memberlist) lacks(wanted func(swim.Member) bool) bool {
	for member := range m.node.All() {
		if wanted(member) {
			return false
		}
	}
	return true
}

func (m *Memberlist) isOther(member swim.Member) bool { return member.Name != m.local.name }

// receives reports whether a member gets broadcasts now. Over a custom Transport,
// packets for a vanished host would pile up. A write that blocks shows such a
// host; if writes only queue, a suspicion does.
func (m *Memberlist) receives(member swim.Member) bool {
	return m.isOther(member) && (m.sockets.Datagrams() || member.State == swim.Alive && !m.sockets.blocked(member.Addr))
}

// pick returns up to GossipNodes wanted members at random.
func (m *Memberlist) pick(wanted func(swim.Member) bool) (picked []Address) {
	seen := 0
	for member := range m.node.All() {
		if !wanted(member) {
			continue
		}
		seen++
		a, i := Address{member.Addr, m.wire.Spelling(member.Name)}, rand.IntN(seen)
		if seen <= max(m.config.GossipNodes, 1) {
			picked = append(picked, a)
			picked[seen-1] = picked[i]
		}
		if i < len(picked) {
			picked[i] = a
		}
	}
	return picked
}

// announce sends the metadata of this node to some members. A ping follows it, and
// its ack shows that the member has read that far. announce returns false if
// there are members and none has responded.
func (m *Memberlist) announce(ctx context.Context) (confirmed bool) {
	members := m.pick(m.isOther)
	results := make(chan error, len(members))
	for _, to := range members {
		go func() {
			err := m.wire.Announce(to.Addr)
			if err == nil {
				_, _, err = m.wire.Ping(ctx, to.Name, to.Addr)
			}
			results <- err
		}()
	}
	for range members {
		select {
		case err := <-results:
			confirmed = confirmed || err == nil
		case <-ctx.Done():
		}
	}
	return confirmed || len(members) == 0
}

// maxLastRounds is the maximum number of rounds of gossip before this node leaves.
const maxLastRounds = 16

// maxLastTime is the maximum time for which a departure waits for sendLast.
const maxLastTime = 2 * time.Second

// awaitLastBroadcasts runs sendLast and its pause, and returns the time that it
// has waited. The caller of Leave may hold a lock that the Delegate needs, and
// writes may hang, so both have a goroutine of their own.
func (m *Memberlist) awaitLastBroadcasts(timeout time.Duration) time.Duration {
	began := time.Now()
	ctx, cancel := bounded(timeout, maxLastTime)
	defer cancel()
	go func() {
		time.Sleep(m.sendLast())
		cancel()
	}()
	<-ctx.Done()
	return time.Since(began)
}

// sendLast sends the queued broadcasts, and the latest ones again to all members.
// Programs announce their departure in them, and a member that hears of the
// departure before that takes it for a failure. Gossip alone may need longer than
// the departure does. sendLast returns the time to wait before the departure.
func (m *Memberlist) sendLast() (pause time.Duration) {
	if m.config.Delegate == nil {
		return 0
	}
	for range maxLastRounds {
		if m.stopped() || !m.sendBroadcastsTo(m.isOther) { // there is no later round
			break
		}
	}
	messages := m.last.recent()
	if len(messages) == 0 {
		return 0
	}
	for to := range m.node.All() {
		if to.Name != m.local.name && !m.stopped() {
			_ = m.wire.Gossip(to.Addr, messages...)
		}
	}
	// Members may handle the packets that wait there in another order.
	return min(max(m.config.GossipInterval, 0), maxLastPause)
}

// maxLastPause is the maximum time between the last broadcasts and the departure.
const maxLastPause = 200 * time.Millisecond

// broadcasts has the latest broadcasts that were sent.
type broadcasts struct {
	mu   sync.Mutex
	sent []sentBroadcast // the oldest first
}

type sentBroadcast struct {
	payload []byte
	at      time.Time
}

const (
	// maxRecent is the maximum number of broadcasts that are kept, for
	// recentTime.
	maxRecent  = 8
	recentTime = 5 * time.Second
)

// add copies the payloads, since the program may reuse them. Each takes the
// buffer of an equal one or of the oldest.
func (b *broadcasts) add(payloads [][]byte) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, p := range payloads[max(len(payloads)-maxRecent, 0):] {
		var buffer []byte
		i := slices.IndexFunc(b.sent, func(s sentBroadcast) bool { return bytes.Equal(s.payload, p) })
		if i >= 0 || len(b.sent) == maxRecent {
			i = max(i, 0)
			buffer, b.sent = b.sent[i].payload[:0], slices.Delete(b.sent, i, i+1)
		}
		b.sent = append(b.sent, sentBroadcast{append(buffer, p...), time.Now()})
	}
}

func (b *broadcasts) recent() (payloads [][]byte) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, s := range b.sent {
		if time.Since(s.at) < recentTime {
			payloads = append(payloads, bytes.Clone(s.payload))
		}
	}
	return payloads
}

// measure writes the metrics of its state until the node stops.
func (m *Memberlist) measure() {
	ticker := time.NewTicker(max(cmp.Or(m.config.QueueCheckInterval, 30*time.Second), time.Second))
	defer ticker.Stop()
	for probes := uint64(0); ; {
		probes = m.metrics.status(m.node, probes)
		select {
		case <-ticker.C:
		case <-m.stop:
			return
		}
	}
}

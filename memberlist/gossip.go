package memberlist

import (
	"bytes"
	"cmp"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/swim-go/swim/interop"
)

// gossip sends the broadcasts of the Delegate until the node stops.
func (m *Memberlist) gossip() {
	if m.config.Delegate == nil {
		return
	}
	ticker := time.NewTicker(cmp.Or(max(m.config.GossipInterval, 0), max(m.config.ProbeInterval, time.Millisecond)))
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
			m.sendBroadcasts()
		case <-m.stop:
			return
		}
	}
}

// sendBroadcasts sends a packet of broadcasts to each of some members. It returns
// false if there was nothing to send.
func (m *Memberlist) sendBroadcasts() bool {
	defer m.metrics.since(time.Now(), "gossip")
	members := m.node.Members()
	rand.Shuffle(len(members), func(i, j int) { members[i], members[j] = members[j], members[i] })
	sent := 0
	for _, to := range members {
		if to.Name == m.config.Name {
			continue
		}
		if sent == max(m.config.GossipNodes, 1) {
			break
		}
		messages := m.config.Delegate.GetBroadcasts(interop.PayloadOverhead, m.wire.Room())
		if len(messages) == 0 {
			return sent > 0
		}
		m.last.add(messages)
		if err := m.wire.Gossip(to.Addr, messages...); err != nil {
			m.log.Printf("[ERR] memberlist: Failed to send gossip to %s: %v", to.Addr, err)
		}
		sent++
	}
	return sent > 0
}

// maxLastRounds is the maximum number of rounds of gossip before this node leaves.
const maxLastRounds = 16

// sendLast sends the queued broadcasts, and the latest ones again to all members.
// Programs announce their departure in them, and a member that hears of the
// departure before that takes it for a failure. Gossip alone may need longer than
// the departure does.
func (m *Memberlist) sendLast() {
	if m.config.Delegate == nil {
		return
	}
	for range maxLastRounds {
		if !m.sendBroadcasts() {
			break
		}
	}
	messages := m.last.recent()
	if len(messages) == 0 {
		return
	}
	for to := range m.node.All() {
		if to.Name != m.config.Name {
			_ = m.wire.Gossip(to.Addr, messages...)
		}
	}
	// Members may handle the packets that wait there in another order.
	time.Sleep(min(max(m.config.GossipInterval, 0), maxLastPause))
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

func (b *broadcasts) add(payloads [][]byte) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, p := range payloads {
		b.sent = slices.DeleteFunc(b.sent, func(s sentBroadcast) bool { return bytes.Equal(s.payload, p) })
		b.sent = append(b.sent, sentBroadcast{p, time.Now()})
	}
	b.sent = slices.Delete(b.sent, 0, max(len(b.sent)-maxRecent, 0))
}

func (b *broadcasts) recent() (payloads [][]byte) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, s := range b.sent {
		if time.Since(s.at) < recentTime {
			payloads = append(payloads, s.payload)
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

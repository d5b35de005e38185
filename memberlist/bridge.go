package memberlist

import (
	"bytes"
	"context"
	"crypto/rand"
	"hash/maphash"
	"net/netip"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/interop"
	"github.com/swim-go/swim/wire"
)

// bridge is the Delegate of the node. It calls those of the program. All calls come
// from one goroutine, so their order is that in which things happened.
type bridge struct {
	swim.DelegateFuncs
	m *Memberlist
}

func (b *bridge) NotifyStart(n *swim.Node) {
	b.m.node = n
	close(b.m.started)
}

func (b *bridge) NotifyEvent(e swim.Event) {
	events := b.m.config.Events
	if events == nil {
		return
	}
	n := b.m.nodeOf(e.Member)
	if n.Name == b.m.config.Name && b.m.hidden {
		return
	}
	switch e.Kind {
	case swim.EventJoined:
		defer b.m.told.Add(hashName(n.Name))
		events.NotifyJoin(n)
	case swim.EventFailed, swim.EventLeft:
		defer b.m.told.Add(-hashName(n.Name))
		events.NotifyLeave(n)
	case swim.EventUpdated:
		events.NotifyUpdate(n)
	}
}

func (b *bridge) NotifyMessage(from swim.Member, payload []byte) {
	if from.Name == b.m.config.Name && bytes.HasPrefix(payload, barrierPrefix) {
		b.m.passBarrier(string(payload))
		return
	}
	b.m.overdue.Store(0) // the barrier may have been dropped from a full queue
	if d := b.m.config.Delegate; d != nil {
		b.m.delivering.Store(true)
		defer b.m.delivering.Store(false)
		d.NotifyMsg(payload)
	}
}

// The next three run in the goroutines of streams, as in the original. So a slow
// one delays no other, and no queue can overflow.

func (m *Memberlist) localState(join bool) []byte {
	if d := m.config.Delegate; d != nil {
		return d.LocalState(join)
	}
	return nil
}

func (m *Memberlist) mergeState(state []byte, join bool) {
	if d := m.config.Delegate; d != nil {
		if m.awaitEvents(); !m.stopped() {
			d.MergeRemoteState(state, join)
		}
	}
}

func (m *Memberlist) streamMessage(payload []byte) {
	if d := m.config.Delegate; d != nil {
		if m.awaitEvents(); !m.stopped() {
			d.NotifyMsg(payload)
		}
	}
}

func (m *Memberlist) stopped() bool {
	select {
	case <-m.stop:
		return true
	default:
		return false
	}
}

func (b *bridge) NotifyPing(member swim.Member, rtt time.Duration, payload []byte) {
	b.m.metrics.since(time.Now().Add(-rtt), "probeNode")
	if d := b.m.config.Ping; d != nil {
		b.m.delivering.Store(true)
		defer b.m.delivering.Store(false)
		d.NotifyPingComplete(b.m.nodeOf(member), rtt, payload)
	}
}

// nodeOf returns a member with its versions.
func (m *Memberlist) nodeOf(member swim.Member) *Node {
	p, _ := m.wire.Peer(member.Name)
	n := nodeOf(p)
	n.Name, n.Meta, n.State = member.Name, []byte(member.Meta), states[wire.State(member.State)]
	if addr, err := netip.ParseAddrPort(member.Addr); err == nil && !n.Addr.Equal(addr.Addr().AsSlice()) {
		n.Addr, n.Port = addr.Addr().AsSlice(), addr.Port() // the member has another address by now
	}
	return n
}

// callbacks returns what the transport asks the program. Some programs replace a
// delegate of a running node, so each call looks for it again.
func (m *Memberlist) callbacks() interop.Callbacks {
	c := m.config
	return interop.Callbacks{
		LocalState: m.localState, MergeState: m.mergeState, Message: m.streamMessage,
		AliveFrom: c.sourceAllowed,
		Claim:     m.metrics.claim,
		List:      func(bytes int) { m.metrics.set(bytes, nil, "size", "local") },
		Alive: func(p interop.Peer) error {
			if p.Name != c.Name && c.IPMustBeChecked() {
				if err := c.IPAllowed(p.IP); err != nil {
					return err
				}
			}
			if c.Alive == nil {
				return nil
			}
			return c.Alive.NotifyAlive(nodeOf(p))
		},
		Conflict: func(existing, other interop.Peer) {
			if c.Conflict != nil {
				c.Conflict.NotifyConflict(nodeOf(existing), nodeOf(other))
				return
			}
			m.log.Printf("[ERR] memberlist: Conflicting address for %s. Mine: %v:%d Theirs: %v:%d",
				existing.Name, existing.IP, existing.Port, other.IP, other.Port)
		},
		Merge: func(peers []interop.Peer) error {
			if c.Merge == nil {
				return nil
			}
			nodes := make([]*Node, len(peers))
			for i := range peers {
				nodes[i] = nodeOf(peers[i])
			}
			return c.Merge.NotifyMerge(nodes)
		},
		AckPayload: func() []byte {
			if c.Ping == nil {
				return nil
			}
			return c.Ping.AckPayload()
		},
	}
}

// barrierTime is the maximum time for which a call waits for callbacks. One that is
// made within a callback waits in vain.
const barrierTime = time.Second

// maxBarriers is the maximum number of barriers that calls wait for. They share a
// queue with the messages of the program.
const maxBarriers = 32

// barrierPrefix marks the messages of awaitEvents, also those that arrive after
// it has given up.
var barrierPrefix = []byte(rand.Text())

// awaitEvents waits until the callbacks for everything that has happened by now
// have returned. Programs rely on that after Create, Join and Leave. A message of
// this node to itself is delivered after them.
func (m *Memberlist) awaitEvents() { m.awaitEventsFor(barrierTime) }

func (m *Memberlist) awaitEventsFor(most time.Duration) {
	<-m.started
	ctx, cancel := context.WithTimeout(context.Background(), most)
	defer cancel()
	select {
	case m.awaiting <- struct{}{}:
		defer func() { <-m.awaiting }()
	case <-ctx.Done():
		return
	}
	if most <= time.Duration(m.overdue.Load()) {
		return // or a callback that reads the list would wait again for each member
	}
	key, passed := string(barrierPrefix)+rand.Text(), make(chan struct{})
	m.mu.Lock()
	m.barriers[key] = passed
	m.mu.Unlock()
	sent := m.node.SendPacket(ctx, m.config.Name, []byte(key)) == nil
	if sent {
		select {
		case <-passed:
		case <-m.stop:
		case <-ctx.Done():
		}
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if sent && m.barriers[key] != nil {
		m.overdue.Store(int64(most))
	}
	delete(m.barriers, key)
}

func (m *Memberlist) passBarrier(key string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.overdue.Store(0)
	if passed, ok := m.barriers[key]; ok {
		close(passed)
		delete(m.barriers, key)
	}
}

// listTime is the maximum time for which a reader of the list waits for events.
const listTime = 100 * time.Millisecond

var nameSeed = maphash.MakeSeed()

func hashName(name string) uint64 { return maphash.String(nameSeed, name) }

// awaitTold waits for the EventDelegate if it knows other members than those whose
// names have that sum of hashes. The original calls it with the list locked, so a
// program that sees a join or a departure there relies on the callback's effects.
func (m *Memberlist) awaitTold(sum uint64) {
	if m.config.Events != nil && m.told.Load() != sum && !m.delivering.Load() {
		m.awaitEventsFor(listTime)
	}
}

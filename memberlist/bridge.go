package memberlist

import (
	"errors"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/interop"
)

// bridge is the Delegate of the node. It calls those of the program. All calls come
// from one goroutine, so their order is that in which things happened.
type bridge struct {
	swim.DelegateFuncs
	m *Memberlist
}

func (b *bridge) NotifyStart(n *swim.Node) {
	m, self := b.m, n.Local()
	m.node, m.local.name = n, self.Name
	m.local.node, m.local.announced = nodeOf(m.peerOf(self)), self.Meta
	close(m.started)
}

func (b *bridge) NotifyEvent(e swim.Event) {
	m, name := b.m, e.Member.Name
	if e.Kind == swim.EventJoined {
		m.nodeOf(e.Member) // or Members could make it later, from a list that an update has overtaken
	}
	m.roster.note(m.wire, e)
	m.metrics.change(e.Kind)
	if name == m.local.name && m.hidden {
		return
	}
	switch e.Kind { // also without an EventDelegate, which the program may set later
	case swim.EventJoined:
		defer m.told.Add(hashName(name))
	case swim.EventLeft, swim.EventFailed:
		defer m.told.Add(-hashName(name))
	}
	if events := m.config.Events; events != nil {
		m.tell(events, e)
	}
}

// tell calls the EventDelegate.
func (m *Memberlist) tell(events EventDelegate, e swim.Event) {
	if e.Kind == swim.EventLeft {
		m.awaitLastMessages()
	}
	m.calling <- struct{}{}
	defer func() { <-m.calling }()
	switch e.Kind {
	case swim.EventJoined:
		events.NotifyJoin(m.nodeOf(e.Member))
	case swim.EventLeft, swim.EventFailed:
		events.NotifyLeave(m.nodeOf(e.Member))
	case swim.EventUpdated:
		if e.Member.Name != m.local.name {
			events.NotifyUpdate(m.nodeOf(e.Member))
		} else if !m.local.wasAssigned(e.Member) {
			events.NotifyUpdate(nodeOf(m.peerOf(e.Member))) // the next UpdateNode may write to the local Node
		}
	}
}

// pauseEvents keeps the EventDelegate from running until resume is called, as the
// lock of the original's list does. It gives up after barrierTime: the caller may
// be that delegate.
func (m *Memberlist) pauseEvents() (resume func()) {
	select {
	case m.calling <- struct{}{}:
		return func() { <-m.calling }
	case <-time.After(barrierTime):
		return func() {}
	}
}

// NotifyMessage gets only barriers. The messages of the program bypass the node.
func (b *bridge) NotifyMessage(swim.Member, []byte) { b.m.passBarrier() }

// The next three run in the goroutines of streams, as in the original. So a slow
// one delays no other, and no queue can overflow.

func (m *Memberlist) localState(join bool) []byte {
	if err := m.announceAssigned(); err != nil {
		m.log.Printf("[ERR] memberlist: %v", err)
	}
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

// streamMessage drops an empty message, as the original does. A program may read
// the first byte without a check.
func (m *Memberlist) streamMessage(payload []byte) {
	if d := m.config.Delegate; d != nil && len(payload) > 0 {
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

// callbacks returns what the transport asks the program. Some programs change
// the Config of a running node, so each call reads it again.
func (m *Memberlist) callbacks() interop.Callbacks {
	c := m.config
	return interop.Callbacks{
		LocalState: m.localState, MergeState: m.mergeState, Message: m.streamMessage, Packet: m.queueMessage,
		AliveFrom: c.sourceAllowed, Alive: m.admit, Conflict: m.conflict,
		Plain: m.plain, SkipStreamPing: c.skipsTCPPing,
		Exchange: func(began time.Time) { m.metrics.since(began, "pushPullNode") },
		List:     func(bytes int) { m.metrics.set(bytes, nil, "size", "local") },
		Merge: func(peers []interop.Peer) error {
			if c.Merge == nil {
				return nil
			}
			nodes := make([]*Node, len(peers))
			for i := range peers {
				nodes[i] = nodeOf(peers[i])
				nodes[i].State = states[peers[i].State]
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

var errNameHeld = errors.New("the name belongs to a failed member at another address")

// admit returns an error to ignore the announcement of a member.
func (m *Memberlist) admit(p interop.Peer) error {
	c := m.config
	if p.Name != c.Name {
		if err := c.IPAllowed(p.IP); err != nil {
			return err
		}
	} else {
		_ = m.announceAssigned() // the next exchange logs an error
	}
	if c.Alive != nil {
		if err := c.Alive.NotifyAlive(nodeOf(p)); err != nil {
			return err
		}
	}
	if holder, held := m.holder(p); held {
		m.conflict(holder, p)
		return errNameHeld
	}
	return nil
}

func (m *Memberlist) conflict(existing, other interop.Peer) {
	if d := m.config.Conflict; d != nil {
		d.NotifyConflict(nodeOf(existing), nodeOf(other))
		return
	}
	m.log.Printf("[ERR] memberlist: Conflicting address for %s. Mine: %v:%d Theirs: %v:%d",
		existing.Name, existing.IP, existing.Port, other.IP, other.Port)
}

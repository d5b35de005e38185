package memberlist

import (
	"fmt"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/interop"
	"github.com/swim-go/swim/wire"
)

// local is this node as the program sees it.
type local struct {
	name string // in the node of swim; see interop.Transport.Alias
	node *Node

	mu        sync.Mutex // held for node.Meta, to which a program assigns without it
	announced string
	assigned  atomic.Pointer[string] // the metadata, unless it is from the Delegate
}

// wasAssigned reports whether a member is this node with metadata that the
// program has assigned. The original has no event for that.
func (l *local) wasAssigned(member swim.Member) bool {
	meta := l.assigned.Load()
	return member.Name == l.name && meta != nil && *meta == member.Meta
}

// announceAssigned announces the metadata of the local Node if the program has
// changed it. It is called before lists are exchanged, and when another member
// announces this node. The original reads the field only then, so any other read
// could race with a correct program.
func (m *Memberlist) announceAssigned() error {
	<-m.started
	l := &m.local
	l.mu.Lock()
	defer l.mu.Unlock()
	meta := string(l.node.Meta)
	switch {
	case meta == l.announced:
		return nil
	case len(meta) > MetaMaxSize:
		return fmt.Errorf("LocalNode().Meta has %d bytes; use at most %d", len(meta), MetaMaxSize)
	}
	l.announced = meta
	l.assigned.Store(&meta)
	return m.node.SetMeta(meta)
}

// setMeta announces the metadata of the Delegate.
func (m *Memberlist) setMeta(meta string) error {
	defer m.pauseEvents()() // the EventDelegate may read the local Node
	l := &m.local
	l.mu.Lock()
	defer l.mu.Unlock()
	l.assigned.Store(nil)
	if err := m.node.SetMeta(meta); err != nil {
		return err
	}
	if l.announced = meta; string(l.node.Meta) != meta { // a write races with readers
		l.node.Meta = bytesOrNil(meta)
	}
	return nil
}

// nodeOf returns the Node of a member.
func (m *Memberlist) nodeOf(member swim.Member) *Node {
	if member.Name == m.local.name {
		return m.local.node
	}
	return m.roster.node(m.wire, member.Name, m.peerOf(member))
}

// peerOf returns a member with its versions.
func (m *Memberlist) peerOf(member swim.Member) interop.Peer {
	p, _ := m.wire.Peer(member.Name)
	p.Name, p.Meta = m.wire.Spelling(member.Name), member.Meta
	if addr, err := netip.ParseAddrPort(member.Addr); err == nil {
		if p.Port = addr.Port(); !p.IP.Equal(addr.Addr().AsSlice()) { // the member has another address by now
			p.IP = addr.Addr().AsSlice()
		}
	}
	return p
}

// holder returns the failed member at another address that keeps p from taking
// its name, if there is one.
func (m *Memberlist) holder(p interop.Peer) (holder interop.Peer, held bool) {
	name := m.wire.Alias(p.Name)
	holder, ok := m.wire.Peer(name)
	if !ok || holder.State != wire.Failed || holder.IP.Equal(p.IP) && holder.Port == p.Port {
		return holder, false
	}
	// A node that is alone may remember members for longer than the original.
	hold := min(m.config.DeadNodeReclaimTime, m.config.GossipToTheDeadTime)
	return holder, time.Since(m.roster.failedAt(m.wire, name)) < hold
}

// roster has the Nodes that the program was given. Programs compare them, and
// use them as keys of maps.
type roster struct {
	mu      sync.Mutex
	entries map[string]*rosterEntry
	sweepAt int // the number of entries at which forgotten members are removed
}

type rosterEntry struct {
	node   *Node
	of     process   // a copy, since a program may write to node
	meta   string    // likewise
	failed time.Time // zero unless the member has failed
}

// process has the fields of a Node that change only with a restart.
type process struct {
	ip       string
	port     uint16
	versions [6]byte
}

// entry returns the entry of a member. Its caller holds mu.
func (r *roster) entry(t *interop.Transport, name string) *rosterEntry {
	if e := r.entries[name]; e != nil {
		return e
	}
	if len(r.entries) >= r.sweepAt {
		known := make(map[string]*rosterEntry)
		for name, e := range r.entries {
			if _, ok := t.Peer(name); ok {
				known[name] = e
			}
		}
		r.entries, r.sweepAt = known, 2*len(known)+1
	}
	r.entries[name] = new(rosterEntry)
	return r.entries[name]
}

// node returns the same Node as before, unless the member is another process.
func (r *roster) node(t *interop.Transport, name string, p interop.Peer) *Node {
	r.mu.Lock()
	defer r.mu.Unlock()
	e, now := r.entry(t, name), process{string(p.IP), p.Port, p.Versions}
	if e.node == nil || e.of != now {
		e.node, e.of, e.meta = nodeOf(p), now, p.Meta
	}
	return e.node
}

// note records the time of a failure, and writes new metadata to the Node that
// the program may have kept. No other goroutine does, so an EventDelegate can
// read its Nodes without a lock.
func (r *roster) note(t *interop.Transport, e swim.Event) {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch e.Kind {
	case swim.EventFailed:
		r.entry(t, e.Member.Name).failed = time.Now()
	case swim.EventJoined:
		r.entry(t, e.Member.Name).failed = time.Time{}
	case swim.EventConflict: // about another process
		return
	}
	if kept := r.entries[e.Member.Name]; kept != nil && kept.node != nil && kept.meta != e.Member.Meta {
		kept.meta, kept.node.Meta = e.Member.Meta, bytesOrNil(e.Member.Meta)
	}
}

// failedAt returns the time at which a failed member has failed.
func (r *roster) failedAt(t *interop.Transport, name string) time.Time {
	r.mu.Lock()
	defer r.mu.Unlock()
	e := r.entry(t, name)
	if e.failed.IsZero() { // its event is still queued
		e.failed = time.Now()
	}
	return e.failed
}

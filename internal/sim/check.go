package sim

import (
	"fmt"
	"slices"
	"time"

	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// Checker checks the invariants of the protocol at each change of a belief. It compares
// the change with the belief before it and with the claims of the members about
// themselves. It has its own rules and does not use [wire.Supersedes]. Watch returns
// one that follows a Sim.
type Checker struct {
	// Fail is called for each violation.
	Fail func(problem string)
	// MaxRate is the maximum number of packets that a node may send in one second,
	// which finds loops of responses. 0 means no limit.
	MaxRate int
	// Transitions is the number of changes checked. Tests use it to see that the
	// checker was not idle.
	Transitions int

	views  map[string]*view
	spoken map[string]map[uint64]uint32
}

// view has the latest beliefs of one life of a node.
type view struct {
	self    string // its own name
	life    int
	members map[string]wire.Member
	second  time.Duration
	sent    int // in that second
}

// NewChecker returns a checker that follows nothing: the caller calls its methods.
func NewChecker(fail func(problem string)) *Checker {
	return &Checker{Fail: fail, views: make(map[string]*view), spoken: make(map[string]map[uint64]uint32)}
}

// Watch returns a checker that follows s. The functions that s calls already, such as
// OnEvent, are still called. All nodes must start after Watch.
func Watch(s *Sim, fail func(problem string)) *Checker {
	c := NewChecker(fail)
	onInput, onEvent, onPacket := s.OnInput, s.OnEvent, s.OnPacket
	s.OnInput = func(n *Node, ticked bool) {
		c.Local(n.Name, n.life, n.leaving, n.Machine.Local())
		if ticked {
			c.Tick(n.Name, n.clock(s.now), n.Machine.Deadline())
		}
		if onInput != nil {
			onInput(n, ticked)
		}
	}
	s.OnEvent = func(n *Node, e *step.Event) {
		c.Event(n.Name, e)
		if onEvent != nil {
			onEvent(n, e)
		}
	}
	s.OnPacket = func(n *Node, p *step.Packet) {
		if n.inbox.ahead == 0 && !s.backlog { // the responses to the backlog of a stall or a clog are no loop
			c.Rate(n.Name, s.now)
		}
		c.Packet(n.Name, p, s.PacketBytes, s.sizeOf(p.Msg))
		if onPacket != nil {
			onPacket(n, p)
		}
	}
	return c
}

func (c *Checker) failf(format string, args ...any) { c.Fail(fmt.Sprintf(format, args...)) }

// Local checks the local member of a node after an input. leaving reports whether Leave
// was called.
func (c *Checker) Local(node string, life int, leaving bool, now wire.Member) {
	v := c.views[node]
	if v == nil || v.life != life {
		v = &view{self: now.Name, life: life, members: make(map[string]wire.Member)}
		c.views[node] = v
		v.members[v.self] = now
	}
	before := v.members[v.self]
	switch {
	case now.Name != before.Name:
		c.failf("%s calls itself %s", before.Name, now.Name)
	case lower(&now, &before):
		c.failf("%s lowered its own incarnation: %+v after %+v", node, now, before)
	case now.State != wire.Alive && !leaving:
		c.failf("%s believes itself %v without a Leave", node, now.State)
	case leaving && now.State != wire.Left:
		c.failf("%s was told to leave and holds itself for %v", node, now.State)
	}
	v.members[v.self] = now
	lives := c.spoken[now.Name]
	if lives == nil {
		lives = make(map[uint64]uint32)
		c.spoken[now.Name] = lives
	}
	lives[now.Epoch] = max(lives[now.Epoch], now.Incarnation)
}

// Tick checks the deadline of a Machine after a Tick: one that is still due would make
// its Node spin.
func (c *Checker) Tick(node string, now, deadline time.Duration) {
	if deadline <= now {
		c.failf("after its Tick at %v the deadline of %s is %v", now, node, deadline)
	}
}

// Event checks a change of a node's belief. Call Local before it.
func (c *Checker) Event(node string, e *step.Event) {
	if e.Kind != step.Changed {
		return
	}
	c.Transitions++
	v := c.views[node]
	name := e.After.Name
	if name == "" {
		name = e.Before.Name
	}
	if known := v.members[name]; known != e.Before {
		c.failf("%s: a change of %s begins at %+v, where it believed %+v", node, name, e.Before, known)
	}
	switch before, after := &e.Before, &e.After; {
	case e.Private: // it returns to the earlier state before any other change
	case name == v.self:
		c.failf("%s changed its belief about itself: %+v to %+v", node, *before, *after)
	case after.State == 0:
		if protocol.Live(before.State) {
			c.failf("%s forgot %+v, which is not dead", node, *before)
		}
		delete(v.members, name)
		return
	case before.State == 0:
	case before.Name != name:
		c.failf("%s took %s for %s", node, name, before.Name)
	case lower(after, before):
		c.failf("%s lowered the incarnation of %s: %+v to %+v", node, name, *before, *after)
	case after.Epoch != before.Epoch || after.Incarnation != before.Incarnation:
	case protocol.Live(after.State) && !protocol.Live(before.State):
		c.failf("%s resurrected %s at the evidence: %+v to %+v", node, name, *before, *after)
	case after.State < before.State:
		c.failf("%s took an accusation of %s back: %+v to %+v", node, name, *before, *after)
	case after.State == before.State:
		c.failf("%s: %s changed from %+v to %+v under one incarnation", node, name, *before, *after)
	}
	c.owned(node, &e.After)
	v.members[name] = e.After
}

// Packet checks a packet that a node sends. size is its length, and budget the maximum
// of a datagram.
func (c *Checker) Packet(node string, p *step.Packet, budget, size int) {
	if !p.Stream && size > budget {
		c.failf("%s sends %d bytes of %v in a datagram, and the budget is %d", node, size, protocol.KindName(p.Msg.Kind), budget)
	}
	if err := protocol.CheckMessage(p.Msg); err != nil {
		c.failf("%s sends %+v: %v", node, *p.Msg, err)
	}
	sender := p.Msg.Sender
	c.owned(node, &wire.Member{Name: sender.Name, Epoch: sender.Epoch, Incarnation: sender.Incarnation})
	for i := range p.Msg.Updates {
		u := &p.Msg.Updates[i]
		if err := protocol.CheckUpdate(u); err != nil {
			c.failf("%s claims %+v: %v", node, *u, err)
		}
		c.owned(node, &u.Member)
	}
}

// Rate checks the packet rate of a node. Call it once for each packet.
func (c *Checker) Rate(node string, now time.Duration) {
	v := c.views[node]
	if second := now.Truncate(time.Second); second != v.second {
		v.second, v.sent = second, 0
	}
	if v.sent++; v.sent == c.MaxRate {
		c.failf("%s sends its packet %d in one second", node, v.sent)
	}
}

// owned checks that a member has had the incarnation that a node claims.
func (c *Checker) owned(node string, m *wire.Member) {
	if highest, lived := c.spoken[m.Name][m.Epoch]; !lived || m.Incarnation > highest {
		c.failf("%s claims %+v, and %s never went beyond incarnation %d of that life", node, *m, m.Name, highest)
	}
}

func lower(a, b *wire.Member) bool {
	return a.Epoch < b.Epoch || a.Epoch == b.Epoch && a.Incarnation < b.Incarnation
}

// Table checks a whole table: it must equal the sum of the changes and have at most
// limit members.
func (c *Checker) Table(node string, table []wire.Member, limit int) {
	v := c.views[node]
	if len(table) > limit {
		c.failf("%s holds %d members, and the limit is %d", node, len(table), limit)
	}
	if len(table) != len(v.members) {
		c.failf("%s holds %d members, and was told of %d", node, len(table), len(v.members))
	}
	for _, m := range table {
		if known := v.members[m.Name]; known != m {
			c.failf("%s holds %+v, and its changes led to %+v", node, m, known)
		}
	}
}

// Tables checks the tables of all running nodes.
func (c *Checker) Tables(s *Sim) {
	for _, n := range s.nodes {
		if n.up {
			c.Table(n.Name, slices.Collect(n.Machine.Members()), maxMembers)
		}
	}
}

// Disagreement describes one difference between the tables of a calm cluster, or
// between a table and the truth. It returns "" if there is none: then a node that runs
// and has not left is alive in all tables, any other is failed or left in all tables
// that have it, and all tables are equal.
func Disagreement(s *Sim) string {
	var first *Node                 // the first one that was compared
	var gone map[string]wire.Member // what it believes about those that are not alive
	alive := 0                      // the number of nodes that run and have not left
	for _, n := range s.nodes {
		if n.up && !n.leaving {
			alive++
		}
	}
	// Most calls come from RunUntil, after each event, and see that the numbers of
	// live members differ.
	for _, n := range s.nodes {
		if n.up && !n.leaving && n.Machine.Len() != alive {
			if problem := s.misjudged(n); problem != "" {
				return problem
			}
		}
	}
	for _, n := range s.nodes {
		if !n.up || n.leaving {
			continue
		}
		knownAlive, knownGone := 0, 0
		for m := range n.Machine.Members() {
			other := s.byName[m.Name]
			switch {
			case other != nil && other.up && !other.leaving:
				if m != other.Machine.Local() {
					return s.misjudged(n)
				}
				knownAlive++
				continue
			case m.State == wire.Suspect && n.M != nil && n.M.Isolated():
				// All others failed at once, which it cannot tell from its own isolation.
			case protocol.Live(m.State):
				return s.misjudged(n)
			}
			knownGone++
			if first == nil || first == n {
				if gone == nil {
					gone = make(map[string]wire.Member)
				}
				first, gone[m.Name] = n, m
			} else if gone[m.Name] != m {
				return fmt.Sprintf("%s believes %+v\nothers believe %+v", n.Name, m, gone[m.Name])
			}
		}
		if first == nil {
			first = n
		}
		if knownAlive != alive {
			return s.misjudged(n)
		}
		if knownGone != len(gone) {
			return fmt.Sprintf("%s knows %d members that are gone\nothers believe %v", n.Name, knownGone, gone)
		}
	}
	return ""
}

// misjudged describes a node about which the table of n is wrong.
func (s *Sim) misjudged(n *Node) string {
	for m := range n.Machine.Members() {
		other := s.byName[m.Name]
		switch {
		case other != nil && other.up && !other.leaving:
			if m != other.Machine.Local() {
				return fmt.Sprintf("%s believes %+v, and %s is %+v", n.Name, m, other.Name, other.Machine.Local())
			}
		case m.State == wire.Suspect && n.M != nil && n.M.Isolated():
			// All others failed at once, which it cannot tell from its own isolation.
		case protocol.Live(m.State):
			return fmt.Sprintf("%s believes %+v, which is gone", n.Name, m)
		}
	}
	for _, other := range s.nodes {
		if _, known := n.Machine.Member(other.Name); !known && other.up && !other.leaving {
			return n.Name + " does not know " + other.Name
		}
	}
	return ""
}

package reference

import (
	"slices"
	"time"

	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// piggyback lets claims travel with a message that is sent anyway, those sent the
// fewest times first, each λ·log n times (SWIM 4.1).
func (m *Machine) piggyback(msg *wire.Message) {
	if m.cfg.Disseminator.Len() == 0 {
		return
	}
	msg.Updates = m.cfg.Disseminator.Fill(msg.Updates, wire.Room{
		Bytes: m.cfg.PacketBytes - m.cfg.MessageSize(msg), Size: m.cfg.UpdateSize, Limit: m.Copies(m.live),
	})
}

// hearAll takes the claims of a message.
func (m *Machine) hearAll(msg *wire.Message) {
	// The table that a joiner receives is no news to the others.
	spread := msg.Kind != protocol.SyncReply || m.live > 1
	for _, u := range msg.Updates {
		if msg.Kind == protocol.Sync || msg.Kind == protocol.SyncReply {
			m.softenClaim(&u)
		}
		m.hear(&u, spread)
	}
}

// hear takes one claim, from another member or from this member's own probe. If it
// overrides the belief, it replaces it and is spread (SWIM 4.2).
//
// [wire.Supersedes] differs from the table in the paper in one rule, as memberlist did
// in Lifeguard's evaluation: in SWIM a Confirm overrides any Alive, and here a member that
// was wrongly declared failed returns with a higher incarnation.
func (m *Machine) hear(u *wire.Update, spread bool) {
	at, known := m.search(u.Name)
	if !known {
		m.add(at, identity(&u.Member))
	}
	ref := m.byName[at]
	before := m.member(ref)
	switch {
	case ref == wire.Self:
		m.refute(u)
		return
	case !known:
		before = wire.Member{}
	case !wire.Supersedes(&u.Member, &before):
		if u.State == wire.Suspect && before.State == wire.Suspect && u.Incarnation == before.Incarnation {
			m.confirm(ref, u.From)
		}
		return
	}
	m.believe(ref, &before, u)
	if spread {
		m.spread(wire.Update{Member: m.member(ref), From: u.From})
	}
}

// believe changes the belief about a member.
func (m *Machine) believe(ref wire.Ref, before *wire.Member, u *wire.Update) {
	b := &m.members[ref]
	if who := identity(&u.Member); *b.who != who {
		b.who = m.cfg.Intern(who)
	}
	b.incarnation, b.state = u.Incarnation, u.State
	switch isLive := protocol.Live(u.State); {
	case isLive && !protocol.Live(before.State):
		m.live++
		m.cfg.Selector.Add(ref, u.Member, m.rng)
	case !isLive && protocol.Live(before.State):
		m.live--
		m.cfg.Selector.Remove(ref)
	}
	m.suspicions = slices.DeleteFunc(m.suspicions, func(s suspicion) bool { return s.ref == ref })
	if u.State == wire.Suspect {
		m.suspect(ref, u.From)
	}
	m.events = append(m.events, step.Event{Kind: step.Changed, Before: *before, After: m.member(ref), By: u.From})
}

// suspicion is the time that a suspect has to refute (SWIM 4.2).
type suspicion struct {
	ref      wire.Ref
	began    time.Duration
	deadline time.Duration
	accusers []string // the first began it
}

func (m *Machine) suspect(ref wire.Ref, accuser string) {
	s := suspicion{ref: ref, began: m.now, accusers: []string{accuser}}
	s.deadline = m.now + m.suspicionTime(&s)
	m.suspicions = append(m.suspicions, s)
}

// expireSuspicions declares suspects failed that did not refute in time (SWIM 4.2).
func (m *Machine) expireSuspicions() {
	for {
		i := slices.IndexFunc(m.suspicions, func(s suspicion) bool { return m.now >= s.deadline })
		if i < 0 {
			return
		}
		u := wire.Update{Member: m.member(m.suspicions[i].ref), From: m.cfg.Name}
		u.State = wire.Failed
		m.hear(&u, true)
	}
}

// refute answers a claim that this member is suspect or failed by a higher
// incarnation, which only the member itself raises (SWIM 4.2).
func (m *Machine) refute(u *wire.Update) {
	self := m.Local()
	if self.State == wire.Left || !wire.Supersedes(&u.Member, &self) {
		return
	}
	m.refuted()
	m.announce(func(b *member) { b.incarnation = u.Incarnation + 1 })
}

// Leave announces the departure of the local member.
func (m *Machine) Leave(now time.Duration) {
	m.begin(now)
	m.announce(func(b *member) { b.state = wire.Left })
}

// SetMeta changes the metadata of the local member.
func (m *Machine) SetMeta(now time.Duration, meta string) {
	m.begin(now)
	m.announce(func(b *member) {
		who := *b.who
		who.Meta = meta
		b.who = m.cfg.Intern(who)
		b.incarnation++
	})
}

// announce changes the local member and spreads that.
func (m *Machine) announce(change func(*member)) {
	before := m.Local()
	change(&m.members[wire.Self])
	m.events = append(m.events, step.Event{Kind: step.LocalChanged, Before: before, After: m.Local()})
	m.spread(wire.Update{Member: m.Local()})
}

func identity(m *wire.Member) step.Identity {
	return step.Identity{Name: m.Name, Addr: m.Addr, Meta: m.Meta, Epoch: m.Epoch}
}

package directory

import (
	"strconv"

	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// EventKind is the kind of a change. The contract is at swim.EventKind.
type EventKind uint8

const (
	EventJoined EventKind = iota + 1
	EventUpdated
	EventSuspected
	EventRecovered
	EventFailed
	EventLeft

	// These concern the node itself.
	EventIsolated       EventKind = 16
	EventReconnected    EventKind = 17
	EventDeclaredFailed EventKind = 18
	EventConflict       EventKind = 19
)

func (k EventKind) String() string {
	switch k {
	case EventJoined:
		return "joined"
	case EventUpdated:
		return "updated"
	case EventSuspected:
		return "suspected"
	case EventRecovered:
		return "recovered"
	case EventFailed:
		return "failed"
	case EventLeft:
		return "left"
	case EventIsolated:
		return "isolated"
	case EventReconnected:
		return "reconnected"
	case EventDeclaredFailed:
		return "declared-failed"
	case EventConflict:
		return "conflict"
	}
	return "EventKind(" + strconv.Itoa(int(k)) + ")"
}

// Event is one change, as one reader is told of it. The contract is at
// swim.Event.
type Event struct {
	Kind       EventKind
	Member     wire.Member
	Restarted  bool
	Reason, By string
}

// Change is a change of one member that a reader has not been told of yet: from
// the state that the reader knows to the present one.
type Change struct {
	before, after wire.Member
	reason        protocol.Reason
	by            string
	// left reports that the process of before has left, which after no longer
	// shows if the next one has joined.
	left bool
	// about is the kind of an event about this node itself, or 0. Then after
	// is the member of the event.
	about EventKind
	// undone marks a change that later ones have undone before the reader
	// was told of it. It is told if the program may have read the member in
	// between: a program that uses Members and Events would otherwise keep
	// what it has read. first is the version of the directory at the first of
	// the changes, and read the one that was last read.
	undone      bool
	first, read uint64
}

// tells reports whether the reader has to be told of c, into which an earlier
// change was merged if merged is set.
func (c *Change) tells(merged bool) bool {
	c.undone = false
	if len(c.Events()) > 0 {
		return true
	}
	c.undone = merged && c.read >= c.first
	return c.undone
}

// key returns the key of c among the changes that wait for a reader. Names have
// no control characters.
func (c *Change) key() string {
	switch c.about {
	case 0:
		return c.after.Name
	case EventReconnected: // ends the same isolation
		return "\x00" + EventIsolated.String()
	}
	return "\x00" + c.about.String()
}

// explain returns the text of a reason for people.
func explain(r protocol.Reason) string {
	switch r {
	case protocol.ProbeFailed:
		return "no response to probes"
	case protocol.Accused:
		return "reported by another member"
	case protocol.Expired:
		return "no response to the suspicion"
	case protocol.PortClosed:
		return "its port refuses connections"
	case protocol.ProcessEnded:
		return "its process has ended"
	case protocol.Paused:
		return "its process is paused or hangs"
	case protocol.Refuted:
		return "refuted the suspicion"
	case protocol.Restarted:
		return "restarted"
	}
	return ""
}

// explainBy is explain with the name of the member that has dismissed another.
func explainBy(r protocol.Reason, by string) string {
	if r == protocol.Dismissed {
		return "dismissed by " + by
	}
	return explain(r)
}

// aboutSelf has the reasons of the events about this node.
var aboutSelf = map[EventKind]string{
	EventIsolated:       "no packets from other members",
	EventReconnected:    "packets from other members arrive again",
	EventDeclaredFailed: "other members declared this node failed",
	EventConflict:       "another process uses this node's name",
}

// Events returns c as events: none, or those that lead from before to
// after. It depends on nothing else, so it does not matter how many changes
// were merged into c.
//
// It is inlined, so a caller that does not retain the events has them on its
// stack.
func (c *Change) Events() []Event { return appendDiff(make([]Event, 0, maxDiff), c) }

// maxDiff is the maximum number of events of one change: the failure of one
// process of a member, the join of the next, and its suspicion.
const maxDiff = 3

func appendDiff(events []Event, c *Change) []Event {
	if c.about != 0 {
		return append(events, Event{Kind: c.about, Member: c.after, Reason: aboutSelf[c.about], By: c.by})
	}
	b, a := &c.before, &c.after
	tell := func(k EventKind, m wire.Member, r protocol.Reason, by string) {
		events = append(events, Event{Kind: k, Member: m, Restarted: r == protocol.Restarted, Reason: explainBy(r, by), By: by})
	}
	known := protocol.Live(b.State)
	if c.undone && protocol.Live(a.State) {
		tell(EventUpdated, *a, protocol.Announced, "")
		return events
	} else if c.undone {
		joined := *a
		joined.State = wire.Alive
		tell(EventJoined, joined, protocol.Announced, "")
		known = true
	}
	if known && protocol.Live(a.State) && a.Epoch != b.Epoch {
		ended := *b
		if known = false; c.left {
			ended.State = wire.Left
			tell(EventLeft, ended, protocol.Announced, "")
		} else {
			ended.State = wire.Failed
			tell(EventFailed, ended, protocol.Restarted, "")
		}
	}
	switch {
	case !known && !protocol.Live(a.State):
	case !known && a.State == wire.Suspect:
		tell(EventJoined, *a, joinReason(b, a, protocol.Announced), "")
		tell(EventSuspected, *a, c.reason, c.by)
	case !known:
		tell(EventJoined, *a, joinReason(b, a, c.reason), "")
	case a.State == wire.Left:
		tell(EventLeft, *a, c.reason, c.by)
	case !protocol.Live(a.State):
		tell(EventFailed, *a, c.reason, c.by)
	default:
		if a.Addr != b.Addr || a.Meta != b.Meta {
			tell(EventUpdated, *a, protocol.Announced, "")
		}
		if a.State == wire.Suspect && b.State == wire.Alive {
			tell(EventSuspected, *a, c.reason, c.by)
		}
		if a.State == wire.Alive && b.State == wire.Suspect {
			tell(EventRecovered, *a, c.reason, c.by)
		}
	}
	return events
}

// joinReason returns Restarted for a new process of a member that is known
// already.
func joinReason(before, after *wire.Member, otherwise protocol.Reason) protocol.Reason {
	if before.State != 0 && before.Epoch != after.Epoch {
		return protocol.Restarted
	}
	return otherwise
}

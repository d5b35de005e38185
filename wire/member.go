package wire

import (
	"cmp"
	"strconv"
	"strings"
)

// Member is a member as nodes describe it to each other.
type Member struct {
	// Name, Addr and Meta are announced by the member itself, and so is its
	// credential, Token.
	Name, Addr, Meta, Token string
	// Epoch identifies the process. It grows with each restart.
	Epoch uint64
	// Incarnation grows each time the member changes or refutes a
	// suspicion.
	Incarnation uint32
	State       State
}

// State is the state of a member, with the values of swim.State.
type State uint8

// The states. Of two updates that are equal otherwise, the one with the greater
// state wins.
const (
	Alive State = iota + 1
	Suspect
	Failed
	Left
)

// String returns the text form of s.
func (s State) String() string {
	switch s {
	case Alive:
		return "alive"
	case Suspect:
		return "suspect"
	case Failed:
		return "failed"
	case Left:
		return "left"
	}
	return "State(" + strconv.Itoa(int(s)) + ")"
}

// Update is one claim about one member.
type Update struct {
	Member
	// From is the name of the member behind the claim. For a Suspect or Failed
	// member, that is the accuser, or the member that has dismissed it. For an
	// Alive member that others have suspected, it is a member that reaches it.
	// "swim/write-off" is no member: see docs/protocol.md.
	From string
	// Age is the number of seconds since a Failed or Left member has gone.
	Age uint32
	// Cause is what the accusers of a Suspect or Failed member have found, or
	// 0 if the sender does not say. For an Alive member, Silent means that it
	// has not answered the sender.
	Cause Cause
}

// Cause tells why a member does not respond.
type Cause uint8

// The causes. If accusers find different ones, the greater wins.
const (
	// Silent: its host does not respond either, or nothing more is known.
	Silent Cause = iota + 1
	// Paused: its host accepts streams for it, so the process exists.
	Paused
	// Ended: its host has closed the connections of the process.
	Ended
	// Dismissed is no finding. It marks the update of a Failed member that
	// the user of the member From has dismissed.
	Dismissed
)

// Supersedes reports whether the claim a replaces the claim b about the same
// member. The order is total, so all nodes reach the same result: the higher
// epoch wins, then the higher incarnation, then the greater state, and then the
// greater address, metadata and token. It does not compare the names.
func Supersedes(a, b *Member) bool {
	// A restarted process replaces its past at once.
	if a.Epoch != b.Epoch {
		return a.Epoch > b.Epoch
	}
	// This departs from SWIM section 4.2 in one point. There a Confirm
	// overrides an Alive of any incarnation, and the member can return only
	// under a new identity. Here a Failed of an old incarnation loses to a
	// refutation that was already sent, and a member that was wrongly declared
	// failed returns with an incarnation above that of the evidence. An Alive
	// at or below the evidence never wins.
	if a.Incarnation != b.Incarnation {
		return a.Incarnation > b.Incarnation
	}
	if a.State != b.State {
		return a.State > b.State
	}
	// Equal claims with different contents come from two processes with one
	// name, or from a forger. All nodes still have to choose the same one.
	return cmp.Or(strings.Compare(a.Addr, b.Addr), strings.Compare(a.Meta, b.Meta), strings.Compare(a.Token, b.Token)) > 0
}

// Package guest connects a node to a transport that makes it a member of a
// cluster with another protocol, such as that of package interop. That is the
// memberlist compatibility mode.
//
// Released methods of interop.Transport name its types, so it cannot move.
package guest

import (
	"context"
	"time"

	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

const (
	// MaxMetaBytes is the maximum length of a member's metadata in a cluster
	// of memberlist.
	MaxMetaBytes = 512
	// MaxStateBytes is the maximum length of the state of a user there.
	MaxStateBytes = 20 << 20
)

// Host is the node, as its transport sees it. Its functions can be called
// concurrently.
type Host struct {
	// Name is the name of the node.
	Name string
	// Watches reports whether the node watches members, and is watched.
	Watches bool
	// ProbeInterval is the time between two probes of the node.
	ProbeInterval time.Duration
	// Member returns a member as the node knows it, which may be the node
	// itself. The other protocol leaves out fields that ours requires.
	Member func(name string) (wire.Member, bool)
	// Members returns all members, which the caller must not change.
	Members func() []wire.Member
	// Message passes a message to the user. name is that of its sender, or ""
	// if it is not known, and addr its source.
	Message func(name, addr string, payload []byte)
	// Warn logs a warning, as a Logger does. The caller limits the rate.
	Warn func(msg string, args ...any)
	// Rejoin is called when a member that is not alive has responded, with the
	// member as it was known then. The node joins it in the background, unless
	// the member refutes that first.
	Rejoin func(m wire.Member)
	// Abandon ends the search for a member that has failed, or is about to.
	Abandon func(name string)
	// Refuse notes the source of a rejected packet, for swim.Node.Refusals.
	Refuse func(from, reason string)
	// Forgotten is called when a member has shown that it does not list the node.
	Forgotten func(by string)
	// Apply passes a member list to the node, and returns when it is merged.
	Apply func(ctx context.Context, list *wire.Message, from string) error
	// LocalState and MergeState call the StateDelegate of the user. Both are
	// nil if there is none.
	LocalState func(join bool) []byte
	MergeState func(from string, state []byte, join bool)
}

// Pace has settings of the other members.
type Pace struct {
	// SuspicionMult scales the least time before a verdict, in probe
	// intervals, and SuspicionMaxMult the longest in relation to it.
	SuspicionMult, SuspicionMaxMult int
	// ForgetAfter is the time after which failed members are forgotten.
	ForgetAfter time.Duration
	// Watches reports whether the transport is fit for watches: its packets
	// take another way than its streams.
	Watches bool
	// FewPackets reports whether a packet to a silent member may delay others.
	FewPackets bool
	// StateBytes is the maximum length of a state that this node sends.
	StateBytes int
}

// Transport is an optional interface of a transport that translates all
// messages. The node then turns off what only swim nodes understand.
type Transport interface {
	Rejoiner
	// Meet is called once, before all other methods except Addr.
	Meet(host Host)
	// Join is called before the node joins the member at an address, and end
	// afterwards. All other exchanges of member lists are periodic ones.
	Join(to string) (end func())
	// Pace returns the pace of the other members, which this node has to keep.
	Pace() Pace
	// SkipsStreamPing reports whether a member that does not respond to a
	// packet gets no ping over a stream. It is called with the turn.
	SkipsStreamPing(name string) bool
	// TrustsNetwork reports whether packets are accepted without a key or a
	// certificate.
	TrustsNetwork() bool
	// LongPayload returns the payload of an ack that has just been read, if it
	// was too long for a packet of the node.
	LongPayload(seq uint32) []byte
	// Role returns the part of a member in watches. RoleChanges returns a
	// number that grows when one has changed without a change of the member.
	Role(m wire.Member) protocol.Role
	RoleChanges() uint64
}

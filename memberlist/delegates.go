package memberlist

import "time"

// Delegate adds the messages and the state of a program to the protocol. Its
// methods are called concurrently, and must not block for long.
type Delegate interface {
	// NodeMeta returns the metadata of this node, of at most limit bytes. It is
	// called by Create and UpdateNode.
	NodeMeta(limit int) []byte
	// NotifyMsg is called for each message. The slice may be retained.
	NotifyMsg([]byte)
	// GetBroadcasts returns messages for the next packet. Their lengths, with
	// overhead for each, must not exceed limit. See [TransmitLimitedQueue].
	GetBroadcasts(overhead, limit int) [][]byte
	// LocalState returns the state that is sent to another member when lists
	// are exchanged. join reports whether one of the two is joining.
	LocalState(join bool) []byte
	// MergeRemoteState merges the state of the other member.
	MergeRemoteState(buf []byte, join bool)
}

// EventDelegate is told of changes of members, one at a time. Its methods must not
// change the Node.
type EventDelegate interface {
	// NotifyJoin is called when a member takes part, also for this node itself.
	NotifyJoin(*Node)
	// NotifyLeave is called when a member has left or failed.
	NotifyLeave(*Node)
	// NotifyUpdate is called when a member has new metadata or a new address.
	NotifyUpdate(*Node)
}

// AliveDelegate is asked about each announcement of a member.
type AliveDelegate interface {
	// NotifyAlive returns an error to ignore it.
	NotifyAlive(peer *Node) error
}

// ConflictDelegate is told of two processes with one name.
type ConflictDelegate interface {
	// NotifyConflict is called when a live member's name is announced with
	// another address. The existing member stays.
	NotifyConflict(existing, other *Node)
}

// MergeDelegate is asked about joins.
type MergeDelegate interface {
	// NotifyMerge is called when a node joins this one, or this node joins
	// another, with the list of the other side. An error refuses the join.
	NotifyMerge(peers []*Node) error
}

// PingDelegate measures round trips.
type PingDelegate interface {
	// AckPayload returns the data that is sent with each response to a ping.
	AckPayload() []byte
	// NotifyPingComplete is called when a member has responded to a ping.
	NotifyPingComplete(other *Node, rtt time.Duration, payload []byte)
}

// NodeEventType is the kind of a [NodeEvent].
type NodeEventType int

// The kinds of events.
const (
	NodeJoin NodeEventType = iota
	NodeLeave
	NodeUpdate
)

// NodeEvent is a change of a member. The Node must not be changed.
type NodeEvent struct {
	Event NodeEventType
	Node  *Node
}

// ChannelEventDelegate sends changes to a channel. Receive from it all the time:
// other callbacks wait for it.
type ChannelEventDelegate struct {
	Ch chan<- NodeEvent
}

// NotifyJoin sends a NodeJoin.
func (c *ChannelEventDelegate) NotifyJoin(n *Node) { c.send(NodeJoin, n) }

// NotifyLeave sends a NodeLeave.
func (c *ChannelEventDelegate) NotifyLeave(n *Node) { c.send(NodeLeave, n) }

// NotifyUpdate sends a NodeUpdate.
func (c *ChannelEventDelegate) NotifyUpdate(n *Node) { c.send(NodeUpdate, n) }

func (c *ChannelEventDelegate) send(kind NodeEventType, n *Node) {
	copied := *n
	c.Ch <- NodeEvent{kind, &copied}
}

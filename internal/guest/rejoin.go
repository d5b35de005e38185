package guest

import (
	"context"
	"net"

	"github.com/swim-go/swim/wire"
)

// Rejoiner is the part of a [Transport] that brings failed members back.
type Rejoiner interface {
	// Foreign reports whether a member is no swim node of this version, as far
	// as is known. It does not look for failed members then.
	Foreign(m *wire.Member) bool
	// Responds pings a member by its name, in a packet or over a stream, and
	// reports whether it responds before ctx ends. The node learns nothing else.
	Responds(ctx context.Context, m wire.Member, stream bool) bool
	// Rejoin merges the cluster of a member with that of the node, if both
	// agree. The error is a *Refusal if one does not.
	Rejoin(ctx context.Context, m wire.Member) error
	// Welcome tells a live member of those that it does not list as alive, or
	// joins it if it does not know this node.
	Welcome(ctx context.Context, m wire.Member) error
}

// Sparing is an optional interface of the sockets below a [Transport]. Unless
// they have datagrams, it sets [Pace].FewPackets.
type Sparing interface {
	// DialSpare opens a stream to a member that is probably gone. It returns nil
	// rather than delay other traffic. rejected reports whether the dial has
	// failed at once, so that a packet would not wait either.
	DialSpare(ctx context.Context, to string) (conn net.Conn, rejected bool)
}

// Refusal reports that two clusters must stay apart.
type Refusal struct {
	// Members has the names in the list of the other cluster.
	Members map[string]bool
	Reason  error
}

func (r *Refusal) Error() string { return r.Reason.Error() }

// Package cause has the errors of a node, and finds the cause behind a failed
// request: by the types of errors where they have any, and only then by text.
package cause

import (
	"context"
	"errors"
	"fmt"
	"net"

	"github.com/swim-go/swim/internal/net/sockerr"
)

// The errors that users compare with. Their contracts are in errors.go of the
// root package.
var (
	ErrClosed        = errors.New("swim: the node has left the cluster or is closed")
	ErrNotJoined     = errors.New("swim: no seed accepted this node")
	ErrUnknownMember = errors.New("swim: no live member has that name")
	ErrUnconfirmed   = errors.New("swim: no confirmation")
	ErrNoDelegate    = errors.New("swim: the member takes no messages; give it a Delegate with a callback for them")
)

// ErrDropped reports a packet that could not be encoded, or found the outbox
// full.
var ErrDropped = errors.New("swim: the packet was dropped")

// The errors of a request over a stream.
var (
	ErrUnanswered = errors.New("swim: no response")
	ErrRejected   = fmt.Errorf("%w, the peer has closed the stream", ErrUnanswered)
	ErrBusy       = errors.New("swim: too many streams are open")
	ErrIdentity   = errors.New("swim: the peer's certificate has another name than the peer")
	// ErrFrameSize reports a frame that claims to exceed Limits.StreamBytes.
	ErrFrameSize = errors.New("swim: message over a stream too large")
	// ErrUnidentified reports a Transport that verifies the names in packets
	// only. Its streams fail, instead of accepting any name.
	ErrUnidentified = errors.New("swim: the Transport has a method ReadPacketIdentity, but its streams have no method " +
		"PeerIdentity; add that, or Unwrap() any to a wrapper of streams, or remove ReadPacketIdentity if it verifies no name")
)

// The errors of a join that a node has answered.
var (
	ErrNotMerged = errors.New("the states of the StateDelegates were not exchanged")
	ErrReused    = errors.New("the address is from the snapshot, and has a node of another cluster now")
	ErrSelf      = errors.New("the address leads to this node itself")
)

// Refusal marks the refusal of a node by Config.Admit or Config.Merge. Err has
// the reason, and needs no remedy.
type Refusal struct{ Err error }

func (r Refusal) Error() string { return r.Err.Error() }
func (r Refusal) Unwrap() error { return r.Err }

// DialError reports a stream that could not be opened.
type DialError struct{ Err error }

func (e DialError) Error() string { return e.Err.Error() }
func (e DialError) Unwrap() error { return e.Err }

// IsBlocked reports whether a firewall may have dropped a stream. If a port
// refuses connections, no process listens there, and if this host has no file
// descriptor left, that will pass soon.
func IsBlocked(err error) bool {
	var undialed DialError
	return errors.As(err, &undialed) && !PortClosed(err) && !IsShortage(err) || errors.Is(err, ErrUnanswered) && !errors.Is(err, ErrRejected)
}

// IsShortage reports whether err says that this process or its host has no more
// file descriptors, ports or memory.
func IsShortage(err error) bool {
	kind := sockerr.Of(err)
	return kind == sockerr.Exhausted || kind == sockerr.NoAddress || kind == sockerr.InUse
}

// PortClosed reports whether err says that no process listens at an address.
func PortClosed(err error) bool { return sockerr.Of(err) == sockerr.Refused }

// IsBusy reports whether a request failed only because a node is too busy: this
// node or its peer.
func IsBusy(err error) bool {
	c := Of(err)
	return errors.Is(err, ErrBusy) || c == ErrRate || c == ErrCrowded
}

// GaveUp reports whether err says that this node or its transport has ended a
// stream, and not the peer.
func GaveUp(err error) bool {
	timeout, ok := errors.AsType[net.Error](err)
	return ok && timeout.Timeout() || errors.Is(err, context.Canceled) || errors.Is(err, ErrUnanswered) && !errors.Is(err, ErrRejected)
}

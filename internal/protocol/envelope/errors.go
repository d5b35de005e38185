package envelope

import "errors"

// The reasons for which [Envelope.Open] rejects a packet. Each has a counter of
// its own, because each has another remedy.
var (
	// ErrVersion: the sender uses an envelope version that this node does
	// not.
	ErrVersion = errors.New("swim: packet of another envelope version")
	// ErrCluster: the sender's cluster has another name.
	ErrCluster = errors.New("swim: packet of another cluster")
	// ErrCorrupt: the packet is truncated or altered, or not a packet of
	// swim.
	ErrCorrupt = errors.New("swim: corrupt packet")
	// ErrSealed: the packet is sealed, and there is no Sealer to open it.
	ErrSealed = errors.New("swim: sealed packet, and no sealer to open it")
	// ErrPlain: the packet is not sealed, and the Sealer requires that it
	// is.
	ErrPlain = errors.New("swim: unsealed packet, and a sealer is required")
	// ErrOpen: the Sealer rejects the packet: another key, a forgery, a
	// replay.
	ErrOpen = errors.New("swim: sealed packet does not open")
)

// The reasons for which the sealers of package security reject a packet. Each
// wraps [ErrOpen].
var (
	// ErrKey: the packet was sealed with a key that is not in the keyring.
	// The sender or this node missed a rotation.
	ErrKey error = openError("swim: packet sealed with a key that is not in the keyring")
	// ErrForged: the packet is truncated or altered, was sealed for another
	// cluster, without the key, or with another algorithm.
	ErrForged error = openError("swim: sealed packet is forged or damaged")
	// ErrReplay: the packet was opened before, or is too old to tell.
	ErrReplay error = openError("swim: replayed packet")
	// ErrSkew: the packet is the first of its session, and its time differs
	// from this node's by more than the maximum skew. It was recorded long
	// ago, or one of the two clocks is wrong.
	ErrSkew error = openError("swim: packet of an unknown session, sealed at another time")
	// ErrSessions: the packet is of a new session, and the table of
	// sessions is full. Only holders of a key can cause that.
	ErrSessions error = openError("swim: too many sessions")
)

// openError is an error that wraps [ErrOpen]. The values exist in advance, so a
// flood of forged packets does not allocate.
type openError string

func (e openError) Error() string { return string(e) }
func (openError) Unwrap() error   { return ErrOpen }

package protocol

import "github.com/swim-go/swim/wire"

// The kinds of messages, as in [wire.Message]. 0 is not valid.
//
// A request and its response have the same Seq.
const (
	// Ping requests an Ack from the target (SWIM section 3.1).
	Ping uint8 = iota + 1
	// PingReq requests that the receiver, a relay, pings the target.
	PingReq
	// Ack is the response to a Ping. A relay forwards it to the sender of the
	// PingReq.
	Ack
	// Nack is the response of a relay that has received the PingReq and no Ack
	// of the target yet (Lifeguard's LHA-Probe).
	Nack
	// Gossip carries updates and needs no response.
	Gossip
	// Sync carries the sender's whole member list and requests the receiver's.
	Sync
	// SyncReply is the response to a Sync or a Visit: the receiver's list.
	SyncReply
	// User carries a payload from one user to another.
	User
	// Refusal is the response to a node that is not admitted as a member. Its
	// Payload is the reason.
	Refusal
	// Compare carries digests of parts of the sender's member list, in
	// Payload, and asks which of them differ at the receiver.
	Compare
	// Comparison is the response to a Compare. Payload has one bit for each
	// part, which is set if the part differs.
	Comparison
	// Fetch requests broadcasts. Over a stream it requests the payload of an
	// announced one; see [IsAnnounced]. In a packet it lists the broadcasts
	// that the sender has, and requests the others.
	Fetch
	// Fetched carries the broadcasts that a Fetch requested.
	Fetched
	// Receipt acknowledges a User message with a Seq.
	Receipt
	// UserState carries the digest of the state of the sender's user, or the
	// state itself, and requests the state of the receiver's user.
	UserState
	// UserStateReply is the response to a UserState: the digest of the
	// receiver's state, and the state if the digests differ.
	UserStateReply
	// Visit requests the receiver's member list as a Sync does, but carries
	// only the update about the sender. The response is a SyncReply or a
	// Refusal.
	Visit
	// Broadcast carries new broadcasts and needs no response.
	Broadcast
	// Watch opens a stream that stays open until one of the processes ends.
	// The response is a Watched. See package watch.
	Watch
	// Watched is the greeting of a process that is watched.
	Watched
	// Look requests that the receiver looks whether the target has ended.
	Look
	// Looked is the response to a Look.
	Looked

	kinds = iota
)

// ValidKind reports whether kind is one of the kinds above.
func ValidKind(kind uint8) bool { return kind >= 1 && kind <= kinds }

// IsBroadcast reports whether messages of that kind are for package broadcast.
func IsBroadcast(kind uint8) bool { return kind == Broadcast || kind == Fetch || kind == Fetched }

// IsWatch reports whether messages of that kind are for package watch.
func IsWatch(kind uint8) bool { return kind >= Watch && kind <= Looked }

// IsRequest reports whether a Machine needs to know that a message of that kind
// was not sent.
func IsRequest(kind uint8) bool {
	return kind == Ping || kind == PingReq || kind == Sync || kind == Compare || kind == Fetch || kind == User
}

// AwaitsResponse reports whether a message is a request that has a number.
func AwaitsResponse(kind uint8, seq uint32) bool { return seq != 0 && IsRequest(kind) }

// KindName returns the name of a kind for logs and tests.
func KindName(kind uint8) string { return wire.KindName(kind) }

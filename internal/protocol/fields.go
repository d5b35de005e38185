package protocol

import (
	"bytes"
	"cmp"

	"github.com/swim-go/swim/wire"
)

// The meaning of two fields of a [wire.Message], Cursor and Digest, depends on
// the kind of the message. Each function below returns one of them under the
// name of one meaning, for reading and writing.

// Values of Cursor.
const (
	// EndOfRows is behind the last row of any member list. As [FirstRow] it
	// requests no page: the Sync is part of a comparison.
	EndOfRows = 1<<32 - 1
	// Later, as [NextRow] or [Verdict], says that the receiver is busy and that
	// the sender should ask again.
	Later = 1<<32 - 1
	// MoreRows, as the [NextRow] of a comparison, says that some rows that
	// differ were left out.
	MoreRows = 1
	// WholeList, as [Verdict], says that so many rows are missing that the whole
	// lists should be exchanged.
	WholeList = 1
	// Welcome, as the [Verdict] on a Compare without rows, says that the receiver
	// knows the sender, or has no cluster.
	Welcome = 2
	// Responding, as [FetchStage], says that this Fetch is the response to
	// another one, and needs none itself.
	Responding = 1
	// NotTaken, as [ReceiptStatus], says that the message has arrived, but the
	// user of the receiver takes no messages.
	NotTaken = 1
	// StreamKept, as [ReceiptStatus], says that the user gets the message, and
	// that its stream may stay open for further messages.
	StreamKept = 2
	// Joining, as [StateStage], says that the sender is joining.
	Joining = 1
	// GreetingOnly, as [WatchPurpose], says that the sender only wants to know
	// whether the process lives, and closes the stream after the response.
	GreetingOnly = 1
	// Gone and Living, as [Finding], are the results of a [Look].
	Gone   = 1
	Living = 2
)

// FirstRow returns the row of the receiver's member list at which the response
// to a [Sync] begins. Only networks without streams need pages.
func FirstRow(m *wire.Message) *uint32 { return &m.Cursor }

// NextRow returns the row at which the page after this [SyncReply] begins. 0
// means that this one is the last.
func NextRow(m *wire.Message) *uint32 { return &m.Cursor }

// RowCount returns the number of rows of the sender of a [Compare].
func RowCount(m *wire.Message) *uint32 { return &m.Cursor }

// Verdict returns the result of a [Comparison]. 0 means that Payload has it.
func Verdict(m *wire.Message) *uint32 { return &m.Cursor }

// Dismissals returns the digest of the dismissed members that the sender of a
// [Compare] or a [Comparison] lists, or 0 if there are none.
func Dismissals(m *wire.Message) *uint64 { return &m.Digest }

// FetchStage returns 0 for a [Fetch] that is a request, and otherwise
// [Responding].
func FetchStage(m *wire.Message) *uint32 { return &m.Cursor }

// Mark returns the digest of the broadcasts that the sender of a [Ping] or an
// [Ack] has; see package broadcast.
func Mark(m *wire.Message) *uint64 { return &m.Digest }

// LatestSeq returns the number of the latest request that the sender of an [Ack], a
// [SyncReply] or a [Receipt] has had from the receiver, if that is later than the
// one it responds to, and otherwise 0. It lies above the [Mark].
func LatestSeq(m *wire.Message) uint32 { return uint32(m.Digest >> 32) }

// SetLatestSeq sets that number.
func SetLatestSeq(m *wire.Message, seq uint32) { m.Digest = uint64(seq)<<32 | m.Digest&(1<<32-1) }

// Stamp returns a number that tells a [User] message from another one with its Seq,
// or 0.
func Stamp(m *wire.Message) *uint32 { return &m.Cursor }

// StateStage returns 0 for a periodic exchange by [UserState], and otherwise
// [Joining].
func StateStage(m *wire.Message) *uint32 { return &m.Cursor }

// ReceiptStatus returns 0 or [StreamKept] for a [Receipt] of a message that the
// user gets, and otherwise [NotTaken].
func ReceiptStatus(m *wire.Message) *uint32 { return &m.Cursor }

// Receiver returns the [NameHash] of the member that a [Gossip] or [PingReq] is
// for. 0 means that the sender does not know it, as in the response to a packet.
// The name itself would leave less space for updates.
func Receiver(m *wire.Message) *uint32 { return &m.Cursor }

// NameHash returns a hash of the name of a member, which is never 0 (FNV-1a).
func NameHash(name string) uint32 {
	h := uint32(2166136261)
	for i := range len(name) {
		h = (h ^ uint32(name[i])) * 16777619
	}
	return max(h, 1)
}

// ViewDigest returns the digest of the live members that the sender of a [Ping]
// or an [Ack] knows. Equal views have equal digests. 0 in an Ack means that it is the
// digest of the ping, and [NoView] that there is none.
func ViewDigest(m *wire.Message) *uint32 { return &m.Cursor }

// NoView is the digest of a member that has none.
const NoView = 1

// AckTarget returns the name of the pinged member. An ack that has come directly leaves it
// out.
func AckTarget(m *wire.Message) string { return cmp.Or(m.Target, m.Sender.Name) }

// WatchPurpose returns 0 for a [Watch] or a [Watched] whose stream stays open,
// and otherwise [GreetingOnly].
func WatchPurpose(m *wire.Message) *uint32 { return &m.Cursor }

// Finding returns the result in a [Looked]: [Gone] or [Living].
func Finding(m *wire.Message) *uint32 { return &m.Cursor }

// TargetEpoch returns the epoch of the process that a [User] message is for, so
// that a restarted process does not get the messages for its predecessor. In the
// messages of package watch it is that of the process that is watched.
func TargetEpoch(m *wire.Message) *uint64 { return &m.Digest }

// StateDigest returns the digest of the sender's state in a [UserState] or a
// [UserStateReply], or 0 if it has none.
func StateDigest(m *wire.Message) *uint64 { return &m.Digest }

// IsAddressCheck reports whether a message requests a ping to the address that
// its sender announces.
func IsAddressCheck(msg *wire.Message) bool {
	return msg.Kind == PingReq && msg.Target == msg.Sender.Name
}

// RollCall is the read-only payload of a [Ping] that asks whether the receiver
// lists the sender as live. The response is a [Nack] if it does not.
var RollCall = []byte{2}

// IsRollCall reports whether a message is such a ping.
func IsRollCall(msg *wire.Message) bool {
	return msg.Kind == Ping && bytes.Equal(msg.Payload, RollCall)
}

// WriteOff, as the From of an update about a failed or departed member, says that
// the member is not expected back. It is no Cause, since nodes still need that.
const WriteOff = "swim/write-off"

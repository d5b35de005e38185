package wire

import "strconv"

// MaxUpdates and MaxBroadcasts are the maximum numbers of each in a [Message].
const (
	MaxUpdates    = 1 << 17
	MaxBroadcasts = 1 << 12
)

// Message is the content of one packet or of one message over a stream. The
// meaning of the fields depends on Kind and is described in docs/protocol.md;
// a codec only has to preserve them.
type Message struct {
	Kind       uint8
	Seq        uint32
	Sender     Sender
	Target     string
	Cursor     uint32
	Updates    []Update
	Payload    []byte
	Digest     uint64
	Broadcasts []Broadcast
}

// Reset empties m and keeps the capacity of its slices.
func (m *Message) Reset() {
	clear(m.Updates)
	clear(m.Broadcasts)
	// Payload may refer to a packet, so m cannot use its memory again.
	*m = Message{Updates: m.Updates[:0], Broadcasts: m.Broadcasts[:0]}
}

var kindNames = [...]string{
	1: "ping", "ping-req", "ack", "nack", "gossip", "sync", "sync-reply", "user", "refusal", "compare", "comparison",
	"fetch", "fetched", "receipt", "user-state", "user-state-reply", "visit", "broadcast", "watch", "watched", "look", "looked",
}

// KindName returns the name of a Message.Kind, such as "ping", for a layer that
// logs or counts messages. Later versions may add kinds.
func KindName(kind uint8) string {
	if kind > 0 && int(kind) < len(kindNames) {
		return kindNames[kind]
	}
	return "Kind(" + strconv.Itoa(int(kind)) + ")"
}

// Sender identifies the process that sent a message.
type Sender struct {
	Name        string
	Epoch       uint64
	Incarnation uint32
}

// Broadcast is a payload on its way to all members.
type Broadcast struct {
	Origin  string
	Epoch   uint64
	Seq     uint64
	Channel string
	Key     string
	Size    uint32
	Payload []byte
}

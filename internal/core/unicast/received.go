package unicast

import (
	"slices"
	"time"

	"github.com/swim-go/swim/internal/core/params"
)

const (
	// maxReceivedIDs is the number of IDs in a generation. It suffices for 2,000
	// payloads a second during SendTimeout. Each ID takes about 60 bytes.
	maxReceivedIDs = 1 << 16
	// maxSenders is the number of senders in a generation.
	maxSenders = 1 << 12
	// rememberFor is the time after which a generation ends at the latest. It
	// is far above SendTimeout, since the clock of a paused sender stands still.
	rememberFor = time.Hour
)

// messageID identifies a payload among those of its sender. Its number is not
// enough, even with the epoch: a sender that was rolled back uses numbers again,
// and may take a new epoch between two attempts. So it adds a hash of the time.
type messageID struct {
	stamp uint64 // the sender's epoch if the message has none
	seq   uint32
}

type receivedID struct {
	sender string
	messageID
}

// received remembers payloads, so that none is delivered twice. A sender that
// gets no receipts repeats its last few, so these stay however much others send.
type received struct {
	all  generations[receivedID, bool]
	last generations[string, []messageID] // by sender, the oldest first
}

func (r *received) has(id receivedID) bool {
	return r.all.get(id) || slices.Contains(r.last.get(id.sender), id.messageID)
}

func (r *received) add(id receivedID, now time.Duration) {
	r.all.set(id, true, now, maxReceivedIDs)
	last := r.last.get(id.sender)
	if len(last) == params.MaxUnconfirmed {
		last = slices.Delete(last, 0, 1)
	}
	r.last.set(id.sender, append(last, id.messageID), now, maxSenders)
}

// generations is a map that forgets its older half when the newer one is full,
// or has lasted for rememberFor.
type generations[K comparable, V any] struct {
	newer, older map[K]V
	since        time.Duration // the beginning of newer
}

func (g *generations[K, V]) get(key K) V {
	if value, ok := g.newer[key]; ok {
		return value
	}
	return g.older[key]
}

func (g *generations[K, V]) set(key K, value V, now time.Duration, most int) {
	if g.newer == nil || len(g.newer) >= most || now-g.since > rememberFor {
		g.newer, g.older, g.since = make(map[K]V), g.newer, now
	}
	g.newer[key] = value
}

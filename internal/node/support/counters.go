package support

import (
	"errors"
	"sync/atomic"

	"github.com/swim-go/swim/internal/protocol/envelope"
)

// Counters has the counters that the goroutines of a node increase. The fields
// have the names of the fields of swim.Stats and swim.Drops, where they are
// documented.
type Counters struct {
	PacketsIn, PacketBytesIn, PacketsOut, PacketBytesOut               atomic.Uint64
	StreamMessagesIn, StreamBytesIn, StreamMessagesOut, StreamBytesOut atomic.Uint64
	Stalls, Stalled                                                    atomic.Uint64
	SeedsAsked, SeedsSilent, Snapshots, SnapshotErrors                 atomic.Uint64
	StateExchanges, StatesSent, StatesMerged                           atomic.Uint64
	Oversized, OtherVersion, OtherCluster, Corrupt, Malformed          atomic.Uint64
	Unsealed, UnknownKey, Forged, Replayed, ClockSkew, Sealed          atomic.Uint64
	TooManySenders, Unopened, Refused, MergesRefused, Unexpected       atomic.Uint64
	MemberRate, SourceRate, StreamRate, SyncRate, AdmitRate            atomic.Uint64
	TooManyStreams, StreamsReplaced, StreamsSlow, StreamsGone          atomic.Uint64
	UnopenedFull, WatchesFull                                          atomic.Uint64
	OutboxFull, MessagesFull, BroadcastsFull, PingsFull, StatesFull    atomic.Uint64
	LogFull, ResponsesFull, StatesOversized                            atomic.Uint64
	EncodeErrors, ReadErrors, WriteErrors, DialErrors, Panics          atomic.Uint64
}

// CountRejected counts a packet that the envelope rejects, by reason. It returns
// the name of the counter.
func (c *Counters) CountRejected(err error) string {
	for _, reason := range []struct {
		err     error
		counter *atomic.Uint64
		name    string
	}{
		{envelope.ErrVersion, &c.OtherVersion, "OtherVersion"},
		{envelope.ErrCluster, &c.OtherCluster, "OtherCluster"},
		{envelope.ErrSealed, &c.Sealed, "Sealed"},
		{envelope.ErrPlain, &c.Unsealed, "Unsealed"},
		{envelope.ErrKey, &c.UnknownKey, "UnknownKey"},
		{envelope.ErrForged, &c.Forged, "Forged"},
		{envelope.ErrReplay, &c.Replayed, "Replayed"},
		{envelope.ErrSkew, &c.ClockSkew, "ClockSkew"},
		{envelope.ErrSessions, &c.TooManySenders, "TooManySenders"},
		{envelope.ErrOpen, &c.Unopened, "Unopened"},
	} {
		if errors.Is(err, reason.err) {
			reason.counter.Add(1)
			return reason.name
		}
	}
	c.Corrupt.Add(1)
	return "Corrupt"
}

package protocol

import "time"

// Limits has the fields of swim.Limits, which documents them.
type Limits struct {
	PacketBytes, StreamBytes, PayloadBytes, BroadcastBytes int
	Members, Streams                                       int
	StreamTimeout                                          time.Duration
	MemberRate, SourceRate, StreamRate                     int
}

// DefaultLimits returns the values for the zero fields of swim.Limits. The
// agent's help shows them too.
func DefaultLimits() Limits {
	return Limits{
		PacketBytes: 1400, StreamBytes: 16 << 20, PayloadBytes: 1 << 20, BroadcastBytes: 8 << 20,
		Members: 1 << 16, Streams: 64, StreamTimeout: 10 * time.Second,
		MemberRate: 5000, SourceRate: 1000, StreamRate: 500,
	}
}

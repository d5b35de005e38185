package protocol

import (
	"fmt"

	"github.com/swim-go/swim/wire"
)

// A [wire.Broadcast] has one of four forms:
//
//   - complete: it has a Channel and the Payload, which may be empty;
//   - announced: the payload is too large for a packet. Size is its length, and
//     the receiver requests it with a [Fetch] from the sender;
//   - void: it has neither Channel nor Payload, because a later broadcast with
//     the same key replaced it. It shows that nothing is missing at Seq;
//   - in a [Fetch] packet, a list of those that the sender has of Origin: all
//     below Seq, and some from Seq on. It can still send the last Size ones
//     below Seq. Payload begins with a varint: a receiver that knows none yet
//     begins as many numbers before Seq, or asks Origin if that leads to 0. Then
//     comes a bit for each number from Seq on, the lowest bit of each byte
//     first. Seq is 0 if the sender asks where to begin. Then the varint is the
//     number of milliseconds for which it has known Origin, or 0 if for long.
//     If Origin is not live, Key is the number of milliseconds since its last
//     broadcast, in decimal.

// QuestionChannel is the channel of package query. A question expires within
// seconds, so a member that misses one has no data to rebuild.
const QuestionChannel = "swim/query"

// IsVoid reports whether b only shows that nothing is missing at its Seq.
func IsVoid(b *wire.Broadcast) bool { return b.Channel == "" && b.Size == 0 && len(b.Payload) == 0 }

// IsAnnounced reports whether the payload of b has to be fetched.
func IsAnnounced(b *wire.Broadcast) bool { return b.Size > 0 }

// CheckBroadcast returns nil if a correct node may send b, and otherwise an
// error that names the field.
func CheckBroadcast(b *wire.Broadcast) error {
	if err := CheckName(b.Origin); err != nil {
		return fmt.Errorf("origin: %w", err)
	}
	if b.Seq == 0 || b.Seq > MaxBroadcastSeq {
		return fmt.Errorf("%w: broadcast number %d, want 1 to %d", ErrInvalid, b.Seq, uint64(MaxBroadcastSeq))
	}
	if IsVoid(b) {
		return nil
	}
	if err := CheckChannel(b.Channel); err != nil {
		return err
	}
	switch {
	case len(b.Key) > MaxKeyBytes:
		return fmt.Errorf("%w: key of %d bytes, want at most %d", ErrInvalid, len(b.Key), MaxKeyBytes)
	case b.Size > MaxPayloadBytes || len(b.Payload) > MaxPayloadBytes:
		return fmt.Errorf("%w: payload of %d bytes, want at most %d", ErrInvalid, max(int64(b.Size), int64(len(b.Payload))), MaxPayloadBytes)
	case b.Size > 0 && len(b.Payload) > 0:
		return fmt.Errorf("%w: payload both announced and there", ErrInvalid)
	}
	return nil
}

// CheckChannel returns nil if name is a valid name of a broadcast channel: 1 to
// [MaxChannelBytes] bytes of UTF-8 without control characters.
func CheckChannel(name string) error {
	if len(name) > MaxChannelBytes {
		return fmt.Errorf("%w: channel of %d bytes, want at most %d", ErrInvalid, len(name), MaxChannelBytes)
	}
	if err := CheckName(name); err != nil {
		return fmt.Errorf("channel: %w", err)
	}
	return nil
}

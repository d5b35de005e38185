package compress

import (
	"errors"
	"io"

	"github.com/klauspost/compress/zstd"
)

// maxWindowBytes is the maximum window of a zstd frame: RFC 8878 requires
// decoders to support it.
const maxWindowBytes = 8 << 20

// framePlainBytes returns the length that a zstd frame claims to decompress to.
// It accepts only a single frame whose window is no larger than that: a block
// can be as long as the window, and the decoder allocates that much before it
// notices that the frame claimed less.
func framePlainBytes(body []byte) (uint64, error) {
	var h zstd.Header
	if err := h.Decode(body); errors.Is(err, io.ErrUnexpectedEOF) {
		return 0, errTruncated
	} else if err != nil || !h.HasFCS || h.DictionaryID != 0 {
		return 0, errInvalid
	}
	window := h.WindowSize
	if h.SingleSegment {
		window = h.FrameContentSize
	}
	if window > min(max(h.FrameContentSize, zstd.MinWindowSize), maxWindowBytes) {
		return 0, errTooLarge
	}
	switch end := frameEnd(body, &h); {
	case end > len(body):
		return 0, errTruncated
	case end < len(body):
		return 0, errTrailing
	}
	return h.FrameContentSize, nil
}

// frameEnd returns the end of a frame, which is beyond the end of body if the
// frame is truncated. The decoder would not report further data: it continues
// with a second frame, and skips frames that are marked as skippable.
func frameEnd(body []byte, h *zstd.Header) int {
	const (
		blockHeadBytes = 3
		runLength      = 1 // the type of blocks with one byte and its number of repetitions
		checksumBytes  = 4
	)
	pos := h.HeaderSize
	for last := false; !last; {
		if pos+blockHeadBytes > len(body) {
			return len(body) + 1
		}
		head := uint32(body[pos]) | uint32(body[pos+1])<<8 | uint32(body[pos+2])<<16
		last = head&1 != 0
		length := int(head >> 3)
		if head>>1&3 == runLength {
			length = 1
		}
		pos += blockHeadBytes + length
	}
	if h.HasCheckSum {
		pos += checksumBytes
	}
	return pos
}

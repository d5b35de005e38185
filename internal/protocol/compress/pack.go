package compress

import (
	"slices"
	"sync"

	"github.com/klauspost/compress/s2"
	"github.com/klauspost/compress/zstd"
)

// These values may change, because the sender alone decides when to compress.
const (
	// minPlainBytes is the minimum length of messages to compress. A ping
	// is shorter and contains hardly any repetition.
	minPlainBytes = 256
	// zstdBytes is the minimum length for zstd. Below it, S2 takes a tenth
	// of the time, which counts for packets. Above it, zstd compresses a
	// table to a quarter and S2 to two fifths, for 13 µs more: less time
	// than these bytes take on a network slower than 500 Mbit/s.
	zstdBytes = 4 << 10
	// minSaving is the minimum saving: one byte in so many. Decompressing
	// is not worth less.
	minSaving = 10
	// windowBytes is the distance at which zstd looks for repetitions. The
	// rows of a table resemble each other, so a larger window found no more
	// and took more memory.
	windowBytes = 256 << 10
	// longBytes is the minimum length of messages that use longScratches.
	longBytes = 256 << 10
)

// Compress returns the compressed form of an encoded message, or the message
// itself if compression saves less than a tenth. The result uses the memory of
// message. Compress does not allocate in the steady state.
func (c *Compressor) Compress(message []byte) []byte {
	if len(message) < minPlainBytes || len(message) > maxPlainBytes {
		return message
	}
	pool := &scratches
	if len(message) >= longBytes {
		pool = &longScratches
	}
	s := pool.Get().(*scratch)
	defer pool.Put(s)
	f := formZstd
	if len(message) < zstdBytes || isLongNoise(message) || !s.zstd(&c.encoders, message) {
		f = formS2
		if !s.s2(message) {
			return message
		}
	}
	return append(append(message[:0], marker, byte(f)), s.buf...)
}

// isLongNoise reports whether a message is long, and a sample of it has all values
// of a byte about equally often, as compressed and encrypted data has. Only
// repetitions can shorten it, and S2 finds most in a quarter of the time of zstd.
func isLongNoise(message []byte) bool {
	const (
		samples     = 1024
		randomPairs = samples * samples / 2 / 256 // of equal bytes
	)
	if len(message) < longBytes {
		return false
	}
	var counts [256]int
	pairs := 0
	// Runs of bytes: single ones could all fall into one field of a table.
	const run = 64
	for part := range slices.Chunk(message, len(message)/(samples/run)+1) {
		for _, b := range part[:run] {
			pairs += counts[b]
			counts[b]++
		}
	}
	return pairs < randomPairs*5/4
}

// worthwhile reports whether compression saves enough, and whether the receiver
// accepts the ratio.
func worthwhile(plain, compressed int) bool {
	compressed += headBytes
	return minSaving*(plain-compressed) >= plain && plain <= MaxRatio*compressed
}

// scratch is a buffer for a compressed message.
type scratch struct{ buf []byte }

// Long messages have their own pool, which the garbage collector empties when
// they end. In a common pool, packets would keep the large buffers alive.
var (
	scratches     = sync.Pool{New: newScratch}
	longScratches = sync.Pool{New: newScratch}
)

func newScratch() any { return new(scratch) }

func (s *scratch) s2(plain []byte) bool {
	s.buf = slices.Grow(s.buf[:0], s2.MaxEncodedLen(len(plain)))
	s.buf = s2.Encode(s.buf[:cap(s.buf)], plain)
	return worthwhile(len(plain), len(s.buf))
}

// zstd also returns false if the result is too short for MaxRatio. S2 may then
// still do, because it compresses less.
func (s *scratch) zstd(encoders *sync.Pool, plain []byte) bool {
	e := encoders.Get().(*zstd.Encoder)
	defer encoders.Put(e)
	s.buf = slices.Grow(s.buf[:0], len(plain)/3)
	s.buf = e.EncodeAll(plain, s.buf)
	return worthwhile(len(plain), len(s.buf))
}

// newEncoder returns a zstd encoder without checksums: the packet has one.
func newEncoder() any {
	e, err := zstd.NewWriter(
		nil,
		zstd.WithEncoderLevel(zstd.SpeedFastest),
		zstd.WithEncoderConcurrency(1),
		zstd.WithLowerEncoderMem(true),
		zstd.WithWindowSize(windowBytes),
		zstd.WithEncoderCRC(false),
	)
	if err != nil {
		panic(err) // the options are constant
	}
	return e
}

// Package compress compresses encoded messages, and decompresses those of other
// members. Compressed messages begin with the byte 0xc1, with which no plain
// message begins: MessagePack gives it no meaning, and it never occurs in
// UTF-8.
//
//	compressed = 0xc1 0x01 S2 block      (Snappy blocks are S2 blocks)
//	           | 0xc1 0x02 zstd frame    (RFC 8878)
//
// The limits of the format, which senders observe and receivers enforce:
//
//   - The decompressed length comes first: S2 blocks always have it, zstd
//     frames must. It is at least 1 and at most 64 times the length of the
//     compressed message.
//   - A zstd frame has no dictionary. Its window is at most as large as the
//     decompressed message (1 KiB if that is shorter), and at most 8 MiB.
//   - There is one block or frame, and nothing follows it.
//   - The decompressed message is not compressed again.
//
// Senders choose the form, and the messages that they compress. A later version
// may add forms, which can be sent once all nodes read them.
package compress

import (
	"errors"
	"sync"
)

const (
	// marker is the first byte of a compressed message. Its form follows.
	marker    = 0xc1
	headBytes = 2

	// MaxRatio is the maximum length of a decompressed message, as a
	// multiple of the compressed one. A table of 10,000 members is about 4
	// times as long, with 512 bytes of the same metadata in each 45 times.
	// The codec needs more memory on top: 24 KB with the shortest updates
	// at this ratio take 33 MB.
	MaxRatio = 64

	// maxPlainBytes is the maximum length of a decompressed message,
	// even if the caller allows more.
	maxPlainBytes = 1 << 30
)

// form is the second byte of a compressed message.
type form byte

const (
	formS2 form = iota + 1
	formZstd
)

var (
	errTruncated = errors.New("swim: truncated compressed message")
	errInvalid   = errors.New("swim: invalid compressed message")
	errTrailing  = errors.New("swim: bytes after the end of a compressed message")
	errTooLarge  = errors.New("swim: compressed message too large")
)

// Compressor keeps the state of zstd for reuse. Any number of goroutines may
// use it. Each node has its own: objects of one bubble of
// testing/synctest must not be used in another.
type Compressor struct {
	// An encoder takes up to 0.7 MB, a decoder up to 0.3 MB.
	encoders, decoders sync.Pool
}

// New returns a Compressor.
func New() *Compressor {
	return &Compressor{encoders: sync.Pool{New: newEncoder}, decoders: sync.Pool{New: newDecoder}}
}

// Marked reports whether a message begins like a compressed one.
func Marked(message []byte) bool { return len(message) > 0 && message[0] == marker }

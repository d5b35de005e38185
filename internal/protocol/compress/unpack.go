package compress

import (
	"github.com/klauspost/compress/s2"
	"github.com/klauspost/compress/zstd"
)

// minBufferBytes is the minimum size of new buffers: about a packet, so that
// packets of growing length do not need a new buffer each.
const minBufferBytes = 1536

// Decompress returns the plain form of a message, or the message itself if it
// is not compressed. The result uses the memory of *buf, or of a larger buffer
// that replaces it. It stays valid until buf is used again.
//
// Compressed messages that decompress to more than limit bytes, or to more than
// MaxRatio times their length, are rejected before anything is allocated.
func (c *Compressor) Decompress(buf *[]byte, message []byte, limit int) ([]byte, error) {
	if !Marked(message) {
		return message, nil
	}
	if len(message) < headBytes {
		return nil, errTruncated
	}
	f, body := form(message[1]), message[headBytes:]
	claimed, err := f.plainBytes(body)
	switch {
	case err != nil:
		return nil, err
	case claimed == 0:
		return nil, errInvalid
	case claimed > min(uint64(limit), maxPlainBytes, MaxRatio*uint64(len(message))):
		return nil, errTooLarge
	}
	n := int(claimed)
	if cap(*buf) < n {
		*buf = make([]byte, 0, max(n, minBufferBytes))
	}
	plain, err := c.decode(f, (*buf)[:0:n], body)
	if err != nil || len(plain) != n || Marked(plain) {
		return nil, errInvalid
	}
	return plain, nil
}

// plainBytes returns the length that body claims to decompress to. It does not
// allocate.
func (f form) plainBytes(body []byte) (uint64, error) {
	switch f {
	case formS2:
		if len(body) == 0 {
			return 0, errTruncated
		}
		n, err := s2.DecodedLen(body)
		if err != nil {
			return 0, errInvalid
		}
		return uint64(n), nil
	case formZstd:
		return framePlainBytes(body)
	}
	return 0, errInvalid
}

// decode decompresses body to dst, whose capacity is the claimed length.
func (c *Compressor) decode(f form, dst, body []byte) ([]byte, error) {
	if f == formS2 {
		return s2.Decode(dst, body)
	}
	d := c.decoders.Get().(*zstd.Decoder)
	defer c.decoders.Put(d)
	return d.DecodeAll(body, dst)
}

// newDecoder returns a zstd decoder that writes no more than the capacity of
// its destination.
func newDecoder() any {
	d, err := zstd.NewReader(
		nil,
		zstd.WithDecoderConcurrency(1),
		zstd.WithDecoderLowmem(true),
		zstd.WithDecodeAllCapLimit(true),
		zstd.WithDecoderMaxMemory(maxPlainBytes),
		zstd.WithDecoderMaxWindow(maxWindowBytes),
	)
	if err != nil {
		panic(err) // the options are constant
	}
	return d
}

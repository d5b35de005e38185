package transport

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"
)

// A connection of [TCP] or [TLS] begins with a preamble of four bytes from the
// side that opened it:
//
//	bytes 0-1   0xC5 0x77, with which neither text nor a TLS record begins
//	byte 2      the version, framingVersion
//	byte 3      the purpose: forPackets or forStream
//
// After forStream, the connection is the stream. After forPackets, both sides
// send frames. Before its first frame, the other side sends a preamble with
// packetsAccepted, so that this one knows that it has reached a member's
// transport. A frame has two bytes of length, in network byte order, and a
// packet of that length. Two lengths above the maximum packet size are an echo
// request and its response.
const (
	preambleBytes  = 4
	framingVersion = 1

	forPackets      = 1
	forStream       = 2
	packetsAccepted = 3

	frameHeadBytes = 2
	echoRequest    = 0xffff
	echoResponse   = 0xfffe

	// frameBufferBytes is the size of the read buffer of each connection: a
	// few packets.
	frameBufferBytes = 4 << 10
)

var (
	errPreamble = errors.New("swim: not a connection of this transport")
	errFrame    = errors.New("swim: malformed frame")
)

func preamble(kind byte) [preambleBytes]byte {
	return [preambleBytes]byte{0xc5, 0x77, framingVersion, kind}
}

// readPreamble returns the purpose of a connection. It reads no more than the
// preamble, because the rest may be the content of a stream.
func readPreamble(r io.Reader) (kind byte, err error) {
	var got [preambleBytes]byte
	if _, err := io.ReadFull(r, got[:]); err != nil {
		return 0, err
	}
	kind = got[3]
	if got != preamble(kind) || kind < forPackets || kind > packetsAccepted {
		return 0, fmt.Errorf("%w, or of another version: it begins with %x", errPreamble, got)
	}
	return kind, nil
}

// readAcceptance reads the answer to the preamble forPackets.
func readAcceptance(r io.Reader) error {
	kind, err := readPreamble(r)
	if err == nil && kind != packetsAccepted {
		err = fmt.Errorf("%w: it begins with a question", errPreamble)
	}
	return err
}

// appendFrame appends the frame of a packet.
func appendFrame(dst, p []byte) []byte {
	return append(appendHead(dst, uint16(len(p))), p...)
}

func appendHead(dst []byte, head uint16) []byte {
	return binary.BigEndian.AppendUint16(dst, head)
}

// frames reads frames.
type frames struct{ r *bufio.Reader }

func newFrames(r io.Reader) frames { return frames{bufio.NewReaderSize(r, frameBufferBytes)} }

// await waits for the first byte of the next frame. It consumes nothing, so it
// can be called again after a temporary error.
func (f frames) await() error {
	_, err := f.r.Peek(1)
	return err
}

// whole reports whether the next frame is buffered, so that reading it does not
// block.
func (f frames) whole() bool {
	n := f.r.Buffered()
	if n < frameHeadBytes {
		return false
	}
	head, _ := f.r.Peek(frameHeadBytes)
	size := binary.BigEndian.Uint16(head)
	return size > maxPacketBytes || n >= frameHeadBytes+int(size)
}

// head reads the length of a packet, or echoRequest or echoResponse.
func (f frames) head() (uint16, error) {
	head, err := f.r.Peek(frameHeadBytes)
	if err != nil {
		return 0, err
	}
	size := binary.BigEndian.Uint16(head)
	_, _ = f.r.Discard(frameHeadBytes) // they are buffered
	if size > maxPacketBytes && size != echoRequest && size != echoResponse {
		return 0, fmt.Errorf("%w: length %d", errFrame, size)
	}
	return size, nil
}

// body reads a packet into dst, or into a larger buffer. The buffer grows with
// the data that arrives, not with the length that the frame claims.
func (f frames) body(dst []byte, size int) ([]byte, error) {
	dst = dst[:0]
	for len(dst) < size {
		if len(dst) == cap(dst) {
			dst = slices.Grow(dst, min(size-len(dst), max(len(dst), bufferBytes)))
		}
		n, err := f.r.Read(dst[len(dst):min(cap(dst), size)])
		dst = dst[:len(dst)+n]
		if err != nil && len(dst) < size {
			return dst, err
		}
	}
	return dst, nil
}

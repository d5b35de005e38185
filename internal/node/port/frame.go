package port

import (
	"context"
	"encoding/binary"
	"errors"
	"net"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/swim-go/swim/internal/net/netaddr"
	"github.com/swim-go/swim/internal/node/cause"
	"github.com/swim-go/swim/wire"
)

// A stream carries frames: four bytes of length, in network byte order, and as
// many bytes of a packet, which is a sealed message like any other.

// frameHeadBytes is the length of a frame's length.
const frameHeadBytes = 4

// beginFrame returns a buffer for a packet of about the given size. The length
// in front of it is set by endFrame.
func beginFrame(sizeBytes int) []byte {
	return make([]byte, frameHeadBytes, frameHeadBytes+sizeBytes)
}

func endFrame(frame []byte) {
	binary.BigEndian.PutUint32(frame, uint32(len(frame)-frameHeadBytes))
}

// readFrame reads a frame that a peer has to send on a stream. It has to be
// freed. A failure is counted.
func (p *Port) readFrame(ctx context.Context, conn net.Conn) (*frameReader, error) {
	frame := p.newFrameReader(conn)
	err := frame.read(ctx)
	p.countFrame(conn, frame, err)
	return frame, err
}

func (p *Port) newFrameReader(conn net.Conn) *frameReader {
	f := &frameReader{stream: conn, limit: p.cfg.StreamBytes, budget: p.unopened}
	if s, ok := conn.(*peerStream); ok { // its interrupt lets the peer be told
		f.claim = claim{host: s.host, unknown: !s.member, interrupt: s.interrupt, replaced: s.gaveWay}
	} else {
		f.claim = claim{host: netaddr.NetworkOf(conn.RemoteAddr().String()), interrupt: func() { _ = conn.Close() }}
	}
	return f
}

// countFrame counts a frame that was read, or the reason why not.
func (p *Port) countFrame(conn net.Conn, packet *frameReader, err error) {
	switch {
	case err == nil:
		p.Counters.StreamMessagesIn.Add(1)
		p.Counters.StreamBytesIn.Add(uint64(frameHeadBytes + packet.size))
	case errors.Is(err, cause.ErrCrowded): // which is counted
	case errors.Is(err, cause.ErrFrameSize):
		p.Counters.Oversized.Add(1)
	default:
		p.countBroken(conn, err, &p.Counters.ReadErrors)
	}
}

// buffers has the memory for frames that are encoded, sealed and written.
var buffers sizedPool[[]byte]

// writeFrame seals a message and sends it on a stream. A failure is counted.
func (p *Port) writeFrame(conn net.Conn, message []byte) error {
	frame, err := p.sealFrame(message)
	if err != nil {
		return err
	}
	return p.sendFrame(conn, frame)
}

// buildFrame encodes and seals a message for sendFrame.
func (p *Port) buildFrame(ctx context.Context, m *wire.Message) (frame *[]byte, err error) {
	buf := buffers.get(len(m.Payload))
	defer buffers.put(buf, len(m.Payload))
	if *buf, err = p.encodeFrame(ctx, *buf, m); err != nil {
		return nil, err
	}
	return p.sealFrame(*buf)
}

// sealFrame seals an encoded message for sendFrame.
func (p *Port) sealFrame(message []byte) (frame *[]byte, err error) {
	frame = buffers.get(len(message))
	buf := slices.Grow((*frame)[:0], frameHeadBytes+len(message)+p.layers.Envelope.Overhead())
	if *frame, err = p.layers.Envelope.Seal(buf[:frameHeadBytes], message); err != nil {
		p.Counters.EncodeErrors.Add(1)
		return nil, err
	}
	endFrame(*frame)
	return frame, nil
}

// sendFrame sends a frame and reuses its memory. A failure is counted.
func (p *Port) sendFrame(conn net.Conn, frame *[]byte) error {
	if _, err := conn.Write(*frame); err != nil {
		p.countBroken(conn, err, &p.Counters.WriteErrors)
		return err
	}
	p.Counters.StreamMessagesOut.Add(1)
	p.Counters.StreamBytesOut.Add(uint64(len(*frame)))
	buffers.put(frame, len(*frame))
	return nil
}

// countBroken counts a stream that ended too early: in the counter other,
// unless the peer was too slow or had to give way.
func (p *Port) countBroken(conn net.Conn, err error, other *atomic.Uint64) {
	s, ok := conn.(*peerStream)
	switch {
	case ok && s.wasReplaced(): // which is counted
	case ok && errors.Is(err, os.ErrDeadlineExceeded):
		p.Counters.StreamsSlow.Add(1)
	default:
		other.Add(1)
	}
}

// rejectionHead begins a rejection. No packet begins with 0, which is no version
// of the envelope.
const rejectionHead = "\x00swim"

// rejectTime is the maximum time to write a rejection. There is always room for
// it in the buffers of a new connection.
const rejectTime = 100 * time.Millisecond

// reject tells the peer of a stream why its request got no response, if err has
// a known cause.
func (p *Port) reject(conn net.Conn, err error) {
	number, ok := cause.Number(err)
	if !ok {
		return
	}
	frame := append(append(beginFrame(len(rejectionHead)+1), rejectionHead...), number)
	endFrame(frame)
	_ = conn.SetDeadline(time.Now().Add(rejectTime)) // a Write may read, for a handshake
	if _, err := conn.Write(frame); err == nil {
		p.Counters.StreamBytesOut.Add(uint64(len(frame)))
	}
}

// rejectionIn returns the error for a response that is a rejection, or nil.
func rejectionIn(frame []byte) error {
	number, ok := strings.CutPrefix(string(frame[:min(len(frame), len(rejectionHead)+1)]), rejectionHead)
	if !ok || number == "" {
		return nil
	}
	return cause.FromNumber(number[0])
}

package port

import (
	"encoding/binary"
	"errors"
	"net"
	"os"
	"strings"
	"sync/atomic"
	"time"

	"github.com/swim-go/swim/internal/node/cause"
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

// readFrame reads a frame that a peer has to send on a stream. A failure is
// counted.
func (p *Port) readFrame(conn net.Conn) (*unopenedFrame, error) {
	packet, err := p.receiveFrame(conn)
	p.countFrame(conn, packet, err)
	return packet, err
}

// receiveFrame reads a frame and counts nothing.
func (p *Port) receiveFrame(conn net.Conn) (*unopenedFrame, error) {
	interrupt := func() { _ = conn.Close() }
	if s, ok := conn.(*peerStream); ok {
		interrupt = s.interrupt // so that the peer can be told
	}
	return p.unopened.read(conn, conn.RemoteAddr().String(), interrupt, p.cfg.StreamBytes)
}

// countFrame counts a frame that was read, or the reason why not.
func (p *Port) countFrame(conn net.Conn, packet *unopenedFrame, err error) {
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

// writeFrame seals a message and sends it on a stream. A failure is counted.
func (p *Port) writeFrame(conn net.Conn, message []byte) error {
	frame, err := p.layers.Envelope.Seal(beginFrame(len(message)+p.layers.Envelope.Overhead()), message)
	if err != nil {
		p.Counters.EncodeErrors.Add(1)
		return err
	}
	endFrame(frame)
	if _, err := conn.Write(frame); err != nil {
		p.countBroken(conn, err, &p.Counters.WriteErrors)
		return err
	}
	p.Counters.StreamMessagesOut.Add(1)
	p.Counters.StreamBytesOut.Add(uint64(len(frame)))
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

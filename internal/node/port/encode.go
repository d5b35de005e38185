package port

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/swim-go/swim/internal/node/cause"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/protocol/compress"
	"github.com/swim-go/swim/wire"
)

// Between the network and the Machine, a message is sealed, compressed and
// encoded, in this order from the outside to the inside.

// errMarked reports a Codec that violates its contract. Receivers would reject
// the message.
var errMarked = errors.New("swim: the Codec begins a message with 0xc1, which marks compressed messages; use another first byte")

// compressesPacket reports whether m is compressed in a packet. Several updates
// are part of a member list, and resemble each other as much. Payloads stay
// out, since the length of the packet would say something about them. So does a
// Sync: its length limits that of the page in its response.
func (p *Port) compressesPacket(m *wire.Message) bool {
	if m.Kind == protocol.Sync {
		return false
	}
	return p.cfg.CompressPackets || p.cfg.CompressStreams && len(m.Updates) > 1 && len(m.Payload) == 0 && len(m.Broadcasts) == 0
}

// encode encodes m in buf. It compresses the message if asked to, unless that
// is longer than limit, the maximum that receivers accept.
func (p *Port) encode(buf []byte, m *wire.Message, compressed bool, limit int) ([]byte, error) {
	data, err := p.cfg.Codec.Append(buf[:0], m)
	switch {
	case err != nil:
		return nil, err
	case compress.Marked(data):
		return nil, errMarked
	case compressed && len(data) <= limit:
		data = p.compressor.Compress(data)
	}
	return data, nil
}

// decode opens, decompresses and decodes a packet or frame with a message of up
// to limit bytes. A failure is counted.
func (p *Port) decode(in *Inbound, packet []byte, from string, limit int) error {
	plain, err := p.layers.Envelope.Open(in.plain[:0], packet)
	in.bytes = len(plain)
	if err != nil {
		p.refusals.note(p.sourceOf(&in.From, from), p.Counters.CountRejected(err))
	} else {
		if p.layers.Envelope.Sealed() {
			in.plain = plain // reuse the buffer
		}
		if plain, err = p.compressor.Decompress(&in.room, plain, limit); err == nil {
			err = p.cfg.Codec.Decode(&in.Msg, plain)
		}
		if err != nil {
			p.Counters.Malformed.Add(1)
			p.refusals.note(p.sourceOf(&in.From, from), "Malformed")
			if in.From.Stream {
				err = fmt.Errorf("%w: %w", cause.ErrCodec, err)
			}
		}
	}
	if err != nil && p.Log.Debugs() {
		p.Log.Debug("dropped a packet", "from", from, "error", err)
	}
	return err
}

// coders is the maximum number of messages over streams that are encoded or
// decoded at the same time.
const coders = 4

// beginCoding waits until one more message can be encoded or decoded.
func (p *Port) beginCoding(ctx context.Context) error {
	select {
	case p.coding <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (p *Port) endCoding() { <-p.coding }

// YieldCoding lets another message be decoded while wait runs. Only a function
// that withMessage has called may use it.
func (p *Port) YieldCoding(wait func()) {
	p.endCoding()
	wait()
	p.coding <- struct{}{}
}

// encodeFrame encodes a message for a stream, in buf. Compressing a large member
// list takes milliseconds, which the loop must not wait for.
func (p *Port) encodeFrame(ctx context.Context, buf []byte, m *wire.Message) ([]byte, error) {
	if err := p.beginCoding(ctx); err != nil {
		return nil, err
	}
	defer p.endCoding()
	data, err := p.encode(slices.Grow(buf[:0], p.cfg.Codec.Size(m)), m, p.cfg.CompressStreams, p.cfg.StreamBytes)
	if err == nil && len(data)+p.layers.Envelope.Overhead() > p.cfg.StreamBytes {
		err = fmt.Errorf("swim: a %s of %d bytes exceeds Limits.StreamBytes (%d); increase it on all nodes",
			protocol.KindName(m.Kind), len(data), p.cfg.StreamBytes)
	}
	if err != nil {
		p.Counters.EncodeErrors.Add(1)
		p.Log.Warn("encoding a message failed", "error", err)
	}
	return data, err
}

package node

import (
	"context"
	"errors"
	"fmt"

	"github.com/swim-go/swim/internal/compress"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// Between the network and the Machine, a message is sealed, compressed and
// encoded, in this order from the outside to the inside.

// errMarked reports a Codec that violates its contract. Receivers would reject
// the message.
var errMarked = errors.New("swim: the Codec begins a message with 0xc1, which marks compressed messages; use another first byte")

// encode encodes m in buf. It compresses the message if asked to, unless that
// is longer than limit, the maximum that receivers accept.
func (n *Node) encode(buf []byte, m *wire.Message, compressed bool, limit int) ([]byte, error) {
	data, err := n.cfg.Codec.Append(buf[:0], m)
	switch {
	case err != nil:
		return nil, err
	case compress.Marked(data):
		return nil, errMarked
	case compressed && len(data) <= limit:
		data = n.compressor.Compress(data)
	}
	return data, nil
}

// decode opens, decompresses and decodes a packet or frame with a message of up
// to limit bytes. A failure is counted.
func (n *Node) decode(in *inbound, packet []byte, from string, limit int) error {
	plain, err := n.layers.envelope.Open(in.plain[:0], packet)
	in.bytes = len(plain)
	if err != nil {
		n.refusals.note(sourceOf(&in.from, from), n.counters.countRejected(err))
	} else {
		if n.layers.envelope.Sealed() {
			in.plain = plain // reuse the buffer
		}
		if plain, err = n.compressor.Decompress(&in.room, plain, limit); err == nil {
			err = n.cfg.Codec.Decode(&in.msg, plain)
		}
		if err != nil {
			n.counters.Malformed.Add(1)
			n.refusals.note(sourceOf(&in.from, from), "Malformed")
			if in.from.Stream {
				err = fmt.Errorf("%w: %w", errCodec, err)
			}
		}
	}
	if err != nil && n.log.debugs() {
		n.log.debug("dropped a packet", "from", from, "error", err)
	}
	return err
}

// coders is the maximum number of messages over streams that are encoded or
// decoded at the same time.
const coders = 4

// beginCoding waits until one more message can be encoded or decoded.
func (n *Node) beginCoding(ctx context.Context) error {
	select {
	case n.coding <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (n *Node) endCoding() { <-n.coding }

// encodeFrame encodes a message for a stream. Compressing a large member list
// takes milliseconds, which the loop must not wait for.
func (n *Node) encodeFrame(ctx context.Context, m *wire.Message) ([]byte, error) {
	if err := n.beginCoding(ctx); err != nil {
		return nil, err
	}
	defer n.endCoding()
	data, err := n.encode(make([]byte, 0, n.cfg.Codec.Size(m)), m, n.cfg.CompressStreams, n.cfg.MaxStreamBytes)
	if err == nil && len(data)+n.layers.envelope.Overhead() > n.cfg.MaxStreamBytes {
		err = fmt.Errorf("swim: a %s of %d bytes exceeds Limits.StreamBytes (%d); increase it on all nodes",
			protocol.KindName(m.Kind), len(data), n.cfg.MaxStreamBytes)
	}
	if err != nil {
		n.counters.EncodeErrors.Add(1)
		n.log.warn("encoding a message failed", "error", err)
	}
	return data, err
}

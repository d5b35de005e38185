package interop

import (
	"cmp"
	"fmt"

	"github.com/swim-go/swim/internal/guest"
	"github.com/swim-go/swim/wire"
)

// MaxStateBytes is the maximum of [Config].StateBytes.
const MaxStateBytes = 512 << 20

// The default limits of a message over a stream.
const (
	// maxStateBytes is the maximum size of the state or the message of a user.
	maxStateBytes = 32 << 20
	// listRoom is the room for the member list before a state. Both together
	// have the 40 MiB that memberlist unpacks.
	listRoom = 8 << 20
	// maxStreamBytes is the maximum size of the message as it arrives.
	// Memberlist compresses even if that turns each byte into 12 bits.
	maxStreamBytes = (maxStateBytes+listRoom)*3/2 + layerBytes
	// layerBytes is enough for a label, a box and the map of a compression.
	layerBytes = 1 << 10
	// maxRows is the maximum number of members in it.
	maxRows = wire.MaxUpdates
)

// limits are the maximum sizes that follow from Config.StateBytes.
type limits struct {
	state, unpacked, arriving int
	shared                    int64 // of all streams together; see maxSharedBytes
	exceeded                  error
}

// unconfigured are the limits of bytes that belong to no stream.
var unconfigured = limits{state: maxStateBytes, exceeded: errMalformed}

func newLimits(stateBytes int) (limits, error) {
	if stateBytes < 0 || stateBytes > MaxStateBytes {
		return limits{}, fmt.Errorf("swim: interop.Config.StateBytes is %d; use 1 to %d, or 0 for the default",
			stateBytes, MaxStateBytes)
	}
	if stateBytes == 0 {
		stateBytes = maxStateBytes
	}
	return limits{
		state: stateBytes, unpacked: stateBytes + listRoom,
		arriving: maxStreamBytes + (stateBytes-maxStateBytes)*3/2,
		shared:   max(maxSharedBytes, 4*int64(stateBytes)),
		exceeded: &guest.Mismatch{
			Problem: fmt.Sprintf("a state or a message exceeds the limit of %d bytes", stateBytes), Remedy: sizeRemedy,
		},
	}, nil
}

// readMessage reads the type of a message and returns the rest, which may not
// have arrived yet. A request has the label before it.
func (t *Transport) readMessage(conn *metered, request bool) (kind byte, rest *input, err error) {
	return t.readInput(t.streamInput(conn), request)
}

// streamInput returns the bytes of a stream.
func (t *Transport) streamInput(conn *metered) *input {
	return &input{more: charged{conn, conn}, payer: conn, most: t.limits.arriving}
}

func (t *Transport) readInput(in *input, request bool) (kind byte, rest *input, err error) {
	in.limit = &t.limits
	if request {
		if err := t.readLabel(in); err != nil {
			return 0, nil, err
		}
	}
	kind = in.byte()
	switch {
	case in.err != nil:
		return 0, nil, in.err
	case kind == typeLabel:
		return 0, nil, errLabel
	case kind == typeEncrypted:
		content, err := t.openStream(in)
		if err != nil {
			return 0, nil, err
		}
		in = &input{data: content, payer: in.payer, limit: in.limit}
		kind = in.byte()
	case !t.acceptsPlain() && kind != typeError:
		return 0, nil, errPlain
	}
	if in.err == nil && kind == typeCompressed {
		plain, err := decompress(in, t.limits.unpacked)
		if err == errUnpacked {
			err = t.limits.exceeded
		}
		if err != nil {
			return 0, nil, err
		}
		in = &input{data: plain, limit: in.limit}
		kind = in.byte()
	}
	return kind, in, in.err
}

// readResponse reads the type of a message, which has to be want, and returns the
// rest.
func (t *Transport) readResponse(all *input, want byte) (*input, error) {
	kind, in, err := t.readInput(all, false)
	switch {
	case err != nil:
		return nil, err
	case kind == typeError:
		return nil, in.reportedError()
	case kind != want:
		return nil, errMalformed
	}
	return in, nil
}

// readAck reads the response to a ping with that number. behind has the bytes
// that have arrived after it.
func (t *Transport) readAck(conn *metered, seq uint32) (ack record, behind []byte, err error) {
	all := t.streamInput(conn)
	all.most = maxAckBytes
	in, err := t.readResponse(all, typeAck)
	if err != nil {
		return record{}, nil, err
	}
	if ack = in.record(); in.err != nil || ack.seq != seq {
		return record{}, nil, cmp.Or(in.err, errMalformed)
	}
	return ack, all.data[all.at:], nil
}

// readList reads the response to a push/pull.
func (t *Transport) readList(conn *metered) (table, error) {
	in, err := t.readResponse(t.streamInput(conn), typePushPull)
	if err != nil {
		return table{}, err
	}
	return t.readTable(in)
}

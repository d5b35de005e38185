package interop

import (
	"cmp"
	"context"
	"net"

	"github.com/swim-go/swim/wire"
)

// roundTrip sends a request of the transport itself over a stream of its own,
// and calls read for the response. The end of ctx ends both.
func (t *Transport) roundTrip(ctx context.Context, to string, request []byte, read func(*metered) error) error {
	socket, err := t.sockets.DialStream(ctx, to)
	if err != nil {
		return err
	}
	return t.roundTripOver(ctx, socket, request, read)
}

// roundTripOver is roundTrip over an open stream, which it closes.
func (t *Transport) roundTripOver(ctx context.Context, socket net.Conn, request []byte, read func(*metered) error) (err error) {
	conn := t.meter(socket)
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	if _, err = conn.Write(t.wrapStream(request, true)); err == nil {
		err = read(conn)
	}
	if err != nil {
		return cmp.Or(ctx.Err(), err)
	}
	return nil
}

// pingOverStream returns the ack to a ping with an aside, which may be zero.
func (t *Transport) pingOverStream(ctx context.Context, to *wire.Member, seq uint32, a aside) (ack record, err error) {
	ping, err := t.newPing(seq, to.Name)
	if err != nil {
		return record{}, err
	}
	if a.op != 0 {
		ping = appendAside(ping, a)
	}
	err = t.roundTrip(ctx, to.Addr, ping, func(conn *metered) (err error) {
		ack, _, err = t.readAck(conn, seq)
		return err
	})
	return ack, err
}

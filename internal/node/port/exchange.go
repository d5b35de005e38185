package port

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"slices"
	"time"

	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/node/cause"
	"github.com/swim-go/swim/internal/node/support"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/protocol/envelope"
	"github.com/swim-go/swim/wire"
)

// A stream carries one request and at most one response, and then is closed.
// Only messages share streams; see sendStream. Each stream has a goroutine, so
// that the loop does not wait for the network.

// misnamed returns an error if a message has another sender than its path.
func misnamed(in *Inbound) error {
	if in.From.Allows(in.Msg.Sender.Name) {
		return nil
	}
	return fmt.Errorf("%w: %.64q instead of %.64q; give each node a certificate with its Name as the first DNS name. If all share one, "+
		`set TLSConfig.Identity, or Identity of another transport, to a function that returns ""`,
		cause.ErrIdentity, in.From.Identity, in.Msg.Sender.Name)
}

// Dial opens a stream for a packet of a Machine, and submits the response. The
// stream ends with call, which is nil if no caller waits. dialTime is the
// maximum time to open it, or 0.
func (p *Port) Dial(call context.Context, dialTime time.Duration, packet *step.Packet) {
	leave, ok := p.tryStream(packet.Msg.Kind)
	if !ok {
		p.Counters.TooManyStreams.Add(1)
		p.notDialed(packet.Msg, cause.ErrBusy)
		return
	}
	to, m := packet.To, clone(packet.Msg)
	ctx, cancel := context.WithCancelCause(p.Context)
	var accepted *acceptance
	if m.Kind == protocol.Ping {
		if p.cfg.ReportAccepts {
			accepted = &acceptance{report: func() { p.handler.Failed(Failure{Seq: m.Seq, Accepted: true}) }}
		}
		s, free := p.spare.add(cancel, false), leave
		leave = func() {
			if p.spare.remove(s) {
				free()
			}
		}
	}
	p.RunOnce(func() {
		defer leave()
		defer cancel(nil)
		if call != nil {
			defer context.AfterFunc(call, func() { cancel(nil) })()
		}
		var use func(*Inbound) error
		if protocol.IsRequest(m.Kind) {
			use = func(in *Inbound) error {
				if _, err := p.submit(ctx, in); err != nil || m.Kind != protocol.Sync {
					return err
				}
				return misnamed(in) // the Machine drops such a response, and the join would wait on
			}
		}
		if err := p.exchange(ctx, dialTime, to, m, accepted, use); err != nil {
			if context.Cause(ctx) == cause.ErrBusy {
				p.Counters.TooManyStreams.Add(1)
				err = cause.ErrBusy
			}
			if p.Log.Debugs() {
				p.Log.Debug("a request over a stream failed", "to", to, "error", err)
			}
			p.handler.Failed(Failure{Seq: m.Seq, Kind: m.Kind, Stream: true, Err: err})
		}
	}, func() { p.handler.Failed(Failure{Seq: m.Seq, Kind: m.Kind, Stream: true, Err: support.ErrNotReturned}) })
}

// tryStream returns a function that frees a slot for a stream, or false if
// there is none. Streams for broadcasts have few slots, so that many large
// broadcasts, or members whose ports hang, leave slots for joins.
func (p *Port) tryStream(kind uint8) (leave func(), ok bool) {
	var slots []chan struct{}
	if protocol.IsBroadcast(kind) {
		slots = append(slots, p.fetching)
	}
	slots = append(slots, p.dialing)
	for i, c := range slots {
		select {
		case c <- struct{}{}:
		default:
			if c != p.dialing || !p.spare.replace() {
				free(slots[:i])
				return nil, false
			}
		}
	}
	return func() { free(slots) }, true
}

func free(slots []chan struct{}) {
	for _, c := range slots {
		<-c
	}
}

// notDialed notes a stream that the loop could not open. Like all failures that
// is an input of the Machine, and has to wait until the outputs of the last
// input were passed on.
func (p *Port) notDialed(m *wire.Message, err error) {
	f := Failure{Seq: m.Seq, Kind: m.Kind, Stream: true, Err: err}
	p.Running.Go(func() { p.handler.Failed(f) })
}

// clone returns a copy of m that stays valid after the Machine's next input.
// Strings and the payloads of broadcasts over streams never change.
func clone(m *wire.Message) *wire.Message {
	c := *m
	c.Updates, c.Payload = slices.Clone(m.Updates), slices.Clone(m.Payload)
	c.Broadcasts = slices.Clone(m.Broadcasts)
	return &c
}

// exchange sends a message over a new stream and calls use with the response.
// If use is nil it does not wait for a response. dialTime is the maximum time
// to open the stream, if it is not 0. accepted may be nil.
func (p *Port) exchange(ctx context.Context, dialTime time.Duration, to string, m *wire.Message, accepted *acceptance, use func(*Inbound) error) error {
	ctx, cancel := context.WithTimeout(ctx, p.cfg.StreamTimeout)
	defer cancel()
	err := p.exchangeOnce(ctx, dialTime, to, m, accepted, use, false)
	if cause.Of(err) == envelope.ErrSkew && envelope.KeepsOldTime(p.layers.sealer, false) { // the clock here may have been corrected
		err = p.exchangeOnce(ctx, dialTime, to, m, accepted, use, true)
	}
	return err
}

// exchangeOnce is one attempt. With wallClock, the message has the time of that clock.
func (p *Port) exchangeOnce(ctx context.Context, dialTime time.Duration, to string, m *wire.Message, accepted *acceptance,
	use func(*Inbound) error, wallClock bool,
) error {
	message, err := p.encodeFrame(ctx, nil, m)
	if err != nil {
		return err
	}
	dialing, opened := ctx, func() {}
	if dialTime > 0 {
		dialing, opened = context.WithTimeout(ctx, dialTime)
	}
	began := time.Now()
	conn, err := p.dialStream(accepted.trace(dialing, to), to)
	opened()
	if err != nil {
		p.Counters.DialErrors.Add(1)
		return cause.DialError{Err: err}
	}
	defer closeWith(ctx, conn)()
	accepted.note()
	if err := p.checkIdentity(conn); err != nil {
		return err
	}
	if m.Kind == protocol.Sync && time.Since(began) > p.cfg.ListAge {
		if message, err = p.encodeFrame(ctx, nil, unvouched(m)); err != nil {
			return err
		}
	}
	if wallClock {
		envelope.KeepsOldTime(p.layers.sealer, true)
	}
	err = p.writeFrame(conn, message)
	// A peer that is too busy closes the stream before it has read all, but
	// has said why.
	if use == nil || err != nil && !isClosed(err) {
		return err
	}
	if accepted == nil { // a proxy may close the stream then, as if no process were behind it
		defer time.AfterFunc(finishAfter, conn.closeWrite).Stop()
	}
	var response net.Conn = conn
	if m.Kind == protocol.Fetch {
		response = &fetchStream{Conn: conn, handler: p.handler, seq: m.Seq, reported: time.Now()}
	}
	frame, err := p.readFrame(ctx, response)
	if err == nil {
		defer frame.free()
		err = rejectionIn(frame.first())
	}
	if err == nil {
		from := step.Path{Addr: to, Stream: true, Identity: p.identity(conn)}
		err = p.withMessage(ctx, frame, from, use)
	}
	switch {
	case ctx.Err() != nil:
		return fmt.Errorf("%w within %v", cause.ErrUnanswered, p.cfg.StreamTimeout)
	case isClosed(err):
		return cause.ErrRejected
	}
	return err
}

// fetchStream tells the loop that a slow response is still arriving.
type fetchStream struct {
	net.Conn
	handler  Handler
	seq      uint32
	reported time.Time
}

// reportPause is the least time between two reports of a fetchStream.
const reportPause = 100 * time.Millisecond

func (s *fetchStream) Read(p []byte) (int, error) {
	n, err := s.Conn.Read(p)
	if n > 0 && time.Since(s.reported) >= reportPause {
		s.reported = time.Now()
		s.handler.Failed(Failure{Seq: s.seq, Kind: protocol.Fetch, Accepted: true})
	}
	return n, err
}

// unvouched marks the members in an old list as silent, so that the receiver asks
// them before it counts them. A cut may have begun while the list waited.
func unvouched(list *wire.Message) *wire.Message {
	for i := range list.Updates {
		if u := &list.Updates[i]; u.State == wire.Alive && u.Name != list.Sender.Name {
			u.Cause = wire.Silent
		}
	}
	return list
}

// finishAfter is the time without a response after which a peer is told that the
// request is complete. A node knows that. Another program, such as a web server,
// may wait for the rest, and closes the stream if there is none. That is sooner
// than Limits.StreamTimeout, and shows what it is.
const finishAfter = 2 * time.Second

// Ask sends a request over a new stream and returns the response, which is for
// the caller rather than for the Machine. It is checked as the Machine would
// check it. dialTime is the maximum time to open the stream, or 0.
func (p *Port) Ask(ctx context.Context, dialTime time.Duration, to string, request *wire.Message) (response *wire.Message, err error) {
	request.Seq = rand.Uint32()
	err = p.exchange(ctx, dialTime, to, request, nil, func(in *Inbound) error {
		response = &in.Msg
		switch err := cmp.Or(protocol.CheckMessage(response), misnamed(in)); {
		case err != nil:
			return err
		case response.Seq != request.Seq:
			return cause.ErrUnanswered
		case response.Sender.Name == request.Sender.Name && response.Sender.Epoch == request.Sender.Epoch:
			return cause.ErrSelf
		}
		return nil
	})
	return response, err
}

// PingOverStream sends a ping over a new stream and waits for the response,
// which no Machine sees. It calls accepted when the host has accepted the
// stream.
func (p *Port) PingOverStream(ctx context.Context, to string, ping *wire.Message, accepted func()) error {
	return p.exchange(ctx, 0, to, ping, &acceptance{report: accepted}, misnamed)
}

package port

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"sync/atomic"
	"time"

	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/net/sockerr"
	"github.com/swim-go/swim/internal/node/cause"
	"github.com/swim-go/swim/internal/node/support"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// All messages of Send to one member share a stream, and are written without
// waiting for the confirmation of the previous message:
//
//	loop ─add─▶ sendQueue ─writeMessages─▶ member
//	loop ◀──────────── readConfirmations ◀─┘
//
// So a member whose port hangs occupies one stream, however many messages wait
// for it, and other members do not notice. If the stream fails, the Machine
// decides how and when each message is sent again.

const (
	// streamShare is the part of Limits.Streams that these streams can use.
	// Streams for broadcasts can use as many slots. The other slots are for joins,
	// probes and member lists.
	streamShare = 4
	// sendLinger is the time for which a stream waits for further messages. The
	// first stream to a member does not wait: most messages are single, and the
	// member has a limited number of slots for streams.
	sendLinger = 100 * time.Millisecond
	// sendPatience is the time without progress after which a stream gives
	// way to a stream to another member. If none waits, the time is
	// Limits.StreamTimeout.
	sendPatience = time.Second
	// sendDialTime is the maximum time to open a stream. It leaves time for
	// two retransmissions of TCP.
	sendDialTime = 4 * time.Second
)

var (
	// errStuck reports a stream without progress, and errGaveWay a stream that was
	// ended early because of that.
	errStuck   = fmt.Errorf("%w, the stream hangs", cause.ErrUnanswered)
	errGaveWay = errors.New("swim: the stream made no progress and gave way to others")
)

// Post queues a message for the stream to its receiver. It is dropped if call
// ends before it is written.
func (p *Port) Post(call context.Context, to string, m *wire.Message) {
	if q := p.sends.add(call, to, m); q != nil {
		p.Run(func() { p.carry(q) })
	}
}

// carry opens streams for a queue until no message has come for a while.
func (p *Port) carry(q *sendQueue) {
	for linger := false; p.sends.await(q, p.Closing); linger = true {
		confirmed, err := p.sendOver(q, linger)
		if err == nil || confirmed > 0 && errors.Is(err, cause.ErrRejected) && cause.Of(err) == nil {
			// The member may close a stream that works, because it
			// needs the slot.
			p.sends.rewind(q)
			continue
		}
		if p.Log.Debugs() {
			p.Log.Debug("sending messages over a stream failed", "to", q.to, "error", err)
		}
		for _, m := range p.sends.empty(q) {
			p.handler.Failed(Failure{Seq: m.msg.Seq, Kind: protocol.User, Stream: true, Err: err})
		}
	}
}

// sendStream is an open stream for a queue.
type sendStream struct {
	*conn
	*sendQueue
	env       *support.Env
	moved     atomic.Int64 // the elapsed time at which the peer has taken or sent data last
	confirmed int
	ended     chan struct{} // closed when no more confirmations are read
	err       error         // the reason; set before ended is closed
}

// sendOver opens a stream and sends the messages of a queue over it. It returns
// the number of confirmed messages.
func (p *Port) sendOver(q *sendQueue, linger bool) (confirmed int, err error) {
	p.sends.waiting.Add(1)
	leave, ok := p.enterStream()
	p.sends.waiting.Add(-1)
	if !ok {
		return 0, cause.ErrClosed
	}
	defer leave()
	ctx, cancel := context.WithCancelCause(p.Context)
	defer cancel(nil)
	s := &sendStream{sendQueue: q, env: p.Env, ended: make(chan struct{}), err: support.ErrNotReturned}
	s.touch()
	go p.endIfStuck(ctx, s, cancel)

	most := min(sendDialTime, p.cfg.StreamTimeout)
	dialing, opened := context.WithTimeoutCause(ctx, most, fmt.Errorf("no connection within %v", most))
	s.conn, err = p.dialStream(dialing, q.to)
	late := context.Cause(dialing)
	opened()
	if err != nil {
		p.Counters.DialErrors.Add(1)
		return 0, cmp.Or(context.Cause(ctx), error(cause.DialError{Err: cmp.Or(late, err)}))
	}
	closeConn := closeWith(ctx, s.conn)
	go func() {
		defer close(s.ended)
		s.err = p.readConfirmations(ctx, s)
	}()
	err = p.writeMessages(ctx, s, linger)
	closeConn()
	<-s.ended
	if err == nil {
		return s.confirmed, nil
	}
	return s.confirmed, cmp.Or(context.Cause(ctx), s.err) // if the peer has closed it, the read error says more
}

// enterStream waits for a slot for a stream, and returns a function that frees
// it. It returns false if the node closes.
func (p *Port) enterStream() (leave func(), ok bool) {
	slots := []chan struct{}{p.sends.slots, p.dialing}
	for i, c := range slots {
		if c == p.dialing && len(c) == cap(c) && p.pings.replace() {
			break
		}
		select {
		case c <- struct{}{}:
		case <-p.Closing:
			free(slots[:i])
			return nil, false
		}
	}
	return func() { free(slots) }, true
}

// endIfStuck ends a stream that makes no progress.
func (p *Port) endIfStuck(ctx context.Context, s *sendStream, end context.CancelCauseFunc) {
	for support.Sleep(sendPatience, ctx.Done()) {
		still := p.Elapsed() - time.Duration(s.moved.Load())
		switch {
		case still >= p.cfg.StreamTimeout:
			end(errStuck)
		case still >= sendPatience && p.sends.waiting.Load() > 0:
			end(errGaveWay)
		}
	}
}

// writeMessages writes the messages of a queue until all are confirmed. If
// linger is set it waits a little for further messages. It ends before the
// other side would end the stream, after Limits.StreamTimeout.
func (p *Port) writeMessages(ctx context.Context, s *sendStream, linger bool) error {
	idle := support.NewStoppedTimer()
	defer idle.Stop()
	for began := p.Elapsed(); ; {
		old := p.Elapsed()-began > p.cfg.StreamTimeout/2
		m, unconfirmed := p.sends.next(s.sendQueue, old)
		if m != nil {
			if err := p.writeMessage(ctx, s, m); err != nil {
				return err
			}
			continue
		}
		var late <-chan time.Time
		if !unconfirmed {
			if !linger || old {
				return nil
			}
			idle.Reset(sendLinger)
			late = idle.C
		}
		select {
		case <-s.wake:
		case <-late:
			return nil
		case <-s.ended:
			return s.err
		}
	}
}

// writeMessage writes one message. If it cannot be encoded, later messages go on.
func (p *Port) writeMessage(ctx context.Context, s *sendStream, m *wire.Message) error {
	data, err := p.encodeFrame(ctx, m)
	if err != nil && ctx.Err() == nil {
		p.sends.confirm(s.sendQueue, m.Seq)
		p.handler.Failed(Failure{Seq: m.Seq, Kind: protocol.User, Stream: true, Err: err})
		return nil
	}
	if err == nil {
		err = p.writeFrame(s, data)
	}
	return err
}

func (s *sendStream) touch() { s.moved.Store(int64(s.env.Elapsed())) }

// Write writes p in parts, to notice whether the peer takes them.
func (s *sendStream) Write(p []byte) (written int, err error) {
	for written < len(p) && err == nil {
		var n int
		n, err = s.conn.Write(p[written:min(written+writeChunkBytes, len(p))])
		written += n
		s.touch()
	}
	return written, err
}

// readConfirmations passes the responses of the member to the loop. It returns
// why there are no more.
func (p *Port) readConfirmations(ctx context.Context, s *sendStream) error {
	from := step.Path{Addr: s.to, Stream: true}
	for {
		frame, err := p.receiveFrame(s.conn)
		if err == nil {
			p.countFrame(s.conn, frame, nil)
			if err = rejectionIn(frame.first()); err != nil {
				frame.free()
			}
		}
		if err == nil {
			if s.confirmed == 0 { // a stream may know it only after a Read
				from.Identity = p.identity(s.conn)
			}
			err = p.withMessage(ctx, frame, from, func(in *Inbound) error {
				if !p.sends.confirm(s.sendQueue, in.Msg.Seq) {
					return cause.ErrUnanswered
				}
				_, err := p.submit(ctx, in)
				return err
			})
		}
		switch {
		case isClosed(err):
			return cause.ErrRejected
		case err != nil:
			return err
		}
		s.confirmed++
		s.touch()
	}
}

// isClosed reports whether a peer has closed a stream.
func isClosed(err error) bool {
	return errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || sockerr.Of(err) == sockerr.Reset
}

package port

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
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
// waiting for the receipt of the previous message:
//
//	loop ─add─▶ sendQueue ─writeMessages─▶ member: serveMessages
//	loop ◀───────────────── readReceipts ◀─┘
//
// So a member whose port hangs occupies one stream, however many messages wait
// for it, and other members do not notice. Both sides keep the stream while
// messages come, and either may close it at any time to make room. If it fails,
// the Machine decides how and when each message is sent again.

const (
	// keepIdle is the time for which a kept stream waits for another message, but
	// at most half of Limits.StreamTimeout, after which the member closes it.
	keepIdle = 5 * time.Second
	// briefIdle is that time for a stream that the member does not keep, or if
	// files are scarce.
	briefIdle = 100 * time.Millisecond
	// sendTurn is the time for which a new stream takes messages although other
	// queues wait for its slot.
	sendTurn = 5 * time.Millisecond
	// sendPatience is the time without progress after which a stream gives way
	// to a queue that waits.
	sendPatience = time.Second
	// fastRate is the number of bytes per second above which a link is fast.
	fastRate = 1 << 20
	// sendDialTime is the maximum time to open a stream. It leaves time for
	// two retransmissions of TCP.
	sendDialTime = 4 * time.Second
	// maxBusyPause is the longest pause before another stream to a member that has
	// no room for one.
	maxBusyPause = 160 * time.Millisecond
)

var (
	// errStuck reports a stream without progress, and errGaveWay a stream that was
	// ended early because of that.
	errStuck   = fmt.Errorf("%w, the stream hangs", cause.ErrUnanswered)
	errGaveWay = errors.New("swim: the stream made no progress and gave way to others")
	// errStale reports a stream that a firewall may have forgotten while it was idle.
	errStale = errors.New("swim: no receipt on a stream that was idle")
)

// Post queues a message for the stream to its receiver. It is dropped if call
// ends before it is written.
func (p *Port) Post(call context.Context, to string, m *wire.Message) {
	if q := p.sends.add(call, to, m); q != nil {
		p.Run(func() { p.carry(q) })
	}
}

// Carries reports whether a message only waits for earlier ones, on a stream
// that works. A copy in a packet would add to the load of its receiver.
func (p *Port) Carries(to string, m *wire.Message) bool {
	return p.sends.moves(receiverOf(to, m), m.Seq)
}

// carry opens streams for a queue until it is empty.
func (p *Port) carry(q *sendQueue) {
	pause := minPause
	for p.Context.Err() == nil && !p.sends.retire(q) {
		began := time.Now()
		worked, err := p.sendOver(q)
		if worked {
			pause = minPause
		}
		switch {
		case err == nil:
		case err == errGaveWay:
			p.failMessages(q, p.sends.list(q), err)
		case worked && err != errStuck && cause.Of(err) == nil: // closed by the member, or stale
		case cause.IsShortage(err):
			p.sends.freeFile()
			fallthrough
		case cause.IsBusy(err):
			if pause == maxBusyPause { // a packet may pass, and the caller has to learn why
				p.failMessages(q, p.sends.list(q), err)
			}
			support.Sleep(support.Between(p.Random, pause/2, pause), p.Closing)
			pause = min(2*pause, maxBusyPause)
		case err == cause.ErrRejected:
			// The member may have learnt of this node since, so later messages get
			// an attempt of their own.
			p.failMessages(q, p.sends.take(q, began), err)
		default:
			p.failMessages(q, p.sends.take(q, time.Now()), err)
		}
	}
}

// failMessages tells the Machine that the stream of some messages has failed.
func (p *Port) failMessages(q *sendQueue, messages []queuedMessage, err error) {
	if p.Log.Debugs() {
		p.Log.Debug("sending messages over a stream failed", "to", q.to.addr, "error", err)
	}
	for _, m := range messages {
		p.handler.Failed(Failure{Seq: m.msg.Seq, Kind: protocol.User, Stream: true, Err: err})
	}
}

// sendStream is the stream of a queue.
type sendStream struct {
	*conn
	queue *sendQueue
	env   *support.Env
	end   context.CancelCauseFunc

	sent     int64 // the number of messages that are written
	dialSlot bool  // it holds a slot in Port.dialing
	brief    bool  // it must not be idle for long

	receipts atomic.Int64
	kept     atomic.Bool  // the member keeps it
	resumed  atomic.Bool  // it was idle, and has had no receipt since
	moved    atomic.Int64 // the elapsed time of its last progress

	ended chan struct{} // closed when no more receipts are read
	err   error         // the reason; set before ended is closed
}

// sendOver opens a stream and sends the messages of a queue over it. It reports
// whether any was confirmed.
func (p *Port) sendOver(q *sendQueue) (worked bool, err error) {
	if !p.sends.enter(q, p.Closing) {
		return false, cause.ErrClosed
	}
	defer p.sends.leave(q)
	ctx, cancel := context.WithCancelCause(p.Context)
	defer cancel(nil)
	s := &sendStream{queue: q, env: p.Env, end: cancel, ended: make(chan struct{}), err: support.ErrNotReturned}
	s.dialSlot = p.cfg.SharesStreams && p.awaitDialSlot()
	defer func() {
		if s.dialSlot {
			<-p.dialing
		}
	}()
	s.touch()
	go p.endIfStuck(ctx, s)

	if s.conn, err = p.dialMember(ctx, q.to.addr); err != nil {
		return false, cmp.Or(context.Cause(ctx), err)
	}
	s.brief = filesAreScarce(s.conn)
	closeConn := closeWith(ctx, s.conn)
	go func() {
		defer close(s.ended)
		defer s.Close() // a write may block
		s.err = p.readReceipts(ctx, s)
	}()
	err = p.writeMessages(ctx, s)
	if isClosed(err) { // the member may have said why
		support.Sleep(rejectTime, s.ended)
	}
	closeConn()
	<-s.ended
	switch {
	case err == nil:
	case ctx.Err() != nil:
		err = context.Cause(ctx)
	case !errors.Is(s.err, net.ErrClosed): // not because of closeConn
		err = s.err
	case isClosed(err):
		err = cause.ErrRejected
	}
	return s.receipts.Load() > 0, err
}

// awaitDialSlot takes a slot in p.dialing. It returns false if the node closes.
func (p *Port) awaitDialSlot() bool {
	if len(p.dialing) == cap(p.dialing) && p.spare.replace() {
		return true
	}
	select {
	case p.dialing <- struct{}{}:
		return true
	case <-p.Closing:
		return false
	}
}

func (p *Port) dialMember(ctx context.Context, to string) (*conn, error) {
	most := min(sendDialTime, p.cfg.StreamTimeout)
	ctx, cancel := context.WithTimeoutCause(ctx, most, fmt.Errorf("no connection within %v", most))
	defer cancel()
	conn, err := p.dialStream(ctx, to)
	if err != nil {
		p.Counters.DialErrors.Add(1)
		return nil, cause.DialError{Err: cmp.Or(context.Cause(ctx), err)}
	}
	return conn, nil
}

// endIfStuck ends a stream that makes no progress. The buffers of this host hide
// progress, so it adds the time that a slow link needs to empty them.
func (p *Port) endIfStuck(ctx context.Context, s *sendStream) {
	var draining time.Duration
	for support.Sleep(sendPatience, ctx.Done()) {
		timeout, reason := p.cfg.StreamTimeout, errStuck
		if s.resumed.Load() {
			timeout, reason = sendPatience, errStale
		}
		most := memberTimeouts * p.cfg.StreamTimeout
		if s.receipts.Load() > 0 { // a new connection may work, and needs time too
			most -= p.cfg.StreamTimeout
		}
		still := s.still()
		if still < timeout {
			draining = 0
		} else if draining == 0 {
			draining = timeFor(p.sends.bufferedBytes(), minStreamRate).Truncate(sendPatience)
		}
		switch {
		case still >= min(timeout+draining, most):
			s.end(reason)
		case p.sends.giveWay(s.queue, still >= sendPatience):
			s.end(errGaveWay)
		}
	}
}

// writeMessages writes the messages of a queue. It returns nil when the stream
// is no longer needed, is old, or has to make room.
func (p *Port) writeMessages(ctx context.Context, s *sendStream) error {
	idle := support.NewStoppedTimer()
	defer idle.Stop()
	opened, life := time.Now(), s.life()/3*2 // well before the member ends it
	m := new(wire.Message)
	for {
		age := time.Since(opened)
		old := age > life || !s.kept.Load() && age > p.cfg.StreamTimeout/2
		used := s.sent > 0
		switch p.sends.next(s.queue, m, used && age > sendTurn, used && old) {
		case write:
			if err := p.writeMessage(ctx, s, m); err != nil {
				return err
			}
			m.Payload = nil
		case awaitReceipt:
			select {
			case <-s.queue.wake:
			case <-s.ended:
				return s.err
			}
		case awaitMessage:
			if !p.rest(s, idle) {
				return nil
			}
		case closeStream:
			return nil
		}
	}
}

// rest waits while a stream is idle, and returns false if it has to end.
func (p *Port) rest(s *sendStream, idle *time.Timer) (goesOn bool) {
	if s.dialSlot {
		offer := p.spare.add(s.end, true)
		defer func() {
			s.dialSlot = p.spare.remove(offer)
			goesOn = goesOn && s.dialSlot
		}()
	}
	if s.kept.Load() && !s.brief {
		idle.Reset(min(keepIdle, p.cfg.StreamTimeout/2))
	} else {
		idle.Reset(briefIdle)
	}
	select {
	case <-s.queue.wake:
		return true
	case <-idle.C:
	case <-s.ended:
	}
	return false
}

// writeMessage writes one message. If it cannot be encoded, later messages go on.
func (p *Port) writeMessage(ctx context.Context, s *sendStream, m *wire.Message) error {
	frame, err := p.buildFrame(ctx, m)
	if err != nil {
		p.sends.confirm(s.queue, m.Seq)
		p.handler.Failed(Failure{Seq: m.Seq, Kind: protocol.User, Stream: true, Err: err})
		return ctx.Err()
	}
	if s.sent > 0 && s.sent == s.receipts.Load() && s.still() > briefIdle {
		s.touch()
		s.resumed.Store(true)
	}
	err = p.sendFrame(s, frame)
	s.sent++
	return err
}

func (s *sendStream) touch() { s.moved.Store(int64(s.env.Elapsed())) }

// still returns the time since the last progress.
func (s *sendStream) still() time.Duration { return s.env.Elapsed() - time.Duration(s.moved.Load()) }

// Write writes p in parts, to notice whether the peer takes them. That is no
// progress while an earlier receipt is due: buffers take many short messages.
func (s *sendStream) Write(p []byte) (written int, err error) {
	began := time.Now()
	for {
		if s.receipts.Load() == s.sent {
			s.touch()
		}
		if written == len(p) || err != nil {
			return written, err
		}
		part := chunkBytes
		if time.Since(began) < timeFor(written, fastRate) {
			part = largeChunkBytes
		}
		var n int
		n, err = s.conn.Write(p[written:min(written+part, len(p))])
		written += n
	}
}

// readReceipts passes the responses of the member to the loop. It returns why
// there are no more.
func (p *Port) readReceipts(ctx context.Context, s *sendStream) error {
	from := step.Path{Addr: s.queue.to.addr, Stream: true}
	frame := p.newFrameReader(s.conn)
	frame.stream = bufio.NewReaderSize(s.conn, readAheadBytes)
	defer frame.free()
	for {
		if err := frame.read(ctx); isClosed(err) {
			return cause.ErrRejected
		} else if err != nil {
			return err
		}
		p.countFrame(s.conn, frame, nil)
		if err := rejectionIn(frame.first()); err != nil {
			return err
		}
		if s.receipts.Load() == 0 { // a stream may know it only after a Read
			from.Identity = p.identity(s.conn)
		}
		err := p.withPooledMessage(ctx, frame, from, func(in *Inbound) error { return p.takeReceipt(ctx, s, in) })
		if err != nil {
			return err
		}
	}
}

func (p *Port) takeReceipt(ctx context.Context, s *sendStream, in *Inbound) error {
	s.kept.Store(*protocol.ReceiptStatus(&in.Msg) == protocol.StreamKept)
	if in.Msg.Kind != protocol.Receipt || !p.sends.confirm(s.queue, in.Msg.Seq) {
		return cause.ErrUnanswered
	}
	s.resumed.Store(false)
	s.touch()
	s.receipts.Add(1)
	_, err := p.submit(ctx, in)
	return err
}

// isClosed reports whether a peer has closed a stream.
func isClosed(err error) bool {
	return err != nil && (errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || sockerr.Of(err) == sockerr.Reset)
}

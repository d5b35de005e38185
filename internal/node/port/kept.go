package port

import (
	"bufio"
	"context"
	"errors"
	"time"

	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/node/cause"
	"github.com/swim-go/swim/internal/node/support"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// A stream that has brought a message of a member is kept for further messages;
// sendStream is its other end. Kept streams need no slot and leave room for
// new ones, so they never keep out a probe or a join. To slow a sender, the node
// stops reading its stream.

const (
	// maxKept is the number of streams for messages in each direction, unless
	// Config.SharesStreams is set.
	maxKept = 1024
	// keptPerReserve allows a quarter more incoming streams while none is idle.
	keptPerReserve = 4
	// filesPerKept limits each direction to a quarter of the files of the process.
	filesPerKept = 4
	// maxWaitingBytes is the memory of all messages that wait for the Delegate.
	maxWaitingBytes = 64 << 20
	// readAheadBytes lets one system call read a short frame with its length.
	readAheadBytes = 512
)

// keep moves s to the kept streams, in place of an idle one if there is no room.
// If none is idle, it uses the reserve until one is; so senders take turns. It
// returns false if that is full too.
func (s *peerStream) keep() bool {
	if s.kept {
		return true
	}
	t := s.all
	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.roomToKeep() {
		return false
	}
	t.remove(s)
	t.wake()
	if t.kept == nil {
		t.kept = make(map[*peerStream]struct{})
	}
	t.kept[s] = struct{}{}
	s.kept, s.brief = true, filesAreScarce(s.conn)
	return true
}

func (t *peerStreams) roomToKeep() bool {
	if len(t.kept) < t.mostKept {
		return true
	}
	for o := range t.kept {
		if o.idle {
			delete(t.kept, o)
			_ = o.Close()
			return true
		}
	}
	return len(t.kept) < t.mostKept+t.mostKept/keptPerReserve
}

// setIdle notes whether a kept stream waits for its next message. It returns
// false if the stream has to make room.
func (s *peerStream) setIdle(idle bool) bool {
	t := s.all
	t.mu.Lock()
	defer t.mu.Unlock()
	if idle && len(t.kept) > t.mostKept {
		delete(t.kept, s)
	}
	s.idle, s.began, s.moved = idle, time.Now(), 0
	_, ok := t.kept[s]
	return ok
}

// takeMessage passes a message to the handler, and returns its receipt or nil.
// It waits while the Delegate is behind.
func (p *Port) takeMessage(ctx context.Context, s *peerStream, in *Inbound) (*wire.Message, error) {
	in.CanWait = true
	var waiting context.Context
	for {
		receipt, err := p.submit(ctx, in)
		if receipt != nil && isTaken(receipt) && s.keep() && !s.brief {
			*protocol.ReceiptStatus(receipt) = protocol.StreamKept
		}
		if !errors.Is(err, cause.ErrSlowDelegate) {
			return receipt, err
		}
		if !s.keep() {
			return nil, cause.ErrCrowded
		}
		if waiting == nil { // after a longer silence, the sender would blame the network
			var cancel context.CancelFunc
			waiting, cancel = context.WithTimeout(ctx, p.cfg.StreamTimeout/2)
			defer cancel()
		}
		p.YieldCoding(func() { in.CanWait = p.awaitRoom(waiting, in) })
	}
}

// awaitRoom waits for the Delegate. It returns false if the message may not wait
// any longer.
func (p *Port) awaitRoom(ctx context.Context, in *Inbound) bool {
	bytes := int64(in.memory())
	all := p.waitingBytes.Add(bytes)
	defer p.waitingBytes.Add(-bytes)
	return all <= maxWaitingBytes && p.handler.AwaitRoom(ctx, in.Msg.Sender.Name)
}

func isTaken(m *wire.Message) bool {
	return m.Kind == protocol.Receipt && *protocol.ReceiptStatus(m) != protocol.NotTaken
}

// serveMessages serves a kept stream until its sender closes it, or it has to
// end. limit closes it.
func (p *Port) serveMessages(ctx context.Context, s *peerStream, from step.Path, limit *time.Timer) error {
	_ = s.SetWriteDeadline(time.Time{})
	s.silence = p.cfg.StreamTimeout
	frame := p.newFrameReader(s)
	frame.stream = bufio.NewReaderSize(s, readAheadBytes)
	kept, life := time.Now(), s.life()
	for time.Since(kept) < life {
		limit.Reset(p.cfg.StreamTimeout)
		if !p.slowDown(ctx, from.Addr) {
			break
		}
		if !s.setIdle(true) {
			return cause.ErrCrowded // so that its sender lets others go first
		}
		err := frame.readHead()
		if !s.setIdle(false) || time.Since(kept) >= life || err != nil && !errors.Is(err, cause.ErrFrameSize) {
			break // between two messages, so nothing is lost
		}
		limit.Reset(memberTimeouts * p.cfg.StreamTimeout)
		if err == nil {
			err = frame.readBody(ctx)
		}
		p.countFrame(s, frame, err)
		if err != nil {
			return err
		}
		if err := p.serveMessage(ctx, s, from, frame); err != nil {
			return err
		}
	}
	return nil
}

var errNoReceipt = errors.New("swim: a kept stream has brought no message of a member")

// serveMessage answers the message in a frame of a kept stream.
func (p *Port) serveMessage(ctx context.Context, s *peerStream, from step.Path, frame *frameReader) error {
	var receipt *wire.Message
	err := p.withPooledMessage(ctx, frame, from, func(in *Inbound) (err error) {
		if in.Msg.Kind == protocol.User {
			receipt, err = p.answer(ctx, s, in)
		}
		return err
	})
	if err != nil {
		return err
	}
	if receipt == nil {
		return errNoReceipt
	}
	response, err := p.buildFrame(ctx, receipt)
	if err != nil {
		return err
	}
	return p.sendFrame(s.conn, response)
}

// slowDown waits until a host may send the next message over a stream. It
// returns false if ctx ends first.
func (p *Port) slowDown(ctx context.Context, from string) bool {
	for !p.rates.messages.AllowHost(p.Elapsed(), from) {
		if !support.Sleep(messagePause, ctx.Done()) {
			return false
		}
	}
	return true
}

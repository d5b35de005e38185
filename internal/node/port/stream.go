package port

import (
	"context"
	"errors"
	"io"
	"strings"

	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/node/cause"
	"github.com/swim-go/swim/internal/node/support"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// acceptStreams serves the streams of peers. A host that opens too many is
// rejected before they cost memory or a goroutine.
func (p *Port) acceptStreams() {
	var pause backoff
	for {
		conn, err := p.acceptStream()
		if err != nil {
			if !p.readFailed("accepting a stream", err, &pause) {
				return
			}
			continue
		}
		pause.reset()
		if from := conn.RemoteAddr().String(); !p.rates.allowStream(p.Elapsed(), from, p.sources.HasHost(from)) {
			p.reject(conn, cause.ErrRate)
			_ = conn.Close()
			continue
		}
		s := p.peers.admit(conn)
		if s == nil {
			p.Counters.TooManyStreams.Add(1)
			p.reject(conn, cause.ErrCrowded)
			_ = conn.Close()
			continue
		}
		p.RunOnce(func() {
			defer s.Close()
			defer s.release()
			p.serve(s)
		}, nil)
	}
}

// serve answers the request of a peer's stream. After a message of a member, it
// reads the next request.
func (p *Port) serve(s *peerStream) {
	ctx, cancel := context.WithTimeout(p.Context, p.cfg.StreamTimeout)
	defer cancel()
	stop := context.AfterFunc(ctx, func() { _ = s.Close() })
	p.serveRequests(ctx, s)
	if stop() && s.watcher != "" {
		s.release()
		p.hold(s.watcher, s.conn)
	}
}

func (p *Port) serveRequests(ctx context.Context, s *peerStream) {
	frame, err := p.readFrame(s)
	for err == nil {
		var more bool
		if more, err = p.respond(ctx, s, frame); !more {
			break
		}
		frame, err = p.receiveFrame(s)
		if errors.Is(err, io.EOF) { // between two messages
			return
		}
		p.countFrame(s, frame, err)
	}
	p.reject(s.conn, err)
	if err != nil && p.Log.Debugs() {
		p.Log.Debug("a stream of a peer ended early", "from", s.RemoteAddr().String(), "error", err)
	}
}

// respond answers the request in a frame. It returns true if another request
// may follow.
func (p *Port) respond(ctx context.Context, s *peerStream, frame *unopenedFrame) (more bool, err error) {
	if !s.takeSlot(p.Closing) {
		frame.free()
		p.Counters.TooManyStreams.Add(1)
		return false, cause.ErrCrowded
	}
	var response *wire.Message
	var sender string
	from := step.Path{Addr: s.RemoteAddr().String(), Stream: true, Identity: p.identity(s.conn)}
	err = p.withMessage(ctx, frame, from, func(in *Inbound) (err error) {
		sender = strings.Clone(in.Msg.Sender.Name)
		if response, err = p.submit(ctx, in); err != nil || response != nil {
			return err
		}
		return p.handler.Unanswered(&in.Msg)
	})
	if err != nil || response == nil {
		return false, err
	}
	if response.Kind == protocol.UserStateReply {
		if err := p.handler.FillState(ctx, response); err != nil {
			return false, err
		}
	}
	watched := response.Kind == protocol.Watched && *protocol.WatchPurpose(response) != protocol.GreetingOnly
	if watched {
		response.Payload = []byte(p.socketEnds(s.conn, false))
	}
	message, err := p.encodeFrame(ctx, response)
	if err != nil {
		return false, err
	}
	s.setStage(responding)
	if watched {
		s.watcher = sender
	}
	if err := p.writeFrame(s, message); err != nil || response.Kind != protocol.Receipt {
		return false, err
	}
	s.setStage(waiting)
	if !p.slowDown(ctx, s.RemoteAddr().String()) {
		return false, nil
	}
	s.setStage(arriving)
	return true, nil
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

// withMessage decodes the message in a frame and calls use with it. A frame can
// decode to hundreds of times its size, so only a few messages exist at the
// same time, however many streams are open.
func (p *Port) withMessage(ctx context.Context, frame *unopenedFrame, from step.Path, use func(*Inbound) error) error {
	defer frame.free()
	if err := p.beginCoding(ctx); err != nil {
		return err
	}
	defer p.endCoding()
	in := &Inbound{From: from, Reply: make(chan *wire.Message, 1)}
	if err := p.decode(in, frame.packet(), from.Addr, p.cfg.StreamBytes); err != nil {
		return err
	}
	frame.free()
	return use(in)
}

// submit passes a message from a stream to the handler, unless it requests the
// member list too often. It returns the response, or nil if there is none.
func (p *Port) submit(ctx context.Context, in *Inbound) (*wire.Message, error) {
	if k := in.Msg.Kind; (k == protocol.Sync || k == protocol.Visit) &&
		!p.rates.allowSync(p.Elapsed(), in.From.Addr, p.sources.HasHost(in.From.Addr)) {
		return nil, cause.ErrRate
	}
	p.logMisnamed(in)
	return p.handler.Submit(ctx, in)
}

// Reply gives a response to the goroutine that serves the stream of the request
// in. A response to an earlier request comes too late: its stream is closed.
func (p *Port) Reply(response *step.Packet, in *Inbound) {
	if in == nil || in.Reply == nil || in.From.Addr != response.To {
		p.Counters.StreamsGone.Add(1)
		return
	}
	select {
	case in.Reply <- clone(response.Msg):
	default:
		p.Counters.StreamsGone.Add(1)
	}
}

// closeWith closes a stream when ctx ends, even if it is being read or written,
// or when end is called.
func closeWith(ctx context.Context, conn *conn) (end func()) {
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	return func() {
		stop()
		_ = conn.Close()
	}
}

package port

import (
	"context"
	"strings"
	"time"

	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/node/cause"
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
		from := conn.RemoteAddr().String()
		member := p.sources.HasHost(from)
		if !p.rates.allowStream(p.Elapsed(), from, member) {
			p.reject(conn, cause.ErrRate)
			_ = conn.Close()
			continue
		}
		s := p.peers.admit(conn, member)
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

// serve answers the request of a peer's stream, and keeps the stream if that is
// a message or a watch.
func (p *Port) serve(s *peerStream) {
	ctx, cancel := context.WithCancel(p.Context)
	defer cancel()
	limit := time.AfterFunc(p.cfg.StreamTimeout, cancel)
	defer limit.Stop()
	stop := context.AfterFunc(ctx, func() { _ = s.Close() })
	err := p.serveRequests(ctx, s, limit)
	p.reject(s.conn, err)
	if err != nil && p.Log.Debugs() {
		p.Log.Debug("a stream of a peer ended early", "from", s.RemoteAddr().String(), "error", err)
	}
	if stop() && s.watcher != "" {
		limit.Stop()
		s.release()
		p.hold(s.watcher, s.conn)
	}
}

// serveRequests answers the first request, and further ones if the stream is
// kept. limit ends ctx.
func (p *Port) serveRequests(ctx context.Context, s *peerStream, limit *time.Timer) error {
	if s.member {
		s.silence = p.cfg.StreamTimeout
		limit.Reset(memberTimeouts * p.cfg.StreamTimeout)
	}
	frame, err := p.readFrame(ctx, s)
	if err != nil {
		return err
	}
	from := step.Path{Addr: s.RemoteAddr().String(), Stream: true, Identity: p.identity(s.conn)}
	if kept, err := p.respond(ctx, s, from, frame); !kept || err != nil {
		return err
	}
	return p.serveMessages(ctx, s, from, limit)
}

// respond answers the first request of a stream, and reports whether the stream
// is kept.
func (p *Port) respond(ctx context.Context, s *peerStream, from step.Path, frame *frameReader) (kept bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, p.cfg.StreamTimeout)
	defer cancel()
	if !s.takeSlot(p.Closing) {
		frame.free()
		p.Counters.TooManyStreams.Add(1)
		return false, cause.ErrCrowded
	}
	var response *wire.Message
	var sender string
	err = p.withMessage(ctx, frame, from, func(in *Inbound) (err error) {
		sender = strings.Clone(in.Msg.Sender.Name)
		response, err = p.answer(ctx, s, in)
		return err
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
	message, err := p.encodeFrame(ctx, nil, response)
	if err != nil {
		return false, err
	}
	s.setStage(responding)
	if watched {
		s.watcher = sender
	}
	return s.kept, p.writeFrame(s, message)
}

// answer returns the response to a request, or why there is none if the peer has
// to be told.
func (p *Port) answer(ctx context.Context, s *peerStream, in *Inbound) (response *wire.Message, err error) {
	if in.Msg.Kind == protocol.User {
		response, err = p.takeMessage(ctx, s, in)
	} else {
		response, err = p.submit(ctx, in)
	}
	if response == nil && err == nil {
		err = p.handler.Unanswered(&in.Msg)
	}
	return response, err
}

// withMessage decodes the message in a frame and calls use with it. A frame can
// decode to hundreds of times its size, so only a few are decoded at the
// same time, however many streams are open.
func (p *Port) withMessage(ctx context.Context, frame *frameReader, from step.Path, use func(*Inbound) error) error {
	return p.decodeFrame(ctx, frame, from, nil, use)
}

// withPooledMessage is withMessage for a use that keeps no part of the message.
func (p *Port) withPooledMessage(ctx context.Context, frame *frameReader, from step.Path, use func(*Inbound) error) error {
	return p.decodeFrame(ctx, frame, from, &p.messages, func(in *Inbound) error {
		if err := use(in); err != nil {
			return err // the loop may still have it
		}
		in.Msg.Reset()
		in.CanWait = false
		if cap(in.room) > longBytes { // a short frame can have a long message
			in.room = nil
		}
		p.messages.put(in, len(in.packet))
		return nil
	})
}

func (p *Port) decodeFrame(ctx context.Context, frame *frameReader, from step.Path, pool *sizedPool[Inbound], use func(*Inbound) error) error {
	defer frame.free()
	if err := p.beginCoding(ctx); err != nil {
		return err
	}
	defer p.endCoding()
	in := pool.get(frame.size)
	if in.Reply == nil {
		in.Reply = make(chan *wire.Message, 1)
	}
	in.From, in.packet = from, frame.appendTo(in.packet[:0])
	if err := p.decode(in, in.packet, from.Addr, p.cfg.StreamBytes); err != nil {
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
	if in == nil || in.Reply == nil || in.From.Addr != response.To || in.response != nil {
		p.Counters.StreamsGone.Add(1)
		return
	}
	in.response = clone(response.Msg)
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

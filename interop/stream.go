package interop

import (
	"context"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"sync/atomic"
	"time"

	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// A stream of memberlist carries one message each way, and so does one of ours.
// Each message of the node is translated when it is complete. Watches and
// comparisons of digests go on after their first message.

var (
	errGone       = errors.New("swim: the member is not known any more")
	errJoinsAgain = errors.New("swim: a failed member responds, and is joined again")
	// errRefused ends a stream without a response, since memberlist has no
	// refusal. Its members try again later.
	errRefused = errors.New("swim: this node refuses the request")
)

// stream is a connection to a member, as the node sees it: send translates a
// message of the node, and receive returns the translation of the member's.
type stream struct {
	net.Conn
	t       *Transport
	to      string // the address that was dialled, or ""
	send    func(*wire.Message) error
	receive func() (*wire.Message, error)

	written  []byte // by the node, until it is a whole frame
	unread   []byte // by the node, of the message from the member
	received bool
	err      error // of receive

	// closed is called when the node is done with the stream.
	closed atomic.Pointer[func()]
	// open lasts until then. It and end are nil in a stream of a member.
	open context.Context
	end  context.CancelFunc

	// held is set after the greeting of a watch: bytes and deadlines then pass
	// unchanged. behind has those that arrived with the greeting.
	held   atomic.Bool
	behind []byte
	idle   atomic.Pointer[idleWatch]

	began atomic.Pointer[time.Time] // of a periodic exchange
}

func (s *stream) Close() error {
	s.endIdleWatch()
	if s.end != nil {
		s.end()
	}
	err := s.Conn.Close()
	if f := s.closed.Swap(nil); f != nil {
		(*f)()
	}
	if began := s.began.Swap(nil); began != nil {
		s.t.cfg.Callbacks.Exchange(*began)
	}
	return err
}

// SetReadDeadline only passes on a deadline that interrupts the stream. The node
// extends the others with the bytes that it reads, but it sees none before the
// message is complete, so a large state would never cross a slow link.
// Limits.StreamTimeout still applies.
func (s *stream) SetReadDeadline(at time.Time) error {
	if at.After(time.Now()) && !s.held.Load() {
		return nil
	}
	return s.Conn.SetReadDeadline(at)
}

// SetWriteDeadline only passes on that of a watch, for the same reason.
func (s *stream) SetWriteDeadline(at time.Time) error {
	if !s.held.Load() {
		return nil
	}
	return s.Conn.SetWriteDeadline(at)
}

// frameHeadBytes is the length of the length before each message of the node.
const frameHeadBytes = 4

func (s *stream) Write(p []byte) (int, error) {
	if s.held.Load() {
		return s.Conn.Write(p)
	}
	s.written = append(s.written, p...)
	if len(s.written) < frameHeadBytes {
		return len(p), nil
	}
	size := int(binary.BigEndian.Uint32(s.written))
	if len(s.written) < frameHeadBytes+size {
		return len(p), nil
	}
	var m wire.Message
	err := s.t.open(&m, s.written[frameHeadBytes:frameHeadBytes+size])
	s.written = nil
	if err == nil {
		err = s.send(&m)
	}
	if err != nil {
		return 0, err
	}
	return len(p), nil
}

func (s *stream) Read(p []byte) (int, error) {
	if s.err != nil {
		return 0, s.err
	}
	if !s.received {
		m, err := s.receive()
		if err != nil {
			s.err = err
			s.t.warnOfStream(s, err)
			s.t.noteRejected(s.to, err)
			return 0, err
		}
		s.received = true
		if s.unread, err = s.t.seal(make([]byte, frameHeadBytes), m); err != nil {
			return 0, err
		}
		binary.BigEndian.PutUint32(s.unread, uint32(len(s.unread)-frameHeadBytes))
		s.unread = append(s.unread, s.behind...)
	}
	if len(s.unread) == 0 {
		if s.held.Load() {
			return s.readHeld(p)
		}
		return 0, io.EOF
	}
	n := copy(p, s.unread)
	s.unread = s.unread[n:]
	return n, nil
}

// DialStream opens a stream for one request of the node.
func (t *Transport) DialStream(ctx context.Context, to string) (net.Conn, error) {
	if err := t.met(); err != nil {
		return nil, err
	}
	socket, err := t.dial(ctx, to)
	if err != nil {
		return nil, err
	}
	conn := t.meter(socket)
	d := &dialled{t: t, conn: conn, to: to}
	d.stream = &stream{Conn: conn, t: t, to: to, send: d.send, receive: d.receive}
	d.stream.open, d.stream.end = context.WithCancel(context.Background())
	return d.stream, nil
}

// dialled is a request of this node.
type dialled struct {
	t       *Transport
	conn    *metered
	stream  *stream
	to      string
	request wire.Message
}

func (d *dialled) send(m *wire.Message) error {
	d.request = *m
	switch {
	case m.Kind == protocol.Watch:
		return d.stream.watch(d.conn, d.to, m)
	case m.Kind == protocol.Sync:
		return d.stream.requestExchange(d.conn, d.to, m)
	case d.announcesDeparture():
		return d.announceDeparture()
	case m.Kind != protocol.Ping && m.Kind != protocol.Compare:
		return unsupported(m)
	}
	out, err := d.t.newPing(m.Seq, d.t.pinged(m, d.to))
	if err == nil {
		_, err = d.conn.Write(d.t.wrapStream(out, true))
	}
	return err
}

// announcesDeparture reports whether the request is a ping with the news that
// this node leaves. A ping has no space for it over a stream, and its ack would
// confirm what the member has not been told. A push/pull tells it.
func (d *dialled) announcesDeparture() bool {
	m := &d.request
	if m.Kind != protocol.Ping || len(m.Updates) != 1 {
		return false
	}
	return m.Updates[0].Name == m.Sender.Name && m.Updates[0].State == wire.Left
}

// announceDeparture sends that push/pull, and sets how the response is received.
func (d *dialled) announceDeparture() error {
	e := &exchange{stream: d.stream, conn: d.conn, addr: d.to}
	e.receive = func() (*wire.Message, error) {
		theirs, err := e.read()
		if err != nil {
			return nil, err
		}
		return d.ack(d.t.speaker(d.t.updates(theirs.rows), d.to, true)), nil
	}
	return e.write(d.request.Updates, true)
}

func (d *dialled) ack(sender wire.Sender) *wire.Message {
	m := &wire.Message{Kind: protocol.Ack, Seq: d.request.Seq, Sender: sender, Target: d.request.Target}
	*protocol.ViewDigest(m) = protocol.NoView
	return m
}

func (d *dialled) receive() (*wire.Message, error) {
	r, _, err := d.t.readAck(d.conn, d.request.Seq)
	if err != nil {
		return nil, err
	}
	d.t.noteHeard(d.request.Target, &r)
	if d.t.returns(d.request.Target) {
		return nil, errJoinsAgain
	}
	m := d.ack(d.t.sender(d.request.Target, d.to))
	if d.request.Kind == protocol.Compare {
		m.Kind, m.Target = protocol.Comparison, ""
		*protocol.Verdict(m) = protocol.WholeList
	}
	return m, nil
}

// AcceptStream waits for the next stream of a member.
func (t *Transport) AcceptStream() (net.Conn, error) {
	socket, err := t.sockets.AcceptStream()
	if err != nil {
		return nil, err
	}
	if err := t.met(); err != nil {
		_ = socket.Close()
		return nil, err
	}
	conn := t.meter(socket)
	a := &accepted{t: t, conn: conn}
	a.stream = &stream{Conn: conn, t: t, send: a.send, receive: a.receiveOrExplain}
	return a.stream, nil
}

// accepted is a request of a member.
type accepted struct {
	t      *Transport
	conn   *metered
	stream *stream
}

func (a *accepted) receive() (*wire.Message, error) {
	kind, in, err := a.t.readMessage(a.conn, true)
	if err != nil {
		return nil, err
	}
	from := a.conn.RemoteAddr().String()
	switch kind {
	case typePushPull:
		return a.stream.acceptExchange(a.conn, in)
	case typeUser:
		payload := in.userMessage()
		if in.err != nil {
			return nil, in.err
		}
		a.t.streamMessage(from, payload)
		return nil, io.EOF // there is no response
	case typePing:
		r := in.record()
		if in.err != nil {
			return nil, in.err
		}
		if r.node != "" && r.node != a.t.host.Name {
			return nil, errOtherName
		}
		a.t.checkSource(&r)
		a.t.noteHeard(r.sourceNode, &r)
		sender := a.t.sender(r.sourceNode, from)
		ping := &wire.Message{Kind: protocol.Ping, Seq: r.seq, Sender: sender, Target: a.t.host.Name}
		switch r.aside.op {
		case opDigest:
			if len(r.aside.data) == digestsBytes {
				return a.stream.acceptComparison(a.conn, &r)
			}
		case opWatch:
			if a.t.abilities()&keepsWatches != 0 {
				return a.stream.acceptWatch(a.conn, ping), nil
			}
		case opQuestion:
			return a.answerQuestion(&r, ping)
		}
		return ping, nil
	}
	return nil, errMalformed
}

func (a *accepted) send(m *wire.Message) error {
	if m.Kind != protocol.Ack {
		return errRefused
	}
	_, err := a.conn.Write(a.t.wrapStream(a.t.markOwn(appendAck(nil, m.Seq, m.Payload)), false))
	return err
}

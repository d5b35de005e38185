// Package port turns packets and streams into messages and back, within limits.
// It holds no state of the protocol and cannot reach any: messages and failures
// go to its [Handler]. A packet enters in readPackets, and a stream in
// acceptStreams.
//
//	packets.go, outbox.go        packets that arrive and leave
//	layers.go                    the optional methods of the Transport
//	conn.go                      the streams of the Transport
//	names.go                     the verified names of peers
//	stream.go, slots.go          streams that peers open
//	exchange.go, spare.go        streams with a request of this node
//	acceptance.go                hosts that accept the stream of a ping
//	sendstream.go, sendqueue.go  streams with the messages of Send
//	kept.go                      the other end of those
//	watchstream.go               idle streams that show the end of a process
//	encode.go, frame.go          from bytes to messages and back
//	framereader.go               the frames that are arriving
//	rate.go, unopened.go         limits of time and memory
//	refusal.go                   the peers that were not understood
package port

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/swim-go/swim/internal/node/directory"
	"github.com/swim-go/swim/internal/node/support"
	"github.com/swim-go/swim/internal/protocol/compress"
	"github.com/swim-go/swim/wire"
)

// Port is the network side of a node. Any goroutine may call its methods, except
// for these, which need the node's lock:
//   - Send, DropUrgent, Stats and Tidy use the outbox.
//   - Dial, Post and Reply read a message of a Machine, which is valid only
//     until the next input.
type Port struct {
	*support.Env
	cfg     Config
	layers  *Layers
	handler Handler
	sources *directory.Sources

	rates      rateLimits
	refusals   refusals
	compressor *compress.Compressor

	inbounds  sync.Pool          // for packets
	messages  sizedPool[Inbound] // the same for kept streams
	outbounds sync.Pool
	outbox    outbox
	// writing is the time since which the writer sends a packet, or 0.
	writing atomic.Int64

	peers    *peerStreams
	unopened *unopened
	watchers *watchers
	sends    *sendQueues
	spare    spareStreams // the streams in dialing that give way

	waitingBytes atomic.Int64 // see awaitRoom

	closingIn, closingOut *closers

	tracedName, warnedOfPackets, warnedOfStreams atomic.Bool // see names.go

	// Each of these has one slot for every use that may be under way.
	dialing  chan struct{} // streams to other members
	fetching chan struct{} // the streams in dialing that are for broadcasts
	coding   chan struct{} // messages over streams that are encoded or decoded
}

// Transport is the same interface as swim.Transport, which has the contract.
// The root package does not compile if the two differ.
type Transport interface {
	Addr() string
	ReadPacket(p []byte) (n int, from string, err error)
	WritePacket(p []byte, to string) error
	Close() error
}

// StreamTransport is the same interface as swim.StreamTransport.
type StreamTransport interface {
	Transport
	DialStream(ctx context.Context, to string) (net.Conn, error)
	AcceptStream() (net.Conn, error)
}

// Codec is the same interface as swim.Codec.
type Codec interface {
	Append(dst []byte, m *wire.Message) ([]byte, error)
	Decode(m *wire.Message, data []byte) error
	Size(m *wire.Message) int
	UpdateSize(u *wire.Update) int
}

// Handler is all that a port knows of its node. The port calls it concurrently,
// and only from goroutines that do not hold the lock.
type Handler interface {
	// AdmitPacket reports whether a decoded packet may be processed. It may
	// remove updates.
	AdmitPacket(in *Inbound, now time.Duration) bool
	// Take processes a packet, now or later, and then recycles it. It
	// returns false if the node is closing.
	Take(in *Inbound) bool
	// Submit processes a message from a stream and returns the response, or
	// nil if there is none. The caller holds a slot in Port.coding, which
	// Submit gives up while Config.Merge runs; see YieldCoding. It returns
	// cause.ErrSlowDelegate for a message that can wait, and has to.
	Submit(ctx context.Context, in *Inbound) (*wire.Message, error)
	// AwaitRoom waits until the Delegate may have room for a message of a
	// member. It returns false if there is no point in waiting longer.
	AwaitRoom(ctx context.Context, sender string) bool
	// Unanswered returns why a request got no response, or nil if the peer
	// need not be told.
	Unanswered(request *wire.Message) error
	// FillState completes a response with the state of the StateDelegate.
	FillState(ctx context.Context, response *wire.Message) error
	// Failed reports a request that was not sent, or got no response.
	Failed(f Failure)
	// Stop stops the node, because its transport was closed.
	Stop(err error)
}

// Failure is a request that was not sent, or got no response. With Accepted it
// is no failure: the host has accepted the stream of a ping, or the response to
// a fetch is arriving. All reports take the same way to the loop, so that they
// stay in order.
type Failure struct {
	Seq      uint32
	Kind     uint8
	Stream   bool
	Err      error
	Accepted bool
}

// Config is the part of node.Config that a port needs.
type Config struct {
	Codec Codec
	Rates Rates

	PacketBytes   int // the maximum size of a packet
	MessageBytes  int // and of the message in it
	StreamBytes   int // the maximum size of a frame
	Streams       int
	SharesStreams bool // the streams for messages count towards Streams
	StreamTimeout time.Duration
	ListAge       time.Duration // the wait for a stream after which a member list is old

	CompressPackets, CompressStreams bool
	ReportAccepts                    bool // see acceptance
}

// streamShare is the part of Config.Streams that broadcasts can use, and messages
// if they share it. The other slots are for joins, probes and member lists.
const streamShare = 4

// New returns a port that does nothing until Start.
func New(cfg Config, l *Layers, h Handler, sources *directory.Sources, e *support.Env) *Port {
	share := max(cfg.Streams/streamShare, 1)
	keptOut := max(min(maxKept, maxFiles()/filesPerKept), share)
	keptIn, room := keptOut, arrivingPerSlot*cfg.Streams+keptOut
	if cfg.SharesStreams {
		room = arrivingPerSlot * cfg.Streams
		keptOut, keptIn = share, room/2
	}
	return &Port{
		Env: e, cfg: cfg, layers: l, handler: h, sources: sources,

		rates:      newRateLimits(cfg.Rates),
		compressor: compress.New(),
		peers:      newPeerStreams(cfg.Streams, keptIn, room, &e.Counters.StreamsReplaced),
		unopened:   newUnopened(cfg.StreamBytes, &e.Counters.UnopenedFull),
		watchers:   newWatchers(),
		closingIn:  newClosers(),
		closingOut: newClosers(),
		sends:      newSendQueues(keptOut),
		dialing:    make(chan struct{}, cfg.Streams),
		fetching:   make(chan struct{}, share),
		coding:     make(chan struct{}, coders),
	}
}

// Start begins to read packets and to accept streams.
func (p *Port) Start() {
	p.logRejections()
	p.Run(p.readPackets)
	if p.layers.Streams != nil {
		p.Run(p.acceptStreams)
	}
}

// Tidy frees the goroutine and the memory that have not been used of late. The
// caller holds the lock.
func (p *Port) Tidy() {
	p.endWriter()
	p.rates.release(p.Elapsed())
}

// Stats has the length and capacity of the outbox, and the numbers of streams.
type Stats struct{ Outbox, OutboxCap, StreamsIn, StreamsOut int }

// Stats returns the lengths of the queues, and brings the counters of the rate
// limits up to date. The caller holds the lock.
func (p *Port) Stats() Stats {
	p.rates.count(p.Counters)
	out := len(p.dialing)
	if !p.cfg.SharesStreams {
		out += p.sends.open()
	}
	waiting := min(len(p.outbox.waiting)+len(p.outbox.urgent), outboxPackets)
	return Stats{waiting, outboxPackets, p.peers.taken(), out}
}

// readFailed counts a failed read and pauses. It returns false if there is
// nothing more to read: the node is closing, or its transport was closed, and
// the node cannot work without it.
func (p *Port) readFailed(doing string, err error, pause *backoff) bool {
	select {
	case <-p.Closing:
		return false
	default:
	}
	if errors.Is(err, net.ErrClosed) {
		p.handler.Stop(fmt.Errorf("swim: the transport was closed while the node was running: %w", err))
		return false
	}
	p.Counters.ReadErrors.Add(1)
	if pause.first() {
		p.Log.Warn(doing+" failed", "error", err)
	}
	return pause.wait(p.Closing)
}

// backoff is the pause after a failed read. It doubles with each failure in a
// row: a transport that always fails at once must not use a whole processor.
type backoff struct{ pause time.Duration }

const (
	minPause = 5 * time.Millisecond
	maxPause = time.Second
)

func (b *backoff) reset()      { b.pause = 0 }
func (b *backoff) first() bool { return b.pause == 0 }

// wait returns false if the node closes meanwhile.
func (b *backoff) wait(closing <-chan struct{}) bool {
	b.pause = min(max(2*b.pause, minPause), maxPause)
	return support.Sleep(b.pause, closing)
}

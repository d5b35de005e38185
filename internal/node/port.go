package node

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/swim-go/swim/internal/compress"
	"github.com/swim-go/swim/internal/directory"
	"github.com/swim-go/swim/wire"
)

// port turns packets and streams into messages and back, within limits. It
// holds no state of the protocol and cannot reach any: messages and failures go
// to its handler.
//
//	packets.go, outbox.go        packets that arrive, and those to send
//	conn.go                      the streams of the Transport
//	names.go                     the verified names of peers
//	stream.go, slot.go           streams that peers open
//	exchange.go, pingstream.go   streams with a request of this node
//	acceptance.go                hosts that accept the stream of a ping
//	sendstream.go, sendqueue.go  streams with the messages of Send
//	watchstream.go               idle streams that show the end of a process
//	encode.go, frame.go          from bytes to messages and back
//	rate.go, unopened.go         limits of time and memory
//	rejection.go, refusal.go     why a peer was not understood
//
// Any goroutine may call its methods, except for these, which need the turn:
//   - send, queued and tidy use the outbox.
//   - dial, post and reply read a message of a Machine, which is valid only
//     until the next input.
type port struct {
	*goroutines
	cfg      portConfig
	layers   *layers
	handler  handler
	sources  *directory.Sources
	clock    stopwatch
	counters *Counters

	rates      rateLimits
	refusals   refusals
	compressor *compress.Compressor

	inbounds  sync.Pool
	outbounds sync.Pool
	outbox    outbox
	// writing is the time since which the writer sends a packet, or 0.
	writing atomic.Int64

	slots    *streamSlots // of peers
	unopened *unopened
	watchers *watchers
	sends    *sendQueues
	pings    pingStreams // those in dialing that are pings

	closingIn, closingOut *closers

	tracedName, warnedOfPackets, warnedOfStreams atomic.Bool // see names.go

	// Each of these has one place for every use that may be under way.
	dialing  chan struct{} // streams to other members
	fetching chan struct{} // those of them that are for broadcasts
	coding   chan struct{} // messages over streams that are encoded or decoded
}

// handler is all that a port knows of its node. The port calls it concurrently,
// and only from goroutines that do not have the turn.
type handler interface {
	// admitPacket reports whether a decoded packet may be processed. It may
	// remove updates.
	admitPacket(in *inbound, now time.Duration) bool
	// takePacket processes a packet, now or later, and then recycles it. It
	// returns false if the node is closing.
	takePacket(in *inbound) bool
	// submit processes a message from a stream and returns the response, or
	// nil if there is none. The caller holds a place in port.coding, which
	// submit gives up while Config.Merge runs; see yieldCoding.
	submit(ctx context.Context, in *inbound) (*wire.Message, error)
	// unanswered returns why a request got no response, or nil if the peer
	// need not be told.
	unanswered(request *wire.Message) error
	// fillState completes a response with the state of the StateDelegate.
	fillState(ctx context.Context, response *wire.Message) error
	// accepted reports that a host has accepted the stream of a ping.
	accepted(seq uint32)
	// failed reports a request that was not sent, or got no response.
	failed(f failure)
	// stop stops the node, because its transport was closed.
	stop(cause error)
}

// failure is a request that was not sent, or got no response. One that is only
// accepted so far takes the same way to the loop, so that the two stay in
// order.
type failure struct {
	seq      uint32
	kind     uint8
	stream   bool
	err      error
	accepted bool
}

// portConfig is the part of Config that a port needs.
type portConfig struct {
	codec Codec
	rates Rates

	packetBytes   int // the maximum size of a packet
	messageBytes  int // and of the message in it
	streamBytes   int // the maximum size of a frame
	streams       int
	streamTimeout time.Duration

	compressPackets, compressStreams bool
	reportAccepts                    bool // see acceptance
}

// newPort returns a port that does nothing until start.
func newPort(cfg portConfig, l *layers, h handler, sources *directory.Sources, g *goroutines, clock stopwatch, c *Counters) *port {
	share := max(cfg.streams/streamShare, 1)
	return &port{
		goroutines: g, cfg: cfg, layers: l, handler: h, sources: sources, clock: clock, counters: c,

		rates:      newRateLimits(cfg.rates),
		compressor: compress.New(),
		slots:      newStreamSlots(cfg.streams, &c.StreamsReplaced),
		unopened:   newUnopened(cfg.streamBytes, &c.UnopenedFull),
		watchers:   newWatchers(),
		closingIn:  newClosers(),
		closingOut: newClosers(),
		sends:      newSendQueues(share),
		dialing:    make(chan struct{}, cfg.streams),
		fetching:   make(chan struct{}, share),
		coding:     make(chan struct{}, coders),
	}
}

// start begins to read packets and to accept streams.
func (p *port) start() {
	p.logRejections()
	p.run(p.readPackets)
	if p.layers.streams != nil {
		p.run(p.acceptStreams)
	}
}

// tidy frees the goroutine and the memory that have not been used of late. The
// caller has the turn.
func (p *port) tidy() {
	p.endWriter()
	p.rates.release(p.clock.elapsed())
}

// addStats stores the numbers of open streams in s, and the drops of the rate
// limits in its counters.
func (p *port) addStats(s *Stats) {
	s.StreamsIn, s.StreamsOut = p.slots.taken(), len(p.dialing)
	p.rates.count(s.Counters)
}

// readFailed counts a failed read and pauses. It returns false if there is
// nothing more to read: the node is closing, or its transport was closed, and
// the node cannot work without it.
func (p *port) readFailed(doing string, err error, pause *backoff) bool {
	select {
	case <-p.closing:
		return false
	default:
	}
	if errors.Is(err, net.ErrClosed) {
		p.handler.stop(fmt.Errorf("swim: the transport was closed while the node was running: %w", err))
		return false
	}
	p.counters.ReadErrors.Add(1)
	if pause.first() {
		p.log.warn(doing+" failed", "error", err)
	}
	return pause.wait(p.closing)
}

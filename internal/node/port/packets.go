package port

import (
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/net/sockerr"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// Inbound is a message on its way to the loop, with the buffers that it may
// refer to.
type Inbound struct {
	packet []byte // as it arrived
	plain  []byte // the opened packet, if it was sealed
	room   []byte // the decompressed message, if it was compressed
	Msg    wire.Message
	From   step.Path
	bytes  int // size of the encoded message
	// Unknown reports that no member sends packets from that source.
	Unknown bool
	// Unproved reports that the source has no account of its own.
	Unproved bool
	// CanWait reports that the message will be submitted again if the Delegate
	// has no room for it. Then the loop only sets Waits.
	CanWait, Waits bool
	// Reply receives the response to a stream, or nil, when the loop is done with
	// the message. It is nil for packets.
	Reply    chan *wire.Message
	response *wire.Message
}

// memory returns the size of the buffers.
func (in *Inbound) memory() int { return cap(in.packet) + cap(in.plain) + cap(in.room) }

func (p *Port) newInbound() *Inbound {
	if in, ok := p.inbounds.Get().(*Inbound); ok {
		return in
	}
	// One byte more, so that packets that are too large are noticed.
	return &Inbound{packet: make([]byte, p.cfg.PacketBytes+1)}
}

// Recycle takes back a message that the loop has processed. A message of a
// stream goes back to the goroutine that has submitted it.
func (p *Port) Recycle(in *Inbound) {
	if in.From.Stream {
		response := in.response
		in.response = nil
		in.Reply <- response
		return
	}
	in.Msg.Reset()
	p.inbounds.Put(in)
}

// readPackets opens and decodes packets, and passes them to the handler.
func (p *Port) readPackets() {
	var pause backoff
	in := p.newInbound()
	for {
		size, from, identity, err := p.layers.readPacket(in.packet)
		if err != nil && sockerr.Of(err) == sockerr.Oversized {
			// Any host can cause it, so it must not pause the reading.
			size, err = len(in.packet), nil
		}
		if err != nil {
			if !p.readFailed("reading a packet", err, &pause) {
				return
			}
			continue
		}
		pause.reset()
		p.Counters.PacketsIn.Add(1)
		p.Counters.PacketBytesIn.Add(uint64(size))
		if size > p.cfg.PacketBytes {
			p.Counters.Oversized.Add(1)
			continue
		}
		if identity == "" && p.layers.traces {
			identity = p.tracePacket(in.packet[:size], from)
		}
		in.From = step.Path{Addr: from, Identity: identity}
		if !p.accept(in, in.packet[:size]) {
			continue
		}
		if !p.layers.AnyPort { // otherwise the source is not forged
			in.From.Bytes = in.bytes
		}
		if !p.handler.Take(in) {
			return
		}
		in = p.newInbound()
	}
}

// accept decodes a packet, unless its source exceeds its rate. An unknown source
// is checked first, so that its flood costs next to nothing. A member is checked
// after decoding: its rate depends on the kind of the message, and packets with
// a forged address must not use it up.
func (p *Port) accept(in *Inbound, packet []byte) bool {
	now, from, payer := p.Elapsed(), in.From.Addr, p.sources.Account(in.From.Addr)
	in.Unknown = !payer.Member
	if in.Unknown && !p.rates.unknown.AllowHost(now, payer.Source) {
		return false
	}
	if p.decode(in, packet, from, p.cfg.MessageBytes) != nil {
		return false
	}
	if payer.Member && !p.rates.allowMember(now, payer, in.Msg.Kind) {
		p.warnOfRate(now, in)
		return false
	}
	if p.layers.Guest != nil && in.Msg.Kind == protocol.Ack && len(in.Msg.Payload) == 0 {
		in.Msg.Payload = p.layers.Guest.LongPayload(in.Msg.Seq)
	}
	in.Unproved = !payer.Own
	if !p.handler.AdmitPacket(in, now) {
		return false
	}
	if in.From.Identity != "" {
		p.logMisnamed(in)
	}
	return true
}

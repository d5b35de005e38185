package port

import (
	"slices"
	"sync/atomic"
	"time"

	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/node/cause"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// outbox sends packets. The goroutine that holds the lock sends most of them
// itself: to wake another goroutine costs more than to send a packet. But it
// must not wait for the network or for a layer of the user, or the Machine
// would be late. So a writer sends the packets that may take time: all packets
// if the Transport or the Sealer may wait, the packets after a slow packet, and
// the end of a burst. The writer ends when it has had nothing to do for a
// while.
//
// Only the goroutine that holds the lock uses the outbox.
type outbox struct {
	slowUntil time.Duration  // a packet took long, so the writer sends all until then
	packet    []byte         // the memory of the last sealed packet
	waiting   chan *outbound // for the writer; nil while there is none
	urgent    chan *outbound // the packets that it sends first; see isUrgent
	used      time.Duration  // when the writer last got a packet
}

const (
	// outboxPackets is the number of packets that can wait for the network.
	outboxPackets = 1024
	// outboxForUnknown is the part of it that responses to unknown sources
	// can use: a flood of requests must not crowd out our own probes.
	outboxForUnknown = outboxPackets / 2
	// outboxForBroadcasts is the same for broadcasts, which may come faster
	// than a network takes them.
	outboxForBroadcasts = outboxPackets / 2
	// urgentPackets is the number of probes that can wait in a queue of their own.
	// They use it once as many other packets wait.
	urgentPackets = 64
	// slowPacket is the time to send a packet that shows that the network is
	// slow. Then the writer sends all packets for the time slowTime.
	slowPacket = 5 * time.Millisecond
	slowTime   = 10 * time.Second
	// writerIdle is the time without a packet after which the writer ends.
	writerIdle = 5 * time.Second
)

// outbound is an encoded message on its way to the network.
type outbound struct {
	to   string
	data []byte
	seq  uint32
	kind uint8
}

// Send encodes a packet and sends it, or passes it to the writer. Only with
// direct may it send the packet itself. unknown reports that the packet responds
// to an unknown source. The caller holds the lock.
//
// The error is cause.ErrDropped, or the error of the Sealer or the Transport.
// The writer reports its errors to the handler.
func (p *Port) Send(packet *step.Packet, direct, unknown bool) error {
	most := p.cfg.MessageBytes
	out, _ := p.outbounds.Get().(*outbound)
	if out == nil {
		out = &outbound{data: make([]byte, 0, most)}
	}
	out.to, out.seq, out.kind = packet.To, packet.Msg.Seq, packet.Msg.Kind
	data, err := p.encode(out.data, packet.Msg, p.compressesPacket(packet.Msg), most)
	if err != nil || len(data) > most {
		return p.drop(out, &p.Counters.EncodeErrors)
	}
	out.data = data
	o, now := &p.outbox, p.Elapsed()
	switch {
	case direct && p.layers.prompt && len(o.waiting) == 0 && p.writing.Load() == 0 && now >= o.slowUntil:
		return p.sendNow(out, now)
	case unknown && len(o.waiting) >= outboxForUnknown:
		return p.drop(out, &p.Counters.ResponsesFull)
	case protocol.IsBroadcast(out.kind) && len(o.waiting) >= outboxForBroadcasts:
		return p.drop(out, &p.Counters.OutboxFull)
	case len(o.waiting) >= urgentPackets && len(o.urgent) < urgentPackets && !unknown && isUrgent(packet.Msg):
		o.urgent <- out
		return nil
	}
	return p.sendLater(out, now)
}

// isUrgent reports whether a packet is part of a probe, and may overtake others.
// A departure may not: the payloads that it overtook would be refused.
func isUrgent(m *wire.Message) bool {
	switch m.Kind {
	case protocol.Ping, protocol.PingReq, protocol.Ack, protocol.Nack:
		return !slices.ContainsFunc(m.Updates, func(u wire.Update) bool { return u.State == wire.Left && u.Name == m.Sender.Name })
	}
	return false
}

func (p *Port) sendNow(out *outbound, began time.Duration) error {
	packet, err := p.write(p.outbox.packet[:0], out)
	p.outbox.packet = packet
	if now := p.Elapsed(); now-began > slowPacket {
		p.outbox.slowUntil = now + slowTime
	}
	p.outbounds.Put(out)
	return err
}

func (p *Port) sendLater(out *outbound, now time.Duration) error {
	o := &p.outbox
	if o.waiting == nil {
		waiting := make(chan *outbound, outboxPackets)
		urgent := make(chan *outbound, urgentPackets)
		o.waiting, o.urgent = waiting, urgent
		p.Run(func() { p.writePackets(urgent, waiting) })
	}
	o.used = now
	select {
	case o.waiting <- out:
		return nil
	default:
		return p.drop(out, &p.Counters.OutboxFull)
	}
}

// drop counts a packet that is not sent, and returns ErrDropped.
func (p *Port) drop(out *outbound, reason *atomic.Uint64) error {
	reason.Add(1)
	p.outbounds.Put(out)
	return cause.ErrDropped
}

// Blocked reports whether the writer has been sending one packet for longer
// than limit.
func (p *Port) Blocked(limit time.Duration) bool {
	since := p.writing.Load()
	return since != 0 && p.Elapsed()-time.Duration(since) > limit
}

// DropUrgent drops the probes that wait for a blocked writer, and appends the
// numbers of their requests to unsent. The caller holds the lock.
func (p *Port) DropUrgent(unsent []uint32) []uint32 {
	for {
		select {
		case out := <-p.outbox.urgent:
			if protocol.AwaitsResponse(out.kind, out.seq) {
				unsent = append(unsent, out.seq)
			}
			_ = p.drop(out, &p.Counters.OutboxFull)
		default:
			return unsent
		}
	}
}

// endWriter ends a writer that has nothing to do.
func (p *Port) endWriter() {
	if o := &p.outbox; o.waiting != nil && len(o.waiting) == 0 && p.Elapsed()-o.used > writerIdle {
		close(o.waiting)
		o.waiting, o.urgent = nil, nil
	}
}

// writePackets is the writer: it seals packets and sends them, so that the loop
// does not have to wait for that.
func (p *Port) writePackets(urgent, waiting <-chan *outbound) {
	var packet []byte
	for out := p.nextPacket(urgent, waiting); out != nil; out = p.nextPacket(urgent, waiting) {
		p.writing.Store(int64(p.Elapsed()) | 1)
		var err error
		packet, err = p.write(packet[:0], out)
		p.writing.Store(0)
		if err != nil && protocol.AwaitsResponse(out.kind, out.seq) {
			p.handler.Failed(Failure{Seq: out.seq, Kind: out.kind, Err: err})
		}
		p.outbounds.Put(out)
	}
}

// nextPacket waits for a packet, and returns nil if the writer has to end.
func (p *Port) nextPacket(urgent, waiting <-chan *outbound) (out *outbound) {
	select {
	case out = <-urgent:
		return out
	default:
	}
	select {
	case out = <-urgent:
	case out = <-waiting:
	case <-p.Closing:
	}
	return out
}

// write seals a packet in buf, sends it, and returns the buffer.
func (p *Port) write(buf []byte, out *outbound) ([]byte, error) {
	packet, err := p.layers.Envelope.Seal(buf, out.data)
	if err != nil {
		p.Counters.EncodeErrors.Add(1)
	} else if err = p.layers.Transport.WritePacket(packet, out.to); err == nil {
		p.Counters.PacketsOut.Add(1)
		p.Counters.PacketBytesOut.Add(uint64(len(packet)))
		return packet, nil
	} else {
		p.Counters.WriteErrors.Add(1)
	}
	if p.Log.Debugs() {
		p.Log.Debug("sending a packet failed", "to", out.to, "error", err)
	}
	return packet, err
}

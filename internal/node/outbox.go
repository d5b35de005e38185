package node

import (
	"errors"
	"sync/atomic"
	"time"

	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/protocol"
)

// outbox sends packets. The goroutine that has the turn sends most of them itself: to
// wake another one costs more than to send a packet. But it must not wait for the
// network or for a layer of the user, or the Machine would be late. So a writer sends
// those that may take time: all packets if the Transport or the Sealer may wait, those
// that follow a slow one, and the end of a burst. The writer ends when it has had nothing
// to do for a while.
//
// Only the goroutine that has the turn uses the outbox.
type outbox struct {
	slowUntil time.Duration  // a packet took long, so the writer sends all until then
	packet    []byte         // the memory of the last sealed packet
	waiting   chan *outbound // for the writer; nil while there is none
	used      time.Duration  // when the writer last got a packet
}

const (
	// outboxPackets is the number of packets that can wait for the network.
	outboxPackets = 1024
	// outboxForUnknown is the part of it that responses to unknown sources
	// can use: a flood of requests must not crowd out our own probes.
	outboxForUnknown = outboxPackets / 2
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



// errDropped reports a packet that could not be encoded, or found the outbox
// full.
var errDropped = errors.New("swim: the packet was dropped")

// send encodes a packet and sends it, or passes it to the writer. Only with
// direct may it send the packet itself. unknown reports that the packet responds
// to an unknown source. The caller has the turn.
//
// The error is errDropped, or that of the Sealer or the Transport. The writer
// reports its errors to the handler.
func (p *port) send(packet *core.Packet, direct, unknown bool) error {
	most := p.cfg.messageBytes
	out, _ := p.outbounds.Get().(*outbound)
	if out == nil {
		out = &outbound{data: make([]byte, 0, most)}
	}
	out.to, out.seq, out.kind = packet.To, packet.Msg.Seq, packet.Msg.Kind
	data, err := p.encode(out.data, packet.Msg, p.cfg.compressPackets, most)
	if err != nil || len(data) > most {
		return p.drop(out, &p.counters.EncodeErrors)
	}
	out.data = data
	o, now := &p.outbox, p.clock.elapsed()
	switch {
	case direct && p.layers.prompt && len(o.waiting) == 0 && p.writing.Load() == 0 && now >= o.slowUntil:
		return p.sendNow(out, now)
	case unknown && len(o.waiting) >= outboxForUnknown:
		return p.drop(out, &p.counters.ResponsesFull)
	}
	return p.sendLater(out, now)
}

func (p *port) sendNow(out *outbound, began time.Duration) error {
	packet, err := p.write(p.outbox.packet[:0], out)
	p.outbox.packet = packet
	if now := p.clock.elapsed(); now-began > slowPacket {
		p.outbox.slowUntil = now + slowTime
	}
	p.outbounds.Put(out)
	return err
}

func (p *port) sendLater(out *outbound, now time.Duration) error {
	o := &p.outbox
	if o.waiting == nil {
		waiting := make(chan *outbound, outboxPackets)
		o.waiting = waiting
		p.run(func() { p.writePackets(waiting) })
	}
	o.used = now
	select {
	case o.waiting <- out:
		return nil
	default:
		return p.drop(out, &p.counters.OutboxFull)
	}
}

// drop counts a packet that is not sent, and returns errDropped.
func (p *port) drop(out *outbound, reason *atomic.Uint64) error {
	reason.Add(1)
	p.outbounds.Put(out)
	return errDropped
}

// queued returns the packets that wait for the writer. The caller has the turn.
func (p *port) queued() Queue { return Queue{len(p.outbox.waiting), outboxPackets} }

// blocked reports whether the writer has been sending one packet for longer
// than limit.
func (p *port) blocked(limit time.Duration) bool {
	since := p.writing.Load()
	return since != 0 && p.clock.elapsed()-time.Duration(since) > limit
}

// endWriter ends a writer that has nothing to do.
func (p *port) endWriter() {
	if o := &p.outbox; o.waiting != nil && len(o.waiting) == 0 && p.clock.elapsed()-o.used > writerIdle {
		close(o.waiting)
		o.waiting = nil
	}
}

// writePackets is the writer: it seals packets and sends them, so that the loop does not
// have to wait for that.
func (p *port) writePackets(waiting <-chan *outbound) {
	var packet []byte
	for {
		select {
		case <-p.closing:
			return
		case out, ok := <-waiting:
			if !ok {
				return
			}
			p.writing.Store(int64(p.clock.elapsed()) | 1)
			var err error
			packet, err = p.write(packet[:0], out)
			p.writing.Store(0)
			if err != nil && protocol.AwaitsResponse(out.kind, out.seq) {
				p.handler.failed(failure{seq: out.seq, kind: out.kind, err: err})
			}
			p.outbounds.Put(out)
		}
	}
}

// write seals a packet in buf, sends it, and returns the buffer.
func (p *port) write(buf []byte, out *outbound) ([]byte, error) {
	packet, err := p.layers.envelope.Seal(buf, out.data)
	if err != nil {
		p.counters.EncodeErrors.Add(1)
	} else if err = p.layers.transport.WritePacket(packet, out.to); err == nil {
		p.counters.PacketsOut.Add(1)
		p.counters.PacketBytesOut.Add(uint64(len(packet)))
		return packet, nil
	} else {
		p.counters.WriteErrors.Add(1)
	}
	if p.log.debugs() {
		p.log.debug("sending a packet failed", "to", out.to, "error", err)
	}
	return packet, err
}

package node

import (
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
	prompt    bool           // the Transport and the Sealer do not wait, or not for long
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
	// burst is the number of packets after an input that are sent at once.
	burst = 4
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
	// request reports that the message expects a response; seq is its
	// number.
	request bool
	seq     uint32
	kind    uint8
}

// isRequest reports whether the Machine needs to know that a message of that
// kind was not sent.
func isRequest(k uint8) bool {
	switch k {
	case protocol.Ping, protocol.PingReq, protocol.Sync, protocol.Compare, protocol.Fetch, protocol.User:
		return true
	}
	return false
}

// send encodes a packet and sends it, or passes it to the writer. The packet is the one
// with index i after an input. unknown reports that it responds to an unknown source.
func (n *Node) send(p *core.Packet, i int, unknown bool) {
	most := n.cfg.Machine.PacketBytes
	out, _ := n.outbounds.Get().(*outbound)
	if out == nil {
		out = &outbound{data: make([]byte, 0, most)}
	}
	out.to, out.seq, out.kind = p.To, p.Msg.Seq, p.Msg.Kind
	out.request = out.seq != 0 && isRequest(out.kind)
	data, err := n.encode(out.data, p.Msg, n.cfg.CompressPackets, most)
	if err != nil || len(data) > most {
		n.counters.EncodeErrors.Add(1)
		n.dropped(out)
		return
	}
	out.data = data
	o, now := &n.outbox, n.clock.elapsed()
	switch {
	case i < burst && o.prompt && len(o.waiting) == 0 && n.writing.Load() == 0 && now >= o.slowUntil:
		n.sendNow(out, now)
	case unknown && len(o.waiting) >= outboxForUnknown:
		n.counters.ResponsesFull.Add(1)
		n.dropped(out)
	default:
		n.sendLater(out)
	}
}

func (n *Node) sendNow(out *outbound, began time.Duration) {
	packet, err := n.write(n.outbox.packet[:0], out)
	n.outbox.packet = packet
	if now := n.clock.elapsed(); now-began > slowPacket {
		n.outbox.slowUntil = now + slowTime
	}
	if err != nil && out.request {
		select {
		case n.failures <- failure{seq: out.seq, kind: out.kind, err: err}:
		default:
			n.unsent = append(n.unsent, out.seq)
		}
	}
	n.outbounds.Put(out)
}

func (n *Node) sendLater(out *outbound) {
	o := &n.outbox
	if o.waiting == nil {
		waiting := make(chan *outbound, outboxPackets)
		o.waiting = waiting
		n.run(func() { n.writePackets(waiting) })
	}
	o.used = n.clock.elapsed()
	select {
	case o.waiting <- out:
	default:
		n.counters.OutboxFull.Add(1)
		n.dropped(out)
	}
}

// endWriter ends a writer that has nothing to do.
func (n *Node) endWriter() {
	if o := &n.outbox; o.waiting != nil && len(o.waiting) == 0 && n.clock.elapsed()-o.used > writerIdle {
		close(o.waiting)
		o.waiting = nil
	}
}

// dropped notes a packet that was not sent.
func (n *Node) dropped(out *outbound) {
	if out.request {
		n.unsent = append(n.unsent, out.seq)
	}
	n.outbounds.Put(out)
}

// writePackets is the writer: it seals packets and sends them, so that the loop does not
// have to wait for that.
func (n *Node) writePackets(waiting <-chan *outbound) {
	var packet []byte
	for {
		select {
		case <-n.closing:
			return
		case out, ok := <-waiting:
			if !ok {
				return
			}
			n.writing.Store(int64(n.clock.elapsed()) | 1)
			var err error
			packet, err = n.write(packet[:0], out)
			n.writing.Store(0)
			if err != nil && out.request {
				n.failed(failure{seq: out.seq, kind: out.kind, err: err})
			}
			n.outbounds.Put(out)
		}
	}
}

// write seals a packet in buf, sends it, and returns the buffer.
func (n *Node) write(buf []byte, out *outbound) ([]byte, error) {
	packet, err := n.layers.envelope.Seal(buf, out.data)
	if err != nil {
		n.counters.EncodeErrors.Add(1)
	} else if err = n.layers.transport.WritePacket(packet, out.to); err == nil {
		n.counters.PacketsOut.Add(1)
		n.counters.PacketBytesOut.Add(uint64(len(packet)))
		return packet, nil
	} else {
		n.counters.WriteErrors.Add(1)
	}
	if n.log.debugs() {
		n.log.debug("sending a packet failed", "to", out.to, "error", err)
	}
	return packet, err
}

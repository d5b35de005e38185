package interop

import (
	"context"
	"fmt"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/swim-go/swim/wire"
)

// Send sends a payload to the member at an address over a stream, so that it can
// be longer than a packet. The others know this as SendReliable, and this node's
// messages arrive in their NotifyMsg. A nil error means that it was sent, and not
// that it has arrived: members of memberlist confirm no messages.
func (t *Transport) Send(ctx context.Context, to string, payload []byte) error {
	if len(payload) > t.limits.state {
		return fmt.Errorf("swim: a payload has %d bytes; use at most %d, or %s", len(payload), t.limits.state, sizeRemedy)
	}
	conn, err := t.sockets.DialStream(ctx, to)
	if err != nil {
		return err
	}
	defer conn.Close()
	if deadline, ok := ctx.Deadline(); ok {
		if err := conn.SetDeadline(deadline); err != nil {
			return err
		}
	}
	defer context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Unix(1, 0)) })()
	_, err = conn.Write(t.wrapStream(appendUserMessage(nil, payload), true))
	if err != nil && ctx.Err() == context.Canceled {
		return ctx.Err()
	}
	return err
}

// Gossip sends payloads to the member at an address in as few packets as they
// fit into. Programs of memberlist pass on what they receive in this way. A
// payload that exceeds a packet is sent in a longer one, as memberlist does.
func (t *Transport) Gossip(to string, payloads ...[]byte) error {
	c := t.compound(to)
	for _, p := range payloads {
		t.notePruned(p)
		message := append([]byte{typeUser}, p...)
		if len(message) <= min(c.most, math.MaxUint16) { // a compound has 16 bits for a length
			c.add(message)
		} else if err := c.send(message); err != nil {
			c.err = err
		}
	}
	return c.flush()
}

// Announce sends the present metadata of this node to the member at an address,
// ahead of the gossip.
func (t *Transport) Announce(to string) error {
	self, _ := t.host.Member(t.host.Name)
	claim, err := t.appendUpdate(nil, &wire.Update{Member: self})
	if err != nil {
		return err
	}
	return t.sockets.WritePacket(t.wrap(claim), to)
}

// Room returns the number of bytes for the payloads in a packet. Each takes
// PayloadOverhead more than its length.
func (t *Transport) Room() int { return t.cfg.PacketBytes - t.overhead() - compoundHead }

// PayloadOverhead is the number of bytes that are sent in a packet before each
// payload.
const PayloadOverhead = 3

// message passes a message of another user on. Messages have no sender, so name
// is that of the member at its source, if there is one.
func (t *Transport) message(name, from string, payload []byte) {
	t.notePruned(payload)
	if f := t.cfg.Callbacks.Packet; f != nil {
		payload = slices.Clone(payload)
		t.joins.pass(func() { f(payload) })
	} else if t.host.Message != nil {
		payload = slices.Clone(payload)
		t.joins.pass(func() { t.host.Message(name, from, payload) })
	}
}

// streamMessage passes on a message that has arrived over a stream.
func (t *Transport) streamMessage(from string, payload []byte) {
	if t.cfg.Callbacks.Message == nil {
		t.message(t.sources.alone(from), from, payload)
		return
	}
	passed := make(chan struct{})
	t.joins.pass(func() { close(passed) })
	<-passed
	t.cfg.Callbacks.Message(payload)
}

// pings has the calls of Ping that wait for a response. They are numbered from
// 1, and the node's own requests from a random number.
type pings struct {
	mu      sync.Mutex
	last    uint32
	waiting map[uint32]chan<- []byte
}

// Ping sends a ping to an address and returns the time until the response and its
// payload. The member need not be known, and does not respond if it has another
// name.
func (t *Transport) Ping(ctx context.Context, name, to string) (time.Duration, []byte, error) {
	p, response := &t.pings, make(chan []byte, 1)
	p.mu.Lock()
	if p.waiting == nil {
		p.waiting = make(map[uint32]chan<- []byte)
	}
	p.last++
	seq := p.last
	p.waiting[seq] = response
	p.mu.Unlock()
	defer func() {
		p.mu.Lock()
		delete(p.waiting, seq)
		p.mu.Unlock()
	}()
	ping, err := t.newPing(seq, name)
	if err != nil {
		return 0, nil, err
	}
	began := time.Now()
	if err := t.sockets.WritePacket(t.wrap(ping), to); err != nil {
		return 0, nil, err
	}
	select {
	case payload := <-response:
		return time.Since(began), payload, nil
	case <-ctx.Done():
		return 0, nil, fmt.Errorf("swim: no response from %q at %s: %w", name, to, ctx.Err())
	}
}

// end passes a response to the call of Ping that waits for it.
func (p *pings) end(r *record) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	response, ok := p.waiting[r.seq]
	if ok {
		delete(p.waiting, r.seq)
		response <- append([]byte{}, r.payload...)
	}
	return ok
}

// NameAt returns the name of the member at an address, or "".
func (t *Transport) NameAt(addr string) string { return t.Spelling(t.sources.name(addr)) }

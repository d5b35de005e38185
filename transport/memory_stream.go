package transport

import (
	"context"
	"fmt"
	"net"
	"sync"
	"syscall"
	"time"

	"github.com/swim-go/swim/internal/net/address"
)

// DialStream opens a stream to an address. As with TCP, this does not wait
// until the stream is accepted, but takes a delay in each direction. It blocks
// while one of them is cut, or too many streams wait there to be accepted. It
// returns early if ctx ends or m is closed. Errors wrap [syscall.ECONNREFUSED]
// if no endpoint has the address.
//
// The stream has a method CloseWrite, like a [net.TCPConn], and stays open when
// m is closed.
func (m *Memory) DialStream(ctx context.Context, to string) (net.Conn, error) {
	n := m.net
	changed := sync.NewCond(&n.mu) // its own, since thousands may wait at a cut
	defer context.AfterFunc(ctx, func() {
		n.mu.Lock()
		defer n.mu.Unlock()
		changed.Signal()
	})()
	n.mu.Lock()
	defer n.mu.Unlock()
	defer n.dials.Remove(n.dials.PushBack(changed))

	var answered time.Time // the end of the handshake; zero before it begins
	for ; ; changed.Wait() {
		switch m.awake(); {
		case m.closed:
			return nil, errClosed
		case to == "":
			return nil, fmt.Errorf("%w: it is empty", address.ErrInvalid)
		case ctx.Err() != nil:
			return nil, fmt.Errorf("swim: opening a stream to %s: %w", to, ctx.Err())
		case n.faults.cut(m.addr, to) || n.faults.cut(to, m.addr):
			answered = time.Time{}
			continue
		case answered.IsZero():
			there, back := n.faults.of(m.addr, to), n.faults.of(to, m.addr)
			trip := there.delay(n.rng) + back.delay(n.rng)
			answered = time.Now().Add(trip)
			if trip > 0 {
				n.due(answered, arrival{wake: changed})
			}
		}
		if time.Now().Before(answered) {
			continue
		}
		peer := n.endpoints[to]
		if peer == nil {
			return nil, fmt.Errorf("swim: opening a stream to %s: %w", to, syscall.ECONNREFUSED)
		}
		if len(peer.backlog) < memoryBacklog {
			ours, theirs := n.newStream(m, peer)
			peer.backlog = append(peer.backlog, theirs)
			peer.dialed.Signal()
			return ours, nil
		}
	}
}

// wakeDials lets each waiting DialStream look at the network again.
func (n *MemoryNetwork) wakeDials() {
	for e := n.dials.Front(); e != nil; e = e.Next() {
		e.Value.(*sync.Cond).Signal()
	}
}

// AcceptStream waits for the next incoming stream. All errors wrap
// [net.ErrClosed].
func (m *Memory) AcceptStream() (net.Conn, error) {
	m.net.mu.Lock()
	defer m.net.mu.Unlock()
	for m.awake(); !m.closed && len(m.backlog) == 0; m.awake() {
		m.dialed.Wait()
	}
	if m.closed {
		return nil, errClosed
	}
	if len(m.backlog) == memoryBacklog { // DialStream may wait for room
		m.net.wakeDials()
	}
	c := m.backlog[0]
	m.backlog = append(m.backlog[:0], m.backlog[1:]...)
	return c, nil
}

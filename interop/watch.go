package interop

import (
	"bytes"
	"cmp"
	"errors"
	"net"
	"os"
	"time"

	"github.com/swim-go/swim/internal/layer/unwrap"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/transport"
	"github.com/swim-go/swim/wire"
)

// The watches of package watch, on this wire:
//
//   - A watch is a ping over a stream with opWatch. A swim node repeats that in
//     its ack and holds the stream.
//   - A request for a greeting alone is a plain ping, which any process acks.
//   - A process of memberlist holds no stream after its ack, but it waits for a
//     request until its TCPTimeout. See idleWatch.

// datagrams reports whether packets are known to use other sockets than streams.
func (c *Config) datagrams() bool {
	switch s := c.Sockets.(type) {
	case nil, *transport.UDP, *transport.Memory:
		return true
	case interface{ Datagrams() bool }:
		return s.Datagrams()
	}
	return false
}

// Role is called by the node. A member of which nothing is known counts as a
// Watcher, since its response to a watch tells.
func (t *Transport) Role(m wire.Member) protocol.Role {
	switch {
	case t.watchesIdly(&m):
		return protocol.Passive
	case t.kin.lacks(&m, keepsWatches):
		return protocol.Absent
	}
	return protocol.Watcher
}

// RoleChanges is called by the node.
func (t *Transport) RoleChanges() uint64 { return t.kin.changes.Load() }

func (t *Transport) watchesIdly(m *wire.Member) bool {
	return t.cfg.WatchAll && t.kin.lacks(m, takesAsides)
}

// watch sends a Watch of the node, and sets how the response is received.
func (s *stream) watch(conn *metered, to string, m *wire.Message) error {
	t := s.t
	target, ok := t.host.Member(m.Target)
	ping, err := t.newPing(m.Seq, m.Target)
	if !ok || err != nil {
		return cmp.Or(err, errGone)
	}
	greeting := &wire.Message{Kind: protocol.Watched, Seq: m.Seq, Sender: t.sender(target.Name, to), Target: target.Name}
	hold := *protocol.WatchPurpose(m) != protocol.GreetingOnly
	if hold {
		if t.watchesIdly(&target) {
			return s.watchIdly(&target, ping, greeting)
		}
		ping = appendAside(ping, aside{op: opWatch})
	}
	s.receive = func() (*wire.Message, error) { return s.receiveGreeting(conn, greeting, hold) }
	_, err = conn.Write(t.wrapStream(ping, true))
	return err
}

// receiveGreeting reads the ack to a watch.
func (s *stream) receiveGreeting(conn *metered, greeting *wire.Message, hold bool) (*wire.Message, error) {
	r, behind, err := s.t.readAck(conn, greeting.Seq)
	if err != nil {
		return nil, err
	}
	s.t.noteHeard(greeting.Target, &r)
	if r.aside.op != opWatch {
		if hold && r.can&keepsWatches != 0 && s.t.host.Forgotten != nil { // see acceptWatch
			s.t.host.Forgotten(greeting.Target)
		}
		greeting.Kind = protocol.Ack // the process lives, and is not watched
		return greeting, nil
	}
	s.behind = bytes.Clone(behind[:min(len(behind), 1)]) // a goodbye may follow at once
	conn.refund()
	s.held.Store(true)
	return greeting, nil
}

// acceptWatch returns the request for a ping with opWatch. A node that is no
// member yet gets a plain ack, and tries again.
func (s *stream) acceptWatch(conn *metered, ping *wire.Message) *wire.Message {
	if !s.t.mayAsk(ping.Sender.Name, conn.RemoteAddr().String()) {
		return ping
	}
	conn.refund()
	s.send = func(m *wire.Message) error {
		ack := appendAside(s.t.markOwn(appendAck(nil, m.Seq, nil)), aside{op: opWatch})
		s.held.Store(true)
		_ = s.SetKeepAliveConfig(net.KeepAliveConfig{}) // the watcher does that
		_, err := conn.Write(s.t.wrapStream(ack, false))
		return err
	}
	ping.Kind = protocol.Watch
	return ping
}

// SetKeepAliveConfig passes on the setting of a watch.
func (s *stream) SetKeepAliveConfig(c net.KeepAliveConfig) error {
	socket, ok := unwrap.Find[interface {
		SetKeepAliveConfig(net.KeepAliveConfig) error
	}](s.Conn)
	if !ok {
		return nil
	}
	return socket.SetKeepAliveConfig(c)
}

// Expires returns the time before which the node has to renew a watch, or zero.
func (s *stream) Expires() time.Time {
	if w := s.idle.Load(); w != nil {
		return w.expires
	}
	return time.Time{}
}

// idleWatch is a stream to a process of memberlist that has carried only the
// label. It ends with a ping, since that process would log an error if it had
// waited in vain.
type idleWatch struct {
	name            string
	opened, expires time.Time
	ping            []byte
}

const (
	// leastPatience is the shortest TCPTimeout to which a watch adapts.
	leastPatience = time.Second
	// patienceTime is the time for which it does. A proxy may have been the cause.
	patienceTime = time.Hour
	// lastPingTime is the maximum time to write the ping of an idleWatch.
	lastPingTime = 100 * time.Millisecond
)

// watchIdly greets the node in place of the member. That proves no life, but the
// node trusts a watch only after an ack in a packet.
func (s *stream) watchIdly(target *wire.Member, ping []byte, greeting *wire.Message) error {
	t, now := s.t, time.Now()
	patience := cmp.Or(t.cfg.StreamTimeout, 10*time.Second)
	if p, _ := t.kin.find(target); now.Sub(p.closedAt) < patienceTime {
		patience = min(patience, p.patience)
	}
	s.idle.Store(&idleWatch{
		name: target.Name, opened: now, expires: now.Add(patience * 3 / 4), ping: ping,
	})
	s.receive = func() (*wire.Message, error) {
		s.held.Store(true)
		return greeting, nil
	}
	if label := t.appendLabel(nil); len(label) > 0 {
		_, err := s.Conn.Write(label)
		return err
	}
	return nil
}

// readHeld reads from a watch after its greeting.
func (s *stream) readHeld(p []byte) (int, error) {
	n, err := s.Conn.Read(p)
	if errors.Is(err, os.ErrDeadlineExceeded) || errors.Is(err, net.ErrClosed) {
		return n, err
	}
	if w := s.idle.Swap(nil); w != nil { // its TCPTimeout may be shorter than ours
		s.t.kin.setPatience(w.name, max(time.Since(w.opened), leastPatience))
	}
	return n, err
}

// endIdleWatch sends the ping of an idleWatch, if the stream is one.
func (s *stream) endIdleWatch() {
	if w := s.idle.Swap(nil); w != nil {
		_ = s.Conn.SetWriteDeadline(time.Now().Add(lastPingTime))
		_, _ = s.Conn.Write(s.t.wrapStream(w.ping, false)) // the keys may have changed
	}
}

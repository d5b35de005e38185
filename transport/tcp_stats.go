package transport

import (
	"errors"
	"io"
	"net"
	"os"
	"sync/atomic"
)

// TCPStats has the counters of a [TCP] or [TLS]. Connections are those for
// packets. Streams are only counted if they are rejected.
type TCPStats struct {
	Outgoing int // open connections, or being opened, from this side
	Incoming int // open connections from peers

	Opened   uint64 // connections that this side opened and the peer accepted
	Accepted uint64 // connections from peers
	Idled    uint64 // closed because they were idle, or reached TLSConfig.MaxAge
	Shed     uint64 // closed to make room for others

	Refused      uint64 // rejected because of a limit
	Unrecognized uint64 // closed because they began with something else
	Unverified   uint64 // closed because the TLS handshake failed on either side
	Malformed    uint64 // closed because of an invalid frame
	TimedOut     uint64 // closed because the peer did not respond, or was too slow
	Unopened     uint64 // could not be opened, or were not accepted by the peer

	// Packets that were dropped after WritePacket: because the peer was too
	// slow; because it could not be reached shortly before; because the
	// connection of the request is closed; and because the connection ended
	// before they were written.
	QueueFull   uint64
	Unreachable uint64
	Stale       uint64
	Lost        uint64

	// PeersForgotten is the number of entries that were removed early from
	// the tables of peers that cannot be reached.
	PeersForgotten uint64
}

// tcpCounters are the counters that need no lock.
type tcpCounters struct {
	opened, accepted, idled, shed                                    atomic.Uint64
	refused, unrecognized, unverified, malformed, timedOut, unopened atomic.Uint64
	queueFull, unreachable, stale, lost                              atomic.Uint64
}

// Stats returns the counters since t was created, also after Close.
func (t *TCP) Stats() TCPStats {
	c := &t.counters
	s := TCPStats{
		Opened: c.opened.Load(), Accepted: c.accepted.Load(), Idled: c.idled.Load(), Shed: c.shed.Load(),
		Refused: c.refused.Load(), Unrecognized: c.unrecognized.Load(), Unverified: c.unverified.Load(),
		Malformed: c.malformed.Load(), TimedOut: c.timedOut.Load(), Unopened: c.unopened.Load(),
		QueueFull: c.queueFull.Load(), Unreachable: c.unreachable.Load(), Stale: c.stale.Load(), Lost: c.lost.Load(),
	}
	t.pool.mu.Lock()
	defer t.pool.mu.Unlock()
	s.Outgoing, s.Incoming = len(t.pool.dialed), len(t.pool.accepted)
	s.PeersForgotten = t.pool.forgotten + t.pool.departed.forgotten
	return s
}

// ended counts the end of a connection and reports it to TCPConfig.Trouble.
func (t *TCP) ended(peer string, err error) {
	c := &t.counters
	switch {
	case t.closed():
		return
	case errors.Is(err, errIdle):
		c.idled.Add(1)
		return
	case errors.Is(err, errUnopened):
		c.unopened.Add(1)
	case errors.Is(err, errShed):
		c.shed.Add(1)
	case errors.Is(err, errBusy):
		c.refused.Add(1)
	case errors.Is(err, errPreamble):
		c.unrecognized.Add(1)
	case errors.Is(err, errFrame):
		c.malformed.Add(1)
	case errors.Is(err, os.ErrDeadlineExceeded), errors.Is(err, errSilent), errors.Is(err, errReplaced):
		c.timedOut.Add(1)
	case errors.Is(err, errUnverified):
		c.unverified.Add(1)
	case errors.Is(err, io.EOF), errors.Is(err, net.ErrClosed): // closed by either side
		return
	}
	t.secure.report(peer, err)
	t.trouble(peer, err)
}

func (t *TCP) trouble(peer string, err error) {
	if t.config.Trouble != nil {
		t.config.Trouble(peer, err)
	}
}

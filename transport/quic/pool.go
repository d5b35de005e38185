package quic

import (
	"net/netip"
	"slices"
	"time"
)

// The caller of each function in this file holds Transport.mu.

// current returns the connection for new packets and streams to an address: the
// newest one that is not retired, or nil.
func (t *Transport) current(addr netip.AddrPort) *conn {
	for _, c := range slices.Backward(t.conns[addr]) {
		if !c.retired {
			return c
		}
	}
	return nil
}

// adopt puts a connection into use after the hello of its peer.
func (t *Transport) adopt(c *conn) error {
	if t.closed() {
		return errClosed
	}
	waiting := t.replaceOthers(c)
	if !t.makeRoom(c.addr) {
		t.stats.Refused++
		return errFull
	}
	if c.out == nil { // the peer has dialed, and waits for this
		if err := c.writeHello(); err != nil {
			return explain(err)
		}
	}
	t.conns[c.addr] = append(t.conns[c.addr], c)
	t.stats.Connections++
	t.stats.Opened++
	delete(t.failures, c.addr)
	if t.tcp != nil {
		delete(t.tcp.ends, c.addr)
	}
	// With two dials at once, each side may see them in another order. If both
	// chose, they could retire both connections.
	if t.instance > c.instance {
		for _, old := range t.conns[c.addr] {
			if old != c {
				old.retire()
			}
		}
	}
	c.start()
	if d := t.dials[c.addr]; d != nil {
		waiting, d.queue = append(waiting, d.queue.packets...), queue{}
		if !d.answered { // otherwise the peer may already rely on it
			t.endDial(d, errReplaced)
		}
	}
	for _, p := range waiting {
		c.send(p)
	}
	return nil
}

// replaceOthers ends the connections to an earlier process at the address of c. It
// returns the packets that silent connections have probably lost.
func (t *Transport) replaceOthers(c *conn) (lost []packet) {
	for _, old := range slices.Clone(t.conns[c.addr]) {
		restarted := old.instance != c.instance
		if old.silence(time.Now()); restarted || old.stalled {
			lost, old.unconfirmed = append(lost, old.unconfirmed.packets...), queue{}
		}
		if restarted {
			old.end(errRestarted)
		} else if old.stalled {
			old.giveWay()
		}
	}
	return lost
}

// makeRoom reports whether there is room for a connection to an address, and ends
// another one if that is needed.
func (t *Transport) makeRoom(addr netip.AddrPort) bool {
	var spare *conn
	consider := func(conns []*conn) {
		for _, c := range conns {
			if len(c.streams) == 0 && (spare == nil || c.goesBefore(spare)) {
				spare = c
			}
		}
	}
	switch same := t.conns[addr]; {
	case len(same) >= maxPerPeer:
		if consider(same); spare == nil {
			spare = same[0]
		}
	case t.stats.Connections >= t.config.MaxConnections:
		for _, conns := range t.conns {
			consider(conns)
		}
	default:
		return true
	}
	if spare != nil {
		t.stats.Shed++
		spare.end(errShed)
	}
	return spare != nil
}

// goesBefore reports whether c is closed before other to make room. Connections
// that have carried nothing go first, so that they cannot displace working ones.
func (c *conn) goesBefore(other *conn) bool {
	if c.carried != other.carried {
		return other.carried
	}
	return c.used.Before(other.used)
}

// end closes the connection for a reason that its streams report.
func (c *conn) end(reason error) {
	if c.err != nil {
		return
	}
	t := c.transport
	c.err = reason
	c.timer.Stop()
	t.stats.Connections--
	t.stats.Unsent += uint64(len(c.queue.packets))
	c.queue, c.unconfirmed = queue{}, queue{}
	if t.conns[c.addr] = slices.DeleteFunc(t.conns[c.addr], func(o *conn) bool { return o == c }); len(t.conns[c.addr]) == 0 {
		delete(t.conns, c.addr)
	}
	go hangUp(c.quic, reason)
}

// giveWay retires a silent connection that has been replaced, and lets the calls of
// DialStream that wait on it try the other. The peer may have ended it during a
// partition, and then never responds. Its open streams stay, in case it has not.
func (c *conn) giveWay() {
	c.retire()
	c.markReplaced()
}

// retire keeps new packets and streams off the connection. The peer is told when
// its streams have ended, and retires it too.
func (c *conn) retire() {
	if !c.retired {
		c.retired, c.sent = true, time.Now()
		c.wakeWriter()
		c.schedule(c.sent)
	}
}

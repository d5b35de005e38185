package quic

import (
	"context"
	"encoding/binary"
	"io"
	"maps"
	"net/netip"
	"slices"
	"time"

	quicgo "github.com/quic-go/quic-go"
)

// protocol is the name, in the TLS handshake, of this use of a connection:
//
//   - Each side opens one unidirectional stream, the dialing side first. It begins
//     with a hello: 8 bytes that are random for each Transport.
//   - A packet is a datagram. If it does not fit or is empty, it follows on that
//     stream, after its length in 2 bytes. Numbers are big-endian.
//   - An empty datagram only asks for an acknowledgement.
//   - The end of that stream retires the connection.
//   - A bidirectional stream begins with one byte in each direction, to open it
//     and to accept it.
const protocol = "swim/1"

// protocolWithTCP is the same use. Only transports with Config.TCPStreams offer
// it, so it tells each side that the other one has the TCP port.
const protocolWithTCP = "swim/1+tcp"

// conn is a connection to a verified peer, whichever side has opened it.
type conn struct {
	transport *Transport
	quic      *quicgo.Conn
	addr      netip.AddrPort
	from      string // addr as text
	identity  string
	instance  uint64 // of the peer's Transport
	renewAt   time.Time
	expires   time.Time
	in        *quicgo.ReceiveStream
	out       *quicgo.SendStream
	wake      chan struct{} // for writePackets
	drained   chan struct{} // closed when in has ended

	replaced     context.Context // ends with giveWay
	markReplaced context.CancelFunc

	// Transport.mu guards all below.
	queue   queue
	pinging bool // an empty datagram is due
	streams map[*stream]struct{}
	carried bool      // it has had a packet or a stream
	used    time.Time // the last one, or the beginning
	retired bool
	err     error // the reason of its end
	port    portState
	tested  time.Time // the last time that port was tried
	liveness
}

// packet is a packet to send.
type packet struct {
	data []byte
	at   time.Time
}

// arrival is a packet that waits for ReadPacket.
type arrival struct {
	data           []byte
	from, identity string
}

// queue has packets, the oldest first.
type queue struct {
	packets []packet
	bytes   int
}

// push adds a packet, and returns the number of old ones that it has dropped.
func (q *queue) push(p packet, limit int) (dropped uint64) {
	q.packets, q.bytes = append(q.packets, p), q.bytes+len(p.data)
	for ; len(q.packets) > limit || q.bytes > maxQueuedBytes; dropped++ {
		q.pop()
	}
	return dropped
}

func (q *queue) pop() packet {
	p := q.packets[0]
	q.packets[0] = packet{}
	q.packets, q.bytes = q.packets[1:], q.bytes-len(p.data)
	return p
}

// writeHello does not block.
func (c *conn) writeHello() (err error) {
	if c.out, err = c.quic.OpenUniStream(); err != nil {
		return err
	}
	return c.out.TryWriteAll(binary.BigEndian.AppendUint64(nil, c.transport.instance))
}

func (c *conn) readHello(ctx context.Context) (err error) {
	if c.in, err = c.quic.AcceptUniStream(ctx); err != nil {
		return err
	}
	stop := context.AfterFunc(ctx, func() { c.in.CancelRead(0) })
	var hello [8]byte
	if _, err = io.ReadFull(c.in, hello[:]); !stop() {
		return ctx.Err()
	}
	c.instance = binary.BigEndian.Uint64(hello[:])
	return err
}

// start starts the goroutines, which end with the connection. The caller holds
// Transport.mu.
func (c *conn) start() {
	c.wake, c.drained, c.streams = make(chan struct{}, 1), make(chan struct{}), make(map[*stream]struct{})
	c.replaced, c.markReplaced = context.WithCancel(context.Background())
	c.used = time.Now()
	c.timer = time.AfterFunc(time.Hour, c.check)
	c.schedule(c.used)
	if c.port == portUntested {
		c.testPort()
	}
	go c.writePackets()
	go c.readDatagrams()
	go c.readLargePackets()
	go c.acceptStreams()
}

// use notes a packet or a stream. The caller holds Transport.mu.
func (c *conn) use() { c.carried, c.used = true, time.Now() }

// send queues a packet. The caller holds Transport.mu.
func (c *conn) send(p packet) {
	c.use()
	c.expect(c.used)
	c.unconfirmed.push(p, maxUnconfirmed)
	c.transport.stats.Unsent += c.queue.push(p, maxQueuedPackets)
	c.wakeWriter()
}

func (c *conn) wakeWriter() {
	select {
	case c.wake <- struct{}{}:
	default:
	}
}

// writePackets does the writes, which block while the peer is silent.
func (c *conn) writePackets() {
	for {
		select {
		case <-c.wake:
			for c.writeNext() {
			}
		case <-c.quic.Context().Done():
			return
		}
	}
}

// writeNext reports whether there may be more to write. It ignores errors: the
// readers see the end of the connection.
func (c *conn) writeNext() bool {
	t := c.transport
	t.mu.Lock()
	if len(c.queue.packets) == 0 {
		ping, finish := c.pinging, c.retired && len(c.streams) == 0
		c.pinging = false
		t.mu.Unlock()
		if ping {
			_ = c.quic.SendDatagram(nil)
		}
		if finish {
			_ = c.out.Close()
		}
		return false
	}
	p := c.queue.pop()
	t.mu.Unlock()
	switch {
	case time.Since(p.at) > t.config.Timeout:
		t.count(&t.stats.Unsent)
	case len(p.data) == 0 || c.quic.SendDatagram(p.data) != nil:
		frame := binary.BigEndian.AppendUint16(make([]byte, 0, 2+len(p.data)), uint16(len(p.data)))
		_, _ = c.out.Write(append(frame, p.data...))
	}
	return true
}

func (c *conn) readDatagrams() {
	for {
		data, err := c.quic.ReceiveDatagram(context.Background())
		if err != nil {
			c.transport.mu.Lock()
			defer c.transport.mu.Unlock()
			c.end(explain(err))
			return
		}
		if len(data) > 0 {
			c.deliver(data)
		}
	}
}

func (c *conn) readLargePackets() {
	defer close(c.drained)
	for size := make([]byte, 2); ; {
		if _, err := io.ReadFull(c.in, size); err != nil {
			break
		}
		data := make([]byte, binary.BigEndian.Uint16(size))
		if _, err := io.ReadFull(c.in, data); err != nil {
			break
		}
		c.deliver(data)
	}
	c.transport.mu.Lock()
	defer c.transport.mu.Unlock()
	c.retire()
}

// deliver passes a packet to ReadPacket, or drops it.
func (c *conn) deliver(data []byte) {
	t := c.transport
	t.mu.Lock()
	defer t.mu.Unlock()
	if c.use(); !c.used.Before(c.expires) { // the timer may be late
		return
	}
	if len(t.inbox) == cap(t.inbox) || t.inboxBytes.Load()+int64(len(data)) > maxInboxBytes {
		t.stats.Unread++
		return
	}
	t.inboxBytes.Add(int64(len(data)))
	t.inbox <- arrival{data, c.from, c.identity}
}

// shutDown closes the streams, and the connection once the peer has closed its
// ends of them, or linger has ended.
func (c *conn) shutDown(linger context.Context) {
	t := c.transport
	t.mu.Lock()
	c.retire()
	streams := slices.Collect(maps.Keys(c.streams))
	t.mu.Unlock()
	for _, s := range streams {
		_ = s.Close()
	}
	select {
	case <-c.drained:
	case <-linger.Done():
	}
	t.mu.Lock()
	c.end(errClosed)
	t.mu.Unlock()
	hangUp(c.quic, errClosed) // waits until the peer has been told
}

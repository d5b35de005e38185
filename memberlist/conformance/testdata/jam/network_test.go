package jam

import (
	"math/rand/v2"
	"net"
	"net/netip"
	"os"
	"slices"
	"sync/atomic"
	"syscall"
	"time"

	memberlist "github.com/swim-go/swim/memberlist/conformance/testdata/either"
)

// wait is the time that a packet for a vanished host takes.
const wait = 5 * time.Second

// design is the way in which a Transport sends packets over connections.
type design struct {
	writers int  // the number of goroutines behind a queue; with 0, WriteTo blocks
	locked  bool // writes and dials share a lock
	prompt  bool // no write waits
}

var designs = map[string]design{
	"writer": {writers: 1}, "pool": {writers: 3}, "blocking": {}, "lock": {locked: true}, "datagram": {prompt: true},
}

// network is a network in memory.
type network struct {
	ports          map[string]*port
	packets, dials atomic.Int64 // for hosts that cannot be reached
}

// port is a Transport. It reaches the ports on its side.
type port struct {
	design
	network *network
	addr    netip.AddrPort
	side    atomic.Int32
	packets chan *memberlist.Packet
	streams chan net.Conn
	queue   chan func()
	lock    chan struct{} // a Mutex would stop virtual time
	closed  chan struct{}
	waiting atomic.Int64 // the number of packets that are not sent yet
}

func (n *network) listen(d design) *port {
	p := &port{
		design: d, network: n, addr: netip.AddrPortFrom(netip.AddrFrom4([4]byte{127, 0, 1, byte(len(n.ports))}), 7946),
		packets: make(chan *memberlist.Packet, 4096), streams: make(chan net.Conn, 256),
		queue: make(chan func(), 1000), lock: make(chan struct{}, 1), closed: make(chan struct{}),
	}
	n.ports[p.addr.String()] = p
	for range d.writers {
		go func() {
			for {
				select {
				case send := <-p.queue:
					send()
				case <-p.closed:
					return
				}
			}
		}()
	}
	return p
}

func (p *port) FinalAdvertiseAddr(string, int) (net.IP, int, error) {
	return p.addr.Addr().AsSlice(), int(p.addr.Port()), nil
}

func (p *port) PacketCh() <-chan *memberlist.Packet { return p.packets }
func (p *port) StreamCh() <-chan net.Conn           { return p.streams }
func (p *port) Shutdown() error                     { close(p.closed); return nil }
func (p *port) reaches(to *port) bool               { return p.side.Load() == to.side.Load() }

func (p *port) ended() bool {
	select {
	case <-p.closed:
		return true
	default:
		return false
	}
}

// connect waits for the timeout if the host has vanished.
func (p *port) connect(to *port, timeout time.Duration) error {
	if p.locked {
		p.lock <- struct{}{}
		defer func() { <-p.lock }()
	}
	switch {
	case p.ended():
		return net.ErrClosed
	case !p.reaches(to):
		time.Sleep(timeout)
		return &net.OpError{Op: "dial", Net: "tcp", Err: os.ErrDeadlineExceeded}
	case to.ended():
		return &net.OpError{Op: "dial", Net: "tcp", Err: syscall.ECONNREFUSED}
	}
	return nil
}

func (p *port) WriteTo(b []byte, addr string) (time.Time, error) {
	to, packet := p.network.ports[addr], &memberlist.Packet{Buf: slices.Clone(b), From: net.UDPAddrFromAddrPort(p.addr)}
	if !p.reaches(to) && !p.ended() {
		p.network.packets.Add(1)
	}
	p.waiting.Add(1)
	send := func() {
		defer p.waiting.Add(-1)
		if (!p.prompt || p.reaches(to)) && p.connect(to, wait) == nil && rand.Float64() >= *loss {
			time.AfterFunc(time.Millisecond+rand.N(time.Millisecond), func() { to.receive(packet) })
		}
	}
	if p.writers == 0 {
		send()
		return time.Now(), nil
	}
	select {
	case p.queue <- send:
	default:
		p.waiting.Add(-1)
	}
	return time.Now(), nil
}

func (p *port) receive(packet *memberlist.Packet) {
	packet.Timestamp = time.Now()
	select {
	case p.packets <- packet:
	default:
	}
}

func (p *port) DialTimeout(addr string, timeout time.Duration) (net.Conn, error) {
	to := p.network.ports[addr]
	if !p.reaches(to) && !p.ended() {
		p.network.dials.Add(1)
	}
	if err := p.connect(to, timeout); err != nil {
		return nil, err
	}
	near, far := net.Pipe()
	to.streams <- conn{far, p.addr}
	return conn{near, to.addr}, nil
}

func (p *port) WriteToAddress(b []byte, a memberlist.Address) (time.Time, error) {
	return p.WriteTo(b, a.Addr)
}

func (p *port) DialAddressTimeout(a memberlist.Address, timeout time.Duration) (net.Conn, error) {
	return p.DialTimeout(a.Addr, timeout)
}

type conn struct {
	net.Conn
	peer netip.AddrPort
}

func (c conn) RemoteAddr() net.Addr { return net.TCPAddrFromAddrPort(c.peer) }

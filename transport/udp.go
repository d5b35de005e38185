package transport

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"github.com/swim-go/swim/internal/net/address"
	"github.com/swim-go/swim/internal/net/sockerr"
)

// UDP sends packets as UDP datagrams and streams over TCP connections, both on
// the same port. [ListenUDP] returns one; the zero UDP is closed. Its methods
// can be called concurrently.
//
// Sending and receiving a packet does not allocate, except for the first packet
// of each peer.
type UDP struct {
	udp    *net.UDPConn
	tcp    *net.TCPListener
	addr   *address.Own // where peers reach this transport
	source netip.Addr   // where our streams come from; zero if bound to all addresses

	senders   senders
	immediate *immediate
	// For extendDeadline.
	born      time.Time
	deadline  atomic.Int64 // of the socket, in nanoseconds since born
	extending sync.Mutex   // held to set the deadline

	closing context.Context // ends when Close is called
	end     context.CancelFunc
}

// Addr returns the "ip:port" at which other machines most likely reach u. If u
// is bound to one address, it is that. If u is bound to all, it is the source
// address of the default route, IPv4 before IPv6, and changes when the interface
// gets another one.
func (u *UDP) Addr() string { return u.addr.String() }

// ReadPacket reads the next datagram into p and returns its length and the
// "ip:port" of its sender. Datagrams larger than p are truncated. Windows does
// not tell their sender, so from is empty there.
//
// Errors are temporary unless they wrap [net.ErrClosed]: a system may report
// here that an earlier packet could not be delivered.
func (u *UDP) ReadPacket(p []byte) (n int, from string, err error) {
	if u.closed() {
		return 0, "", errClosed
	}
	n, addr, err := u.udp.ReadFromUDPAddrPort(p)
	if err != nil {
		if sockerr.Of(err) == sockerr.Oversized {
			return len(p), "", nil
		}
		return 0, "", u.explain(err, "receiving a packet")
	}
	return n, u.senders.name(addr), nil
}

// WritePacket sends p, of up to 65,507 bytes, to an "ip:port". It does not
// resolve names, and rejects multicast, broadcast and unspecified addresses. If
// the buffer of the socket is full, it waits for up to 100 ms. An error means
// that p was not sent.
func (u *UDP) WritePacket(p []byte, to string) error {
	if u.closed() {
		return errClosed
	}
	addr, err := address.Target(to)
	if err != nil {
		return err
	}
	if err := checkPacketSize(p); err != nil {
		return err
	}
	addr = address.FromLink(addr, u.source)
	if u.immediate.send(p, addr) {
		return nil
	}
	u.extendDeadline()
	if _, err := u.udp.WriteToUDPAddrPort(p, addr); err != nil {
		return u.explain(err, "sending a packet to "+to)
	}
	return nil
}

// Close closes u. Blocked and later calls return an error that wraps
// [net.ErrClosed]. Open streams stay open.
func (u *UDP) Close() error {
	if u.closed() {
		return nil
	}
	// This comes first, so that calls which end because of the rest see the
	// reason.
	u.end()
	// Errors only report that another call was faster: the sockets have no
	// data that closing could fail to write.
	_ = u.tcp.Close()
	_ = u.udp.Close()
	return nil
}

func (u *UDP) closed() bool { return u.closing == nil || u.closing.Err() != nil }

// explain adds the action that failed to an error of the system.
func (u *UDP) explain(err error, doing string) error {
	if u.closed() {
		return errClosed
	}
	return fmt.Errorf("swim: %s: %w", doing, err)
}

// maxWriteBlock is the maximum time that one WritePacket waits for room in the
// buffer of the socket.
const maxWriteBlock = 100 * time.Millisecond

// extendDeadline keeps the write deadline of the socket between half of
// maxWriteBlock and all of it ahead.
//
// Writing a datagram can block. The buffer also has datagrams that wait in the
// queue of a stalled interface, or for seconds for the link address of a
// neighbour that is gone. Other peers must not wait for that, so a datagram
// that finds no room in time is dropped, as the network would have done.
//
// Setting the deadline takes about as long as sending (2 µs), because it wakes
// the poller, so this does it only when necessary. If a goroutine is suspended
// between this check and its write, the deadline may have passed. It then loses
// one datagram and gets an error.
func (u *UDP) extendDeadline() {
	if u.writableFor() > maxWriteBlock/2 {
		return
	}
	// Other writers wait until the deadline is set: otherwise they would
	// fail at the old one.
	u.extending.Lock()
	defer u.extending.Unlock()
	if u.writableFor() > maxWriteBlock/2 {
		return
	}
	next := time.Since(u.born) + maxWriteBlock
	_ = u.udp.SetWriteDeadline(u.born.Add(next)) // fails only if u is closed, and then the write fails too
	u.deadline.Store(int64(next))
}

// writableFor returns the time until the deadline.
func (u *UDP) writableFor() time.Duration {
	return time.Duration(u.deadline.Load()) - time.Since(u.born)
}

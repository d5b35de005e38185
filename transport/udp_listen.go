package transport

import (
	"context"
	"fmt"
	"net"
	"time"

	"github.com/swim-go/swim/internal/net/address"
)

const (
	// maxPortTries limits the search for a port that is free for both TCP
	// and UDP if the bind address has port 0.
	maxPortTries = 16

	// socketBufferBytes is the requested size of both buffers of the
	// datagram socket. Packets wait there while the process does not run,
	// among them the acks that show that other members are alive.
	socketBufferBytes = 2 << 20
	// minSocketBufferBytes is the smallest size worth requesting.
	minSocketBufferBytes = 128 << 10
)

// ListenUDP listens on an address in any form that swim.Config.Bind accepts:
//
//	127.0.0.1:7946  [::1]:7946  one address
//	host:7946                   the first address of a host name, IPv4 first
//	:7946  [::]:7946            all addresses of the machine
//	0.0.0.0:7946                all IPv4 addresses
//	{{ GetPrivateIP }}:7946     the result of a go-sockaddr template
//
// Port 0 selects one that is free for both packets and streams. The empty
// address is 127.0.0.1:7946, or another port if that one is in use. Errors wrap
// [ErrInUse] if the port is taken for either.
//
// A link-local address, such as [fe80::1%eth0]:7946, works if all members use
// one. The name of the interface may differ between hosts.
func ListenUDP(bind string) (*UDP, error) { return listenOn(bind, bindUDP) }

// bindUDP repeats the search if any port will do: the system selects a port
// that is free for TCP, and it may be taken for UDP.
func bindUDP(b address.Bind) (*UDP, error) {
	return tryPorts(b.Port, func() (*UDP, error) { return openUDP(b) })
}

func tryPorts(port uint16, open func() (*UDP, error)) (u *UDP, err error) {
	for range maxPortTries {
		u, err = open()
		if err == nil || port != 0 || !inUse(err) {
			break
		}
	}
	return u, err
}

// openUDP opens both sockets, or none.
func openUDP(b address.Bind) (*UDP, error) {
	streams := net.ListenConfig{KeepAlive: -1}
	l, err := streams.Listen(context.Background(), b.Network("tcp"), b.String())
	if err != nil {
		return nil, fmt.Errorf("for streams: %w", err)
	}
	tcp := l.(*net.TCPListener)
	bound := tcp.Addr().(*net.TCPAddr).AddrPort()

	b.Port = bound.Port()
	datagrams := net.ListenConfig{Control: refuseBroadcast}
	c, err := datagrams.ListenPacket(context.Background(), b.Network("udp"), b.String())
	if err != nil {
		_ = tcp.Close()
		return nil, fmt.Errorf("for packets: %w", err)
	}
	udp := c.(*net.UDPConn)
	growBuffer(udp.SetReadBuffer)
	growBuffer(udp.SetWriteBuffer)

	bound = b.Bound(bound)
	u := &UDP{udp: udp, tcp: tcp, immediate: newImmediate(udp), addr: address.NewOwn(bound), born: time.Now()}
	if !bound.Addr().IsUnspecified() {
		u.source = bound.Addr()
	}
	u.closing, u.end = context.WithCancel(context.Background())
	return u, nil
}

// growBuffer requests smaller and smaller buffers until the system grants one.
// Linux reduces a size to its limit without an error, other systems refuse it.
func growBuffer(set func(int) error) {
	for size := socketBufferBytes; size >= minSocketBufferBytes && set(size) != nil; size /= 2 {
	}
}

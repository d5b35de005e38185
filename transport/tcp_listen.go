package transport

import (
	"context"
	"net"
	"net/netip"
	"time"

	"github.com/swim-go/swim/internal/address"
)

// ListenTCP listens on c.Bind and starts the goroutine that accepts
// connections, which Close ends. Errors wrap [ErrInUse] if the port is taken.
func ListenTCP(c TCPConfig) (*TCP, error) {
	t := new(TCP)
	if err := t.listen(c); err != nil {
		return nil, err
	}
	return t, nil
}

func (t *TCP) listen(c TCPConfig) error {
	if err := c.check(); err != nil {
		return err
	}
	var bound netip.AddrPort
	l, err := listenOn(c.Bind, func(b address.Bind) (net.Listener, error) {
		listening := net.ListenConfig{KeepAlive: -1}
		l, err := listening.Listen(context.Background(), b.Network("tcp"), b.String())
		if err == nil {
			bound = b.Bound(addrPort(l.Addr()))
		}
		return l, err
	})
	if err != nil {
		return err
	}
	t.config, t.listener, t.addr, t.born = c.withDefaults(), l.(*net.TCPListener), address.NewOwn(bound), time.Now()
	if !bound.Addr().IsUnspecified() {
		t.source = bound.Addr()
	}
	t.pool.init(&t.config)
	t.packets = make(chan *arrived, arrivedPackets)
	t.streams = make(chan offeredStream)
	t.closing, t.end = context.WithCancel(context.Background())
	go t.accept()
	return nil
}

// addrPort returns the address of a TCP socket as peers write it. A socket for
// both families reports IPv4 peers as ::ffff:1.2.3.4.
func addrPort(a net.Addr) netip.AddrPort {
	ap := a.(*net.TCPAddr).AddrPort()
	return netip.AddrPortFrom(ap.Addr().Unmap(), ap.Port())
}

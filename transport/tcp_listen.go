package transport

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"strings"
	"sync"
	"time"

	"github.com/swim-go/swim/internal/net/address"
)

// maxForeignClose is the maximum time to wait for the Close of
// TCPConfig.Listener, or of the user's connection in a stream.
const maxForeignClose = time.Second

// ListenTCP listens on c.Bind, or takes over c.Listener, and starts the
// goroutine that accepts connections, which Close ends. Errors wrap [ErrInUse]
// if the port is taken.
func ListenTCP(c TCPConfig) (*TCP, error) {
	t := new(TCP)
	if err := t.listen(c); err != nil {
		return nil, err
	}
	go t.accept()
	return t, nil
}

func (t *TCP) listen(c TCPConfig) error {
	if err := c.check(); err != nil {
		return err
	}
	l, bound, err := c.listen()
	if err != nil {
		return err
	}
	t.config, t.listener, t.addr, t.born = c.withDefaults(), l, address.NewOwn(bound), time.Now()
	if !bound.Addr().IsUnspecified() {
		t.source = bound.Addr()
	}
	t.pool.init(&t.config)
	t.packets = make(chan *arrived, arrivedPackets)
	t.streams = make(chan offeredStream)
	t.closing, t.end = context.WithCancelCause(context.Background())
	t.closeListener = sync.OnceFunc(func() { _ = l.Close() })
	if c.Listener != nil {
		t.acceptErrors = make(chan error)
		t.closeListener = sync.OnceFunc(func() { closeInTime(l) })
	}
	return nil
}

// listen returns the listener and the address that it is bound to.
func (c TCPConfig) listen() (l net.Listener, bound netip.AddrPort, err error) {
	if l = c.Listener; l != nil {
		addr := l.Addr()
		if bound = addrPort(addr); bound.Port() == 0 {
			err = fmt.Errorf("%w: the address of Listener is %q: want ip:port; wrap it with a method Addr that returns where peers reach it",
				errConfig, fmt.Sprint(addr))
		}
		return l, bound, err
	}
	l, err = listenOn(c.Bind, func(b address.Bind) (net.Listener, error) {
		listening := net.ListenConfig{KeepAlive: -1}
		l, err := listening.Listen(context.Background(), b.Network("tcp"), b.String())
		if err == nil {
			bound = b.Bound(addrPort(l.Addr()))
		}
		return l, err
	})
	return l, bound, err
}

// closeInTime closes a listener, and waits for up to maxForeignClose.
func closeInTime(l net.Listener) {
	ctx, done := context.WithTimeout(context.Background(), maxForeignClose)
	go func() {
		defer done()
		_ = l.Close()
	}()
	<-ctx.Done()
}

// addrPort returns an address as peers write it, or unknownPeer. A socket for
// both families reports IPv4 peers as ::ffff:1.2.3.4.
func addrPort(a net.Addr) netip.AddrPort {
	var ap netip.AddrPort
	if tcp, ok := a.(*net.TCPAddr); ok {
		ap = tcp.AddrPort()
	}
	if !ap.IsValid() {
		text := fmt.Sprint(a) // which also takes nil
		if strings.HasPrefix(text, ":") {
			text = "[::]" + text // all addresses
		}
		var err error
		if ap, err = netip.ParseAddrPort(text); err != nil {
			return unknownPeer
		}
	}
	return netip.AddrPortFrom(ap.Addr().Unmap(), ap.Port())
}

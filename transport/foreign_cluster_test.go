package transport_test

import (
	"context"
	"net"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/swimtest"
	"github.com/swim-go/swim/transport"
	"github.com/swim-go/swim/transport/upgrade"
)

// opaque hides the type and the address of a socket, and cannot be compared.
type opaque struct {
	net.Conn
	_ func()
}

func (opaque) RemoteAddr() net.Addr { return &net.UnixAddr{Name: "@"} }

type opaqueListener struct{ net.Listener }

func (l opaqueListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return opaque{Conn: c}, nil
}

// overOwnSockets returns a TCP, or a TLS if secure is not nil.
func overOwnSockets(t *testing.T, secure func() transport.TLSConfig, dials *atomic.Int64) (tr swim.Transport) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	c := transport.TCPConfig{Listener: opaqueListener{l}, Dial: func(ctx context.Context, network, addr string) (net.Conn, error) {
		dials.Add(1)
		conn, err := new(net.Dialer).DialContext(ctx, network, addr)
		if err != nil {
			return nil, err
		}
		return opaque{Conn: conn}, nil
	}}
	if secure == nil {
		tr, err = transport.ListenTCP(c)
	} else {
		tr, err = transport.ListenTLS(transport.TLSConfig{TCPConfig: c, TLS: secure().TLS})
	}
	if err != nil {
		t.Fatal(err)
	}
	return tr
}

func TestContractOverOwnSockets(t *testing.T) {
	testenv.Slow(t)
	for name, secure := range map[string]func() transport.TLSConfig{"TCP": nil, "TLS": cluster(t)} {
		t.Run(name, func(t *testing.T) {
			swimtest.TestTransport(t, func(t *testing.T) swim.Transport { return overOwnSockets(t, secure, new(atomic.Int64)) })
		})
	}
}

func TestTCPOverOwnSockets(t *testing.T) {
	testenv.Slow(t)
	t.Parallel() // it waits most of the time
	var dials atomic.Int64
	c := swimtest.NewCluster(t, 3, func(_ int, cfg *swim.Config) { cfg.Transport = overOwnSockets(t, nil, &dials) })
	began := time.Now()
	c.Kill(2)
	c.AwaitMembers()
	if took := time.Since(began); testenv.All() && took > 10*time.Second || dials.Load() == 0 {
		t.Errorf("a kill was known after %v, with %d calls of Dial", took, dials.Load())
	}
}

func TestTLSInsideAnUpgrade(t *testing.T) {
	secure := cluster(t)
	listen := func() *transport.TLS {
		server := httptest.NewUnstartedServer(nil)
		upgrades := upgrade.NewListener(server.Listener.Addr())
		server.Config.Handler = upgrades
		server.Start()
		t.Cleanup(server.Close)
		tr, err := transport.ListenTLS(transport.TLSConfig{
			TCPConfig: transport.TCPConfig{Listener: upgrades, Dial: upgrade.Dialer{}.DialContext},
			TLS:       secure().TLS,
		})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { tr.Close() })
		return tr
	}
	a, b := listen(), listen()
	if err := a.WritePacket([]byte("hello"), b.Addr()); err != nil {
		t.Fatal(err)
	}
	if n, _, identity, err := b.ReadPacketIdentity(make([]byte, 10)); n != 5 || identity != "node-1" || err != nil {
		t.Errorf("%d bytes from %q, %v", n, identity, err)
	}
}

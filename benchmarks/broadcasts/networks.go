package main

import (
	"context"
	random "math/rand/v2"
	"net"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/transport"
)

// listen returns a transport on the loopback interface that loses a share of its
// packets.
type listen func(name string, loss float64) (swim.Transport, error)

const loopback = "127.0.0.1:0"

// lost decides whether a packet is lost.
type lost float64

func (l lost) next() bool { return random.Float64() < float64(l) }

type lossyUDP struct {
	*transport.UDP
	lost
}

func listenUDP(_ string, loss float64) (swim.Transport, error) {
	t, err := transport.ListenUDP(loopback)
	return lossyUDP{t, lost(loss)}, err
}

func (t lossyUDP) WritePacket(p []byte, to string) error {
	if t.next() {
		return nil
	}
	return t.UDP.WritePacket(p, to)
}

type lossyTCP struct {
	*transport.TCP
	lost
}

func listenTCP(_ string, loss float64) (swim.Transport, error) {
	t, err := transport.ListenTCP(transport.TCPConfig{Bind: loopback})
	return lossyTCP{t, lost(loss)}, err
}

func (t lossyTCP) WritePacket(p []byte, to string) error {
	if t.next() {
		return nil
	}
	return t.TCP.WritePacket(p, to)
}

type lossyTLS struct {
	*transport.TLS
	lost
}

func (t lossyTLS) WritePacket(p []byte, to string) error {
	if t.next() {
		return nil
	}
	return t.TLS.WritePacket(p, to)
}

var authority = testenv.Authority()

func listenTLS(name string, loss float64) (swim.Transport, error) {
	c := testenv.TLS(testenv.Member(time.Hour, name), &authority)
	t, err := transport.ListenTLS(transport.TLSConfig{TCPConfig: transport.TCPConfig{Bind: loopback}, TLS: c})
	return lossyTLS{t, lost(loss)}, err
}

// translated is a node behind an address translator: its packets come from
// another port than the one that it announces, and reach it at both.
type translated struct {
	lossyUDP
	outside *transport.UDP
	arrived chan packet
	ctx     context.Context
	close   context.CancelFunc
}

type packet struct {
	data []byte
	from string
}

func listenTranslated(_ string, loss float64) (swim.Transport, error) {
	inside, err := transport.ListenUDP(loopback)
	if err != nil {
		return nil, err
	}
	outside, err := transport.ListenUDP(loopback)
	if err != nil {
		_ = inside.Close()
		return nil, err
	}
	t := &translated{lossyUDP: lossyUDP{inside, lost(loss)}, outside: outside, arrived: make(chan packet, 256)}
	t.ctx, t.close = context.WithCancel(context.Background())
	go t.read(inside)
	go t.read(outside)
	return t, nil
}

func (t *translated) read(socket *transport.UDP) {
	for {
		data := make([]byte, 1<<16)
		n, from, err := socket.ReadPacket(data)
		if t.ctx.Err() != nil {
			return
		}
		if err == nil {
			select {
			case t.arrived <- packet{data[:n], from}:
			case <-t.ctx.Done():
				return
			}
		}
	}
}

func (t *translated) ReadPacket(p []byte) (n int, from string, err error) {
	select {
	case a := <-t.arrived:
		return copy(p, a.data), a.from, nil
	case <-t.ctx.Done():
		return 0, "", net.ErrClosed
	}
}

func (t *translated) WritePacket(p []byte, to string) error {
	if t.next() {
		return nil
	}
	return t.outside.WritePacket(p, to)
}

func (t *translated) Close() error {
	t.close()
	_ = t.outside.Close()
	return t.UDP.Close()
}

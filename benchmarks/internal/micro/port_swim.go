package micro

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"sync"
	"time"

	"github.com/swim-go/swim"
)

// swimPort is a transport for swim whose other end is the benchmark.
type swimPort struct {
	addr    string
	in      chan arrival
	streams chan net.Conn
	// out is called with each packet that leaves, and must not retain it.
	out func(p []byte)
	// prompt reports that out never waits for another node.
	prompt bool
	// last is the packet that was read last.
	last arrival
	// dial opens a stream to any address.
	dial   func() net.Conn
	closed chan struct{}
	once   sync.Once
}

// arrival is a packet that comes in.
type arrival struct {
	packet  []byte
	from    string
	repeats int // the number of times that it arrives again at once
}

func newSwimPort(addr string) *swimPort {
	return &swimPort{
		addr: addr, in: make(chan arrival), streams: make(chan net.Conn), closed: make(chan struct{}),
		out: func([]byte) {},
	}
}

func (p *swimPort) Addr() string { return p.addr }

func (p *swimPort) ReadPacket(b []byte) (int, string, error) {
	if p.last.repeats > 0 {
		p.last.repeats--
		return copy(b, p.last.packet), p.last.from, nil
	}
	select {
	case a := <-p.in:
		p.last = a
		return copy(b, a.packet), a.from, nil
	case <-p.closed:
		return 0, "", net.ErrClosed
	}
}

// Prompt lets the node send packets as with its own transports.
func (p *swimPort) Prompt() bool { return p.prompt }

func (p *swimPort) WritePacket(b []byte, _ string) error {
	p.out(b)
	return nil
}

func (p *swimPort) DialStream(_ context.Context, to string) (net.Conn, error) {
	if p.dial == nil {
		return nil, fmt.Errorf("no stream to %s", to)
	}
	return p.dial(), nil
}

func (p *swimPort) AcceptStream() (net.Conn, error) {
	select {
	case c := <-p.streams:
		return c, nil
	case <-p.closed:
		return nil, net.ErrClosed
	}
}

func (p *swimPort) Close() error {
	p.once.Do(func() { close(p.closed) })
	return nil
}

// push hands in a packet, and returns when the node has received it.
func (p *swimPort) push(packet []byte, from string, end <-chan time.Time) error {
	select {
	case p.in <- arrival{packet: packet, from: from}:
		return nil
	case <-p.closed:
		return net.ErrClosed
	case <-end:
		return errors.New("swim takes no packets")
	}
}

// unlimited is a rate limit that is checked and never reached. With a lower one
// the benchmark would measure the limit.
const unlimited = 1e9

// quietSwim returns a node with the defaults of a LAN that only answers.
func quietSwim(port *swimPort) swim.Config {
	return swim.Config{
		Name: "a", Transport: port, Logger: slog.New(slog.DiscardHandler),
		Timing: swim.Timing{
			ProbeInterval: time.Hour, ProbeTimeout: time.Minute,
			GossipInterval: -1, SyncInterval: -1, ReconnectInterval: -1,
		},
		Limits: swim.Limits{MemberRate: unlimited, SourceRate: unlimited, StreamRate: unlimited},
	}
}

// swimDrops returns an error if the node dropped anything.
func swimDrops(n *swim.Node) error {
	if d := n.Stats().Drops; d != (swim.Drops{}) {
		return fmt.Errorf("swim dropped %+v", d)
	}
	return nil
}

package peer

import (
	"context"
	"errors"
	"math/rand/v2"
	"net"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// Bare is no library, but the least that a failure detector costs: sockets that send a
// ping a second to one of the others, and answer those that they receive. Each node
// learns of the others from a list in memory, and none notices a failure.
type Bare struct {
	mu              sync.Mutex
	started, joined []*bareNode
}

// barePing is the size of a ping and of its answer: that of memberlist's.
const barePing = 45

// Name implements Library.
func (*Bare) Name() string { return "bare sockets" }

// Start implements Library.
func (b *Bare) Start(_ context.Context, name string, _ *Network, w Watcher) (Node, error) {
	socket, err := net.ListenUDP("udp4", net.UDPAddrFromAddrPort(netip.MustParseAddrPort("127.0.0.1:0")))
	if err != nil {
		return nil, err
	}
	n := &bareNode{library: b, name: name, watch: w, socket: socket, end: make(chan struct{})}
	n.addr = socket.LocalAddr().(*net.UDPAddr).AddrPort()
	go n.answer()
	go n.ping()
	b.mu.Lock()
	defer b.mu.Unlock()
	b.started = append(b.started, n)
	return n, nil
}

// Count implements Library.
func (*Bare) Count(nodes []Node) (sum Counts) {
	for _, n := range nodes {
		sum.Packets += n.(*bareNode).packets.Load()
	}
	sum.Bytes = sum.Packets * barePing
	return sum
}

type bareNode struct {
	library *Bare
	name    string
	watch   Watcher
	socket  *net.UDPConn
	addr    netip.AddrPort
	packets atomic.Uint64
	others  atomic.Pointer[[]*bareNode]
	end     chan struct{}
	ending  sync.Once
}

// answer reads packets, and returns the pings.
func (n *bareNode) answer() {
	packet := make([]byte, barePing)
	for {
		_, from, err := n.socket.ReadFromUDPAddrPort(packet)
		if err != nil {
			return
		}
		if packet[0] == 1 {
			packet[0] = 0
			n.send(packet, from)
		}
	}
}

func (n *bareNode) ping() {
	packet := make([]byte, barePing)
	timer := time.NewTimer(rand.N(time.Second)) // nodes that send together would share the cost of waking
	defer timer.Stop()
	for {
		select {
		case <-n.end:
			return
		case <-timer.C:
			timer.Reset(time.Second)
			if others := n.others.Load(); others != nil {
				packet[0] = 1
				n.send(packet, (*others)[rand.IntN(len(*others))].addr)
			}
		}
	}
}

func (n *bareNode) send(packet []byte, to netip.AddrPort) {
	if _, err := n.socket.WriteToUDPAddrPort(packet, to); err == nil {
		n.packets.Add(1)
	}
}

// Addr implements Node.
func (n *bareNode) Addr() string { return n.addr.String() }

// Join implements Node. The first join brings in the node at addr too. A node of another
// process is pinged and does not ping, unless it joins itself.
func (n *bareNode) Join(_ context.Context, addr string) error {
	b := n.library
	b.mu.Lock()
	defer b.mu.Unlock()
	if i := slices.IndexFunc(b.started, func(o *bareNode) bool { return o.Addr() == addr }); i >= 0 {
		b.add(b.started[i])
		b.add(n)
		return nil
	}
	to, err := netip.ParseAddrPort(addr)
	n.others.Store(&[]*bareNode{{addr: to}})
	return err
}

// add makes a node known to all others, and them to it.
func (b *Bare) add(n *bareNode) {
	if slices.Contains(b.joined, n) {
		return
	}
	for _, o := range b.joined {
		o.meet(n)
		n.meet(o)
	}
	b.joined = append(b.joined, n)
}

func (n *bareNode) meet(o *bareNode) {
	var others []*bareNode
	if known := n.others.Load(); known != nil {
		others = *known
	}
	others = append(slices.Clip(others), o)
	n.others.Store(&others)
	n.watch(Event{Kind: Joined, Subject: o.name})
}

// SetMeta implements Node.
func (*bareNode) SetMeta(context.Context, string) error { return errors.ErrUnsupported }

// Broadcast implements Node.
func (*bareNode) Broadcast(context.Context, []byte) error { return errors.ErrUnsupported }

// Leave implements Node.
func (*bareNode) Leave(context.Context) error { return errors.ErrUnsupported }

// Kill implements Node.
func (n *bareNode) Kill() error {
	n.ending.Do(func() { close(n.end) })
	b := n.library
	b.mu.Lock()
	defer b.mu.Unlock()
	same := func(o *bareNode) bool { return o == n }
	b.started, b.joined = slices.DeleteFunc(b.started, same), slices.DeleteFunc(b.joined, same)
	return n.socket.Close()
}

package peer

import (
	"context"
	"fmt"
	"net"
	"sync/atomic"

	"github.com/swim-go/swim/transport"
)

// Network connects the nodes of one cluster.
type Network struct {
	memory *transport.MemoryNetwork // nil for sockets
	ip     string                   // of the sockets
	next   atomic.Uint32
	dials  atomic.Int64 // of all dialers
}

// Loopback returns a Network on which each node has a UDP socket and a TCP
// listener on a free port of the loopback interface, opened by the library
// itself.
func Loopback() *Network { return Sockets("127.0.0.1") }

// Sockets is [Loopback] with another address, for [Memberlist] and [OverSwim].
func Sockets(ip string) *Network { return &Network{ip: ip} }

// Memory returns a Network within the process, which is the same for each
// library.
func Memory(seed uint64) *Network { return In(transport.NewMemoryNetwork(seed)) }

// In is [Memory] on a network whose faults the caller sets.
func In(memory *transport.MemoryNetwork) *Network { return &Network{memory: memory, ip: "127.0.0.1"} }

// String returns the name of the network in settings.
func (n *Network) String() string {
	if n.memory == nil {
		return "udp"
	}
	return "memory"
}

// listen returns an endpoint in memory. Its address has the form of an IP
// address, since memberlist requires one.
func (n *Network) listen() (*transport.Memory, error) {
	i := n.next.Add(1)
	return n.memory.Listen(fmt.Sprintf("10.%d.%d.%d:7946", i>>16, i>>8&0xff, i&0xff))
}

// dialer is an endpoint in memory that counts its connections.
type dialer struct {
	*transport.Memory
	network *Network
}

func (d dialer) DialStream(ctx context.Context, to string) (net.Conn, error) {
	d.network.dials.Add(1)
	return d.Memory.DialStream(ctx, to)
}

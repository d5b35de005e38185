package sim

import (
	"time"

	"github.com/swim-go/swim/internal/broadcast"
	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/wire"
)

// Node is a simulated process with its Machine.
type Node struct {
	Name, Addr string
	// Machine is the protocol of the latest life of the process. M is the same if it
	// is a core.Machine, and else nil.
	Machine Machine
	M       *core.Machine
	// B has the broadcasts of the node, or is nil; see Sim.Broadcasts.
	B *broadcast.Machine
	// Host, if set after the first start, limits the work and the traffic of the node.
	Host *Host
	// Sent and Received count since the first start of the node.
	Sent, Received Traffic

	number     int32  // index in Sim.nodes
	source     string // its address for others if the network translates
	up         bool
	vanished   bool // its host is gone too
	leaving    bool // Leave was called in this life
	gracious   bool // it has a PauseGrace, and is told of accepted streams
	identified bool // its transport verifies names
	life       int
	tickAt     time.Duration // of the earliest scheduled tick, or -1

	stall     stall
	stalledAt time.Duration
	slept     time.Duration // left out by the Machine's clock
	held      []held
	inbox     inbox
}

// deadline returns the time of the next timer, by the clock of the Machine.
func (n *Node) deadline() time.Duration {
	if n.B == nil {
		return n.Machine.Deadline()
	}
	return min(n.Machine.Deadline(), n.B.Deadline())
}

// Up reports whether the process runs.
func (n *Node) Up() bool { return n.up }

// Life returns the number of starts of the process.
func (n *Node) Life() int { return n.life }

// Traffic counts messages by kind, and the bytes of packets and of streams.
type Traffic struct {
	ByKind       [32]uint64
	BytesByKind  [32]uint64 // in packets and streams
	Packets      uint64
	PacketBytes  uint64
	Streams      uint64
	StreamBytes  uint64
	LargestBytes int // of a packet
}

func (t *Traffic) count(m *wire.Message) { t.ByKind[m.Kind]++ }

func (t *Traffic) add(p *step.Packet, bytes int) {
	t.count(p.Msg)
	t.BytesByKind[p.Msg.Kind] += uint64(bytes)
	if p.Stream {
		t.Streams++
		t.StreamBytes += uint64(bytes)
		return
	}
	t.Packets++
	t.PacketBytes += uint64(bytes)
	t.LargestBytes = max(t.LargestBytes, bytes)
}

package sim

import (
	"math/rand/v2"
	"time"

	"github.com/swim-go/swim/internal/core/step"
)

// Network has the faults of the network. The fields may change between steps and
// apply to packets sent from then on.
type Network struct {
	// Delay returns the one-way delay of a packet; nil means 500 µs.
	Delay func(rng *rand.Rand) time.Duration
	// Loss is the probability that a packet is lost. On a stream the loss delays the
	// message, which is sent again.
	Loss float64
	// LossIn and LossOut add a probability for a receiver and for a sender, by name.
	LossIn, LossOut map[string]float64
	// Duplicate is the probability that a packet arrives twice.
	Duplicate float64
	// Translated gives packets another source address than their sender announces, as
	// an address translator does, or a transport over connections.
	Translated bool
	// Streams says whether the network carries streams too.
	Streams bool
	// StreamLoss is the probability that a stream breaks before the request arrives,
	// and again before the response does.
	StreamLoss float64
	// StreamTime is the time in which a stream has to be answered. After it the
	// Machine that opened the stream is told of the failure, as a Node does. At 0
	// the time is [StreamTime], and the Machine is not told.
	StreamTime time.Duration

	// DropsPackets and DropsStreams are firewalls: they report whether one drops the
	// packets, or the streams, between two nodes. nil drops none.
	DropsPackets, DropsStreams func(from, to string) bool

	blocked map[link]bool
	group   map[string]int
}

// StreamTime is the default timeout of a stream in a Node.
const StreamTime = 10 * time.Second

// link is one direction between two names.
type link struct{ from, to string }

// Block cuts one direction of a link.
func (n *Network) Block(from, to string) {
	if n.blocked == nil {
		n.blocked = make(map[link]bool)
	}
	n.blocked[link{from, to}] = true
}

// Unblock ends a Block.
func (n *Network) Unblock(from, to string) { delete(n.blocked, link{from, to}) }

// Partition splits the network into groups that do not reach each other. The nodes
// that are not named form one more group.
func (n *Network) Partition(groups ...[]string) {
	n.group = make(map[string]int)
	for i, names := range groups {
		for _, name := range names {
			n.group[name] = i + 1
		}
	}
}

// Heal ends all partitions and all calls of Block.
func (n *Network) Heal() { n.group, n.blocked = nil, nil }

// connects reports whether the network has a path from one node to another.
func (n *Network) connects(from, to string) bool {
	if n.group != nil && n.group[from] != n.group[to] {
		return false
	}
	return len(n.blocked) == 0 || !n.blocked[link{from, to}]
}

func (n *Network) delay(rng *rand.Rand) time.Duration {
	if n.Delay == nil {
		return 500 * time.Microsecond
	}
	return n.Delay(rng)
}

// passes decides at random whether a packet arrives.
func (n *Network) passes(rng *rand.Rand, from, to *Node) bool {
	switch {
	case !n.connects(from.Name, to.Name) || hits(rng, n.Loss):
		return false
	case n.LossOut != nil && hits(rng, n.LossOut[from.Name]):
		return false
	}
	return n.LossIn == nil || !hits(rng, n.LossIn[to.Name])
}

func drops(firewall func(from, to string) bool, from, to *Node) bool {
	return firewall != nil && firewall(from.Name, to.Name)
}

func hits(rng *rand.Rand, p float64) bool { return p > 0 && rng.Float64() < p }

// send sends a packet of a node, or holds it if the node is blocked.
func (s *Sim) send(from *Node, p *step.Packet) {
	if from.stall == blocked {
		from.hold(p)
		return
	}
	s.forward(from, p)
}

// outgoing is a message that leaves its host.
type outgoing struct {
	*step.Packet
	bytes int
	delay time.Duration // by the processor and the link
}

// forward puts a packet on the network.
func (s *Sim) forward(from *Node, p *step.Packet) {
	if s.OnPacket != nil {
		s.OnPacket(from, p)
	}
	to := s.byAddr[p.To]
	out := outgoing{Packet: p, bytes: s.encode(p.Msg)}
	from.Sent.add(p, out.bytes)
	var sent bool
	switch out.delay, sent = from.Host.send(s.now, out.bytes, p.Stream && s.Net.Streams); {
	case p.Stream && s.Net.Streams:
		s.sendStream(from, to, out)
		return
	case !sent || to == nil || !s.Net.passes(s.rng, from, to) || drops(s.Net.DropsPackets, from, to):
		return
	}
	copies, delay := 1, out.delay+s.Net.delay(s.rng)
	if hits(s.rng, s.Net.Duplicate) {
		copies = 2
	}
	for range copies {
		l := s.newLoad(from, to)
		s.pack(l, p.Msg, out.bytes)
		if !s.clogged(l) {
			s.due.push(s.now+delay, deliver, l.number)
		}
		delay += s.Net.delay(s.rng)
	}
}

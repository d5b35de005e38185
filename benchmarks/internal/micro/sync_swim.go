package micro

import (
	"context"
	"errors"
	"math/rand/v2"
	"net"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/codec"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/protocol/envelope"
	"github.com/swim-go/swim/wire"
)

// swimPair is two nodes of swim, of which the first compares tables with the
// second after each betweenSyncs.
type swimPair struct {
	crossing
	nodes    [2]*swim.Node
	ports    [2]*swimPort
	compared chan struct{} // receives when the first node begins a comparison
	members  int
	told     claim // the last change that the first node was told of
}

// betweenSyncs is the time between two exchanges in a cluster of up to 32. swim
// multiplies it by ten for 10,000 members. A node answers at most 32 exchanges
// in a second.
const betweenSyncs = 8 * time.Millisecond

// onlyPeer is a Selector that chooses the same member for each exchange, and
// none for probes.
type onlyPeer struct {
	ref   wire.Ref
	known bool
}

func (s *onlyPeer) Add(ref wire.Ref, m wire.Member, _ *rand.Rand) {
	if m.Name == "b" {
		s.ref, s.known = ref, true
	}
}

func (s *onlyPeer) Remove(ref wire.Ref) { s.known = s.known && ref != s.ref }

func (s *onlyPeer) Next(*rand.Rand) (wire.Ref, bool) { return 0, false }

func (s *onlyPeer) Pick(dst []wire.Ref, n int, _ wire.Purpose, except wire.Ref, _ *rand.Rand) []wire.Ref {
	if n > 0 && s.known && s.ref != except {
		dst = append(dst, s.ref)
	}
	return dst
}

func newSwimPair(members int) (pair, error) {
	p := &swimPair{compared: make(chan struct{}, 1), members: members}
	p.ports = [2]*swimPort{newSwimPort("10.0.0.1:7946"), newSwimPort("10.0.0.2:7946")}
	for i, port := range p.ports {
		other := p.ports[1-i]
		port.out = func(packet []byte) {
			if i == 0 && kindOf(packet) == protocol.Compare {
				p.compares()
			}
			p.passes(len(packet))
			// The node reuses the buffer of packet after this call.
			_ = other.push(append([]byte(nil), packet...), port.addr, nil)
		}
		port.dial = func() net.Conn {
			if i == 0 { // a periodic comparison begins with a stream
				p.compares()
			}
			x, y := p.link()
			other.streams <- y
			return x
		}
	}
	for i, port := range p.ports {
		config := quietSwim(port)
		config.Name = []string{"a", "b"}[i]
		config.Timing.ProbeInterval, config.Timing.ProbeTimeout = time.Second, 500*time.Millisecond // no probes
		config.Selector = new(onlyPeer)
		if i == 0 {
			config.Timing.SyncInterval = betweenSyncs
		}
		var err error
		if p.nodes[i], err = swim.Start(config); err != nil {
			_ = p.end() // the first error is the cause
			return nil, err
		}
	}
	if err := p.introduce(); err != nil {
		_ = p.end()
		return nil, err
	}
	return p, nil
}

// compares notes that the first node begins a comparison.
func (p *swimPair) compares() {
	p.first.Store(0)
	select {
	case p.compared <- struct{}{}:
	default:
	}
}

// introduce tells the first node of all members, by the second.
func (p *swimPair) introduce() error {
	if err := fillSwim(p.nodes[1], p.ports[1], p.members); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	if err := p.nodes[0].Join(ctx, p.ports[1].addr); err != nil {
		return err
	}
	err := eventually("both know all", func() bool {
		return len(p.nodes[0].Members()) == p.members+2 && len(p.nodes[1].Members()) == p.members+2
	})
	time.Sleep(200 * time.Millisecond) // until the traffic of the join has ended
	return err
}

func (p *swimPair) wire() *crossing { return &p.crossing }

// change returns when the first node knows the change, so that its next
// comparison finds it.
func (p *swimPair) change(round, rows int) error {
	m := wire.Message{Kind: protocol.Gossip, Sender: wire.Sender{Name: "teller", Epoch: birth}}
	for i := range rows {
		m.Updates = append(m.Updates, changed(i, round).update())
	}
	packet, err := swimPacket(&m)
	if err == nil {
		err = p.ports[0].push(packet, "10.99.0.1:7946", time.After(patience))
	}
	if err != nil {
		return err
	}
	p.told = changed(rows-1, round)
	return eventually("swim is told what changed", func() bool { return p.knows(0) })
}

// knows reports whether a node knows the last change.
func (p *swimPair) knows(node int) bool {
	m, _ := p.nodes[node].Member(p.told.name)
	return m.Meta == p.told.meta
}

// changed returns the claim about a member in a round.
func changed(i, round int) claim {
	c := claimAbout(i)
	c.incarnation += uint32(round) + 1
	c.meta += ";" + string(rune('a'+round%26))
	return c
}

// unsealed opens packets that are not sealed.
var unsealed = envelope.New("", nil)

// kindOf returns the kind of message in a packet that is not sealed.
func kindOf(packet []byte) uint8 {
	var m wire.Message
	plain, err := unsealed.Open(nil, packet)
	if err == nil {
		err = codec.Msgpack{}.Decode(&m, plain)
	}
	if err != nil {
		return 0
	}
	return m.Kind
}

// quiet is the time without traffic that ends an exchange.
const quiet = 15 * time.Millisecond

// sync waits for the next comparison, and for further ones until the second
// node knows the last change: on a busy machine, a comparison may have begun
// before it.
func (p *swimPair) sync() (time.Duration, error) {
	select {
	case <-p.compared: // a comparison that began before
	default:
	}
	for end := time.After(patience); ; {
		select {
		case <-p.compared:
		case <-end:
			return 0, errors.New("swim compares nothing, or finds no difference")
		}
		if took := p.exchange(); p.knows(1) {
			return took, nil
		}
	}
}

// exchange waits until there has been no traffic for a while, and returns the
// time from the first byte of the last exchange to its last.
func (p *swimPair) exchange() time.Duration {
	for {
		time.Sleep(quiet)
		first, last := p.first.Load(), p.last.Load()
		if first != 0 && first <= last && time.Since(time.Unix(0, last)) >= quiet {
			return time.Duration(last - first)
		}
	}
}

func (p *swimPair) end() (err error) {
	for _, n := range p.nodes {
		if n == nil {
			continue
		}
		if dropped := swimDrops(n); err == nil {
			err = dropped
		}
		_ = n.Close() // the transport belongs to the benchmark
	}
	return err
}

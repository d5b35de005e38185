package cluster_test

import (
	"fmt"
	"net"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/codec"
	"github.com/swim-go/swim/internal/protocol/envelope"
	"github.com/swim-go/swim/security"
	"github.com/swim-go/swim/wire"
)

// A siege is a live cluster of three on the loopback interface, with an
// attacker that sends any packets to one of them. The rows of a table attack it
// one after the other. After each, nothing may have changed but the counters of
// dropped input.
type siege struct {
	*testing.T
	setting
	nodes  []*swim.Node
	victim *swim.Node

	envelope *envelope.Envelope // the attacker's
	conn     *net.UDPConn
	to       netip.AddrPort // the victim
	sent     atomic.Int64   // bytes, by the attacker
	answered atomic.Int64   // bytes, to the attacker

	patience time.Duration // for what an attack began to end

	mu     sync.Mutex
	events []string
}

// setting has the cluster's requirements and the attacker's means.
type setting struct {
	name string
	// sealer of a member, and of the attacker; nil if there is none.
	sealer, attackers func() swim.Sealer
	// outside: the attacker's packets are not opened.
	outside bool
}

var (
	clusterKey = security.GenerateKey()
	strangeKey = security.GenerateKey()
)

func sure[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func sealerOf(keys ...security.Key) *security.KeyedSealer {
	return security.NewSealer(security.NewKeyring(keys[0], keys[1:]...))
}

// settings: every sender is trusted; then the attacker is not; and then it has
// the key.
var settings = []setting{
	{name: "without a sealer"},
	{
		name:      "without the key",
		sealer:    func() swim.Sealer { return sealerOf(clusterKey) },
		attackers: func() swim.Sealer { return sealerOf(strangeKey) }, outside: true,
	},
	{
		name:      "with the key",
		sealer:    func() swim.Sealer { return sealerOf(clusterKey) },
		attackers: func() swim.Sealer { return sealerOf(clusterKey) },
	},
}

// siegeCluster is the name of the cluster, which the attacker knows.
const siegeCluster = "siege"

func (s setting) configure(c *swim.Config) {
	c.Cluster = siegeCluster
	if s.sealer != nil {
		c.Sealer = s.sealer()
	}
}

func (s setting) forge() *envelope.Envelope {
	if s.attackers == nil {
		return envelope.New(siegeCluster, nil)
	}
	return envelope.New(siegeCluster, s.attackers())
}

// layTo starts the cluster and waits until all know all.
func (s setting) layTo(t *testing.T, configure func(*swim.Config)) *siege {
	t.Helper()
	noLeaks(t)
	g := &siege{T: t, setting: s, envelope: s.forge(), patience: patience}
	for i := range 3 {
		cfg := swim.Config{Name: fmt.Sprintf("n%d", i), Meta: "a member"}
		cfg.Timing.DisableCrashDetection = true // goroutines and streams are counted
		cfg.Timing.ProbeInterval = 500 * time.Millisecond
		s.configure(&cfg)
		configure(&cfg)
		node := start(t, cfg)
		if i > 0 {
			g.join(node)
		}
		g.nodes = append(g.nodes, node)
	}
	g.victim = g.nodes[0]
	for _, node := range g.nodes {
		g.eventually("all know all", func() bool { return len(node.Members()) == len(g.nodes) })
	}
	g.listen()
	for _, node := range g.nodes {
		go g.hear(node)
	}
	g.eventually("the news is told", func() bool { return len(g.news()) >= len(g.nodes)*len(g.nodes) })
	return g
}

// join joins a node to the victim.
func (g *siege) join(node *swim.Node) {
	g.Helper()
	var err error
	despiteStalls(func() bool {
		err = node.Join(g.Context(), g.nodes[0].Local().Addr)
		return err == nil
	})
	if err != nil {
		g.Fatal(err)
	}
}

// listen opens the attacker's socket, and counts the packets that come back to
// it.
func (g *siege) listen() {
	g.Helper()
	g.to = netip.MustParseAddrPort(g.victim.Local().Addr)
	// Not connected, since answers may come from elsewhere.
	conn, err := net.ListenUDP("udp", &net.UDPAddr{IP: g.to.Addr().AsSlice()})
	if err != nil {
		g.Fatal(err)
	}
	g.conn = conn
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		var b [1 << 16]byte
		for {
			n, _, err := conn.ReadFromUDP(b[:])
			if err != nil {
				return
			}
			g.answered.Add(int64(n))
		}
	}()
	g.Cleanup(func() { _ = conn.Close(); <-ended })
}

// hear records the events of a node.
func (g *siege) hear(node *swim.Node) {
	for e := range node.Events(g.Context()) {
		g.mu.Lock()
		g.events = append(g.events, fmt.Sprintf("%s: %v %s (%v)", node.Local().Name, e.Kind, e.Member.Name, e.Reason))
		g.mu.Unlock()
	}
}

func (g *siege) news() []string {
	g.mu.Lock()
	defer g.mu.Unlock()
	return slices.Clone(g.events)
}

// eventually waits for an effect in other goroutines.
func (g *siege) eventually(what string, holds func() bool) {
	g.Helper()
	look := time.NewTicker(time.Millisecond)
	defer look.Stop()
	for end := time.Now().Add(patience); !holds(); <-look.C {
		if time.Now().After(end) {
			g.Fatalf("not within %v: %s\n%+v", patience, what, g.victim.Stats())
		}
	}
}

// write sends a packet of any bytes to the victim.
func (g *siege) write(packet []byte) {
	g.Helper()
	n, err := g.conn.WriteToUDPAddrPort(packet, g.to)
	if err != nil {
		g.Fatal(err)
	}
	g.sent.Add(int64(n))
}

// seal puts bytes into an envelope as good as the attacker can make one.
func (g *siege) seal(message []byte) []byte {
	g.Helper()
	packet, err := g.envelope.Seal(nil, message)
	if err != nil {
		g.Fatal(err)
	}
	return packet
}

// encode encodes a message, however wrong.
func (g *siege) encode(m wire.Message) []byte {
	g.Helper()
	data, err := codec.Msgpack{}.Append(nil, &m)
	if err != nil {
		g.Fatal(err)
	}
	return data
}

// say sends a message in an unknown name.
func (g *siege) say(m wire.Message) {
	g.Helper()
	if m.Sender.Name == "" {
		m.Sender = wire.Sender{Name: "evil", Epoch: 1}
	}
	g.write(g.seal(g.encode(m)))
}

// tooLarge is a packet that is counted in every setting.
var tooLarge = make([]byte, 1500)

// processed returns when the victim is done with all that was sent before.
func (g *siege) processed() {
	g.Helper()
	before := g.victim.Stats().Drops.Oversized
	look := time.NewTicker(200 * time.Microsecond)
	defer look.Stop()
	for i := 0; g.victim.Stats().Drops.Oversized == before; i++ {
		if i%500 == 0 { // again, since it may be shed
			g.write(tooLarge)
			g.sent.Add(-int64(len(tooLarge)))
		}
		<-look.C
	}
}

// each sends many packets, no faster than the victim reads them, so that the
// socket sheds none.
func (g *siege) each(n int, packet func(i int) []byte) {
	g.Helper()
	for i := range n {
		g.write(packet(i))
		if i%32 == 31 {
			g.processed()
		}
	}
}

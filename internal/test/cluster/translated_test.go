package cluster_test

import (
	"fmt"
	"net"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/codec"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/transport"
	"github.com/swim-go/swim/wire"
)

// translated is the transport of a node behind an address translator: its
// packets come from another port than the one that it announces, and it is
// reached at both.
type translated struct {
	*transport.Memory
	outside *transport.Memory
	arrived chan packetFrom
	closed  chan struct{}
}

type packetFrom struct {
	data []byte
	from string
}

func (n network) translated(addr, outside string) *translated {
	t := &translated{Memory: n.listen(addr), outside: n.listen(outside), arrived: make(chan packetFrom), closed: make(chan struct{})}
	for _, m := range []*transport.Memory{t.Memory, t.outside} {
		go func() {
			buf := make([]byte, 2048)
			for {
				size, from, err := m.ReadPacket(buf)
				if err != nil {
					return
				}
				select {
				case t.arrived <- packetFrom{append([]byte(nil), buf[:size]...), from}:
				case <-t.closed:
					return
				}
			}
		}()
	}
	return t
}

func (t *translated) ReadPacket(p []byte) (int, string, error) {
	select {
	case a := <-t.arrived:
		return copy(p, a.data), a.from, nil
	case <-t.closed:
		return 0, "", net.ErrClosed
	}
}

func (t *translated) WritePacket(p []byte, to string) error { return t.outside.WritePacket(p, to) }

func (t *translated) Close() error {
	close(t.closed)
	_ = t.outside.Close()
	return t.Memory.Close()
}

// Members behind one address translator have the rate of members, each for
// itself, and not together that of one unknown host.
func TestMembersBehindATranslatorAreNotThrottled(t *testing.T) {
	for name, sealer := range map[string]swim.Sealer{"sealed": reversingSealer{}, "plain": nil} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, n network) {
				limits := func(c *swim.Config) {
					c.Sealer = sealer
					c.Limits.SourceRate, c.Limits.MemberRate = 10, 1000
				}
				a := n.start("10.0.0.9:1", limits)
				var nodes []*swim.Node
				for i := range 8 {
					host := "10.0.0.1"
					if sealer != nil { // the key is proof enough
						host = "10.0.0.2"
					}
					node := n.start(fmt.Sprintf("unused %d", i), limits, func(c *swim.Config) {
						c.Name = fmt.Sprint("b", i)
						c.Transport = n.translated(fmt.Sprint("10.0.0.1:", 1000+i), fmt.Sprint(host, ":", 2000+i))
					})
					n.join(node, "10.0.0.9:1")
					nodes = append(nodes, node)
				}
				n.waitLive(a, 9)
				n.pass(20 * time.Second) // until all have responded to a ping
				before := a.Stats()
				for range 200 {
					for _, node := range nodes {
						if err := node.SendPacket(t.Context(), "10.0.0.9:1", []byte("hello")); err != nil {
							t.Fatal(err)
						}
					}
					n.pass(20 * time.Millisecond)
				}
				after := a.Stats()
				if d := minus(after.Drops, before.Drops); d.SourceRate > 20 || d.MemberRate > 0 || after.PacketsIn-before.PacketsIn < 1600 {
					t.Errorf("of %d packets, dropped %+v", after.PacketsIn-before.PacketsIn, d)
				}
			})
		})
	}
}

// Without a Sealer, an attacker can invent members at its own host, but their
// packets are still those of one unknown host.
func TestInventedMembersProveNoSource(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		a := n.start("a", func(c *swim.Config) { c.Limits.SourceRate, c.Limits.MemberRate = 10, 1000 })
		evil := n.listen("10.0.0.1:1")
		for i := range 500 {
			name := fmt.Sprint("invented", i%5)
			message, err := codec.Msgpack{}.Append(nil, &wire.Message{
				Kind: protocol.Gossip, Sender: wire.Sender{Name: name, Epoch: 1},
				Updates: []wire.Update{{Member: wire.Member{Name: name, Addr: "10.0.0.1:2", Epoch: 1, State: wire.Alive}}},
			})
			if err != nil {
				t.Fatal(err)
			}
			if err := evil.WritePacket(enclose(t, "", message), "a"); err != nil {
				t.Fatal(err)
			}
		}
		n.pass(time.Millisecond * 100)
		if s := a.Stats(); s.Alive < 2 || s.Drops.SourceRate < 400 {
			t.Errorf("%d members, dropped %+v", s.Alive, s.Drops)
		}
	})
}

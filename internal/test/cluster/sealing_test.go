package cluster_test

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/protocol/envelope"
	"github.com/swim-go/swim/security"
)

// rollout is a Sealer that is introduced to a running cluster.
type rollout struct {
	swim.Sealer
	accept, send atomic.Bool // unsealed packets
}

func (r *rollout) Plain() (accept, send bool) { return r.accept.Load(), r.send.Load() }

// A running cluster begins to seal, node by node and stage by stage, without a
// suspicion.
func TestSealingIsIntroducedStageByStage(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		key := security.GenerateKey()
		var sealers []*rollout
		sealing := func(plain bool) func(*swim.Config) {
			s := &rollout{Sealer: security.NewSealer(security.NewKeyring(key))}
			s.accept.Store(plain)
			s.send.Store(plain)
			sealers = append(sealers, s)
			return func(c *swim.Config) { c.Sealer = s }
		}
		plain := n.start("plain")
		nodes := []*swim.Node{n.start("a", sealing(true)), n.start("b", sealing(true)), n.start("c", sealing(true))}
		for _, node := range nodes {
			n.join(node, "plain")
		}
		n.waitLive(plain, 4)
		if err := plain.Leave(t.Context()); err != nil {
			t.Fatal(err)
		}
		_ = plain.Close()
		for _, s := range sealers {
			s.send.Store(false)
			n.pass(20 * time.Second)
		}
		for _, s := range sealers {
			s.accept.Store(false)
			n.pass(20 * time.Second)
		}
		for _, node := range nodes {
			s := node.Stats()
			if s.Alive != 3 || s.Protocol.Suspicions != 0 || s.Drops.Unsealed+s.Drops.Sealed != 0 {
				t.Errorf("%s: %d alive, %d suspicions, dropped %+v", node.Local().Name, s.Alive, s.Protocol.Suspicions, s.Drops)
			}
		}
		late := n.start("late")
		if err := late.Join(t.Context(), "a"); err == nil {
			t.Error("one without a Sealer joined")
		}
		if d := nodes[0].Stats().Drops; d.Unsealed == 0 {
			t.Errorf("dropped %+v", d)
		}
		n.join(n.start("later", sealing(false)), "a")
	})
}

// Packets that a Sealer rejects are counted by reason.
func TestWhatDoesNotOpenIsCountedByReason(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		key, other := security.GenerateKey(), security.GenerateKey()
		sealer := func(k security.Key) *security.KeyedSealer { return security.NewAESGCM(security.NewKeyring(k)) }
		a := n.start("a", func(c *swim.Config) { c.Sealer = sealer(key) })
		evil := n.attacker(a)
		seal := func(s swim.Sealer) []byte {
			packet, err := envelope.New("", s).Seal(nil, []byte("no message"))
			if err != nil {
				t.Fatal(err)
			}
			return packet
		}
		check := func(what string, packet []byte, want swim.Drops) {
			t.Helper()
			if got := evil.send(packet).Drops; got != want {
				t.Errorf("%s: dropped %+v, want %+v", what, got, want)
			}
		}
		good := seal(sealer(key))
		check("sealed well", good, swim.Drops{Malformed: 1})
		check("once more", good, swim.Drops{Replayed: 1})
		check("by another key", seal(sealer(other)), swim.Drops{UnknownKey: 1})
		bad := seal(sealer(key))
		bad[len(bad)-1] ^= 1
		check("altered", bad, swim.Drops{Forged: 1})
		recorded := seal(sealer(key))
		n.pass(time.Hour)
		check("recorded an hour ago", recorded, swim.Drops{ClockSkew: 1})
	})
}

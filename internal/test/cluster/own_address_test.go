package cluster_test

import (
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/testhook"
	"github.com/swim-go/swim/transport"
)

// rejectingAddr gives a node a Config.Admit that rejects an address, except with
// a token.
func rejectingAddr(addr string) func(*swim.Config) {
	return func(c *swim.Config) {
		c.Admit = func(m swim.Member, token string) error {
			if m.Addr == addr && token == "" {
				return errors.New("another network")
			}
			return nil
		}
	}
}

// The announced address is not reached, and the host has one that is.
func TestNodeTriesOnlyAdmittedAddresses(t *testing.T) {
	for rejected, want := range map[string]string{"b": "wrong-b", "bridge": "b"} {
		bubble(t, func(t *testing.T, n network) {
			n.start("a", rejectingAddr(rejected))
			h := &testhook.Host{Addrs: func() []string { return []string{"bridge", "b"} }}
			b := n.startOn(h, "b", seeded("a"), rejectingAddr(rejected), func(c *swim.Config) {
				c.Transport = misaddressed{c.Transport.(*transport.Memory)}
			})
			n.pass(10 * time.Second)
			if b.Local().Addr != want {
				t.Errorf("it announces %s, want %s", b.Local().Addr, want)
			}
		})
	}
}

func TestNodeAnnouncesOnlyAdmittedAddresses(t *testing.T) {
	keeping(t, func(k *keeper) {
		var addr atomic.Value
		addr.Store("a")
		a := k.start("a", rejectingAddr("other"), func(c *swim.Config) {
			c.Transport = claiming{c.Transport, func() string { return addr.Load().(string) }}
		})
		addr.Store("other")
		k.pass(10 * time.Second)
		if a.Local().Addr != "a" || k.log.Count("not admitted") != 1 {
			k.Errorf("it announces %s:\n%s", a.Local().Addr, k.log)
		}
		err := a.SetToken("any network")
		k.pass(5 * time.Second)
		if err != nil || a.Local().Addr != "other" {
			k.Errorf("with a token it announces %s: %v", a.Local().Addr, err)
		}
	})
}

// A program may set the token for its new address afterwards.
func TestSetAdvertiseOnlyWarnsOfARejectedAddress(t *testing.T) {
	keeping(t, func(k *keeper) {
		a := k.start("a", rejectingAddr("other"))
		err := a.SetAdvertise("other")
		k.pass(time.Second)
		if err != nil || a.Local().Addr != "other" || k.log.Count("Config.Admit rejects") != 1 {
			k.Errorf("it announces %s: %v\n%s", a.Local().Addr, err, k.log)
		}
	})
}

package main

import (
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/memberlist"
	"github.com/hashicorp/serf/serf"
)

// An operator removes a member for good, before or after its failure is known.
// Its process starts again without a seed.
func TestAPrunedMemberStaysOutside(t *testing.T) {
	for _, wait := range []time.Duration{0, 20 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			t.Cleanup(func() { time.Sleep(time.Minute) }) // for pending timers
			var network memberlist.MockNetwork
			start := func(name string, transport memberlist.Transport) *serf.Serf {
				c := serf.DefaultConfig()
				c.NodeName, c.LogOutput = name, io.Discard
				c.MemberlistConfig.Transport, c.MemberlistConfig.LogOutput = transport, io.Discard
				s, err := serf.Create(c)
				if err != nil {
					t.Fatal(err)
				}
				t.Cleanup(func() { _ = s.Shutdown() })
				return s
			}
			a, b := start("a", network.NewTransport("a")), start("b", network.NewTransport("b"))
			port := network.NewTransport("c")
			c := start("c", reusable{port})
			for _, s := range []*serf.Serf{b, c} {
				if _, err := s.Join([]string{a.Memberlist().LocalNode().Address()}, false); err != nil {
					t.Fatal(err)
				}
			}
			time.Sleep(3 * time.Second)
			_ = c.Shutdown()
			discard(port, wait)
			go func() { _ = a.RemoveFailedNodePrune("c") }()
			discard(port, time.Minute)
			start("c", port)
			time.Sleep(20 * time.Second)
			for _, m := range append(a.Members(), b.Members()...) {
				if m.Name == "c" {
					t.Errorf("pruned after %v, the member is %v", wait, m.Status)
				}
			}
		})
	}
}

// reusable is a Transport that outlasts its node.
type reusable struct{ *memberlist.MockTransport }

func (reusable) Shutdown() error { return nil }

// discard drops all that arrives for some time.
func discard(port memberlist.Transport, d time.Duration) {
	for end := time.After(d + time.Millisecond); ; {
		select {
		case <-port.PacketCh():
		case conn := <-port.StreamCh():
			_ = conn.Close()
		case <-end:
			return
		}
	}
}

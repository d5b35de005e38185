package memberlist

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"time"
)

// onLoopback starts a cluster over real sockets. With wrap, each Transport is a
// wrapper of a NetTransport.
func onLoopback(t *testing.T, size int, wrap bool) (all []*Memberlist) {
	for i := range size {
		c := DefaultLANConfig()
		c.Name, c.BindAddr, c.BindPort, c.LogOutput = fmt.Sprint("n", i), "127.0.0.1", 0, io.Discard
		c.SuspicionMult = 1000 // so only a watch can fail a member
		if wrap {
			n, err := NewNetTransport(&NetTransportConfig{BindAddrs: []string{c.BindAddr}})
			if err != nil {
				t.Fatal(err)
			}
			c.Transport = struct{ *NetTransport }{n}
		}
		m, err := Create(c)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = m.Shutdown() })
		for _, other := range all {
			if _, err := m.Join([]string{other.LocalNode().Address()}); err != nil {
				t.Fatal(err)
			}
		}
		all = append(all, m)
	}
	return all
}

func eventually(t *testing.T, goal string, done func() bool) {
	t.Helper()
	for end := time.Now().Add(time.Minute); !done(); time.Sleep(10 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatal("not within a minute:", goal)
		}
	}
}

// Shutdown without Leave closes the sockets, as the end of a process does.
func TestAWatchFindsACrash(t *testing.T) {
	t.Setenv(watchVariable, "")
	// A stall of the machine makes a watch leave the verdict to the probes.
	for range 3 {
		if watchFindsCrash(t) {
			return
		}
	}
	t.Error("in each of three clusters, a member has missed the crash")
}

func watchFindsCrash(t *testing.T) bool {
	all := onLoopback(t, 4, false)
	for _, m := range all {
		eventually(t, "all watch each other", func() bool { return m.node.Stats().Watched == 3 })
	}
	// A watch begins with a ping, whose ack arrives before that of a later ping.
	for _, m := range all[:3] {
		eventually(t, "a ping gets an ack", func() bool { _, err := m.node.Ping(t.Context(), "n3"); return err == nil })
	}
	_ = all[3].Shutdown()
	for range 500 {
		if !slices.ContainsFunc(all[:3], func(m *Memberlist) bool { return m.NumMembers() != 3 }) {
			return true
		}
		time.Sleep(10 * time.Millisecond)
	}
	return false
}

func TestWatchesAreOff(t *testing.T) {
	for setting, wrap := range map[string]bool{"off": false, "all": true} {
		t.Setenv(watchVariable, setting)
		if !onLoopback(t, 1, wrap)[0].node.Timing().DisableCrashDetection {
			t.Errorf("%s, another Transport %v: watches are on", setting, wrap)
		}
	}
}

func TestAnUnknownWatchSettingIsRefused(t *testing.T) {
	t.Setenv(watchVariable, "of")
	var network MockNetwork
	c := DefaultLANConfig()
	c.Transport = network.NewTransport("a")
	if _, err := Create(c); err == nil || !strings.Contains(err.Error(), `SWIM_WATCH is "of"; use auto or swim`) {
		t.Error(err)
	}
}

func TestAnOutageOfThreeSecondsIsForgiven(t *testing.T) {
	for i := range 12 {
		simulate(t, func(c *cluster) {
			all := c.grow([]int{2, 3, 6}[i%3])
			time.Sleep(30*time.Second + time.Duration(i)*83*time.Millisecond)
			all[1].down.Store(true)
			time.Sleep(3 * time.Second)
			all[1].down.Store(false)
			time.Sleep(30 * time.Second)
			c.never("leave", all...)
		})
	}
}

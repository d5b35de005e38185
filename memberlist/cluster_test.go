package memberlist

import (
	"io"
	"log"
	"os"
	"testing"
	"time"
)

// fast returns a configuration for tests with many changes.
func fast(name, addr string, port int) *Config {
	c := DefaultLANConfig()
	c.Name, c.BindAddr, c.BindPort = name, addr, port
	c.ProbeInterval, c.ProbeTimeout, c.GossipInterval = 50*time.Millisecond, 25*time.Millisecond, 5*time.Millisecond
	c.TCPTimeout, c.SuspicionMult = 100*time.Millisecond, 1
	c.LogOutput = io.Discard
	if os.Getenv("MEMBERLIST_LOG") != "" {
		c.LogOutput, c.Logger = nil, log.New(os.Stderr, name+" ", log.Lmicroseconds)
	}
	return c
}

func create(t *testing.T, c *Config) *Memberlist {
	t.Helper()
	m, err := Create(c)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = m.Shutdown() })
	return m
}

func TestRestarts(t *testing.T) {
	a := create(t, fast("a", "127.9.0.1", 0))
	port := 0
	for i := range 10 {
		c := fast("b", "127.9.0.2", port)
		b := create(t, c)
		port = c.BindPort
		if _, err := b.Join([]string{a.LocalNode().Address()}); err != nil {
			t.Fatal(i, err)
		}
		if b.NumMembers() != 2 || a.NumMembers() != 2 {
			t.Errorf("%d: after a join, a knows %v and b %v", i, a.Members(), b.Members())
		}
		if i%2 == 0 {
			time.Sleep(500 * time.Millisecond)
		}
		_ = b.Shutdown()
		if i%3 == 0 {
			time.Sleep(500 * time.Millisecond)
		}
	}
}

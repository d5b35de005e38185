package main

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/benchmarks/internal/harness"
	"github.com/swim-go/swim/benchmarks/internal/peer"
	"github.com/swim-go/swim/benchmarks/internal/progress"
	"github.com/swim-go/swim/registry"
	"github.com/swim-go/swim/transport"
)

const (
	// entryBytes is the size of a key with its value.
	entryBytes = 100
	// patience is the maximum time of each wait, after which the run fails.
	patience = 2 * time.Minute
)

// member is a node with the entries that it has published.
type member struct {
	name     string
	table    map[string]string
	registry *registry.Registry // nil for a node without one
	node     *swim.Node
}

// newMember returns a member that has not started. No two members share a key,
// which is the most expensive case for the index of keys.
func newMember(name string, entries int, options registry.Options) *member {
	m := &member{name: name, table: make(map[string]string), registry: registry.New(nil, options)}
	for i := range entries {
		key := fmt.Sprintf("%s/%04d", name, i)
		m.table[key] = randomValue(key)
	}
	_ = m.registry.SetAll(m.table) // check would notice
	return m
}

// randomValue returns the value of a key. It follows from the key, so that
// other processes can check their copies.
func randomValue(key string) string {
	value := make([]byte, entryBytes-len(key))
	_, _ = rand.NewChaCha8(sha256.Sum256([]byte(key))).Read(value) // cannot fail
	return string(value)
}

// start starts the node, on loopback if listen is nil.
func (m *member) start(listen peer.Listen, seeds ...string) (err error) {
	cfg := swim.Config{Name: m.name, Seeds: seeds}
	if m.registry != nil {
		cfg.Delegate = m.registry.Delegate()
	}
	m.node, err = (&peer.Swim{Listen: listen}).StartNode(cfg)
	return err
}

// check returns an error unless m has exactly the entries of the owners.
func (m *member) check(owners cluster) error {
	for _, owner := range owners {
		for key, want := range owner.table {
			if got, _ := m.registry.Get(owner.name, key); got != want {
				return fmt.Errorf("%s has %q under the key %s, want %q", m.name, got, key, want)
			}
		}
	}
	if got := m.registry.Stats().Entries; got != owners.entries() {
		return fmt.Errorf("%s has %d entries, want %d", m.name, got, owners.entries())
	}
	return nil
}

// cluster is some members in this process.
type cluster []*member

func newCluster(nodes, entries int, options registry.Options) (c cluster) {
	for i := range nodes {
		c = append(c, newMember(fmt.Sprintf("node-%03d", i), entries, options))
	}
	return c
}

// start starts the first member, and then all others at once with it as their
// seed. It waits until each lists all as alive. The caller closes c in any
// case.
func (c cluster) start(listen peer.Listen) error {
	if err := c[0].start(listen); err != nil {
		return err
	}
	if err := c[1:].each(func(m *member) error { return m.start(listen, c[0].node.Local().Addr) }); err != nil {
		return err
	}
	return c.await("all members", func(m *member) bool { return len(m.node.Members(swim.Alive)) == len(c) })
}

// each calls f for all members at the same time, and returns the first error.
func (c cluster) each(f func(*member) error) error {
	errs, _ := progress.Together(c, func(_ int, m *member) (error, error) { return f(m), nil })
	return cmp.Or(errs...)
}

// await waits until a condition has held for each member. It polls one member
// at a time, so as not to compete with the nodes for the processors.
func (c cluster) await(what string, has func(*member) bool) error {
	end := time.Now().Add(patience)
	for _, m := range c {
		for ; !has(m); time.Sleep(10 * time.Millisecond) {
			if time.Now().After(end) {
				return fmt.Errorf("%s does not have %s after %v: %w", m.name, what, patience, harness.ErrLate)
			}
		}
	}
	return nil
}

// startAndCopy is start, and also waits until each member has all entries.
func (c cluster) startAndCopy(listen peer.Listen) error {
	if err := c.start(listen); err != nil {
		return err
	}
	entries := c.entries()
	return c.await("all entries", func(m *member) bool { return m.registry.Stats().Entries >= entries })
}

func (c cluster) check() error { return c.each(func(m *member) error { return m.check(c) }) }

func (c cluster) entries() int {
	return int(c.sum(func(m *member) uint64 { return uint64(len(m.table)) }))
}

func (c cluster) sum(f func(*member) uint64) (sum float64) {
	for _, m := range c {
		sum += float64(f(m))
	}
	return sum
}

func (c cluster) close() {
	_ = c.each(func(m *member) error {
		if m.node == nil {
			return nil
		}
		return m.node.Close()
	})
}

func inMemory(seed uint64) peer.Listen {
	network := transport.NewMemoryNetwork(seed)
	network.SetFaults(transport.Faults{MinDelay: time.Millisecond, MaxDelay: time.Millisecond})
	return func(name string) (swim.Transport, error) { return network.Listen(name) }
}

// lossy loses 5 % of its packets, and nothing of its streams.
type lossy struct{ *transport.UDP }

func listenLossy(string) (swim.Transport, error) {
	t, err := transport.ListenUDP("127.0.0.1:0")
	return lossy{t}, err
}

func (t lossy) WritePacket(p []byte, to string) error {
	if rand.Float64() < 0.05 {
		return nil
	}
	return t.UDP.WritePacket(p, to)
}

package cluster_test

import (
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
)

// hundred starts a cluster above the size at which a roll call asks only a sample.
// Names and metadata are like those of pods.
func (n network) hundred(onEvent func(observer string, e swim.Event)) (nodes []*swim.Node, names []string) {
	for i := range 100 {
		name := fmt.Sprintf("web-7d9f8b6c5d-%05x", i*7_654_321%(1<<20))
		names = append(names, name)
		nodes = append(nodes, n.start(name, func(cfg *swim.Config) {
			cfg.Seeds, cfg.Meta = names[:1], podTags(i)
			cfg.Delegate = swim.DelegateFuncs{Event: func(e swim.Event) { onEvent(name, e) }}
		}))
	}
	n.pass(30 * time.Second)
	return nodes, names
}

func podTags(version int) string {
	return fmt.Sprintf("load=%09d&port=8080&role=web&version=1.42.0&zone=eu-west-1a", version*7_654_321%1e9)
}

// The limits are somewhat above 1.5 times the mean bytes of memberlist, since one
// run varies; benchmarks/scale compares the means.
func TestMassEventsAreCheapAndFailNoRunningMember(t *testing.T) {
	testenv.Slow(t)
	bubble(t, func(t *testing.T, n network) {
		var mu sync.Mutex
		side := make(map[string]int) // 0 for all that run, until a cut
		nodes, names := n.hundred(func(observer string, e swim.Event) {
			mu.Lock()
			defer mu.Unlock()
			if e.Kind == swim.EventFailed && side[observer] >= 0 && side[observer] == side[e.Member.Name] {
				t.Errorf("%s reports %s as failed: %s", observer, e.Member.Name, e.Reason)
			}
		})
		move := func(names []string, to int) {
			mu.Lock()
			defer mu.Unlock()
			for _, name := range names {
				side[name] = to
			}
		}
		nodes, gone, names := nodes[:90], names[90:], names[:90]
		sent := func() (bytes uint64) {
			for _, node := range nodes {
				s := node.Stats()
				bytes += s.PacketBytesOut + s.StreamBytesOut
			}
			return bytes / uint64(len(nodes))
		}
		event := func(what string, members int, most uint64, cause func()) {
			before := sent()
			cause()
			n.eventually(what, func() bool {
				return !slices.ContainsFunc(nodes, func(node *swim.Node) bool { return len(node.Members()) != members })
			})
			n.pass(5 * time.Second)
			if bytes := sent() - before; bytes > most {
				t.Errorf("%s: each node sends %d bytes, want at most %d", what, bytes, most)
			} else {
				t.Logf("%s: %d bytes", what, bytes)
			}
		}
		event("a tenth vanishes", 90, 40_000, func() { move(gone, -1); n.Isolate(gone...) })
		n.pass(10 * time.Second)
		event("partition", 45, 140_000, func() { move(names[45:], 1); n.Partition(names[:45], names[45:], gone) })
		event("healing", 90, 130_000, func() { n.Heal(); n.Isolate(gone...) })
	})
}

// Each member changes its metadata once in 10 s, which is a storm.
func TestMetadataSpreadsInAStorm(t *testing.T) {
	testenv.Slow(t)
	bubble(t, func(t *testing.T, n network) {
		nodes, _ := n.hundred(func(string, swim.Event) {})
		for i := range 2*len(nodes) + 10 {
			if err := nodes[i%100].SetMeta(podTags(100 + i)); err != nil {
				t.Fatal(err)
			}
			if n.pass(100 * time.Millisecond); i < 9 {
				continue
			}
			changed := nodes[(i-9)%100].Local()
			for _, node := range nodes {
				if m, _ := node.Member(changed.Name); m.Meta != changed.Meta {
					t.Fatalf("%s lacks change %d after a second", node.Local().Name, i-9)
				}
			}
		}
	})
}

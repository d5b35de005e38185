package cluster_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/net/address"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/seeds"
)

// A file may be changed while the node runs.
func TestFileSeedsAreReadAgain(t *testing.T) {
	path := filepath.Join(t.TempDir(), "seeds")
	bubble(t, func(t *testing.T, n network) {
		a := n.start("a", discovering(seeds.File(path)))
		n.start("b")
		n.pass(time.Minute)
		if err := os.WriteFile(path, []byte("b\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		if took := n.waitLive(a, 2); took > 40*time.Second {
			t.Errorf("it took %v", took)
		}
	})
}

// A seed that starts late is found soon, also if another node has joined this one
// meanwhile.
func TestLateSeed(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		a := n.start("a", func(c *swim.Config) { c.Seeds = []string{"seed"} })
		n.join(n.start("b"), "a")
		n.pass(5 * time.Second)
		n.start("seed")
		if took := n.waitLive(a, 3); took > 10*time.Second {
			t.Errorf("found after %v", took)
		}
	})
}

// Config.Discover may block until its context ends.
func TestDiscoverThatTakesAllItsTime(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		n.start("a")
		b := n.start("b", func(c *swim.Config) {
			c.Discover = func(ctx context.Context) ([]string, error) {
				<-ctx.Done()
				time.Sleep(time.Millisecond)
				return []string{"a"}, ctx.Err()
			}
		})
		n.waitLive(b, 2)
	})
}

// A silent source delays neither the first attempt at another source, nor the
// later ones.
func TestSilentSourceDelaysNoOther(t *testing.T) {
	testenv.Slow(t)
	useSlowDNS(t)
	const live, own = "10.0.0.1:1", "10.0.0.2:1"
	var vanished []string
	for i := range 100 {
		vanished = append(vanished, fmt.Sprintf("10.0.1.%d:1", i))
	}
	silent := func(ctx context.Context) ([]string, error) { <-ctx.Done(); return nil, ctx.Err() }
	answers := func(context.Context) ([]string, error) { return []string{live}, nil }
	parts := func(ctx context.Context) ([]string, error) {
		address.SearchOf(ctx).Parts = []address.Source{silent, answers}
		return nil, nil
	}
	for name, test := range map[string]struct {
		seeds, snapshot []string
		discover        address.Source
	}{
		"seed beside Discover":     {seeds: []string{live}, discover: silent},
		"snapshot beside Discover": {snapshot: []string{live}, discover: silent},
		"name beside name":         {seeds: []string{"100s.test.:1", "0s.test.:1"}},
		"Discover beside name":     {seeds: []string{"100s.test.:1"}, discover: answers},
		"seed beside seed":         {seeds: []string{vanished[0], live}},
		"seed beside snapshot":     {seeds: []string{live}, snapshot: vanished},
		"snapshot beside seeds":    {seeds: vanished, snapshot: []string{live}},
		"parts of Discover":        {discover: parts},
	} {
		// The third round begins within 3.75 s.
		for late, limit := range map[time.Duration]time.Duration{0: time.Second / 2, 2 * time.Second: 5 * time.Second / 2} {
			t.Run(fmt.Sprint(name, " ", late), func(t *testing.T) {
				keeping(t, func(k *keeper) {
					k.Isolate(vanished...)
					k.put("b", snapshotOf("", own, 1, test.snapshot...))
					var seed *swim.Node
					if late == 0 {
						seed = k.network.start(live)
					}
					b := k.start(own, seeded(test.seeds...), discovering(test.discover), func(c *swim.Config) { c.Snapshot = k.path("b") })
					if late > 0 {
						k.pass(late)
						seed = k.network.start(live)
					}
					took := k.waitLive(b, 2)
					k.pass(12 * time.Second)
					if took > limit || k.log.Count("no seed accepted") > 0 && late == 0 {
						k.Errorf("joined after %v:\n%s", took, k.log)
					}
					_, _ = b.Close(), seed.Close()
					k.pass(5 * time.Minute) // the name server ends
				})
			})
		}
	}
}

func TestEmptyDiscoveryIsLoggedOnce(t *testing.T) {
	for minMembers, want := range []int{1, 0} {
		keeping(t, func(k *keeper) {
			none := discovering(func(context.Context) ([]string, error) { return nil, nil })
			a := k.start("a", none, func(c *swim.Config) { c.MinMembers = minMembers })
			err := k.ready(a, time.Second)
			k.pass(time.Minute)
			if err != nil || k.log.Count("Config.MinMembers") != want {
				k.Errorf("MinMembers %d: %v:\n%s", minMembers, err, k.log)
			}
		})
	}
}

// The second round finds no seeds, and ends before the first.
func TestReadyWaitsForTheFirstRound(t *testing.T) {
	useSlowDNS(t)
	bubble(t, func(t *testing.T, n network) {
		n.start("10.0.0.1:1")
		var called atomic.Bool
		a := n.start("10.0.0.2:1", discovering(func(context.Context) ([]string, error) {
			if called.Swap(true) {
				return nil, nil
			}
			return []string{"3s.test.:1"}, nil
		}))
		if err := n.ready(a, time.Minute); err != nil || len(a.Members()) != 2 {
			t.Errorf("it lists %s: %v", liveNames(a), err)
		}
	})
}

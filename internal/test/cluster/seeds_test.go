package cluster_test

import (
	"context"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/swim-go/swim"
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

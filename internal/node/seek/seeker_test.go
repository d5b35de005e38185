package seek

import (
	"context"
	"fmt"
	"maps"
	"testing"

	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/node/directory"
	"github.com/swim-go/swim/internal/node/port"
	"github.com/swim-go/swim/internal/node/support"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/transport"
	"github.com/swim-go/swim/wire"
)

// Of more seeds than a node looks at it takes others each time, and not the
// first ones again and again.
func TestTooManySeeds(t *testing.T) {
	testenv.Long(t)
	tr, err := transport.NewMemoryNetwork(1).Listen("a")
	if err != nil {
		t.Fatal(err)
	}
	var seeds []string
	for i := range 20 * maxSeedAddrs {
		seeds = append(seeds, fmt.Sprint("seed", i))
	}
	env, end, _ := support.NewEnv(nil)
	defer end()
	j := &Joiner{Env: env, Layers: port.ReadLayers(tr, nil, ""), Directory: directory.New(wire.Member{Name: "a"}, false, func(id step.Identity) *step.Identity { return &id })}
	s := NewSeeker(j, nil, func(context.Context) ([]string, error) { return seeds, nil }, nil)
	seen := make(map[string]bool)
	for range 4 {
		r := s.begin(func(r *round) { r.lookUp(func([]seed) []seed { return nil }) })
		<-r.done
		if len(r.given) != maxSeedAddrs || len(r.problems) > 0 {
			t.Fatalf("%d seeds, %v", len(r.given), r.problems)
		}
		maps.Copy(seen, r.given)
	}
	if len(seen) <= 3*maxSeedAddrs || seeds[0] != "seed0" {
		t.Errorf("in four rounds it looks at %d of them; the first is now %s", len(seen), seeds[0])
	}
}

package seek

import (
	"context"
	"fmt"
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
		found, problems := s.lookUp(t.Context())
		if len(found) != maxSeedAddrs || len(problems) > 0 {
			t.Fatalf("%d seeds, %v", len(found), problems)
		}
		for _, f := range found {
			seen[f.addr] = true
		}
	}
	if len(seen) <= 3*maxSeedAddrs || seeds[0] != "seed0" {
		t.Errorf("in four rounds it looks at %d of them; the first is now %s", len(seen), seeds[0])
	}
}

func TestSeedsAndSnapshotTakeTurns(t *testing.T) {
	seeds := func(addrs ...string) (s []seed) {
		for _, addr := range addrs {
			s = append(s, seed{text: addr, addr: addr})
		}
		return s
	}
	for _, test := range []struct {
		a, b []seed
		want string
	}{
		{nil, nil, "[]"},
		{seeds("a", "b", "c", "d"), nil, "[{a a } {b b } {c c }]"},
		{nil, seeds("x"), "[{x x }]"},
		{seeds("a", "b", "c"), seeds("x", "y"), "[{a a } {x x } {b b }]"},
		{seeds("a", "b"), seeds("a", "x"), "[{a a } {b b } {x x }]"},
	} {
		if got := fmt.Sprint(alternate(test.a, test.b, 3)); got != test.want {
			t.Errorf("%v and %v: %s, want %s", test.a, test.b, got, test.want)
		}
	}
}

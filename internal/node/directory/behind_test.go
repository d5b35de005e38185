package directory

import (
	"testing"

	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/wire"
)

func TestBehind(t *testing.T) {
	alive := func(name string) wire.Member { return wire.Member{Name: name, State: wire.Alive} }
	d := New(alive("self"), false, func(id step.Identity) *step.Identity { return &id })
	s := d.Subscribe()
	s.Next()
	d.Apply([]step.Event{{Kind: step.Changed, After: alive("early")}})
	version := s.Version()
	d.Apply([]step.Event{{Kind: step.Changed, After: alive("late")}, {Kind: step.Isolated}})
	for _, step := range []struct {
		from  string
		takes int
	}{{"self", 2}, {"late", 1}} {
		takes := 0
		for ; s.Behind(version, step.from); takes++ {
			s.Next()
		}
		if takes != step.takes {
			t.Errorf("%d changes before a message of %s, want %d", takes, step.from, step.takes)
		}
	}
}

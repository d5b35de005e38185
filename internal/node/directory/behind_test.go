package directory

import (
	"testing"

	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/wire"
)

func TestBehind(t *testing.T) {
	alive := func(name string) wire.Member { return wire.Member{Name: name, State: wire.Alive} }
	d := New(alive("self"), false, func(id core.Identity) *core.Identity { return &id })
	s := d.Subscribe()
	s.Next()
	d.Apply([]core.Event{{Kind: core.Changed, After: alive("early")}})
	version := s.Version()
	d.Apply([]core.Event{{Kind: core.Changed, After: alive("late")}, {Kind: core.Isolated}})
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

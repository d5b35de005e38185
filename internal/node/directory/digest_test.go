package directory

import (
	"testing"

	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/wire"
)

func TestDigestHasTheNamesAndMetadataOfLiveMembers(t *testing.T) {
	digest := func(changes ...wire.Member) uint32 {
		d := testDirectory(wire.Member{Name: "self", State: wire.Alive})
		for _, m := range changes {
			d.Apply([]step.Event{{Kind: step.Changed, Before: wire.Member{Name: m.Name}, After: m}})
		}
		return d.Stats().Digest
	}
	alive := func(name, meta string) wire.Member { return wire.Member{Name: name, Meta: meta, State: wire.Alive} }
	a, b := alive("a", "1"), alive("b", "2")
	want := digest(a, b)
	if want != 0xa90f3af {
		t.Errorf("the digest is %#x; nodes of other versions would disagree", want)
	}
	for name, c := range map[string]struct {
		got  uint32
		same bool
	}{
		"order":      {digest(b, a), true},
		"epoch":      {digest(a, wire.Member{Name: "b", Meta: "2", State: wire.Suspect, Epoch: 9, Incarnation: 3}), true},
		"tombstone":  {digest(a, b, alive("c", ""), wire.Member{Name: "c", State: wire.Failed}), true},
		"forgotten":  {digest(a, b, alive("c", ""), wire.Member{Name: "c"}), true},
		"update":     {digest(a, alive("b", "old"), b), true},
		"missing":    {digest(a), false},
		"swapped":    {digest(alive("a", "2"), alive("b", "1")), false},
		"other name": {digest(a, alive("b2", "")), false},
	} {
		if (c.got == want) != c.same {
			t.Errorf("%s: %#x against %#x", name, c.got, want)
		}
	}
}

package directory

import (
	"testing"

	"github.com/swim-go/swim/wire"
)

func TestKnownSources(t *testing.T) {
	k := newSources(false)
	var none wire.Member
	a := wire.Member{Name: "a", Addr: "1", State: wire.Alive}
	b := wire.Member{Name: "b", Addr: "1", State: wire.Suspect}
	check := func(want bool) {
		t.Helper()
		if k.Has("1") != want || k.Has("2") || len(k.addrs) > 1 {
			t.Errorf("known are %v, want \"1\": %v", k.addrs, want)
		}
	}
	check(false)
	k.change(&none, &a)
	check(true)
	k.change(&none, &b)
	failed := a
	failed.State = wire.Failed
	k.change(&a, &failed)
	check(true)
	moved := b
	moved.Addr = "3"
	k.change(&b, &moved)
	check(false)
	k.change(&moved, &none)
	k.change(&failed, &none)
	if len(k.addrs) != 0 {
		t.Errorf("%v remain", k.addrs)
	}
}

// A proved source is charged to the announced address, and each member has one.
func TestProvedSources(t *testing.T) {
	for _, anyPort := range []bool{false, true} {
		k := newSources(anyPort)
		a := wire.Member{Name: "a", Addr: "10.0.0.1:7946", State: wire.Alive}
		k.Prove("10.0.0.1:1", a.Addr) // no member yet
		k.change(new(wire.Member), &a)
		for _, from := range []string{"10.0.0.1:1", "10.0.0.1:2"} {
			if got := k.Account(from); got.Own {
				t.Errorf("before the proof: %+v", got)
			}
			k.Prove(from, a.Addr)
			if got := k.Account(from); got != (Account{a.Addr, true, true}) {
				t.Errorf("after the proof: %+v", got)
			}
		}
		if got := k.Account("10.0.0.1:1"); got.Own || len(k.proved) != 1 {
			t.Errorf("the former source: %+v, and %v are proved", got, k.proved)
		}
		k.change(&a, new(wire.Member))
		if got := k.Account("10.0.0.1:2"); got.Member || len(k.proved)+len(k.latest)+len(k.addrs)+len(k.hosts) != 0 {
			t.Errorf("after the end of the member: %+v", got)
		}
	}
}

package node

import (
	"testing"
	"time"

	"github.com/swim-go/swim/transport"
)

func TestKnownSources(t *testing.T) {
	k := newMemberAddrs(false)
	var none Member
	a := Member{Name: "a", Addr: "1", State: Alive}
	b := Member{Name: "b", Addr: "1", State: Suspect}
	check := func(want bool) {
		t.Helper()
		if k.has("1") != want || k.has("2") || len(k.addrs) > 1 {
			t.Errorf("known are %v, want \"1\": %v", k.addrs, want)
		}
	}
	check(false)
	k.change(&none, &a)
	check(true)
	k.change(&none, &b)
	failed := a
	failed.State = Failed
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

func TestSourcesOverConnectionsAreHosts(t *testing.T) {
	if readLayers(struct{ Transport }{new(transport.TCP)}, nil, "").anyPort {
		t.Error("a wrapper that hides what it wraps is by host")
	}
	l := readLayers(struct{ *transport.TCP }{new(transport.TCP)}, nil, "")
	k := newMemberAddrs(l.anyPort)
	k.change(new(Member), &Member{Addr: "10.0.0.1:7946", State: Alive})
	if !k.has("10.0.0.1:51234") || k.has("10.0.0.2:7946") {
		t.Errorf("known are %v", k.addrs)
	}
}

func TestMembersOfOneNetworkAreLimitedApart(t *testing.T) {
	g := newRateLimits(Rates{Member: 1, Source: 1, Stream: 1})
	k := newMemberAddrs(true)
	k.change(new(Member), &Member{Addr: "[fd00::1]:7946", State: Alive})
	k.change(new(Member), &Member{Addr: "[fd00::2]:7946", State: Alive})
	allow := func(from string) bool { return g.allowPacket(time.Second, k.account(from)) }
	for range 2 { // the burst
		if !allow("[fd00::1]:40000") {
			t.Fatal("first")
		}
	}
	if allow("[fd00::1]:40001") {
		t.Error("another port is another member")
	}
	if !allow("[fd00::2]:40000") {
		t.Error("fd00::2 pays for fd00::1")
	}
}

// A proved source is charged to the announced address, and each member has one.
func TestProvedSources(t *testing.T) {
	for _, byHost := range []bool{false, true} {
		k := newMemberAddrs(byHost)
		a := Member{Name: "a", Addr: "10.0.0.1:7946", State: Alive}
		k.prove("10.0.0.1:1", a.Addr) // no member yet
		k.change(new(Member), &a)
		for _, from := range []string{"10.0.0.1:1", "10.0.0.1:2"} {
			if got := k.account(from); got.own {
				t.Errorf("before the proof: %+v", got)
			}
			k.prove(from, a.Addr)
			if got := k.account(from); got != (account{a.Addr, true, true}) {
				t.Errorf("after the proof: %+v", got)
			}
		}
		if got := k.account("10.0.0.1:1"); got.own || len(k.proved) != 1 {
			t.Errorf("the former source: %+v, and %v are proved", got, k.proved)
		}
		k.change(&a, new(Member))
		if got := k.account("10.0.0.1:2"); got.member || len(k.proved)+len(k.latest)+len(k.addrs)+len(k.hosts) != 0 {
			t.Errorf("after the end of the member: %+v", got)
		}
	}
}

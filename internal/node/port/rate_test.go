package port

import (
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/node/directory"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/transport"
	"github.com/swim-go/swim/wire"
)

// sourcesOf returns the sources of live members at the addresses.
func sourcesOf(anyPort bool, addrs ...string) *directory.Sources {
	d := directory.New(wire.Member{Name: "self", State: wire.Alive}, anyPort, func(id step.Identity) *step.Identity { return &id })
	for _, addr := range addrs {
		d.Apply([]step.Event{{Kind: step.Changed, After: wire.Member{Name: addr, Addr: addr, State: wire.Alive}}})
	}
	return d.Sources()
}

func TestSourcesOverConnectionsAreHosts(t *testing.T) {
	if !ReadLayers(struct{ Transport }{new(transport.TCP)}, nil, "").AnyPort {
		t.Error("a wrapper of TCP is not by host")
	}
	l := ReadLayers(struct{ *transport.TCP }{new(transport.TCP)}, nil, "")
	k := sourcesOf(l.AnyPort, "10.0.0.1:7946")
	if !k.Has("10.0.0.1:51234") || k.Has("10.0.0.2:7946") {
		t.Errorf("known are %v", k)
	}
}

func TestMembersOfOneNetworkAreLimitedApart(t *testing.T) {
	g := newRateLimits(Rates{Member: 1, Source: 1, Stream: 1})
	k := sourcesOf(true, "[fd00::1]:7946", "[fd00::2]:7946")
	allow := func(from string) bool { return g.allowMember(time.Second, k.Account(from), protocol.Ping) }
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

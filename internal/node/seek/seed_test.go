package seek

import (
	"errors"
	"strings"
	"testing"

	"github.com/swim-go/swim/internal/node/port"
	"github.com/swim-go/swim/transport"
)

func TestSeedErrorShowsNoKey(t *testing.T) {
	const key = "q0T7vXbL2mZc8RkWy5HdJ1uFn9GsA4eYpB6iO3tKxVw="
	for _, text := range []string{key, key[:43], key[1:], key[:22] + "=="} {
		if err := CheckSeed(text); err == nil || strings.Contains(err.Error(), key[5:20]) {
			t.Errorf("%s: %v", text, err)
		}
	}
}

// Until its link comes up, a node that binds all addresses announces loopback.
func TestHostWithoutAnAddressAwaitsItsMembers(t *testing.T) {
	endpoint, _ := transport.NewMemoryNetwork(1).Listen("127.0.0.1:1")
	defer endpoint.Close()
	for bindsAll, want := range map[bool]int{true: silent, false: misled} {
		j := &Joiner{Layers: &port.Layers{Transport: endpoint}, BindsAll: bindsAll}
		if text, rank := j.remedy(seed{addr: "10.0.0.1:1", member: "b"}, errors.New("network is unreachable")); rank != want {
			t.Errorf("binds all %v: rank %d, %s", bindsAll, rank, text)
		}
	}
}

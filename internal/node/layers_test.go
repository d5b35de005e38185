package node

import (
	"testing"

	"github.com/swim-go/swim/transport"
)

// anyPort is a transport with a method FromAnyPort.
type anyPort struct {
	*transport.Memory
	is bool
}

func (t anyPort) FromAnyPort() bool { return t.is }

// A wrapper may have the method and pass on the result of the transport in it.
// If that is false, streams are a second way to a member, and probes use them.
func TestOneWayFollowsFromAnyPort(t *testing.T) {
	for _, is := range []bool{false, true} {
		tr, err := transport.NewMemoryNetwork(1).Listen("a")
		if err != nil {
			t.Fatal(err)
		}
		if got := startNode(t, "a", anyPort{tr, is}).cfg.Machine.OneWay; got != is {
			t.Errorf("FromAnyPort returns %v, and OneWay is %v", is, got)
		}
	}
}

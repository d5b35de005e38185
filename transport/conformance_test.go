package transport_test

import (
	"net"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/swimtest"
	"github.com/swim-go/swim/transport"
)

// Each transport here keeps the contract of the seam it is made for.
func TestContract(t *testing.T) {
	testenv.Long(t)
	memory, tlsConfig := transport.NewMemoryNetwork(1), cluster(t)
	for name, listen := range map[string]func(t *testing.T) (swim.Transport, error){
		"Memory": func(*testing.T) (swim.Transport, error) { return memory.Listen("") },
		"UDP over IPv4": func(t *testing.T) (swim.Transport, error) {
			return transport.ListenUDP("127.0.0.1:0")
		},
		"UDP over IPv6": func(t *testing.T) (swim.Transport, error) {
			needsIPv6(t)
			return transport.ListenUDP("[::1]:0")
		},
		"TCP over IPv4": func(t *testing.T) (swim.Transport, error) {
			return transport.ListenTCP(transport.TCPConfig{Bind: "127.0.0.1:0"})
		},
		"TCP over IPv6": func(t *testing.T) (swim.Transport, error) {
			needsIPv6(t)
			return transport.ListenTCP(transport.TCPConfig{Bind: "[::1]:0"})
		},
		"TLS": func(t *testing.T) (swim.Transport, error) {
			return transport.ListenTLS(tlsConfig())
		},
	} {
		t.Run(name, func(t *testing.T) {
			if name != "UDP over IPv4" {
				testenv.Slow(t)
			}
			swimtest.TestTransport(t, func(t *testing.T) swim.Transport {
				tr, err := listen(t)
				if err != nil {
					t.Fatal(err)
				}
				return tr
			})
		})
	}
}

// A network that loses every fifth packet, repeats, delays and reorders keeps
// it too.
func TestContractOverBadNetwork(t *testing.T) {
	testenv.Exhaustive(t)
	memory := transport.NewMemoryNetwork(1)
	memory.SetFaults(transport.Faults{
		Loss: 0.2, Duplicate: 0.2, MaxDelay: 5 * time.Millisecond, Reorder: 0.2,
	})
	swimtest.TestTransport(t, func(t *testing.T) swim.Transport {
		m, err := memory.Listen("")
		if err != nil {
			t.Fatal(err)
		}
		return m
	})
}

func needsIPv6(t *testing.T) {
	t.Helper()
	l, err := net.Listen("tcp6", "[::1]:0")
	if err != nil {
		t.Skip("this machine has no IPv6 loopback")
	}
	l.Close()
}

// cluster returns a maker of configurations, each with a certificate of one
// authority for a name of its own.
func cluster(t *testing.T) func() transport.TLSConfig {
	t.Helper()
	var serial atomic.Int64
	authority := testenv.Authority()
	return func() transport.TLSConfig {
		member := testenv.Member(time.Hour, "node-"+strconv.FormatInt(serial.Add(1), 10))
		return transport.TLSConfig{TCPConfig: transport.TCPConfig{Bind: "127.0.0.1:0"}, TLS: testenv.TLS(member, &authority)}
	}
}

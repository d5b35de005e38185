package ratelimit_test

import (
	"fmt"
	"net/netip"
	"time"

	"github.com/swim-go/swim/internal/node/ratelimit"
)

// Members get their rate while unknown sources flood the node.
func ExampleLimiter() {
	known := map[string]bool{"10.0.0.1:7946": true}
	members := ratelimit.New(ratelimit.Limits{Source: ratelimit.Rate{PerSecond: 1000}})
	strangers := ratelimit.New(ratelimit.Limits{
		Source: ratelimit.Rate{PerSecond: 10},
		Total:  ratelimit.Rate{PerSecond: 100, Burst: 20},
	})
	allow := func(now time.Duration, source string) bool {
		if known[source] {
			return members.Allow(now, source)
		}
		return strangers.AllowHost(now, source)
	}

	passed := 0
	for port := range 60_000 { // one host, of many ports
		if allow(time.Second, netip.AddrPortFrom(netip.MustParseAddr("192.0.2.1"), uint16(port)).String()) {
			passed++
		}
	}
	fmt.Println(passed, strangers.Shed().Source)
	fmt.Println(allow(time.Second, "10.0.0.1:7946"))
	// Output:
	// 10 59990
	// true
}

package port

import (
	"net"
	"net/netip"
	"testing"
)

func TestBothHostsWriteTheSameEnds(t *testing.T) {
	addr := func(s string) net.Addr { return net.TCPAddrFromAddrPort(netip.MustParseAddrPort(s)) }
	for _, c := range []struct {
		dialer, listener net.Addr
		want             string
	}{
		{addr("[::ffff:10.0.0.1]:5"), addr("10.0.0.2:7"), "10.0.0.1:5 10.0.0.2:7"},
		{addr("[fe80::1%eth0]:5"), addr("[fe80::2%eth0]:7"), "[fe80::1]:5 [fe80::2]:7"},
		{nil, addr("10.0.0.2:7"), ""},
	} {
		if got := joinEnds(c.dialer, c.listener); got != c.want {
			t.Errorf("%v and %v: %q, want %q", c.dialer, c.listener, got, c.want)
		}
	}
}

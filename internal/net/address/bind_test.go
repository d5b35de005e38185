package address

import (
	"errors"
	"fmt"
	"net/netip"
	"strings"
	"testing"
)

func TestParseBind(t *testing.T) {
	for _, c := range []struct {
		in            string
		want          Bind
		text, network string
	}{
		{":0", Bind{}, ":0", "tcp"},
		{":7946", Bind{Port: 7946}, ":7946", "tcp"},
		{"127.0.0.1:7946", Bind{netip.MustParseAddr("127.0.0.1"), 7946}, "127.0.0.1:7946", "tcp4"},
		{"0.0.0.0:1", Bind{netip.IPv4Unspecified(), 1}, "0.0.0.0:1", "tcp4"},
		{"[::]:1", Bind{netip.IPv6Unspecified(), 1}, "[::]:1", "tcp"},
		{"[::1]:1", Bind{netip.IPv6Loopback(), 1}, "[::1]:1", "tcp6"},
		{"[::ffff:10.0.0.1]:1", Bind{netip.MustParseAddr("10.0.0.1"), 1}, "10.0.0.1:1", "tcp4"},
		{"many:80", Bind{netip.MustParseAddr("10.0.0.9"), 80}, "10.0.0.9:80", "tcp4"},
		{`{{ "10.0.0.1" }}:80`, Bind{netip.MustParseAddr("10.0.0.1"), 80}, "10.0.0.1:80", "tcp4"},
		{`{{ "10.0.0.1" }}`, Bind{netip.MustParseAddr("10.0.0.1"), DefaultPort}, "10.0.0.1:7946", "tcp4"},
		{`{{ "fd00::1" }}`, Bind{netip.MustParseAddr("fd00::1"), DefaultPort}, "[fd00::1]:7946", "tcp6"},
	} {
		b := book{names: names}
		got, err := parseBind(t.Context(), b.lookup, c.in)
		if err != nil || got != c.want {
			t.Errorf("%q is %v, %v; want %v", c.in, got, err, c.want)
		}
		if got.String() != c.text || got.Network("tcp") != c.network {
			t.Errorf("%q is %s of %s, want %s of %s", c.in, got, got.Network("tcp"), c.text, c.network)
		}
	}
}

func TestParseBindErrors(t *testing.T) {
	for _, c := range []struct {
		in    string
		wraps error
		says  string
	}{
		{"", ErrInvalid, "want host:port"},
		{"nonsense", ErrInvalid, "want host:port"},
		{"127.0.0.1", ErrInvalid, "want host:port"},
		{"::1", ErrInvalid, "want host:port"},
		{"127.0.0.1:http", ErrInvalid, "0 selects a free one"},
		{"127.1:0", ErrInvalid, "neither an IP address nor a host name"},
		{"elsewhere:80", ErrInvalid, "check the name"},
		{"{{ nonsense }}:0", ErrTemplate, "not defined"},
	} {
		b := book{names: names}
		got, err := parseBind(t.Context(), b.lookup, c.in)
		if !errors.Is(err, c.wraps) {
			t.Errorf("%q is %v, %v", c.in, got, err)
			continue
		}
		if said := err.Error(); !strings.HasPrefix(said, "swim: ") || !strings.Contains(said, fmt.Sprintf("%q", c.in)) || !strings.Contains(said, c.says) {
			t.Errorf("%q: the error is not clear: %v", c.in, err)
		}
	}
}

package main

import (
	"net"
	"slices"
	"testing"
)

func TestSeedsOfUsesTheSameHosts(t *testing.T) {
	hosts := []net.IP{net.ParseIP("10.0.0.1"), net.ParseIP("fd00::1")}
	seeds, err := seedsOf(func() []net.IP { return hosts })(t.Context())
	if want := []string{"10.0.0.1:7956", "[fd00::1]:7956"}; err != nil || !slices.Equal(seeds, want) {
		t.Errorf("got %q, %v, want %q", seeds, err, want)
	}
}

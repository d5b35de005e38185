package address

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
)

// Resolve returns all addresses of a seed as "ip:port", sorted, without
// duplicates, IPv4 before IPv6. The seed is a host name or an IP address, with
// or without a port:
//
//	node1  node1:7946  10.0.0.1  10.0.0.1:7946  ::1  [::1]  [fe80::1%eth0]:7946
//
// Seeds without a port get defaultPort, from 1 to 65535. Errors name the seed.
// They wrap [ErrInvalid] if a peer cannot have such an address, otherwise the
// error of the resolver, usually a [*net.DNSError], or of ctx.
func Resolve(ctx context.Context, seed string, defaultPort int) ([]string, error) {
	return resolve(ctx, net.DefaultResolver.LookupNetIP, seed, defaultPort)
}

// Check returns the error that Resolve would return for a seed whatever the
// resolver says.
func Check(seed string) error {
	_, err := resolve(context.Background(), func(context.Context, string, string) ([]netip.Addr, error) {
		return []netip.Addr{netip.IPv6Loopback()}, nil
	}, seed, DefaultPort)
	return err
}

// IsHost reports whether host is an IP address or can be a host name.
func IsHost(host string) bool {
	_, err := parseIP(host)
	return err == nil || validHost(host)
}

func resolve(ctx context.Context, find lookup, seed string, defaultPort int) ([]string, error) {
	host, port, err := splitSeed(seed, defaultPort)
	if err != nil {
		return nil, fmt.Errorf("%w: %q: %w", ErrInvalid, seed, err)
	}
	if !IsHost(host) {
		return nil, fmt.Errorf("%w: %q: want host, host:port, ip, ip:port or [ip]:port", ErrInvalid, seed)
	}
	addrs, err := lookupHost(ctx, find, host)
	if err != nil {
		return nil, fmt.Errorf("swim: %q: %w", seed, err)
	}
	peers := make([]string, len(addrs))
	for i, ip := range addrs {
		if kind := notUnicast(ip); kind != "" {
			return nil, fmt.Errorf("%w: %q: cannot send to %s", ErrInvalid, seed, kind)
		}
		peers[i] = netip.AddrPortFrom(ip, port).String()
	}
	return peers, nil
}

// splitSeed separates the host and the port of a seed. An IPv6 address without
// brackets has no port: it would look like the last group.
func splitSeed(seed string, defaultPort int) (host string, port uint16, err error) {
	digits := strconv.Itoa(defaultPort)
	host, bracketed := strings.CutPrefix(seed, "[")
	if bracketed {
		host, bracketed = strings.CutSuffix(host, "]")
	}
	_, notIP := parseIP(host)
	switch {
	case notIP == nil && (bracketed || host == seed):
	case strings.Contains(seed, ":"):
		if host, digits, err = net.SplitHostPort(seed); err != nil {
			return "", 0, errors.New("want host:port or [ip]:port")
		}
	default:
		host = seed
	}
	if port, err = parsePort(digits); err != nil {
		return "", 0, err
	}
	if port == 0 {
		return "", 0, errors.New("cannot send to port 0: write the port after the host")
	}
	return host, port, nil
}

// lookup has the signature of [net.Resolver.LookupNetIP].
type lookup func(ctx context.Context, network, host string) ([]netip.Addr, error)

var errNoAddress = errors.New("it has no address")

// lookupHost returns the addresses of an IP or a host name: at least one,
// sorted, without duplicates, IPv4 before IPv6. The order of the resolver
// changes with each call.
func lookupHost(ctx context.Context, find lookup, host string) ([]netip.Addr, error) {
	if ip, err := parseIP(host); err == nil {
		return []netip.Addr{ip}, nil
	}
	if !validHost(host) {
		return nil, fmt.Errorf("%q is neither an IP address nor a host name", host)
	}
	if err := ctx.Err(); err != nil { // the resolver would send its query all the same
		return nil, fmt.Errorf("cannot resolve %q: %w", host, err)
	}
	found, err := find(ctx, "ip", host)
	if err == nil && len(found) == 0 {
		err = errNoAddress
	}
	if err != nil {
		return nil, fmt.Errorf("cannot resolve %q (check the name, or write an IP address): %w", host, err)
	}
	addrs := make([]netip.Addr, len(found))
	for i, ip := range found {
		addrs[i] = ip.Unmap()
	}
	slices.SortFunc(addrs, netip.Addr.Compare)
	return slices.Compact(addrs), nil
}

// validHost reports whether the resolver may be asked for a name. Names that
// end in a number, such as 10.0.0.256 or 127.1, are mistyped addresses: some
// resolvers interpret them in their own way, others send them to a name server.
func validHost(host string) bool {
	last := strings.TrimSuffix(host, ".")
	last = last[strings.LastIndexByte(last, '.')+1:]
	if last == "" || strings.Trim(last, "0123456789") == "" {
		return false
	}
	return !strings.ContainsFunc(host, func(r rune) bool {
		return r <= ' ' || r == 0x7f || strings.ContainsRune(`:/\[]{}%@?#,;"'<>|`, r)
	})
}

package address

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"strings"

	"github.com/hashicorp/go-sockaddr/template"
)

// Expand evaluates a go-sockaddr template, which selects an address of this
// machine, with or without a port after it:
//
//	{{ GetPrivateIP }}:7946
//	{{ GetInterfaceIP "eth0" }}
//	{{ GetAllInterfaces | include "name" "^lo$" | include "type" "IPv6" | attr "address" }}:0
//
// It returns "ip:port" or "[ip]:port", or only the "ip" if there is no port.
// The template must result in exactly one address, although go-sockaddr accepts
// none or several; otherwise the error wraps [ErrTemplate]. Expand returns
// strings without "{{" unchanged and does not check them.
func Expand(s string) (string, error) {
	if !strings.Contains(s, "{{") {
		return s, nil
	}
	// Remove the port first: after an IPv6 address it would look like the
	// last group.
	host, port := s, ""
	if end := strings.LastIndex(s, "}}"); end >= 0 {
		if i := strings.LastIndexByte(s[end:], ':'); i >= 0 {
			host, port = s[:end+i], s[end+i+1:]
			if _, err := parsePort(port); err != nil {
				return "", fmt.Errorf("%w %q: %w", ErrTemplate, s, err)
			}
		}
	}
	expanded, err := template.Parse(host)
	if err != nil {
		return "", fmt.Errorf("%w %q: %w", ErrTemplate, s, err)
	}
	ip, err := onlyAddress(expanded)
	if err != nil {
		return "", fmt.Errorf("%w %q: %w", ErrTemplate, s, err)
	}
	if port == "" {
		return ip.String(), nil
	}
	return net.JoinHostPort(ip.String(), port), nil
}

// onlyAddress returns the one address in the result of a template.
func onlyAddress(expanded string) (netip.Addr, error) {
	words := strings.FieldsFunc(expanded, func(r rune) bool { return r <= ' ' || r == ',' })
	switch len(words) {
	case 0:
		return netip.Addr{}, errors.New("no address of this machine matches: choose another function, or write the address itself")
	case 1:
	default:
		return netip.Addr{}, fmt.Errorf("it results in %d addresses, %q: add limit 1 or include to select one", len(words), expanded)
	}
	word := words[0]
	if inner, ok := strings.CutPrefix(word, "["); ok {
		word, _ = strings.CutSuffix(inner, "]")
	}
	ip, err := parseIP(word)
	if err != nil {
		return ip, fmt.Errorf("it results in %q, which is not an IP address: end it with attr \"address\"", expanded)
	}
	return ip, nil
}

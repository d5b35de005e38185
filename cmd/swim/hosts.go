package main

import (
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"sync"

	"github.com/swim-go/swim/internal/control"
	"github.com/swim-go/swim/internal/net/address"
)

// hosts has the values of -http-hosts, as hostOf returns them.
type hosts []string

func (h *hosts) String() string { return strings.Join(*h, ",") }

func (h *hosts) Set(text string) error {
	for entry := range strings.SplitSeq(text, ",") {
		host := hostOf(strings.TrimSpace(entry))
		if host == "" {
			return fmt.Errorf("a host is empty; %s", unset)
		}
		if !address.IsHost(host) || strings.ContainsAny(entry, "*/") {
			return fmt.Errorf("%q is no host; write names or IP addresses, such as localhost,127.0.0.1", entry)
		}
		*h = append(*h, host)
	}
	return nil
}

// hostOf returns a host without its port, in one form for all its spellings.
func hostOf(text string) string {
	if host, _, err := net.SplitHostPort(text); err == nil {
		text = host
	}
	if ip, err := netip.ParseAddr(strings.Trim(text, "[]")); err == nil {
		return ip.Unmap().WithZone("").String()
	}
	return strings.ToLower(strings.TrimSuffix(text, "."))
}

// guard refuses the requests for other hosts. By DNS rebinding, a web site can
// make a browser read the page, but only with the site's name as the Host.
//
// Without hosts it refuses nothing, since a proxy sends foreign names too. It
// logs the first one that arrives on loopback.
func (h hosts) guard(page http.Handler, log *slog.Logger) http.Handler {
	var logged sync.Once
	warn := func(message, host, remedy string) {
		logged.Do(func() { log.Warn(message, "host", fmt.Sprintf("%.255s", host), "remedy", remedy) })
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		local, _ := r.Context().Value(http.LocalAddrContextKey).(*net.TCPAddr)
		switch host := hostOf(r.Host); {
		case len(h) > 0 && !slices.Contains(h, host):
			const remedy = "add it to -http-hosts if it is yours"
			warn("the status page refused a foreign Host", host, remedy)
			control.Respond(w, nil, control.Errorf(http.StatusForbidden, "the host %.255q is refused; %s", host, remedy))
			return
		case len(h) == 0 && local != nil && local.IP.IsLoopback() && isForeign(host):
			warn("the status page answered a foreign Host on loopback", host,
				"list the hosts that you use in -http-hosts, or web sites can read the page through a browser")
		}
		page.ServeHTTP(w, r)
	})
}

func isForeign(host string) bool {
	ip := net.ParseIP(host)
	return host != "" && host != "localhost" && !ip.IsLoopback() && !ip.IsUnspecified()
}

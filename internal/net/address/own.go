package address

import (
	"net/netip"
	"slices"
	"sync"
	"time"
)

// Own is the address at which peers reach a socket. If the socket is bound to all
// addresses of this machine, it follows their changes.
type Own struct {
	bound netip.AddrPort

	mu      sync.Mutex // guards all below
	ip      netip.Addr
	nic     string // the interface that has ip
	settled bool   // ip stays as long as the host has it
	text    string
	checked time.Time
}

// checkInterval is the minimum time between two looks at the interfaces.
const checkInterval = time.Second

// NewOwn returns the address of a socket that is bound to the given one.
func NewOwn(bound netip.AddrPort) *Own {
	addr := Reachable(bound)
	o := &Own{bound: bound, ip: addr.Addr(), text: addr.String(), checked: time.Now()}
	if bound.Addr().IsUnspecified() {
		all := hostAddrs()
		o.nic = owner(all, o.ip)
		o.update(all, defaultSources)
	}
	return o
}

// String returns the address as "ip:port", or "" if o is nil.
func (o *Own) String() string {
	if o == nil {
		return ""
	}
	if !o.bound.Addr().IsUnspecified() {
		return o.text
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	if time.Since(o.checked) >= checkInterval {
		o.update(hostAddrs(), defaultSources)
		o.checked = time.Now()
	}
	return o.text
}

// update replaces the address if no interface has it any more. The new one comes
// from the same interface or from that with the default route: while a cable is
// unplugged, the only other address may be that of a bridge for containers, which
// no peer reaches. Until there is such an address, the old one stays.
//
// The address of loopback, or of a bridge without the default route, is that of
// a machine without a network so far. It gives way to a better one.
func (o *Own) update(all []hostAddr, findSources func([]hostAddr) []netip.Addr) {
	if nic := owner(all, o.ip); nic != "" && o.settled {
		o.nic = nic
		return
	}
	sources, candidates := findSources(all), all
	if !o.ip.IsLoopback() {
		candidates = slices.DeleteFunc(slices.Clone(all), func(a hostAddr) bool {
			return a.nic != o.nic && !isDefault(all, sources, a.nic)
		})
	}
	want4, want6 := families(o.bound.Addr())
	if ip := choose(candidates, sources, want4, want6); !ip.IsLoopback() {
		o.ip, o.nic = ip, owner(all, ip)
		o.settled = !isBridge(o.nic) || isDefault(all, sources, o.nic)
		o.text = netip.AddrPortFrom(ip, o.bound.Port()).String()
	}
}

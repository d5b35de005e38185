package address

import (
	"net/netip"
	"sync"
	"time"

	"github.com/hashicorp/go-sockaddr"
)

// Own is the address at which peers reach a socket. If the socket is bound to all
// addresses of this machine, it follows their changes.
type Own struct {
	bound netip.AddrPort

	mu      sync.Mutex // guards all below
	ip      netip.Addr
	nic     string // the interface that has ip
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
		interfaces, _ := sockaddr.GetAllInterfaces()
		o.nic = owner(interfaces, o.ip)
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
		interfaces, _ := sockaddr.GetAllInterfaces()
		o.update(interfaces, defaultInterface)
		o.checked = time.Now()
	}
	return o.text
}

// update replaces the address if no interface has it any more. The new one comes
// from the same interface or from that with the default route: while a cable is
// unplugged, the only other address may be that of a bridge for containers, which
// no peer reaches. Until there is such an address, the old one stays.
//
// The loopback address is that of a machine without a network. Any other one is
// better.
func (o *Own) update(interfaces sockaddr.IfAddrs, defaultNIC func() string) {
	if nic := owner(interfaces, o.ip); nic != "" && !o.ip.IsLoopback() {
		o.nic = nic
		return
	}
	want4, want6 := families(o.bound.Addr())
	if choose(interfaces, "", want4, want6).IsLoopback() {
		return // there is no other, and to find the default route is slow
	}
	byDefault := defaultNIC()
	if !o.ip.IsLoopback() {
		interfaces = on(interfaces, o.nic, byDefault)
	}
	if ip := choose(interfaces, byDefault, want4, want6); !ip.IsLoopback() {
		o.ip, o.nic = ip, owner(interfaces, ip)
		o.text = netip.AddrPortFrom(ip, o.bound.Port()).String()
	}
}

// owner returns the name of the interface that has an address, or "".
func owner(interfaces sockaddr.IfAddrs, ip netip.Addr) string {
	for _, i := range interfaces {
		if sa := sockaddr.ToIPAddr(i.SockAddr); sa != nil {
			if has, _ := netip.AddrFromSlice(*(*sa).NetIP()); has.Unmap() == ip {
				return i.Name
			}
		}
	}
	return ""
}

// on returns the addresses of the named interfaces.
func on(interfaces sockaddr.IfAddrs, names ...string) (found sockaddr.IfAddrs) {
	for _, i := range interfaces {
		for _, name := range names {
			if i.Name == name {
				found = append(found, i)
				break
			}
		}
	}
	return found
}

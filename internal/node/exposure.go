package node

import (
	"net"
	"net/url"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/swim-go/swim/internal/net/netaddr"
)

// warnIfExposed warns once that the node trusts the network, as soon as other
// hosts may reach its transport, which has the address addr. That can be long
// after Start: a transport that binds all addresses has a loopback address until
// the network is up. Behind a proxy, only the announced address tells.
func (n *Node) warnIfExposed(addr string) {
	if n.warned || !n.layers.TrustsNetwork() {
		return
	}
	if !n.cfg.BindsAll && n.isLocal(addr) {
		if addr = n.cfg.Machine.Addr; n.isLocal(addr) {
			return
		}
	}
	n.warned = true
	remedy := "set Config.Sealer, or use TLS"
	if n.layers.Guest != nil {
		remedy = "give the cluster a key, such as a SecretKey of memberlist, and accept no plain packets"
	}
	n.Log.Warn("no Sealer: every packet from the network is trusted", "addr", addr, "remedy", remedy)
}

// isLocal reports whether addr is known to be reached from this host only. A
// Transport may have any notation, and an unknown one counts as a network.
func (n *Node) isLocal(addr string) bool {
	if u, err := url.Parse(addr); err == nil && u.Host != "" {
		return isLocalHost(u.Hostname())
	}
	if host, number, err := net.SplitHostPort(addr); err == nil {
		if _, err := strconv.ParseUint(number, 10, 16); err == nil {
			return isLocalHost(host)
		}
	}
	return n.layers.OverMemory || isSocketFile(addr)
}

func isLocalHost(host string) bool {
	return strings.EqualFold(host, "localhost") || netaddr.IsLoopback(net.JoinHostPort(host, "0"))
}

func isSocketFile(addr string) bool {
	if strings.HasPrefix(addr, "/ip4/") || strings.HasPrefix(addr, "/ip6/") || strings.HasPrefix(addr, "/dns") { // a multiaddr
		return false
	}
	return filepath.IsAbs(addr) || strings.HasSuffix(addr, ".sock") || strings.HasPrefix(addr, "unix:") || strings.HasPrefix(addr, "@")
}

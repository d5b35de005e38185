package seek

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"
	"time"

	"github.com/swim-go/swim/internal/node/cause"
)

// All nodes usually get the same seeds, so some of them stand for this node. Such
// a seed is none: the node neither waits for it nor reports it. Its address may
// tell that, and otherwise the attempt to join it does.

// balancerTries is the number of times that a seed has to lead to this
// node. A load balancer also leads to others, if there are any.
const balancerTries = 16

// isOwn reports whether addr is known to lead to this node.
func (j *Joiner) isOwn(addr string) bool {
	return addr == j.Directory.Local().Addr || addr == j.Layers.Transport.Addr() || j.BindsAll && j.isOwnPort(addr)
}

// isOwnPort reports whether addr is the port of this node at any address of its
// host.
func (j *Joiner) isOwnPort(addr string) bool {
	to, err := netip.ParseAddrPort(addr)
	own, err2 := netip.ParseAddrPort(j.Layers.Transport.Addr())
	if err != nil || err2 != nil || to.Port() != own.Port() {
		return false
	}
	if to.Addr().IsLoopback() || j.Layers.OverMemory {
		return to.Addr().IsLoopback()
	}
	local, err := net.InterfaceAddrs()
	return err == nil && slices.ContainsFunc(local, func(a net.Addr) bool {
		p, ok := a.(*net.IPNet)
		return ok && p.IP.Equal(net.IP(to.Addr().AsSlice()))
	})
}

// isAlias reports whether a seed at which nothing listens can only mean this node:
// the name of its host may stand for 127.0.1.1, or also for an address of the other
// family. A like address may be that of another node, which has yet to start.
func (j *Joiner) isAlias(s seed) bool {
	if !j.isOwnPort(s.addr) {
		return false
	}
	to, _ := netip.ParseAddrPort(s.addr)
	own, _ := netip.ParseAddrPort(j.Layers.Transport.Addr())
	return to.Addr().Is4() != own.Addr().Is4() || to.Addr().IsLoopback() && !own.Addr().IsLoopback()
}

// joinOther joins a seed. It returns cause.ErrSelf if that is this node.
func (c *contact) joinOther(ctx context.Context, s seed, dialTime time.Duration) error {
	for try := 1; ; try++ {
		err := c.Node.Recognize(ctx, s.addr, s.member, dialTime)
		if err == nil {
			err = c.Node.Join(ctx, s.addr, dialTime)
		}
		if _, undialed := errors.AsType[cause.DialError](err); undialed && c.isAlias(s) {
			return cause.ErrSelf
		}
		if !errors.Is(err, cause.ErrSelf) || !c.decides || s.member != "" || try == balancerTries {
			return err
		}
	}
}

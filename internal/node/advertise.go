package node

import (
	"context"
	"time"

	"github.com/swim-go/swim/internal/net/address"
	"github.com/swim-go/swim/internal/net/netaddr"
)

// SetAdvertise replaces the address that this node announces.
func (n *Node) SetAdvertise(advertise string) error {
	addr, err := n.cfg.Locate(advertise)
	if err != nil {
		return err
	}
	if len(addr) > n.cfg.MaxAddrBytes {
		return n.cfg.Errors.Size("address", len(addr), n.cfg.MaxAddrBytes)
	}
	return n.input(context.Background(), func(now time.Duration) {
		// It is no error: the user may be about to set a token for the address.
		if err := n.machine.AdmitAddr(addr); err != nil {
			n.Log.Warn("announcing an address that Config.Admit rejects", "addr", addr, "error", err, "remedy", rejectedAddrRemedy)
		}
		n.follows = advertise == ""
		n.machine.SetOtherAddrs(now, nil)
		n.machine.SetAddr(now, addr)
	})
}

const rejectedAddrRemedy = "use an address that Config.Admit accepts, or first change the rule on all members"

// follower announces the address of the transport when it changes, for example because
// the host gets another one by DHCP. To look at the interfaces of a host costs as much as
// many pings. So it does that only after a time without a ping: while other members reach
// this node, its address is right.
type follower struct {
	pinged time.Duration // when a member last pinged this node
	next   time.Duration // the earliest time of the next look
	looks  bool          // it is being looked at
	last   string        // the address at the last look
	local  bool          // it is a loopback address

	rejected string // the last address that Config.Admit has rejected, to log it once
}

// followInterval is the minimum time between two looks.
const followInterval = 2 * time.Second

// localInterval is the additional time for a loopback address that is pinged. Other nodes
// on a machine reach it there before the machine has a network, and that shows nothing.
const localInterval = 10 * time.Second

func (f *follower) found(addr string) { f.last, f.local = addr, netaddr.IsLoopback(addr) }

// unpinged is the time without a ping after which the address is looked at. Each member
// has a neighbour that pings it in every second period. If periods are long, this node also
// looks between pings: a suspicion can end before the next one would come.
func (n *Node) unpinged() time.Duration { return min(n.cfg.Machine.ProbeInterval*5/2, maxUnpinged) }

const maxUnpinged = 2500 * time.Millisecond

func (n *Node) followAt() time.Duration {
	f := &n.follower
	at := max(f.pinged+n.unpinged(), f.next)
	if n.check.unreached && n.follows {
		at = f.next
	}
	if f.local {
		at = min(at, f.next+localInterval)
	}
	return at
}

// follow looks at the address if it is time for that, in another goroutine: a Transport
// may take long to tell it.
func (n *Node) follow(now time.Duration) {
	if now < n.followAt() {
		return
	}
	n.follower.next = now + followInterval
	if n.follower.looks {
		return
	}
	n.follower.looks = true
	check := n.check
	n.RunOnce(func() { n.findAddress(check) }, nil)
}

// findAddress announces the address of the transport if it has changed. While
// the announced one is unreached, it gives the Machine the others to try.
func (n *Node) findAddress(check addressCheck) {
	var addr string
	var others []string
	defer func() { // also if the Transport ends this goroutine
		_ = n.input(n.Context, func(now time.Duration) {
			if n.follower.looks = false; n.follows && check.unreached {
				n.machine.SetOtherAddrs(now, others)
				n.flush(nil)
			}
			if addr != "" && addr != n.follower.last {
				n.followTo(now, addr)
			}
		})
	}()
	switch addr = n.layers.Transport.Addr(); {
	case !check.unreached:
	case n.clock.host != nil && n.clock.host.Addrs != nil:
		others = n.clock.host.Addrs()
	case !n.layers.OverMemory:
		others = address.Others(addr, check.seen)
	}
}

// followTo announces a new address of the transport. If Config.Admit rejects it,
// the next look asks again: the rule or the token may change.
func (n *Node) followTo(now time.Duration, addr string) {
	n.warnIfExposed(addr)
	if !n.follows || len(addr) > n.cfg.MaxAddrBytes {
		n.follower.found(addr)
		return
	}
	err := n.machine.AdmitAddr(addr)
	switch {
	case err == nil:
		n.follower.found(addr)
		n.Log.Info("address of this host changed", "before", n.machine.Local().Addr, "addr", addr)
		n.machine.SetAddr(now, addr)
	case addr != n.follower.rejected:
		n.follower.rejected = addr
		n.Log.Warn("new address of this host not announced: it is not admitted", "addr", addr, "error", err, "remedy", rejectedAddrRemedy)
	}
}

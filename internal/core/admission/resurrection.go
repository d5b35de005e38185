package admission

import (
	"strings"
	"time"

	"github.com/swim-go/swim/internal/net/netaddr"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// A node that was cut off or paused for longer than ForgetAfter still lists
// members that left meanwhile, and that all others have forgotten. It must not
// bring them back. So a member that is unknown here, although its process began
// long ago, has to say itself that it is alive, before users are told.

// youngPeriods is the number of protocol periods after which a node should know
// all old members.
const youngPeriods = 60

const (
	// maxPings is the maximum number of such members that are asked in a
	// protocol period. The next comparison brings the others again.
	maxPings = 256
	// maxHostPings is the same for each host. Without a Sealer, anyone
	// can invent old members at the address of a third party.
	maxHostPings = 4
)

// pingLimit counts the pings of verifyAlive since a time.
type pingLimit struct {
	since  time.Duration
	count  int
	byHost map[netaddr.Network]int
}

// allow counts a ping to an address. It returns false if there are too many.
func (q *pingLimit) allow(addr string) bool {
	host := netaddr.NetworkOf(addr)
	if q.count >= maxPings || q.byHost[host] >= maxHostPings {
		return false
	}
	q.count++
	if q.byHost == nil {
		q.byHost = make(map[netaddr.Network]int)
	}
	host.Name = strings.Clone(host.Name) // addr refers to the packet
	q.byHost[host]++
	return true
}

// mayBeResurrected reports whether an update about an unknown member may be as old as
// one that this node has forgotten.
func (a *Gate) mayBeResurrected(u *wire.Update) bool {
	now := a.Cfg.Epoch + uint64(a.Now()-a.Born())
	return u.Name != a.In.Sender && a.Now()-a.Born() > youngPeriods*a.ProbeInterval &&
		now > u.Epoch && now-u.Epoch > uint64(a.ForgetAfter)
}

// verifyAlive asks a member whether it is alive. The ping has a wrong update
// about it, which the ack corrects with one of its own.
func (a *Gate) verifyAlive(u *wire.Update) {
	a.Stats.ClaimsStale++
	q := &a.pings
	if a.Now()-q.since >= a.ProbeInterval {
		*q = pingLimit{since: a.Now()}
	}
	if !protocol.Live(u.State) || !q.allow(u.Addr) {
		return
	}
	id := a.table.IdentityOf(u) // u refers to the packet
	update := wire.Update{From: a.Cfg.Name, Member: wire.Member{
		Name: id.Name, Addr: id.Addr, Meta: id.Meta, Token: id.Token, Epoch: id.Epoch, Incarnation: u.Incarnation, State: wire.Suspect,
	}}
	if u.State == wire.Suspect && a.In.From != wire.Self {
		// The accuser needs a second one, and no member will be that.
		a.send.SendUpdate(a.In.From, update)
	}
	update.Epoch, update.From = max(update.Epoch, 1)-1, ""
	seq := a.Requests.Next()
	// Some go over streams, in case packets do not reach it.
	msg := a.out.NewMessage(update.Addr, protocol.Ping, a.health.PacketsBlocked() || seq%4 == 0)
	msg.Seq, msg.Target = seq, update.Name
	a.out.AddUpdate(msg, update)
}

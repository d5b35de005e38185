package node

import (
	"time"

	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/guest"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// guestTiming chooses the timing of a guest. Each node of memberlist believes
// the first report of a failure. So if this node were faster than they are, a
// member that was paused for a few seconds would be failed for all of them.
// Swim's own timing is for clusters without them.
type guestTiming struct {
	theirs, own core.FailureTiming
	isOwn       bool
	aloneAt     time.Duration // when there was no other member
	checkAt     time.Duration
}

const (
	// quietPeriods is the number of protocol periods without a member of the
	// other protocol after which swim's own timing applies. One that was
	// declared failed may return until then.
	quietPeriods = 10
	// ownLonePeriods is the LoneTime of swim's own timing in protocol periods. It
	// applies if the ports of all other members refuse connections. If one or
	// two are silent instead, they fail when this node is isolated, about as soon
	// as with memberlist. Without a LoneTime, that would take 30 periods.
	ownLonePeriods = 2
)

func newGuestTiming(p *core.Params, pace guest.Pace) guestTiming {
	t := guestTiming{own: p.FailureTiming}
	t.theirs.LeastSuspicion = p.ProbeInterval * time.Duration(p.SuspicionMult*pace.SuspicionMult)
	t.theirs.SuspicionMaxMult, t.theirs.Confirmations = pace.SuspicionMaxMult, max(pace.SuspicionMult-2, 0)
	// With two members, each fails the other one there after its suspicion time
	// and the probe before. A process that restarts sooner has not failed.
	t.theirs.LoneTime = p.ProbeInterval * time.Duration(pace.SuspicionMult+1)
	t.own.LoneTime = min(p.ProbeInterval*ownLonePeriods, t.theirs.LoneTime)
	// In memberlist, all times scale with the period and with SuspicionMult. Its
	// default is 4.
	t.own.LeastSuspicion = p.ProbeInterval * time.Duration((p.SuspicionMult*pace.SuspicionMult+3)/4)
	return t
}

// checkMember returns to the timing of the other protocol at once if a live
// member is no swim node.
func (n *Node) checkMember(m *wire.Member) {
	if protocol.Live(m.State) && m.Name != n.directory.Self() && n.layers.guest.Foreign(m) {
		n.keepTheirTiming("member", m.Name)
	}
}

func (n *Node) keepTheirTiming(because ...any) {
	if n.timing.isOwn {
		n.timing.isOwn = false
		n.machine.SetFailureTiming(n.timing.theirs)
		n.log.info("timing of memberlist: a member is no swim node", because...)
	}
}

// checkTiming looks at all members in each protocol period, since a process of
// the other protocol can take the name of a swim node.
func (n *Node) checkTiming() {
	t, now := &n.timing, n.now()
	if n.layers.guest == nil || now < t.checkAt {
		return
	}
	period := n.cfg.Machine.ProbeInterval
	t.checkAt = now + period
	for m := range n.machine.Members() {
		n.checkMember(&m)
	}
	members := n.machine.Len()
	if members < 2 {
		t.aloneAt = now
	}
	switch quiet := n.layers.guest.Quiet(); {
	case t.isOwn && quiet < quietPeriods/2*period: // half, as others may have seen the last one a little longer
		n.keepTheirTiming("source", "other swim nodes")
	case !t.isOwn && min(quiet, now-t.aloneAt) >= quietPeriods*period:
		t.isOwn = true
		n.machine.SetFailureTiming(t.own)
		n.log.info("timing of swim: all members are swim nodes", "members", members)
	}
}

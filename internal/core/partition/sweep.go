package partition

import (
	"slices"
	"time"

	"github.com/swim-go/swim/internal/core/health"
	"github.com/swim-go/swim/internal/core/member"
	"github.com/swim-go/swim/internal/core/params"
	"github.com/swim-go/swim/internal/core/route"
	"github.com/swim-go/swim/internal/core/send"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/core/view"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// Sweep finds out within two periods which members still answer this node.
// Probes cannot: after a cut, most members have their turn much later, and
// suspicions spread badly when most gossip is lost. Both sides would have the
// majority meanwhile.
//
// A quiet cluster has no sweeps. A node starts a sweep when a member stays
// silent for a period after its probe has failed, and after a pause. It pings
// all members, then again and through relays. Those that stay silent are
// suspect to its users, and get a probe. If it misses a quarter of the cluster
// then, the members that have answered start a sweep too. Every cut separates a
// member from its ring successor, so it is noticed on both sides.
//
// The bound of majority-ends has to cover three times: up to calmPeriods until
// the successor is missed, a period for the follow-up probe, and checkTries half
// periods for a sweep. The last counts twice for a node that is told to sweep.
//
// In a larger cluster, a sample stands for all members. If three quarters of it
// answer, the others are taken to do so as well, and likewise if three quarters
// do not. A sample cannot tell a side of nearly half from a majority, so such a
// side has to wait for ordinary suspicions; TestMajorityAfterCut measures
// that.
//
// A lasting cut that only one preferred relay crosses keeps checks and extra
// probes going.
type Sweep struct {
	*step.Env
	table  *member.Table
	out    *step.Outbox
	health *health.Local
	router *route.Router
	view   *view.View
	send   *send.Sender

	checks  []check       // at most maxChecks
	next    time.Duration // the time for the next tries
	seq     uint32        // of the latest tries
	streams int           // the number of those over streams
	// due is the time for the next sweep if one is wanted, and otherwise for a
	// check of the ring successor, which answered probes put off. It is
	// step.NoDeadline from Stop until resume, and then no check starts.
	due       time.Duration
	last      time.Duration // the start of the last sweep
	lastProbe time.Duration // the start of the last answered probe
	wanted    bool          // there is a sign of a cut
	// lost is the sum of the short pauses since lostSince.
	lost, lostSince time.Duration
	// more reports that members with a local state may wait for a check.
	more   bool
	sample sample
}

// NewSweep returns a Sweep without pending checks.
func NewSweep(
	e *step.Env, t *member.Table, out *step.Outbox, h *health.Local, rt *route.Router,
	v *view.View, sn *send.Sender,
) Sweep {
	return Sweep{
		Env: e, table: t, out: out, health: h, router: rt, view: v, send: sn,
		next: step.NoDeadline, due: e.Now() + calmPeriods*e.ProbeInterval, last: e.Now() - calmPeriods*e.ProbeInterval, lastProbe: e.Now(),
	}
}

// check is a series of pings that tests whether one member answers.
type check struct {
	ref      wire.Ref
	seq      uint32 // of its first ping; answers to earlier requests are too old
	tries    int
	streamed bool
	sampled  bool
	followUp bool // its silence is a sign of a cut
}

const (
	// maxChecks is the maximum number of members that are asked at a time.
	maxChecks = member.LargeCluster
	// maxStreams is the maximum number of streams in half a period. More
	// would take the places of those for probes.
	maxStreams = 16
	// checkTries is the number of pings to each, two in a period, and
	// checkRelays the number of relays for each of the later half.
	checkTries  = 4
	checkRelays = 2
	// calmPeriods is the time in which two probes have to be answered. One of
	// them went to the ring successor.
	calmPeriods = 3
)

// sweepRequest is the payload of a ping whose receiver has to start a sweep.
var sweepRequest = []byte{1}

// Deadline returns the time at which Tick next has to run.
func (c *Sweep) Deadline() time.Duration { return min(c.next, c.due) }

// Stop ends all checks, because this node is isolated or has left.
func (c *Sweep) Stop() {
	c.checks, c.sample, c.seq, c.streams = nil, sample{}, 0, 0
	c.next, c.due, c.wanted, c.more = step.NoDeadline, step.NoDeadline, false, false
	c.lastProbe, c.lost, c.lostSince = 0, 0, 0
}

func (c *Sweep) find(ref wire.Ref) int {
	return slices.IndexFunc(c.checks, func(k check) bool { return k.ref == ref })
}

func (c *Sweep) has(ref wire.Ref) bool { return c.find(ref) >= 0 }

// NoteCalm records that a periodic probe that began at a time was answered, or
// that there was no member to probe.
func (c *Sweep) NoteCalm(began time.Duration) {
	if !c.wanted {
		c.due = max(c.due, c.lastProbe+calmPeriods*c.ProbeInterval)
	}
	c.lastProbe = began
}

// want starts a sweep now, or calmPeriods after the last one.
func (c *Sweep) want() {
	if c.due != step.NoDeadline {
		c.due, c.wanted = max(c.Now(), c.last+calmPeriods*c.ProbeInterval), true
	}
}

// resume asks the members with a local state, after an isolation.
func (c *Sweep) resume() {
	if c.table.SelfLive() {
		c.due, c.next, c.more = c.Now()+calmPeriods*c.ProbeInterval, c.Now(), true
	}
}

// checkSoon asks a member that has got a local state.
func (c *Sweep) checkSoon(ref wire.Ref) {
	if c.due != step.NoDeadline {
		if i := c.find(ref); i >= 0 { // it has just changed, so it may answer now
			c.checks[i].tries = min(c.checks[i].tries, checkTries-1)
			c.ping(&c.checks[i], c.seq)
		} else if c.mayCheck() {
			c.startCheck(check{ref: ref})
		} else {
			c.more, c.next = true, min(c.next, c.Now()+c.ProbeInterval)
		}
	}
}

// notePause makes up for the time in which this process could not notice a cut.
// If there is none left for answers, they have to come first. It has to precede
// [health.Local.NotePause]: only a congestion before the pause is an overload.
func (c *Sweep) notePause(pause time.Duration) {
	stale := pause > params.StalePeriods*c.ProbeInterval
	if c.table.IsLarge() && c.health.Congested() && !stale {
		return
	}
	if c.Now()-c.lostSince > calmPeriods*c.ProbeInterval {
		c.lost, c.lostSince = 0, c.Now()
	}
	c.lost += pause
	if c.due == step.NoDeadline || c.lost < (calmPeriods-1)*c.ProbeInterval {
		return
	}
	tries := min(int(c.lost/c.ProbeInterval), checkTries)
	c.lost, c.lostSince = 0, c.Now()
	for _, k := range c.checks {
		c.view.Suspect(k.ref)
	}
	if stale {
		c.view.SuspectAll()
	}
	c.checks, c.sample, c.more = c.checks[:0], sample{}, true
	c.next = c.Now() + c.ProbeInterval/2 // the old time may be now, and would end the new checks
	c.start()
	for i := range c.checks {
		c.checks[i].tries = tries
	}
}

// Tick sends the tries that are due, and starts a sweep if one is due. It calls
// probe for a silent member, or fail if the users have already given that
// member up.
func (c *Sweep) Tick(probe, fail func(wire.Ref)) {
	if c.Now() >= c.next {
		c.next, c.seq, c.streams = step.NoDeadline, c.Requests.Next(), 0
		missed := c.endChecks(probe, fail)
		for i := range c.checks {
			k := &c.checks[i]
			// A sweep since the start of the follow-up probe has seen its cut.
			// And a host that a connection waits for does answer.
			k.tries++
			if k.followUp && k.tries == checkTries-1 && c.last < c.Now()-c.ProbeInterval && !c.router.IsConnecting(k.ref) {
				c.want()
			}
			if k.followUp && k.tries < checkTries-1 {
				c.ping(k, c.seq)
			}
			c.ping(k, c.seq)
			if k.tries >= checkTries-1 && !c.skips(k) || k.followUp {
				c.pingIndirectly(k.ref)
			}
			c.next = c.Now() + c.ProbeInterval/2
		}
		c.checkLocalStates()
		if missed { // their probes come first, which may need the same streams
			c.more, c.next = true, min(c.next, c.Now()+calmPeriods*c.ProbeInterval)
		}
	}
	if c.Now() < c.due {
		return
	}
	c.due = c.Now() + calmPeriods*c.ProbeInterval
	switch {
	case c.wanted, c.table.Peers() == params.FewPeers: // of three, only one other could tell of a cut
		c.last = c.Now()
		c.start()
	default: // the probes of a slow node are too rare
		c.FollowUp(c.router.Successor())
	}
	c.wanted = false
}

// FollowUp starts a follow-up probe of a member, and a sweep if the member
// stays silent for a period. Where packets are lost, most failed probes are no
// sign of a cut.
func (c *Sweep) FollowUp(ref wire.Ref) {
	if ref != wire.Self && c.due != step.NoDeadline && !c.has(ref) && c.mayCheck() && !c.FewPackets {
		c.startCheck(check{ref: ref, followUp: true})
		c.pingIndirectly(ref)
	}
}

func (c *Sweep) startCheck(k check) {
	c.seq, c.next = c.Requests.Next(), min(c.next, c.Now()+c.ProbeInterval/2)
	k.seq, k.tries = c.seq, 1
	c.health.NoteExtraProbe()
	c.checks = append(c.checks, k)
	if k.sampled {
		c.sample.size++
	}
	c.ping(&c.checks[len(c.checks)-1], c.seq)
}

// ping pings a member. The ping takes no updates from the Disseminator,
// which would be used up on members that are cut off. One try uses a stream:
// the first if packets are blocked, and otherwise a late one.
func (c *Sweep) ping(k *check, seq uint32) {
	if k.tries > 1 && c.router.Avoids(k.ref) || c.skips(k) {
		return
	}
	stream := !k.streamed && c.streams < maxStreams && (c.router.BlocksPackets(k.ref) || k.tries >= checkTries-1 && c.router.TriesStreams())
	if stream {
		k.streamed, c.streams = true, c.streams+1
	}
	c.send.NewPing(k.ref, seq, stream)
}

// pingIndirectly requests pings of a member from some that have answered.
func (c *Sweep) pingIndirectly(ref wire.Ref) {
	if c.router.Avoids(ref) {
		return
	}
	asked := 0
	for _, relay := range c.router.PickRelays(params.MaxIndirect, ref) {
		if asked < min(checkRelays, c.IndirectProbes) && c.table.Row(relay).SeenAlive() && !c.has(relay) {
			asked++
			msg := c.out.NewPacketFor(relay, protocol.PingReq)
			msg.Seq, msg.Target = c.seq, c.table.Name(ref)
		}
	}
}

// NoteAck processes an ack for any request, and reports whether it answers a
// check.
func (c *Sweep) NoteAck(msg *wire.Message) bool {
	if len(c.checks) == 0 {
		return false
	}
	name := protocol.AckTarget(msg)
	ref, ok := c.table.FindPeer(name)
	i := c.find(ref)
	if !ok || i < 0 || !c.Requests.UsedSince(c.checks[i].seq, msg.Seq) || msg.Sender.Name == name && c.In.Newcomer {
		return false
	}
	if msg.Sender.Name != name {
		c.router.NoteRelay(ref)
	}
	if c.checks[i].sampled {
		c.sample.answered++
	}
	c.checks = slices.Delete(c.checks, i, i+1)
	c.health.NoteExtraAck()
	c.view.Show(ref, 0, protocol.Refuted)
	c.weighSample()
	c.checkLocalStates()
	return true
}

// endChecks ends the checks that have had all their tries, and reports whether
// there were any.
func (c *Sweep) endChecks(probe, fail func(wire.Ref)) (ended bool) {
	missed, probes := 0, c.router.AllowedProbes(maxChecks, false)
	c.checks = slices.DeleteFunc(c.checks, func(k check) bool {
		if k.tries < checkTries && c.table.Peer(k.ref) && !c.isOverloaded() {
			return false
		}
		if k.sampled && c.table.Row(k.ref).State() == wire.Left {
			c.sample.size--
		} else if k.sampled {
			c.sample.missed++
		}
		if !c.table.Peer(k.ref) || c.isOverloaded() {
			c.more = c.more || c.table.Row(k.ref).LocalState() != 0
			return true
		}
		alive := c.table.Row(k.ref).State() == wire.Alive
		if c.view.Suspect(k.ref) && !k.sampled { // weighSample judges those
			missed++
		}
		waits := c.router.IsConnecting(k.ref) && c.Now() < c.table.ChangedAt(k.ref)+params.AlonePeriods*c.ProbeInterval // it has not got the pings
		if c.table.LocallyFailed(k.ref) && c.health.AnsweredSince(c.Now()-c.ProbeInterval) && !waits {
			fail(k.ref)
		} else if alive && probes > 0 && !c.health.Lagging() { // otherwise its answers may wait here
			probes--
			probe(k.ref)
		}
		ended = true
		return true
	})
	if missed > 1 && c.table.MissesQuarter() && !c.table.IsLarge() {
		c.requestSweeps()
	}
	c.weighSample()
	return ended
}

// NotePing starts a sweep if the ping of a member requests that.
func (c *Sweep) NotePing(msg *wire.Message) {
	if slices.Equal(msg.Payload, sweepRequest) && !c.In.Newcomer {
		c.want()
	}
}

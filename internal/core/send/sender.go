package send

import (
	"time"

	"github.com/swim-go/swim/internal/core/gossip"
	"github.com/swim-go/swim/internal/core/health"
	"github.com/swim-go/swim/internal/core/member"
	"github.com/swim-go/swim/internal/core/refute"
	"github.com/swim-go/swim/internal/core/route"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/core/suspicion"
	"github.com/swim-go/swim/internal/core/view"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// Sender builds pings and updates for the other parts. Packages leave and
// admission build their own pings.
type Sender struct {
	*step.Env
	table      *member.Table
	out        *step.Outbox
	health     *health.Local
	suspicions *suspicion.Set
	unverified *suspicion.Unverified
	router     *route.Router
	gossip     *gossip.Gossip
	refuter    *refute.Refuter
	view       *view.View

	notices failureNotices // at most maxNotices; SendNotices takes from the front
	// askedAt is the time of the first ping to a live member since the last
	// message from one, or 0. In a pair, that ping went to the present peer.
	askedAt time.Duration
}

// New returns a Sender without pending failure notices.
func New(
	e *step.Env, t *member.Table, out *step.Outbox, h *health.Local, suspects *suspicion.Set,
	checks *suspicion.Unverified, rt *route.Router, g *gossip.Gossip, r *refute.Refuter, v *view.View,
) Sender {
	return Sender{
		Env: e, table: t, out: out, health: h, suspicions: suspects, unverified: checks, router: rt, gossip: g, refuter: r, view: v,
	}
}

// NoteMessage records that the sender of the message in hand is not silent.
func (sn *Sender) NoteMessage() { sn.table.SetAwaited(sn.In.From, false) }

// NoteChange follows the change of a member.
func (sn *Sender) NoteChange(ref wire.Ref, before, after *wire.Member) {
	if after.State == wire.Alive {
		sn.table.SetAwaited(ref, false)
	}
	if !protocol.Live(after.State) || after.Epoch != before.Epoch {
		sn.notices.remove(ref)
	} else if before.State == wire.Failed {
		sn.QueueNotice(ref, before.Incarnation, sn.In.Sender == after.Name || sn.table.Row(ref).Declared())
	}
}

// AskedAt returns the time of the first unanswered ping, or 0.
func (sn *Sender) AskedAt() time.Duration { return sn.askedAt }

// ResetAsked notes that earlier pings no longer count as unanswered.
func (sn *Sender) ResetAsked() { sn.askedAt = 0 }

// Digest returns the digest of the live members that this node knows.
func (sn *Sender) Digest() uint32 { return sn.table.Digest(!sn.refuter.IsOut()) }

// secondPings is the number of packets that have to be lost as well.
const secondPings = 2

// NotePackets notes that a member responds over streams, or to packets. The packets
// of a probe may be lost by chance, and the next probe of this member may be minutes
// away. So it is pinged again at once.
func (sn *Sender) NotePackets(ref wire.Ref, blocked bool) {
	if ref == wire.Self || !sn.table.SetPacketsBlocked(ref, blocked) {
		return
	}
	for i := 0; blocked && i < secondPings && !sn.health.PacketsBlocked(); i++ {
		sn.Ping(ref, sn.Requests.Next())
	}
}

// reportAfter is the number of probes in a row that only streams answered,
// after which users are told. In a network that loses many packets, a few in a
// row are no firewall.
const reportAfter = 5

// NoteStreamAck records a probe that a member has answered over a stream alone.
func (sn *Sender) NoteStreamAck(ref wire.Ref) {
	if sn.health.NoteStreamAck() == reportAfter {
		sn.out.Event(step.Event{Kind: step.PacketsBlocked})
	}
	sn.NotePackets(ref, true)
}

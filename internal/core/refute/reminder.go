package refute

import (
	"strings"
	"time"

	"github.com/swim-go/swim/internal/core/params"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/wire"
)

// The members keep telling the earlier of two processes with one name about the
// later process. The later process hears of the earlier process in one packet,
// which may be lost, but members send their requests to the later process. So
// the earlier process repeats that packet.

// reminder has the fields of a [step.Namesake], and the state of the repetitions.
type reminder struct {
	addr   string
	seenAt time.Duration
	ended  bool

	signs  uint64 // Stats.Conflicts at the last tick
	toldAt time.Duration
	// followed is the epoch of the last process that a member has reported. A
	// process that has only contacted this node has replaced it nowhere.
	followed uint64
}

func (n *reminder) found(addr string) { n.addr, n.ended = addr, false }

// NoteConflict records what a message says about other processes with the local
// name. ReportConflict knows only the source of a packet, which may be that of
// a connection, and reports each process only once.
func (r *Refuter) NoteConflict(from step.Path, msg *wire.Message) {
	n, name := &r.reminder, r.Cfg.Name
	if msg.Sender.Name != name && n.followed == r.conflict.epoch || !from.Allows(msg.Sender.Name) {
		return
	}
	for i := range msg.Updates {
		switch u := &msg.Updates[i]; {
		case u.Name != name:
		case msg.Sender.Name != name:
			if u.Epoch == r.conflict.epoch {
				n.followed = u.Epoch
			}
		case u.Epoch == msg.Sender.Epoch && u.Epoch != r.table.Epoch() && protocol.CheckUpdate(u) == nil:
			n.found(strings.Clone(u.Addr))
			return
		}
	}
}

// remindOfConflict notes whether a conflict goes on, and tells a later process of
// the conflict.
func (r *Refuter) remindOfConflict() {
	n := &r.reminder
	if n.addr == "" || n.ended || r.NoReminders || n.signs == r.Stats.Conflicts {
		return
	}
	n.signs, n.seenAt = r.Stats.Conflicts, r.Now()
	self := r.table.Member(wire.Self)
	if r.Now()-n.toldAt < params.ConflictPeriods*r.ProbeInterval || !r.Replaced() || n.addr == self.Addr || self.State == wire.Left {
		return
	}
	n.toldAt = r.Now()
	msg := r.out.NewPacket(n.addr, protocol.Gossip)
	msg.Updates = append(msg.Updates, wire.Update{Member: self})
	// A process of another cluster may have the address by now, and would merge
	// the two clusters.
	*protocol.Receiver(msg) = protocol.NameHash(self.Name)
}

// Replaced reports whether the members follow a later process with the local
// name.
func (r *Refuter) Replaced() bool { return r.reminder.followed > r.table.Epoch() }

// ConflictChecked records whether the process from LastConflict still runs.
func (r *Refuter) ConflictChecked(runs bool) {
	r.reminder.ended = !runs
	if runs {
		r.reminder.seenAt = r.Now()
	}
}

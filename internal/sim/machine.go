package sim

import (
	"iter"
	"time"

	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/wire"
)

// Machine is the protocol of one node as the simulator drives it: a pure state
// machine. Each input replaces the outputs of the one before. [core.Machine] is
// one; [Sim.NewMachine] may make others.
type Machine interface {
	// Receive takes a message. The Machine must not keep msg or change it.
	Receive(now time.Duration, from step.Path, msg *wire.Message)
	// Tick runs the timers that are due at now, and Deadline returns the time of the
	// next one.
	Tick(now time.Duration)
	Deadline() time.Duration
	// Join asks the member at an address for its table.
	Join(now time.Duration, addr string) uint32
	// Leave announces the departure of the local member.
	Leave(now time.Duration)
	// SetMeta changes the metadata of the local member.
	SetMeta(now time.Duration, meta string)

	// Packets and Events are the outputs of the last input.
	Packets() []step.Packet
	Events() []step.Event

	// Local returns the local member, and Members all members, the local one first.
	Local() wire.Member
	Members() iter.Seq[wire.Member]
	// Member returns the belief about one member, and Len the number of live ones.
	Member(name string) (wire.Member, bool)
	Len() int
}

// Blocker is a Machine that is told when its sends and receives begin and cease to
// block, since not all of its timers run meanwhile.
type Blocker interface {
	SetBlocked(blocked bool)
}

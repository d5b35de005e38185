package node

import (
	"context"
	"errors"
	"time"

	"github.com/swim-go/swim/internal/core/params"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/node/cause"
	"github.com/swim-go/swim/internal/node/seek"
	"github.com/swim-go/swim/internal/node/support"
	"github.com/swim-go/swim/internal/pathsize"
)

// Counters and records tell the past. Package ops/status uses these checks to
// find out whether a fault is still there. None changes a member list.

// Occupant is the result of a check of an address. It is zero if nothing came
// back.
type Occupant struct {
	// Name is that of the node there, if it has responded.
	Name string
	// Reason is that of a Refusal, if the two nodes cannot talk to each other.
	Reason string
	// Expired reports that it has rejected the certificate of this node as
	// expired, or not valid yet.
	Expired bool
	// Closed reports that the host is up, and no process listens.
	Closed bool
}

// checkTries is the number of streams of a check. The second begins long before
// TCP would repeat a lost packet of the first.
const checkTries = 2

// Check asks which node runs at an address, until ctx or the node ends.
func (i Inspector) Check(ctx context.Context, addr string) Occupant {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(i.node.Context, cancel)()
	defer i.node.port.BeginCheck(addr)()
	results := make(chan Occupant, checkTries)
	for try := range checkTries {
		go func() {
			var o Occupant
			if try == 0 || support.Sleep(seek.KnockInterval/2, ctx.Done()) {
				o = occupant(i.node.askName(ctx, addr, 0))
			}
			results <- o
		}()
	}
	for range checkTries {
		if o := <-results; o != (Occupant{}) {
			return o
		}
	}
	return Occupant{}
}

func occupant(a answer) Occupant {
	err := a.err
	switch {
	case err == nil:
		return Occupant{Name: a.by}
	case errors.Is(err, cause.ErrSelf):
		return Occupant{Reason: cause.OtherProcess}
	case cause.PortClosed(err):
		return Occupant{Closed: true}
	}
	return Occupant{Reason: cause.Mismatch(err), Expired: cause.TLSFaultOf(err) == cause.OwnExpired}
}

// AnyPort reports whether packets come from any port of a host, so that their
// source is not the address of a node.
func (i Inspector) AnyPort() bool { return i.node.layers.AnyPort }

// PacketSizes returns the size of a packet that passes any path, and the
// maximum size. They are equal if no path can be too narrow.
func (i Inspector) PacketSizes() (safe, most int) {
	if i.node.cfg.safeBytes() == 0 {
		return i.node.cfg.PacketBytes, i.node.cfg.PacketBytes
	}
	return pathsize.SafePacketBytes, i.node.cfg.PacketBytes
}

// PingSizes sends a member one ping for each size at once, and reports which
// were answered before ctx ended. A size is that of the packet, or 0 for the
// shortest. It returns nil if it has sent nothing.
func (i Inspector) PingSizes(ctx context.Context, name string, sizes []int) []bool {
	var seqs []uint32
	acks := make([]chan answer, len(sizes))
	_ = i.node.do(ctx, func(time.Duration) { // seqs stays empty after an error
		to, known := i.node.machine.Member(name)
		if !known || i.node.hasLeft() || i.node.layers.Guest != nil {
			return
		}
		for k, size := range sizes {
			seq := i.node.paths.PingSized(to, size-(i.node.cfg.PacketBytes-i.node.cfg.Machine.PacketBytes), i.node.cfg.Codec.Append)
			acks[k], seqs = make(chan answer, 1), append(seqs, seq)
			i.node.waiters.add(seq, waiter{ctx: ctx, ended: acks[k], to: name})
			i.node.sendPathPings(k < burst)
		}
	})
	if len(seqs) == 0 {
		return nil
	}
	answered := make([]bool, len(sizes))
	for k, ack := range acks {
		select {
		case <-ack:
			answered[k] = true
		case <-ctx.Done():
			answered[k] = len(ack) > 0
		}
	}
	_ = i.node.do(i.node.Context, func(time.Duration) { // a closed node needs no waiters removed
		for _, seq := range seqs {
			i.node.waiters.remove(seq)
		}
	})
	return answered
}

// silentTime is the time after which a silent namesake is checked no more.
const silentTime = 10 * time.Minute

// Namesake returns the address of another process with the name of this node,
// if that process still runs.
func (i Inspector) Namesake(ctx context.Context) string {
	var other step.Namesake
	i.node.look(func() { other = i.node.machine.Namesake() })
	if other.Addr == "" || other.Ended {
		return ""
	}
	var o Occupant
	if other.Addr != i.node.directory.Local().Addr { // in a graceful restart, either may respond
		o = i.Check(ctx, other.Addr)
	}
	runs := false
	_ = i.node.do(i.node.Context, func(now time.Duration) { // a closed node has no conflict
		switch latest := i.node.machine.Namesake(); {
		case latest.Addr != other.Addr || latest.Ended:
		case o != Occupant{} || now-latest.SeenAt > silentTime:
			runs = o.Name == i.node.directory.Self()
			i.node.machine.NamesakeChecked(now, runs)
		default:
			runs = now-latest.SeenAt < params.ConflictPeriods*i.node.cfg.Machine.ProbeInterval
		}
	})
	if !runs {
		return ""
	}
	return other.Addr
}

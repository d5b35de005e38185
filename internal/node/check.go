package node

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/envelope"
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

// Reasons of refusals without a counter of their own in Counters.
const (
	badCertificate   = "Certificate"
	otherCertificate = "Spoofed"
)

// OtherProcess is the Mismatch with a node that has the name of this one.
const OtherProcess = "Namesake"

// checkTries is the number of streams of a check. The second begins long before
// TCP would repeat a lost packet of the first.
const checkTries = 2

// Check asks which node runs at an address, until ctx or the node ends.
func (n *Node) Check(ctx context.Context, addr string) Occupant {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(n.context, cancel)()
	defer n.port.beginCheck(addr)()
	results := make(chan Occupant, checkTries)
	for try := range checkTries {
		go func() {
			var o Occupant
			if try == 0 || sleep(knockInterval/2, ctx.Done()) {
				o = occupant(n.nameAt(ctx, addr, 0))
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

func occupant(name string, err error) Occupant {
	switch {
	case err == nil:
		return Occupant{Name: name}
	case refused(err):
		return Occupant{Closed: true}
	}
	return Occupant{Reason: Mismatch(err), Expired: strings.Contains(err.Error(), "remote error: tls: expired certificate")}
}

// Mismatch returns the reason for which this node refuses a peer, given the
// error of a request to it, or "" if the error shows no difference of their
// settings.
func Mismatch(err error) string {
	if m, ok := errors.AsType[mismatchError](err); ok {
		err = peerRejection{m.cause}
	}
	if r, ok := errors.AsType[peerRejection](err); ok {
		switch err = r.err; err { // as the peer sees it
		case envelope.ErrSealed:
			err = envelope.ErrPlain
		case envelope.ErrPlain:
			err = envelope.ErrSealed
		}
	}
	switch reason := new(Counters).countRejected(err); {
	case reason != "Corrupt":
		return reason
	case err == errNamesake:
		return OtherProcess
	case errors.Is(err, errIdentity):
		return otherCertificate
	case strings.Contains(err.Error(), "x509: ") || strings.Contains(err.Error(), "tls: ") && strings.Contains(err.Error(), "certificate"):
		return badCertificate
	}
	return ""
}

// AnyPort reports whether packets come from any port of a host, so that their
// source is not the address of a node.
func (n *Node) AnyPort() bool { return n.layers.anyPort }

// PacketSizes returns the size of a packet that passes any path, and the
// maximum size. They are equal if no path can be too narrow.
func (n *Node) PacketSizes() (safe, most int) {
	if n.cfg.safeBytes() == 0 {
		return n.cfg.PacketBytes, n.cfg.PacketBytes
	}
	return pathsize.SafePacketBytes, n.cfg.PacketBytes
}

// PingSizes sends a member one ping for each size at once, and reports which
// were answered before ctx ended. A size is that of the packet, or 0 for the
// shortest. It returns nil if it has sent nothing.
func (n *Node) PingSizes(ctx context.Context, name string, sizes []int) []bool {
	var seqs []uint32
	acks := make([]chan answer, len(sizes))
	_ = n.do(ctx, func(time.Duration) { // seqs stays empty after an error
		to, known := n.machine.Member(name)
		if !known || n.hasLeft() || n.layers.guest != nil {
			return
		}
		for i, size := range sizes {
			seq := n.paths.PingSized(to, size-(n.cfg.PacketBytes-n.cfg.Machine.PacketBytes), n.cfg.Codec.Append)
			acks[i], seqs = make(chan answer, 1), append(seqs, seq)
			n.waiters.add(seq, waiter{ctx: ctx, ended: acks[i], to: name})
			n.sendPathPings(i < burst)
		}
	})
	if len(seqs) == 0 {
		return nil
	}
	answered := make([]bool, len(sizes))
	for i, ack := range acks {
		select {
		case <-ack:
			answered[i] = true
		case <-ctx.Done():
			answered[i] = len(ack) > 0
		}
	}
	_ = n.do(n.context, func(time.Duration) { // a closed node needs no waiters removed
		for _, seq := range seqs {
			n.waiters.remove(seq)
		}
	})
	return answered
}

// retries lets other goroutines ask one to repeat its periodic work now.
type retries chan chan<- struct{}

// request asks for a retry, and waits until that or ctx has ended. A goroutine
// that is busy or has ended only costs that time.
func (r retries) request(ctx context.Context) {
	done := make(chan struct{})
	select {
	case r <- done:
	case <-ctx.Done():
		return
	}
	select {
	case <-done:
	case <-ctx.Done():
	}
}

// minRetryPause is the minimum time between two retries.
const minRetryPause = 100 * time.Millisecond

// sleep waits for d, and calls retry for each request meanwhile. It returns
// false if closing was closed first.
func (r retries) sleep(d time.Duration, closing <-chan struct{}, retry func()) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	for last := (time.Time{}); ; {
		select {
		case <-timer.C:
			return true
		case <-closing:
			return false
		case done := <-r:
			if pause := minRetryPause - time.Since(last); pause > 0 && !sleep(pause, closing) {
				return false
			}
			retry()
			last = time.Now()
			close(done)
		}
	}
}

// Replaced reports whether the members follow a later process with the name of
// this node.
func (n *Node) Replaced() (replaced bool) {
	n.look(func() { replaced = n.machine.Replaced() })
	return replaced
}

// silentTime is the time after which a silent namesake is checked no more.
const silentTime = 10 * time.Minute

// Namesake returns the address of another process with the name of this node,
// if that process still runs.
func (n *Node) Namesake(ctx context.Context) string {
	var other core.Namesake
	n.look(func() { other = n.machine.Namesake() })
	if other.Addr == "" || other.Ended {
		return ""
	}
	var o Occupant
	if other.Addr != n.directory.Local().Addr { // in a graceful restart, either may respond
		o = n.Check(ctx, other.Addr)
	}
	runs := false
	_ = n.do(n.context, func(now time.Duration) { // a closed node has no conflict
		switch latest := n.machine.Namesake(); {
		case latest.Addr != other.Addr || latest.Ended:
		case o != Occupant{} || now-latest.SeenAt > silentTime:
			runs = o.Name == n.directory.Self()
			n.machine.NamesakeChecked(now, runs)
		default:
			runs = now-latest.SeenAt < core.ConflictPeriods*n.cfg.Machine.ProbeInterval
		}
	})
	if !runs {
		return ""
	}
	return other.Addr
}

package detect

import (
	"context"
	"slices"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/benchmarks/internal/peer"
	"github.com/swim-go/swim/security"
)

// The libraries of which [Cluster.Idle] measures the cost, besides [Memberlist],
// [OverSwim] and [Bare]. Their processes differ only in the library.
const (
	Plain                  = "swim with the callbacks of memberlist's process"
	Sealed                 = "swim with AES-GCM"
	Uncompressed           = "swim without compression"
	MemberlistSealed       = "memberlist with AES-GCM"
	MemberlistUncompressed = "memberlist without compression"
)

// Peers has the libraries that a process runs through package peer.
var Peers = map[string]peer.Library{
	Plain:                  new(peer.Swim),
	Sealed:                 &peer.Swim{Seal: security.NewAESGCM, Variant: "AES-GCM"},
	Uncompressed:           &peer.Swim{Compression: swim.CompressNone, Variant: "nothing compressed"},
	Memberlist:             new(peer.Memberlist),
	MemberlistSealed:       &peer.Memberlist{Encrypted: true, Variant: "AES-GCM"},
	MemberlistUncompressed: &peer.Memberlist{Uncompressed: true, Variant: "nothing compressed"},
	OverSwim:               new(peer.OverSwim),
	Bare:                   new(peer.Bare),
}

// Idle measures the mean cost of a node during window, in a cluster of one of
// Peers in which nothing changes. Each process times its own window, so that
// commands and their responses are outside of it.
func (c *Cluster) Idle(ctx context.Context, window time.Duration, add peer.Add) error {
	mistakes := len(c.Mistakes)
	if err := c.askIdle(ctx, "idle "+window.String(), window+formTime, c.Running...); err != nil {
		return err
	}
	var costs []peer.IdleCost
	incomplete := 0
	for _, p := range c.Running {
		// One at a time: so many garbage collections at once would stall nodes.
		if err := c.askIdle(ctx, "stock", formTime, p); err != nil {
			return err
		}
		costs = append(costs, *p.idle)
		if c.unknownTo(p) != nil {
			incomplete++
		}
	}
	costs[0].Failures = int64(len(c.Mistakes) - mistakes) // only the parent knows which processes run
	peer.AddIdle(costs, incomplete, add)
	return nil
}

// askIdle gives some processes a command, and waits until each has reported its
// cost.
func (c *Cluster) askIdle(ctx context.Context, command string, limit time.Duration, some ...*Process) error {
	for _, p := range some {
		p.idle = nil
		p.Say(command)
	}
	return c.Until(ctx, limit, "the processes report their costs", func() bool {
		return !slices.ContainsFunc(some, func(p *Process) bool { return p.idle == nil })
	})
}

// spend measures the process of n during a window such as "20s".
func (w *worker) spend(n peer.Node, window string) (peer.Spent, error) {
	d, err := time.ParseDuration(window)
	if err != nil {
		return peer.Spent{}, err
	}
	return peer.During(context.Background(), d, func() peer.Usage { return peer.UsageOf(Peers[w.Library], []peer.Node{n}) })
}

package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/swim-go/swim/benchmarks/internal/gauge"
	"github.com/swim-go/swim/benchmarks/internal/peer"
)

// The setting of oneSender. Each broadcast takes a packet of its own.
const (
	senderNodes = 8
	senderBytes = 1000
	senderRate  = 2000
)

// oneSender lets one real node broadcast over UDP at a rate, or as fast as
// Broadcast accepts if that is less.
func oneSender(ctx context.Context, b *bench, rate int) error {
	rate = cmp.Or(rate, senderRate)
	length := pick(b, 3*time.Second, 10*time.Second)
	b.Title("one sender among %d real nodes in one process, udp, defaults of LAN", senderNodes)
	b.Note("It offers %d broadcasts of %d bytes a second for %v. The results depend on the machine and its load.", rate, senderBytes, length)
	g, err := gather(ctx, "udp", senderNodes, b.Seed)
	if err != nil {
		return fmt.Errorf("sender: %w", err)
	}
	defer g.close()
	a := newAudience(senderNodes)
	a.bytes = senderBytes
	g.audience.Store(a)

	before, gap := g.usage(), time.Second/time.Duration(rate)
	end := before.At.Add(length)
	for due := before.At; err == nil && due.Before(end) && time.Now().Before(end); due = due.Add(gap) {
		if err = peer.Wait(ctx, time.Until(due)); err == nil {
			err = g.nodes[0].Broadcast(ctx, "chat", a.next(0, time.Since(g.began)))
		}
	}
	after := g.usage()
	for deadline := time.Now().Add(livePatience); a.missing() > 0 && time.Now().Before(deadline) && ctx.Err() == nil; {
		time.Sleep(10 * time.Millisecond)
	}
	err = errors.Join(err, peer.Wait(ctx, time.Second)) // for the last copies, which would count as lost

	var lost, limited int64
	for _, s := range gauge.Stats(g.nodes) {
		lost += int64(s.PacketsOut) - int64(s.PacketsIn)
		limited += int64(s.Drops.MemberRate + s.Drops.SourceRate + s.Drops.OutboxFull + s.Drops.BroadcastsFull)
	}
	setting := fmt.Sprintf("n=%d, udp, %d a second", senderNodes, rate)
	add, t, spent := b.adder("sender", setting), a.tally(), after.Since(&before.Usage)
	add("accepted", float64(t.sent)/spent.Elapsed.Seconds(), "/s", fmt.Sprint(rate), "offered")
	add("share delivered", 100*float64(len(t.took))/float64(max(t.sent, 1)*(senderNodes-1)), "%", "100", "aim")
	add("suspicions and failures of nodes, all of which run", float64(g.accused.Load()), "", "0", "aim")
	add("packets lost in sockets", float64(max(lost, 0)), "", "0", "aim")
	add("dropped by rate limits and full queues", float64(limited), "", "0", "aim")
	add("packets of a node", float64(spent.Packets)/spent.Elapsed.Seconds()/senderNodes, "/s", "", "")
	add("processors", spent.Share(), "%", "", "")
	return errors.Join(err, b.addTally("sender", setting, t))
}

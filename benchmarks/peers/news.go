package main

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/swim-go/swim/benchmarks/internal/peer"
	"github.com/swim-go/swim/benchmarks/internal/progress"
	"github.com/swim-go/swim/benchmarks/internal/report"
)

const (
	// newsPatience is the maximum time until news is known to all. It is
	// shorter than the 30 s between two comparisons of tables, which would hide
	// the news that gossip misses.
	newsPatience = 10 * time.Second
	newsBytes    = 200 // of metadata and of a broadcast
)

// news measures the time until changes of metadata, broadcasts and joins are
// known.
func news(ctx context.Context, b *bench) error {
	times := pick(b, 2, 20)
	b.Title("Until news is known")
	b.Note("Metadata and broadcasts of %d bytes, %d times each, one after the other, from random nodes of a cluster over sockets. The figures are over all other nodes and all", newsBytes, times)
	b.Note("times; news that takes longer than %v counts as missing. memberlist does not pass broadcasts on, so its Delegate here does, as programs that use it have to.", newsPatience)
	b.Note("Then %d more nodes join, each through a random one. The figures are over the first n nodes, from the call of Join. Before each piece of news is a pause of up to 1s.", times/2)
	var errs []error
	for n := range progress.Parts(b.Progress, pick(b, []int{8}, []int{32, 128}), nil) {
		errs = append(errs, b.inTurn(ctx, libraries(), func(l peer.Library) error {
			return b.tell(ctx, l, n, times)
		}))
	}
	return errors.Join(errs...)
}

// tell measures all kinds of news in one cluster.
func (b *bench) tell(ctx context.Context, l peer.Library, n, times int) error {
	network := peer.Loopback()
	b.begin(ctx, l, network, n)
	c, err := b.gather(ctx, l, network, n)
	if err != nil {
		return err
	}
	defer c.Close()
	if err := wait(ctx, b.settling()); err != nil {
		return err
	}
	for _, kind := range []struct {
		name  string
		times int
		send  func(ctx context.Context, from int, text string) (peer.Answer, error)
	}{
		{"metadata", times, c.Update},
		{"broadcast", times, c.Broadcast},
		// Last and fewer, since the cluster grows.
		{"join", times / 2, func(ctx context.Context, through int, _ string) (peer.Answer, error) { return c.Grow(ctx, through) }},
	} {
		var took []time.Duration
		missing := 0
		for i := range kind.times {
			if err := b.sometime(ctx, 0); err != nil {
				return err
			}
			text := fmt.Sprintf("%s %d ", kind.name, i)
			text += strings.Repeat("x", newsBytes-len(text))
			telling, cancel := context.WithTimeout(ctx, newsPatience)
			a, err := kind.send(telling, b.rng.IntN(n), text)
			cancel()
			if err = errors.Join(err, ctx.Err()); err != nil {
				return err
			}
			took = append(took, a.Took...)
			missing += a.Missing
		}
		add := b.figures.of(setting(l, network, n))
		add(kind.name+", mean", report.Mean(took)/1e6, "ms")
		add(kind.name+", 99 %", float64(report.Quantile(took, 0.99))/1e6, "ms")
		add(kind.name+", worst", float64(report.Quantile(took, 1))/1e6, "ms")
		add(kind.name+", missing", float64(missing), "")
	}
	return nil
}

package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime/pprof"
	"slices"
	"strings"

	"github.com/swim-go/swim/benchmarks/internal/gauge"
	"github.com/swim-go/swim/benchmarks/internal/peer"
	"github.com/swim-go/swim/benchmarks/internal/progress"
)

// tries is the maximum number of attempts at one size. Other processes on the
// machine may spoil one, and must not end the search.
const tries = 2

// largest searches for the largest cluster in one process without a false
// suspicion.
func largest(ctx context.Context, b *bench) error {
	most := b.most
	if most == 0 {
		most = pick(b, 32, 1024)
	}
	b.Title("The largest cluster in one process")
	b.Note("Nodes join a few at a time. %v after all see all, a time of %v begins without any suspicion or failure, or the size is too large. The size doubles up to %d;", b.settling(), b.window(), most)
	b.Note("each is tried up to %d times. All nodes run all the time, so each suspicion and failure is false.", tries)
	networks := []func() *peer.Network{peer.Loopback, func() *peer.Network { return peer.Memory(b.Seed) }}
	if b.Quick {
		networks = networks[:1]
	}
	libs := libraries()
	for network := range progress.Parts(b.Progress, networks, nil) {
		for range progress.Parts(b.Progress, make([]struct{}, b.repeat), nil) {
			if err := b.climb(ctx, libs, network, most); err != nil {
				return err
			}
			slices.Reverse(libs)
		}
	}
	return nil
}

// climb doubles the size until there is a false suspicion. It tries all
// libraries at one size before the next, so that they meet much the same load
// on the machine.
func (b *bench) climb(ctx context.Context, libs []peer.Library, network func() *peer.Network, most int) error {
	reached := make(map[peer.Library]int)
	var sizes []int
	for n := b.least; n <= most; n *= 2 {
		sizes = append(sizes, n)
	}
	for n := range progress.Parts(b.Progress, sizes, nil) {
		for _, l := range libs {
			if reached[l] < n/2 && n > b.least {
				continue
			}
			clean, err := b.attempt(ctx, l, network, n)
			if err != nil {
				return err
			}
			if clean {
				reached[l] = n
			}
		}
	}
	for _, l := range libs {
		b.figures.of(fmt.Sprintf("%s, %s", l.Name(), network()))("nodes without a false suspicion", float64(reached[l]), "")
	}
	return nil
}

// attempt tries one size up to tries times, and adds the figures of the last
// try. The error is ctx's.
func (b *bench) attempt(ctx context.Context, l peer.Library, network func() *peer.Network, n int) (clean bool, err error) {
	var last figures
	for range tries {
		last = figures{}
		wrong := b.rung(ctx, l, network(), n, &last)
		if ctx.Err() != nil {
			return false, ctx.Err()
		}
		if clean = wrong == nil; clean {
			break
		}
		b.Note("%s: %v", peer.Setting(l, network(), n), wrong)
	}
	b.figures.addAll(&last)
	return clean, nil
}

// rung tries one size once. The error says why the size is too large.
func (b *bench) rung(ctx context.Context, l peer.Library, network *peer.Network, n int, f *figures) error {
	b.begin(ctx, l, network, n)
	add := f.of(peer.Setting(l, network, n))
	c, err := peer.Start(ctx, l, network, n)
	if err != nil {
		return err
	}
	defer c.Close()
	stop, err := b.startProfile(l, network, n, "forming")
	if err != nil {
		return err
	}
	forming, cancel := context.WithTimeout(ctx, peer.FormPatience(n))
	defer cancel()
	formed, err := c.Form(forming, peer.Gently(n))
	stop()
	if err != nil {
		return err
	}
	add("all see all", formed.Settled.Seconds(), "s")
	add("joins again", float64(formed.Again), "")
	if err := peer.Wait(ctx, b.settling()); err != nil {
		return err
	}
	stop, err = b.startProfile(l, network, n, "idle")
	if err != nil {
		return err
	}
	canary := gauge.StartCanary()
	before := c.Usage()
	err = peer.Wait(ctx, b.window())
	after := c.Usage()
	late, _ := canary.Stop()
	stop()
	if err != nil {
		return err
	}
	spent := after.Since(&before)
	add("CPU of all processors", spent.Share(), "%")
	add("timers late, 99 %", float64(late)/1e6, "ms")
	add("suspicions", float64(spent.Suspicions), "")
	add("failures", float64(spent.Failures), "")
	if spent.Suspicions > 0 || spent.Failures > 0 || c.Complete() < n {
		return fmt.Errorf("%d suspicions, %d failures, %d nodes do not see all, %.0f %% of all processors taken",
			spent.Suspicions, spent.Failures, n-c.Complete(), spent.Share())
	}
	return nil
}

// startProfile begins a CPU profile if -profile asks for one, and returns the
// function that ends it.
func (b *bench) startProfile(l peer.Library, network *peer.Network, n int, phase string) (stop func(), err error) {
	if b.profile == "" {
		return func() {}, nil
	}
	name, _, _ := strings.Cut(l.Name(), " ")
	file, err := os.Create(filepath.Join(b.profile, fmt.Sprintf("%s-%s-%d-%s.pprof", name, network, n, phase)))
	if err != nil {
		return nil, err
	}
	if err := pprof.StartCPUProfile(file); err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return func() { pprof.StopCPUProfile(); _ = file.Close() }, nil
}

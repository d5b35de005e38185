package main

import (
	"fmt"
	"math"
	"math/bits"
	"runtime"
	"slices"
	"time"

	"github.com/swim-go/swim/benchmarks/internal/gauge"
	"github.com/swim-go/swim/benchmarks/internal/progress"
	"github.com/swim-go/swim/benchmarks/internal/report"
	"github.com/swim-go/swim/internal/core/params"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/sim"
	"github.com/swim-go/swim/wire"
)

// scaling measures load, detection and dissemination by the size of the cluster.
func scaling(b *bench) {
	b.Title("E20: load, detection and dissemination by size")
	b.Note("Ours, 50-100 µs one way, no loss; members know each other from the start. Loads are of a whole sync interval, in which each member")
	b.Note("compares tables once. Times are means over %d changes and crashes, one at a time. The reference for dissemination is 1.5·(log2 n + ln n)", scalingTrials)
	b.Note("rounds of gossip, and for detection the minimum of Lifeguard: a timeout of α·log10(n)·1 s, a period of 1 s and a mean wait of 1.02 s.")
	b.Note("The speed is virtual time divided by CPU time, with garbage collection. Speed and memory depend on the machine, not on the seed. The sizes")
	b.Note("run one after another, so the peak memory is of the largest so far.")
	sizes := pick(b, []int{128, 512}, []int{128, 512, 1000, 2000, 5000, 10000, 20000})
	sizes = slices.DeleteFunc(sizes, func(n int) bool { return n > b.largest })
	for n := range progress.Parts(b.Progress, sizes, func(n int) time.Duration { return time.Duration(n * n) }) {
		b.Progress.Now("E20, n=%d", n)
		runtime.GC()
		scale(b, n)
		b.Flush()
	}
}

const scalingTrials = 5

func scale(b *bench, n int) {
	setting := fmt.Sprintf("n=%d", n)
	add := func(metric string, value float64, unit, reference, source string) {
		b.Add(row("E20", setting, metric, value, unit, reference, source))
	}
	began := gauge.CPU()
	s := newCluster(ours(params.LAN()), n, b.SeedOf(20, n))
	formed := gauge.CPU()
	s.Run(firstSyncs)
	before, settled := total(s), gauge.CPU()
	window := syncInterval(n)
	s.Run(s.Now() + window)
	speed := float64(window) / float64(gauge.CPU()-settled)
	after := total(s)
	perMember := window.Seconds() * float64(n)
	add("packets per member", float64(after.Packets+after.Streams-before.Packets-before.Streams)/perMember, "/s", "", "")
	add("bytes per member in packets", float64(after.PacketBytes-before.PacketBytes)/perMember, "B/s", "", "")
	add("bytes per member in streams", float64(after.StreamBytes-before.StreamBytes)/perMember, "B/s", "", "")
	add("of these bytes, to compare tables", float64(comparing(&after)-comparing(&before))/perMember, "B/s", "", "")

	var spreads, firsts, lasts []time.Duration
	for trial := range scalingTrials {
		meta := fmt.Sprint(trial)
		_, last := await(s, n-1-trial, func() { s.SetMeta(s.Nodes()[trial], meta) }, func(e *step.Event) bool {
			return e.After.Meta == meta && e.Before.Meta != meta
		})
		spreads = append(spreads, last)
		s.Run(s.Now() + 10*time.Second)
		victim := s.Nodes()[n-1-trial]
		first, last := await(s, n-1-trial, func() { s.Crash(victim) }, func(e *step.Event) bool {
			return e.After.Name == victim.Name && e.After.State == wire.Failed
		})
		firsts, lasts = append(firsts, first), append(lasts, last)
		s.Run(s.Now() + 10*time.Second)
	}
	x := float64(n)
	bound := 1.5 * (math.Log2(x) + math.Log(x)) * params.LAN().GossipInterval.Seconds()
	add("an update reaches all", report.Mean(spreads)/1e9, "s", fmt.Sprintf("<= %.2f", bound), "bound")
	add("a crash is declared by the first", report.Mean(firsts)/1e9, "s", fmt.Sprintf("%.1f", 5*math.Log10(x)+2.02), "Lifeguard, model")
	add("a crash is known to all", report.Mean(lasts)/1e9, "s", "", "")
	add("simulated, times real time, nothing changes", speed, "", "> 1", "aim")
	add("simulated, times real time, all of it", float64(s.Now())/float64(gauge.CPU()-formed), "", "> 1", "aim")
	add("to start all and let them know each other", (formed - began).Seconds(), "s", "", "")
	add("memory, peak", gauge.PeakBytes()/(1<<30), "GiB", "<= 8", "aim")
}

// comparing returns the bytes of messages that compare tables or send rows that differ.
// The digests in pings and acks are not included.
func comparing(t *sim.Traffic) (bytes uint64) {
	for _, k := range []uint8{protocol.Sync, protocol.SyncReply, protocol.Compare, protocol.Comparison, protocol.Visit} {
		bytes += t.BytesByKind[k]
	}
	return bytes
}

// firstSyncs is the time in which all members have compared tables once.
const firstSyncs = 50 * time.Second

// syncInterval returns the time between two comparisons of tables by a member of a
// cluster of n.
func syncInterval(n int) time.Duration {
	return params.LAN().SyncInterval * time.Duration(max(bits.Len(uint(n-1))-4, 1))
}

// await makes a change and returns the times until the first and the last of a number of
// members saw it, or 0 for more than a minute.
func await(s *sim.Sim, count int, change func(), saw func(*step.Event) bool) (first, last time.Duration) {
	begin, seen := s.Now(), 0
	s.OnEvent = func(_ *sim.Node, e *step.Event) {
		if e.Kind != step.Changed || !saw(e) {
			return
		}
		if seen++; seen == 1 {
			first = s.Now() - begin
		}
		if seen == count {
			last = s.Now() - begin
		}
	}
	change()
	s.RunUntil(begin+time.Minute, func() bool { return seen >= count })
	s.OnEvent = nil
	return first, last
}

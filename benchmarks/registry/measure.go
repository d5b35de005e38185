package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/benchmarks/internal/gauge"
	"github.com/swim-go/swim/benchmarks/internal/harness"
	"github.com/swim-go/swim/benchmarks/internal/peer"
	"github.com/swim-go/swim/benchmarks/internal/progress"
	"github.com/swim-go/swim/benchmarks/internal/report"
	"github.com/swim-go/swim/registry"
)

func fetches(m *member) uint64 { return m.registry.Stats().Fetches }

func sentBytes(m *member) uint64 {
	s := m.node.Stats()
	return s.PacketBytesOut + s.StreamBytesOut
}

// failures counts the members that m has reported as failed. All of them run.
func failures(m *member) uint64 { return m.node.Stats().Changes[swim.EventFailed] }

// changes measures the time from a Set until each member has the entry.
// Each Set has a new key, so that a later one cannot hide it.
func changes(b *bench, nodes int, listen peer.Listen, add adder) error {
	c := newCluster(nodes, 100, registry.Options{})
	defer c.close()
	if err := c.startAndCopy(listen); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	const prefix = "change/"
	set := make([]time.Time, pick(b, 500, 15_000))
	before, cpu, began := c.sum(fetches), gauge.CPU(), time.Now()
	written := make(chan error, 1)
	go func() {
		var err error
		random := rand.New(rand.NewPCG(b.Seed, 0))
		for i := range set {
			time.Sleep(time.Until(began.Add(time.Duration(i) * time.Millisecond)))
			m, key := c[random.IntN(nodes)], fmt.Sprint(prefix, i)
			m.table[key], set[i] = randomValue(key), time.Now()
			err = cmp.Or(err, m.registry.Set(key, m.table[key]))
		}
		written <- err
	}()
	seen, _ := progress.Together(c, func(_ int, m *member) ([]time.Time, error) {
		seen, missing := make([]time.Time, len(set)), len(set)
		for change := range m.registry.Changes(ctx, prefix) {
			if i, _ := strconv.Atoi(strings.TrimPrefix(change.Key, prefix)); seen[i].IsZero() {
				seen[i] = time.Now()
				if missing--; missing == 0 {
					break
				}
			}
		}
		return seen, nil
	})
	cores := float64(gauge.CPU()-cpu) / float64(time.Since(began))
	if err := cmp.Or(<-written, c.check(), ctx.Err()); err != nil {
		return err
	}
	took := make([]time.Duration, len(set))
	var each []time.Duration
	for _, times := range seen {
		for i, at := range times {
			took[i], each = max(took[i], at.Sub(set[i])), append(each, at.Sub(set[i]))
		}
	}
	add("changes", float64(len(set)-1)/set[len(set)-1].Sub(set[0]).Seconds(), "/s", "1000")
	add("visible on a member, 99 %", report.Quantile(each, 0.99).Seconds(), "s", "0.6")
	add("visible on all members, median", report.Quantile(took, 0.5).Seconds(), "s", "")
	add("visible on all members, 99 %", report.Quantile(took, 0.99).Seconds(), "s", "0.6")
	add("visible on all members, worst", slices.Max(took).Seconds(), "s", "")
	add("fetches", c.sum(fetches)-before, "", "")
	add("processors in use", cores, "", "")
	return nil
}

// idle runs a cluster with registries beside one without.
func idle(b *bench, nodes int, add adder) error {
	with, without := newCluster(nodes, 100, registry.Options{}), newCluster(nodes, 0, registry.Options{})
	defer with.close()
	defer without.close()
	for _, m := range without {
		m.registry = nil
	}
	if err := cmp.Or(without.start(nil), with.startAndCopy(nil)); err != nil {
		return err
	}
	time.Sleep(pick(b, time.Second, 15*time.Second)) // for the gossip about the joins
	sent := func(c cluster) [2]float64 {
		return [2]float64{
			c.sum(func(m *member) uint64 { return m.node.Stats().PacketsOut }),
			c.sum(sentBytes),
		}
	}
	began, withBefore, withoutBefore := time.Now(), sent(with), sent(without)
	time.Sleep(pick(b, time.Second, 30*time.Second))
	seconds, withAfter, withoutAfter := time.Since(began).Seconds()*float64(nodes), sent(with), sent(without)
	for i, what := range []string{"packets", "bytes"} {
		alone := (withoutAfter[i] - withoutBefore[i]) / seconds
		add(what+" without a registry", alone, "/s", "")
		add(what+" with a registry", (withAfter[i]-withBefore[i])/seconds, "/s", report.Figure(alone))
	}
	return with.check()
}

// join lets new members join, one at a time. The owners copy no tables, or the
// garbage collector would work on a hundred times the heap of one process.
func join(b *bench, nodes int, add adder) error {
	c := newCluster(nodes, 1000, registry.Options{Owners: func(swim.Member) bool { return false }})
	defer c.close()
	if err := c.start(nil); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	var took, heap []float64
	for i := range pick(b, 1, 7) {
		time.Sleep(time.Second) // for the gossip about the last join
		m, empty, began := newMember(fmt.Sprint("new-", i), 0, registry.Options{}), settledHeap(), time.Now()
		if err := m.start(nil, c[0].node.Local().Addr); err != nil {
			return err
		}
		defer m.node.Close() // it stays, so the heap only grows
		err := m.registry.Ready(ctx)
		took = append(took, time.Since(began).Seconds())
		if err := cmp.Or(err, m.check(c)); err != nil {
			return err
		}
		heap = append(heap, (settledHeap()-empty)/float64(c.entries()))
	}
	add("from Start until Ready, median", report.Quantile(took, 0.5), "s", "2")
	add("from Start until Ready, worst", slices.Max(took), "s", "2")
	add(fmt.Sprintf("heap for an entry of %d bytes", entryBytes), report.Quantile(heap, 0.5), "B", "")
	return nil
}

// settledHeap collects twice, which empties the pools.
func settledHeap() float64 {
	gauge.HeapBytes()
	return float64(gauge.HeapBytes())
}

// coldStart starts all members at once. In real time they share the processors
// of one machine, which a few processors cannot carry.
func coldStart(b *bench, nodes int, listen peer.Listen, add adder) error {
	c := newCluster(nodes, 100, registry.Options{})
	defer c.close()
	cpu, began := gauge.CPU(), time.Now()
	if err := c.startAndCopy(listen); errors.Is(err, harness.ErrLate) {
		copied := c.sum(func(m *member) uint64 { return uint64(m.registry.Stats().Entries) })
		add(fmt.Sprintf("unfinished after %.0f s; entries copied", time.Since(began).Seconds()), 100*copied/float64(nodes*c.entries()), "%", "100")
		add("false failures", c.sum(failures), "", "0")
		return err
	} else if err != nil {
		return err
	}
	add("until all have all entries", time.Since(began).Seconds(), "s", "15")
	add("CPU time of a node", (gauge.CPU()-cpu).Seconds()/float64(nodes), "s", "")
	time.Sleep(pick(b, time.Second, 15*time.Second)) // for suspicions to expire
	add("false failures", c.sum(failures), "", "0")
	add("false suspicions", c.sum(func(m *member) uint64 { return m.node.Stats().Protocol.Suspicions }), "", "")
	add("fetches for each copy", c.sum(fetches)/float64(nodes*(nodes-1)), "", "")
	add("bytes sent for each byte copied", c.sum(sentBytes)/float64(c.entries()*entryBytes*(nodes-1)), "", "")
	return c.check()
}

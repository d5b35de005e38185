package main

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"time"

	"github.com/swim-go/swim/benchmarks/internal/harness"
	"github.com/swim-go/swim/benchmarks/internal/report"
	"github.com/swim-go/swim/registry"
)

// status is what a worker prints when it has a whole number of tables.
type status struct {
	Addr    string
	Entries int
	At      time.Time
}

const workerEntries = 100

// work runs a member until its parent ends.
func work(name string, seeds []string) {
	m := newMember(name, workerEntries, registry.Options{})
	if err := m.start(nil, seeds...); err != nil {
		report.Exit(err)
	}
	go func() {
		for range harness.Commands() {
		}
		os.Exit(0)
	}()
	s := status{Addr: m.node.Local().Addr}
	for change := range m.registry.Changes(context.Background(), "") {
		if change.Removed {
			s.Entries--
		} else if s.Entries++; change.Value != randomValue(change.Key) {
			report.Exit(fmt.Errorf("the key %s has the wrong value %q", change.Key, change.Value))
		}
		if s.At = time.Now(); s.Entries%workerEntries == 0 {
			harness.Print(s)
		}
	}
}

// worker is a process with its last status.
type worker struct {
	*harness.Process
	status
}

// kill measures the time from a SIGKILL until the last member has removed the
// entries. A new member replaces each killed one.
func kill(b *bench, nodes int, add adder) error {
	var group harness.Group
	defer group.Kill()
	var workers []*worker
	ctx, random := context.Background(), rand.New(rand.NewPCG(b.Seed, 0))
	agree := func() error {
		return group.Until(ctx, patience, "all have exactly the entries of those that run", func() bool {
			return !slices.ContainsFunc(workers, func(w *worker) bool { return w.Entries != len(workers)*workerEntries })
		})
	}
	var took []time.Duration
	for started := 0; len(took) < pick(b, 1, 11); started++ {
		w := new(worker)
		spec := harness.Spec{Name: fmt.Sprint("node-", started), Line: harness.JSON(func(s status) { w.status = s })}
		if spec.Role = spec.Name; started > 0 {
			spec.Args = []string{workers[0].Addr}
		}
		var err error
		if w.Process, err = group.Start(spec); err != nil {
			return err
		}
		workers = append(workers, w)
		if err := agree(); err != nil {
			return err
		}
		if len(workers) < nodes {
			continue
		}
		// The random part keeps the kills out of step with the nodes' timers.
		if err := cmp.Or(group.Pass(ctx, time.Second+time.Duration(random.Int64N(int64(time.Second)))), agree()); err != nil {
			return err
		}
		victim, killed := random.IntN(nodes), time.Now()
		workers[victim].Kill()
		workers = slices.Delete(workers, victim, victim+1)
		if err := agree(); err != nil {
			return err
		}
		last := slices.MaxFunc(workers, func(a, b *worker) int { return a.At.Compare(b.At) })
		took = append(took, last.At.Sub(killed))
	}
	add("gone on all members, median", report.Quantile(took, 0.5).Seconds(), "s", "0.2")
	add(fmt.Sprint("gone on all members, worst of ", len(took)), slices.Max(took).Seconds(), "s", "0.2")
	return nil
}

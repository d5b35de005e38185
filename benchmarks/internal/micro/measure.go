package micro

import (
	"fmt"
	"runtime"
	"slices"
	"time"

	"github.com/swim-go/swim/benchmarks/internal/gauge"
	"github.com/swim-go/swim/benchmarks/internal/peer"
	"github.com/swim-go/swim/benchmarks/internal/report"
)

// The libraries, as they begin the settings of rows.
var (
	swimName       = new(peer.Swim).Name()
	memberlistName = new(peer.Memberlist).Name()
)

// cost is the cost of one operation.
type cost struct {
	wall, cpu     float64 // ns
	allocs, bytes float64 // allocated
}

// costOf runs f, which does n operations. It measures the whole process, so
// nothing else may run in it. The kernel updates the CPU time of other threads
// every 4 ms, so f must take much longer.
func costOf(n int, f func() error) (cost, error) {
	var before, after runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&before)
	cpu, at := gauge.CPU(), time.Now()
	err := f()
	wall := time.Since(at)
	cpu = gauge.CPU() - cpu
	runtime.ReadMemStats(&after)
	per := func(v float64) float64 { return v / float64(n) }
	return cost{
		wall: per(float64(wall)), cpu: per(float64(cpu)),
		allocs: per(float64(after.Mallocs - before.Mallocs)), bytes: per(float64(after.TotalAlloc - before.TotalAlloc)),
	}, err
}

// subject is one library with one task.
type subject struct {
	library string
	// begin returns the task after a warm-up.
	begin func() (task, error)
}

// task is a subject that is ready to be measured.
type task interface {
	// prepare makes the input of the next n operations. It is not measured.
	prepare(n int) error
	// run does the operations, and returns when all their effects have ended.
	run(n int) error
	// end releases all resources, and returns the first error of the task.
	end() error
}

// compare measures the subjects in turn, and adds rows for each.
func (b *bench) compare(experiment, setting string, subjects ...subject) error {
	b.Progress.Now("%s, %s", experiment, setting)
	ended := b.Progress.Steps(b.repeats * len(subjects))
	costs := make([][]cost, len(subjects))
	for range b.repeats {
		for i, s := range subjects {
			if err := b.ctx.Err(); err != nil {
				return err
			}
			c, err := b.trial(s)
			if err != nil {
				return fmt.Errorf("%s, %s: %w", s.library, setting, err)
			}
			costs[i] = append(costs[i], c)
			ended()
		}
	}
	for i, s := range subjects {
		b.costs(experiment, s.library+", "+setting, costs[i])
	}
	b.Flush()
	return nil
}

// costs adds the rows of repeated trials.
func (b *bench) costs(experiment, setting string, costs []cost) {
	for _, m := range []struct {
		metric, unit string
		of           func(cost) float64
	}{
		{"CPU", "ns", func(c cost) float64 { return c.cpu }},
		{"time", "ns", func(c cost) float64 { return c.wall }},
		{"allocations", "", func(c cost) float64 { return c.allocs }},
		{"garbage", "B", func(c cost) float64 { return c.bytes }},
	} {
		values := make([]float64, len(costs))
		for i, c := range costs {
			values[i] = m.of(c)
		}
		b.spread(experiment, setting, m.metric, m.unit, values)
	}
}

// spread adds the median, the least and the most of repeated values.
func (b *bench) spread(experiment, setting, metric, unit string, values []float64) {
	add := func(suffix string, v float64) {
		b.Add(report.Row{Experiment: experiment, Setting: setting, Metric: metric + suffix, Value: v, Unit: unit})
	}
	add("", report.Quantile(values, 0.5))
	add(", least", slices.Min(values))
	add(", most", slices.Max(values))
}

// calibration is the number of operations that measures the time of one.
const calibration = 300

// trial runs a subject for about b.length.
func (b *bench) trial(s subject) (c cost, err error) {
	t, err := s.begin()
	if err != nil {
		return c, err
	}
	defer func() {
		if ended := t.end(); err == nil {
			err = ended
		}
	}()
	once := func(n int) (cost, error) {
		if err := t.prepare(n); err != nil {
			return cost{}, err
		}
		return costOf(n, func() error { return t.run(n) })
	}
	if c, err = once(calibration); err != nil {
		return c, err
	}
	n := int(float64(b.length) / max(c.wall, 1))
	return once(min(max(n, calibration), maxOperations))
}

// maxOperations is the maximum number of operations in a trial.
const maxOperations = 400_000

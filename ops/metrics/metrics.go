// Package metrics has the counters of a node as metrics for Prometheus:
//
//	mux.Handle("/metrics", metrics.Handler(node))
//
// It needs no other module. If your program exports metrics with client_golang,
// use the collector of the module github.com/swim-go/swim/ops/prom instead; the
// module github.com/swim-go/swim/ops/otel is for OpenTelemetry. All have the
// same metrics, and none has the name or address of a member as a label, so a
// cluster that restarts its members does not grow its number of time series.
// docs/counters.md in the repository lists them. For another system, read [All]
// every 10 to 60 seconds.
package metrics

import (
	"iter"
	"time"

	"github.com/swim-go/swim"
)

// Type is the type of a metric.
type Type uint8

const (
	// Gauge is a present value.
	Gauge Type = iota + 1
	// Counter grows until the node stops.
	Counter
	// Histogram counts values by their size.
	Histogram
)

// String returns the name of t in the text format of Prometheus.
func (t Type) String() string {
	return [...]string{"untyped", "gauge", "counter", "histogram"}[min(t, Histogram)]
}

// Sample is one value of a metric. All samples of a metric follow one another.
type Sample struct {
	Name, Help string
	Type       Type
	Labels     []Label
	// Value is the value of a gauge or counter, and the sum of the values
	// of a histogram.
	Value float64
	// Buckets are those of a histogram, and Count is the number of its
	// values.
	Buckets []Bucket
	Count   uint64
}

// Label distinguishes the samples of a metric.
type Label struct{ Name, Value string }

// Bucket counts the values of a histogram that are not greater than Bound.
type Bucket struct {
	Bound float64
	Count uint64
}

// All returns s as metrics.
func All(s swim.Stats) iter.Seq[Sample] {
	return func(yield func(Sample) bool) {
		for i := range table {
			m := &table[i]
			for _, v := range m.values(&s) {
				sample := Sample{Name: "swim_" + m.name, Help: m.help, Type: m.kind, Value: v.value}
				for j, name := range m.labels {
					sample.Labels = append(sample.Labels, Label{name, v.labels[j]})
				}
				if m.kind == Histogram {
					sample.Buckets, sample.Count = buckets(&s)
				}
				if !yield(sample) {
					return
				}
			}
		}
	}
}

// firstBound is the bound of the first element of swim.Stats.ProbeTimes. Each
// further one is twice as large, and the last has none.
const firstBound = 250 * time.Microsecond

// buckets returns the round-trip times, of which each bucket includes all
// shorter ones.
func buckets(s *swim.Stats) (all []Bucket, count uint64) {
	bound := firstBound
	for _, n := range s.ProbeTimes[:len(s.ProbeTimes)-1] {
		count += n
		all = append(all, Bucket{bound.Seconds(), count})
		bound *= 2
	}
	return all, count + s.ProbeTimes[len(s.ProbeTimes)-1]
}

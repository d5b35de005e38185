// Package prom collects the metrics of a node for client_golang:
//
//	registry.MustRegister(prom.New(node))
//
// They are those of package ops/metrics. It is a module of its own, so that
// programs without client_golang do not depend on it.
package prom

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/ops/metrics"
)

// New returns a collector of the metrics of a node. To collect those of several
// nodes in one process, register each with its own labels; see
// [prometheus.WrapRegistererWith].
func New(node *swim.Node) prometheus.Collector { return collector{node} }

type collector struct{ node *swim.Node }

// Describe sends one description for each metric.
func (c collector) Describe(descriptions chan<- *prometheus.Desc) {
	last := ""
	for s := range metrics.All(swim.Stats{Inbox: swim.Queue{Cap: 1}}) {
		if s.Name != last {
			descriptions <- describe(&s)
			last = s.Name
		}
	}
}

func describe(s *metrics.Sample) *prometheus.Desc {
	names := make([]string, len(s.Labels))
	for i, l := range s.Labels {
		names[i] = l.Name
	}
	return prometheus.NewDesc(s.Name, s.Help, names, nil)
}

// Collect sends the present values.
func (c collector) Collect(values chan<- prometheus.Metric) {
	for s := range metrics.All(c.node.Stats()) {
		labels := make([]string, len(s.Labels))
		for i, l := range s.Labels {
			labels[i] = l.Value
		}
		switch s.Type {
		case metrics.Histogram:
			buckets := make(map[float64]uint64)
			for _, b := range s.Buckets {
				buckets[b.Bound] = b.Count
			}
			values <- prometheus.MustNewConstHistogram(describe(&s), s.Count, s.Value, buckets, labels...)
		case metrics.Counter:
			values <- prometheus.MustNewConstMetric(describe(&s), prometheus.CounterValue, s.Value, labels...)
		default:
			values <- prometheus.MustNewConstMetric(describe(&s), prometheus.GaugeValue, s.Value, labels...)
		}
	}
}

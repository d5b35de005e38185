// Package otel observes the metrics of a node for OpenTelemetry:
//
//	registration, err := otel.Register(provider.Meter("github.com/swim-go/swim"), node)
//
// They are those of package ops/metrics, with dots in their names and the unit
// beside them: swim_packet_bytes_total is swim.packet.bytes here, in By. It is a
// module of its own, so that programs without OpenTelemetry do not depend on it.
package otel

import (
	"context"
	"fmt"
	"strings"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/metric"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/ops/metrics"
)

// Register observes the metrics of a node whenever the meter collects, until
// Unregister is called. A histogram cannot be observed in OpenTelemetry, so
// there are counters of its sum and its number of values instead: divide
// swim.probe.duration by swim.probe.duration.count for the mean.
func Register(meter metric.Meter, node *swim.Node) (metric.Registration, error) {
	o := observer{node: node, instruments: make(map[string]metric.Float64Observable)}
	var all []metric.Observable
	for s := range metrics.All(swim.Stats{Inbox: swim.Queue{Cap: 1}}) {
		for _, v := range values(&s) {
			if o.instruments[v.name] != nil {
				continue
			}
			i, err := instrument(meter, &s, v)
			if err != nil {
				return nil, fmt.Errorf("swim: metric %s: %w", v.name, err)
			}
			o.instruments[v.name] = i
			all = append(all, i)
		}
	}
	return meter.RegisterCallback(o.observe, all...)
}

type observer struct {
	node        *swim.Node
	instruments map[string]metric.Float64Observable
}

func (o observer) observe(_ context.Context, to metric.Observer) error {
	for s := range metrics.All(o.node.Stats()) {
		var attributes []attribute.KeyValue
		for _, l := range s.Labels {
			attributes = append(attributes, attribute.String(l.Name, l.Value))
		}
		set := metric.WithAttributeSet(attribute.NewSet(attributes...))
		for _, v := range values(&s) {
			to.ObserveFloat64(o.instruments[v.name], v.value, set)
		}
	}
	return nil
}

// value is one value to observe.
type value struct {
	name, unit string
	value      float64
}

// values returns the values of a sample: two for a histogram.
func values(s *metrics.Sample) []value {
	name, unit := strings.TrimSuffix(s.Name, "_total"), "1"
	if short, ok := strings.CutSuffix(name, "_seconds"); ok {
		name, unit = short, "s"
	} else if strings.HasSuffix(name, "_bytes") {
		unit = "By"
	}
	name = strings.ReplaceAll(name, "_", ".")
	all := []value{{name, unit, s.Value}}
	if s.Type == metrics.Histogram {
		all = append(all, value{name + ".count", "1", float64(s.Count)})
	}
	return all
}

func instrument(meter metric.Meter, s *metrics.Sample, v value) (metric.Float64Observable, error) {
	description, unit := metric.WithDescription(s.Help), metric.WithUnit(v.unit)
	if s.Type == metrics.Gauge {
		return meter.Float64ObservableGauge(v.name, description, unit)
	}
	return meter.Float64ObservableCounter(v.name, description, unit)
}

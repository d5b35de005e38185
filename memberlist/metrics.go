package memberlist

import (
	"time"

	"github.com/hashicorp/go-metrics"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/wire"
)

// meter writes metrics with the names that dashboards know.
type meter struct{ labels []metrics.Label }

func (m meter) count(n int, name ...string) {
	metrics.IncrCounterWithLabels(append([]string{"memberlist"}, name...), float32(n), m.labels)
}

func (m meter) since(start time.Time, name string) {
	metrics.MeasureSinceWithLabels([]string{"memberlist", name}, start, m.labels)
}

func (m meter) claim(state wire.State) {
	switch state {
	case wire.Alive:
		m.count(1, "msg", "alive")
	case wire.Suspect:
		m.count(1, "msg", "suspect")
	default:
		m.count(1, "msg", "dead")
	}
}

func (m meter) set(value int, labels []metrics.Label, name ...string) {
	metrics.SetGaugeWithLabels(append([]string{"memberlist"}, name...), float32(value), append(labels, m.labels...))
}

// status writes the present state of a node. It returns the number of probes so
// far. Those since the last call count as degraded if the node is slow now.
func (m meter) status(n *swim.Node, probes uint64) uint64 {
	s := n.Stats()
	m.set(s.Health, nil, "health", "score")
	for state, value := range map[string]int{"alive": s.Alive, "suspect": s.Suspect, "dead": s.Failed, "left": s.Left} {
		m.set(value, []metrics.Label{{Name: "node_state", Value: state}}, "node", "instances")
	}
	metrics.AddSampleWithLabels([]string{"memberlist", "queue", "broadcasts"}, float32(s.Updates.Len), m.labels)
	if s.Health > 0 {
		m.count(int(s.Protocol.Probes-probes), "degraded", "probe")
	}
	return s.Protocol.Probes
}

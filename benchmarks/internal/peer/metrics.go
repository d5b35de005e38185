package peer

import (
	"sync"
	"sync/atomic"

	"github.com/hashicorp/go-metrics"
)

// sink counts the metrics of memberlist.
type sink struct {
	metrics.BlackholeSink
	packets, bytes, suspicions atomic.Uint64
}

var (
	counted   sink
	listening = sync.OnceValue(func() error {
		_, err := metrics.NewGlobal(&metrics.Config{FilterDefault: true}, &counted)
		return err
	})
)

// IncrCounterWithLabels is the only method that memberlist calls for these
// metrics.
func (s *sink) IncrCounterWithLabels(key []string, by float32, _ []metrics.Label) {
	if len(key) != 3 {
		return
	}
	switch {
	case key[1] == "udp" && key[2] == "sent":
		s.packets.Add(1)
		s.bytes.Add(uint64(by))
	case key[1] == "tcp" && key[2] == "sent":
		s.bytes.Add(uint64(by))
	case key[1] == "msg" && key[2] == "suspect":
		s.suspicions.Add(1)
	}
}

func (s *sink) counts() Counts {
	return Counts{Packets: s.packets.Load(), Bytes: s.bytes.Load(), Suspicions: s.suspicions.Load()}
}

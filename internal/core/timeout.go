package core

import (
	"time"

	"github.com/swim-go/swim/wire"
)

// probeTimeout returns the time after which a probe of ref is repeated through
// relays. A short timeout costs a few packets but raises no suspicion, since
// the member and the relays have another ProbeTimeout to respond. The minimum
// prevents a short pause of either process from counting as a timeout.
func (m *Machine) probeTimeout(ref wire.Ref) time.Duration {
	r := &m.table.rows[ref]
	if r.roundTrip == 0 {
		return m.ProbeTimeout
	}
	usual := time.Duration(r.roundTrip+4*r.deviation) * time.Microsecond
	return min(m.ProbeTimeout, max(m.ProbeTimeout/minTimeoutShare, 2*usual))
}

// minTimeoutShare is ProbeTimeout divided by the minimum timeout.
const minTimeoutShare = 5

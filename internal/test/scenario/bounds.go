package scenario

import "time"

// bounds has the figures of the promises that depend on the layers.
type bounds struct {
	period  time.Duration // the probe interval, or a second if that is shorter
	latency time.Duration // of each link, in addition to its faults

	majorityLimit time.Duration
	pauseLimit    time.Duration
	// goneLimit needs good links and a second accuser, which a pair lacks.
	goneLimit, goneLimitBlocked time.Duration
	metaLimit                   time.Duration
	deliveryLimit               time.Duration // for a broadcast or a message in a calm cluster
	// agreeLimit is the time for the views to agree, after the last step and
	// after the last delayed return.
	agreeLimit  time.Duration
	returnLimit time.Duration // the maximum delay of a return, with time to learn of it
	aftermath   time.Duration // for which a fault that has ended excuses its effects
	usableDelay time.Duration // the maximum delay of a usable link
	// idleLimit is the maximum number of packets, dials and writes to streams
	// that an idle node makes in a second, on average. Two are its probe and an
	// ack.
	idleLimit float64
}

// All presets share these values of Timing.
const pauseGrace, forgetAfter = 5 * time.Second, time.Hour

// bounds returns the figures of docs/guarantees.md, scaled by the preset. Each
// case in which other layers keep less is stated here.
func (l layers) bounds() bounds {
	s := time.Second
	if l["timing"] == "wan" {
		s *= 5
	}
	b := bounds{
		period: s, majorityLimit: 10 * s, pauseLimit: pauseGrace, goneLimit: 30 * s, goneLimitBlocked: 60 * s,
		metaLimit: s, deliveryLimit: 10 * s, agreeLimit: 60 * s, returnLimit: 300 * s, aftermath: 30 * s,
		usableDelay: s / 20, idleLimit: 4,
	}
	switch l["timing"] {
	case "wan":
		b.latency = 150 * time.Millisecond
	case "fast": // the other bounds include times that it does not shorten
		b.majorityLimit /= 5
		b.usableDelay /= 5
		b.idleLimit *= 5
	}
	if l["transport"] == "packets" { // the grace needs a stream that the host accepts
		b.pauseLimit = min(pauseGrace, b.majorityLimit/10)
	}
	return b
}

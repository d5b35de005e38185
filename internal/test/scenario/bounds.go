package scenario

import (
	"time"

	"github.com/swim-go/swim"
)

// bounds has the figures of the promises that depend on the layers.
type bounds struct {
	period     time.Duration // the probe interval, or a second if that is shorter
	latency    time.Duration // of each link, in addition to its faults
	roundTrip  time.Duration // the longest over a good link
	takesTurns bool          // the receivers of a node share a few streams

	majorityLimit time.Duration
	pauseLimit    time.Duration
	// goneLimit needs good links and a second member as a relay.
	goneLimit, goneLimitBlocked time.Duration
	aloneLimit                  time.Duration
	// pairLimit needs good local health, which decides the length of a probe.
	pairLimit, pairLimitSlow time.Duration
	metaLimit, readyLimit    time.Duration
	deliveryLimit            time.Duration // for a broadcast or a message in a calm cluster
	promptLimit              time.Duration // for a message without faults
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

const (
	// promptTrips is the maximum number of round trips of a message: to finish an
	// old connection, to open the next one, and for the message itself.
	promptTrips = 3
	// keepTime is the minimum time for which a new connection takes messages.
	keepTime = 4 * time.Second
	// turnTime replaces keepTime while other receivers wait for a stream.
	turnTime = 5 * time.Millisecond
)

// minLeap is the shortest step of a clock that ends the pending calls of Send.
const minLeap = 30 * time.Minute

// bounds returns the figures of docs/guarantees.md, scaled by the preset. Each
// case in which other layers keep less is stated here.
func (l layers) bounds() bounds {
	s := time.Second
	if l["timing"] == "wan" {
		s *= 5
	}
	b := bounds{
		period: s, majorityLimit: 10 * s, pauseLimit: pauseGrace, goneLimit: 30 * s, goneLimitBlocked: 60 * s,
		metaLimit: s, readyLimit: 2 * s, deliveryLimit: 10 * s, agreeLimit: 60 * s, returnLimit: 300 * s, aftermath: 30 * s,
		usableDelay: s / 20, idleLimit: 4, aloneLimit: 35 * s, pairLimit: 7 * s, pairLimitSlow: 12 * s,
	}
	switch l["timing"] {
	case "wan":
		b.latency = 150 * time.Millisecond
	case "fast": // the other bounds include times that it does not shorten
		b.majorityLimit /= 5
		b.usableDelay /= 5
		b.idleLimit *= 5
	}
	b.roundTrip = 2 * (b.latency + goodDelay)
	b.promptLimit = promptTrips * b.roundTrip
	if l["transport"] == "tls" { // the handshake
		b.promptLimit += b.roundTrip
	}
	if l["transport"] == "packets" { // the grace needs a stream that the host accepts
		b.pauseLimit = min(pauseGrace, b.majorityLimit/10)
	}
	return b
}

// bounds returns the figures for the layers and the settings of a plan.
func (p *plan) bounds() bounds {
	var cfg swim.Config
	for _, setting := range p.settings {
		set(&cfg, setting)
	}
	b, longer := p.layers.bounds(), max(cfg.Timing.PauseGrace, cfg.Timing.OutageGrace, pauseGrace)-pauseGrace
	b.pairLimit, b.pairLimitSlow = b.pairLimit+longer, b.pairLimitSlow+longer
	b.goneLimit += cfg.Timing.OutageGrace
	b.goneLimitBlocked += cfg.Timing.OutageGrace
	b.aloneLimit += cfg.Timing.OutageGrace
	if cfg.Timing.OutageGrace > 0 {
		b.idleLimit *= 1.5
	}
	if cfg.Limits.Streams > 0 {
		b.takesTurns = true
		b.promptLimit = time.Duration(p.places) * (b.promptLimit + turnTime)
	}
	return b
}

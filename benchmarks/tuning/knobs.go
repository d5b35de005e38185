package main

import (
	"fmt"
	"slices"
	"time"

	"github.com/swim-go/swim/benchmarks/internal/progress"
	"github.com/swim-go/swim/internal/core/params"
)

// knob is a field of swim.Config with the values to measure. Where a negative
// value in a Config turns a function off, the Machine takes 0.
type knob struct {
	field  string
	values []value
}

type value struct {
	name string
	set  func(p *params.Params)
}

// sweep returns the knob of a field that is a time or a count. The name of 0 is "off".
func sweep[T time.Duration | int](field string, of func(*params.Params) *T, values ...T) knob {
	k := knob{field: field}
	for _, v := range values {
		name := fmt.Sprint(v)
		if v == 0 {
			name = "off"
		}
		k.values = append(k.values, value{name, func(p *params.Params) { *of(p) = v }})
	}
	return k
}

// knobs returns the fields that matter while only single members fail. The
// effects of ReconnectInterval and ReturnDelay need a partition and a bad link: see
// healing and returning. Each list includes the default.
func knobs() []knob {
	return []knob{
		{"ProbeInterval", []value{
			// ProbeTimeout changes too, as in a Config that does not set it.
			{"250ms", func(p *params.Params) { p.ProbeInterval, p.ProbeTimeout = 250*ms, 125*ms }},
			{"500ms", func(p *params.Params) { p.ProbeInterval, p.ProbeTimeout = 500*ms, 250*ms }},
			{"1s", func(*params.Params) {}},
			{"2s", func(p *params.Params) { p.ProbeInterval = 2 * time.Second }},
			{"5s", func(p *params.Params) { p.ProbeInterval = 5 * time.Second }},
		}},
		sweep("ProbeTimeout", func(p *params.Params) *time.Duration { return &p.ProbeTimeout }, 100*ms, 200*ms, 500*ms, 800*ms),
		sweep("IndirectProbes", func(p *params.Params) *int { return &p.IndirectProbes }, 0, 1, 3, 6),
		sweep("GossipInterval", func(p *params.Params) *time.Duration { return &p.GossipInterval }, 0, 50*ms, 200*ms, 500*ms, time.Second),
		sweep("GossipFanout", func(p *params.Params) *int { return &p.GossipFanout }, 1, 2, 3, 4),
		sweep("RetransmitMult", func(p *params.Params) *int { return &p.RetransmitMult }, 2, 3, 4, 5, 6),
		sweep("SuspicionMult", func(p *params.Params) *int { return &p.SuspicionMult }, 1, 2, 4),
		sweep("SuspicionMaxMult", func(p *params.Params) *int { return &p.SuspicionMaxMult }, 1, 3, 6),
		sweep("Confirmations", func(p *params.Params) *int { return &p.Confirmations }, 0, 1, 3),
		sweep("HealthMax", func(p *params.Params) *int { return &p.HealthMax }, 0, 8, 16),
		sweep("SyncInterval", func(p *params.Params) *time.Duration { return &p.SyncInterval }, 0, 10*time.Second, 30*time.Second),
	}
}

// sizeTime weights the sizes. Only clusters of stallMembers have runs with stalls.
func sizeTime(n int) time.Duration {
	if n == stallMembers {
		return time.Duration(3 * n)
	}
	return time.Duration(n)
}

// turnKnobs measures each value of each field at each size. It measures equal
// parameters only once.
func turnKnobs(b *bench) {
	b.Title("one field at a time around the defaults")
	b.Note("50-100 µs one way and no loss unless noted; the same seeds for all values. The load is the traffic that a member sends in a second while nothing")
	b.Note("changes, and for each change of metadata until all know it, including probes: messages of the protocol, without the envelope of 10")
	b.Note("bytes and the headers of UDP and IP. Members crash one at a time. The times are until the first member declares the crash, and until all know it. Gossip has")
	b.Note("missed a change if no member has news to send and one does not know the change, in runs without comparisons of tables. With comparisons it is found later,")
	b.Note("and counts in the times. False verdicts declare a running member failed, and are the sum over all observers: at 5 and 20 %% loss within %v of 128 members, or the same", lossTime(b, 128))
	b.Note("sum of time with more or fewer, and about healthy members while others stall, as in Lifeguard's Interval grid: %v.", quickStalls(b))
	done := make(map[string]*figures)
	wanted := slices.DeleteFunc(knobs(), func(k knob) bool { return !b.Wants(k.field) })
	for k := range progress.Parts(b.Progress, wanted, nil) {
		for n := range progress.Parts(b.Progress, b.sizes, sizeTime) {
			b.Progress.Now("%s, n=%d", k.field, n)
			for v := range progress.Parts(b.Progress, k.values, nil) {
				c := setting{params: params.LAN(), n: n}
				v.set(&c.params)
				name := fmt.Sprintf("%s=%s, n=%d", k.field, v.name, n)
				if c.params == params.LAN() {
					name = fmt.Sprintf("%s=%s (default), n=%d", k.field, v.name, n)
				}
				key := fmt.Sprint(c.params, n)
				if done[key] == nil {
					done[key] = measure(b, &c)
				}
				done[key].print(b.Adder(k.field, name))
			}
			b.Flush()
		}
	}
}

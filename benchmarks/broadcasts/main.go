// Command broadcasts checks what becomes of user broadcasts. Over UDP, TCP and
// TLS and behind an address translator, with and without loss, each member has
// to get each one once and in order, or be told of the gap, while others join and
// leave. In a cluster of 64, a thousand a second have to reach all, and must not
// delay the news about members. One of 8 members sends 2000 large ones a second.
//
//	go run ./broadcasts                  everything, in about four minutes
//	go run ./broadcasts -quick           shorter, in about a minute
//	go run ./broadcasts -run simulator   one experiment
//	go run ./broadcasts -run real -rate 1000 -transport udp
//	go run ./broadcasts -run sender -rate 3000
//
// It ends with status 1 if a broadcast is missing, repeated or out of order.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"slices"
	"time"

	"github.com/swim-go/swim/benchmarks/internal/progress"
	"github.com/swim-go/swim/benchmarks/internal/report"
)

// nodes is the size of the cluster, and payloadBytes that of a broadcast.
const (
	nodes        = 64
	payloadBytes = 200
)

// bench is the state that all experiments share.
type bench struct {
	*report.Options
	*report.Report
}

func main() {
	var f flags
	flag.IntVar(&f.rate, "rate", 0, "broadcasts a `second` of real nodes; 0 begins with 125 and doubles as long as the machine has capacity, and is 2000 for the experiment sender")
	flag.StringVar(&f.transport, "transport", "", "`network` of real nodes, memory or udp; both in turn if empty")
	o := report.Parse("contract", "simulator", "relay", "real", "sender")
	b := &bench{o, report.New(o)}
	err := f.run(report.Context(), b)
	if b.Flush(); err != nil {
		report.Exit(err)
	}
}

type flags struct {
	rate      int
	transport string
}

// run continues after a part has failed, since the results of the others help to find
// the cause.
func (f *flags) run(ctx context.Context, b *bench) error {
	defer b.Progress.Stop()
	transports := []string{"memory", "udp"}
	if f.transport != "" {
		if !slices.Contains(transports, f.transport) {
			return fmt.Errorf("-transport: unknown transport %q; use memory or udp", f.transport)
		}
		transports = []string{f.transport}
	}
	if f.rate < 0 || f.rate > maxRate {
		return fmt.Errorf("-rate: %d is out of range; use 0 to %d", f.rate, maxRate)
	}
	parts := []part{
		{"contract", pick(b, 40*time.Second, 90*time.Second), func() error { return contracts(ctx, b) }},
		{"simulator", pick(b, 10*time.Second, time.Minute), func() error { return simulate(b) }},
		{"relay", 2 * time.Second, func() error { relays(b); return nil }},
	}
	for _, transport := range transports {
		parts = append(parts, part{"real", pick(b, 8*time.Second, 20*time.Second), func() error { return live(ctx, b, transport, f.rate) }})
	}
	parts = append(parts, part{"sender", pick(b, 4*time.Second, 12*time.Second), func() error { return oneSender(ctx, b, f.rate) }})
	parts = slices.DeleteFunc(parts, func(p part) bool { return !b.Wants(p.experiment) })
	var errs []error
	for p := range progress.Parts(b.Progress, parts, func(p part) time.Duration { return p.takes }) {
		b.Progress.Now("%s", p.experiment)
		errs = append(errs, p.run())
	}
	return errors.Join(errs...)
}

// part is some of the work, of one experiment.
type part struct {
	experiment string
	takes      time.Duration // the usual time
	run        func() error
}

func pick[T any](b *bench, small, full T) T {
	if b.Quick {
		return small
	}
	return full
}

// adder adds rows of one experiment and setting.
func (b *bench) adder(experiment, setting string) func(metric string, value float64, unit, reference, source string) {
	return func(metric string, value float64, unit, reference, source string) {
		if reference == "" {
			source = ""
		}
		b.Add(report.Row{Experiment: experiment, Setting: setting, Metric: metric, Value: value, Unit: unit, Reference: reference, Source: source})
	}
}

// addTally adds the rows of all deliveries. It returns an error if one is
// missing, repeated or out of order.
func (b *bench) addTally(experiment, setting string, t *tally) error {
	add := b.adder(experiment, setting)
	add("broadcasts sent", float64(t.sent), "", "", "")
	add("deliveries", float64(len(t.took)), "", fmt.Sprint(t.sent*(t.members-1)), "each to all others")
	add("missing", float64(t.missing), "", "0", "aim")
	add("repeated", float64(t.repeated), "", "0", "aim")
	add("out of order", float64(t.unordered), "", "0", "aim")
	add("until delivered, mean", milliseconds(report.Mean(t.took)), "ms", "", "")
	add("until delivered, 99 %", milliseconds(float64(report.Quantile(t.took, 0.99))), "ms", "", "")
	add("until delivered, worst", milliseconds(float64(report.Quantile(t.took, 1))), "ms", "", "")
	if t.missing+t.repeated+t.unordered > 0 {
		return fmt.Errorf("%s, %s: %d deliveries are missing, %d repeated, %d out of order", experiment, setting, t.missing, t.repeated, t.unordered)
	}
	return nil
}

func milliseconds(ns float64) float64 { return ns / float64(time.Millisecond) }

// Command crash measures how soon the members of a cluster know that a process
// has ended, beside github.com/hashicorp/memberlist, and whether any of them
// declares a running process failed. Each node is a process of its own.
//
//	go run ./crash                    everything among 32 processes, in about 45 minutes
//	go run ./crash -quick             8 processes and few crashes, in about ten minutes
//	go run ./crash -run kill -n 128   one experiment in a larger cluster
//	go run ./crash -quick -n 2        a pair
//	go run ./crash -run idle          what an idle process costs
//	go run ./crash -run gone,pause,stopped,idle -library 'swim fast' -n 128 -loss 1
//	                                  swim.Fast while 1 % of all packets are lost
//
// All times are from the signal, or the command to end, until the user of each
// other node is told. The processes share one machine, so they depend on its load.
// Where Linux allows it, they have a network of their own with a firewall.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/swim-go/swim/benchmarks/internal/detect"
	"github.com/swim-go/swim/benchmarks/internal/progress"
	"github.com/swim-go/swim/benchmarks/internal/report"
)

var libraries = detect.Transports(detect.Probes, detect.Memberlist)

// choices are the values of -library.
var choices = append(slices.Clone(libraries), detect.Fast, detect.Bare)

func checkLibrary(name string) error {
	if name != "" && !slices.Contains(choices, name) {
		return fmt.Errorf("-library: unknown library %q; use %s", name, strings.Join(choices, ", "))
	}
	return nil
}

// bench is the state that all experiments share.
type bench struct {
	*report.Options
	*report.Report
	rng     *rand.Rand
	n       int
	kills   int
	loss    int    // in percent
	library string // the only one, or all if it is empty
	// firewall reports that this program has a network of its own.
	firewall bool
}

type experiment struct {
	name string
	run  func(ctx context.Context, b *bench) error
}

var experiments = []experiment{
	{"kill", func(ctx context.Context, b *bench) error {
		return b.crashes(ctx, "SIGKILL", detect.Kill, b.kills, libraries...)
	}},
	{"exit", func(ctx context.Context, b *bench) error {
		return b.crashes(ctx, "exit without Leave", detect.Command("exit"), b.few(), detect.Transports(detect.Memberlist)...)
	}},
	{"panic", func(ctx context.Context, b *bench) error {
		return b.crashes(ctx, "panic", detect.Command("panic"), b.few(), detect.Transports(detect.Memberlist)...)
	}},
	{"memory", func(ctx context.Context, b *bench) error {
		return b.crashes(ctx, "out of memory", detect.Command("memory"), b.few(), detect.Transports(detect.Memberlist)...)
	}},
	{"close", func(ctx context.Context, b *bench) error {
		return b.crashes(ctx, "Close without Leave", detect.Command("close"), b.few(), detect.UDP)
	}},
	{"gone", func(ctx context.Context, b *bench) error {
		if err := detect.CanVanish(); err != nil {
			b.Note("host gone: skipped: %v", err)
			return nil
		}
		return b.crashes(ctx, "host gone", detect.Vanish, b.few(), detect.Transports(detect.Fast, detect.Memberlist)...)
	}},
	{"stopped", func(ctx context.Context, b *bench) error {
		return b.crashes(ctx, "SIGSTOP", detect.Freeze, b.few(), detect.Transports(detect.Fast, detect.Memberlist)...)
	}},
	{"pause", pauses},
	{"alive", alive},
	{"idle", idle},
}

func main() {
	detect.Serve()
	b := new(bench)
	flag.IntVar(&b.n, "n", 0, "the `number` of processes, 2 to 256; 0 for 32, or 8 with -quick")
	flag.IntVar(&b.kills, "kills", 0, "the `number` of killed processes, and four times that of other crashes; 0 for 20, or 4 with -quick")
	flag.StringVar(&b.library, "library", "", "the only `library` to measure: "+strings.Join(choices, ", "))
	flag.IntVar(&b.loss, "loss", 0, "the `percentage` of all packets that are lost, those of TCP included")
	var names []string
	for _, e := range experiments {
		names = append(names, e.name)
	}
	b.Options = report.Parse(names...)
	b.n, b.kills = b.either(b.n, 8, 32), b.either(b.kills, 4, 20)
	if b.n < 2 || b.n > 256 {
		report.Exit(fmt.Errorf("-n: %d is not from 2 to 256", b.n))
	}
	if err := checkLibrary(b.library); err != nil {
		report.Exit(err)
	}
	b.firewall = startFirewall()
	if err := b.losePackets(); err != nil {
		report.Exit(err)
	}
	b.rng = rand.New(rand.NewPCG(b.Seed, 1))
	b.Report = report.New(b.Options)
	err := b.run(report.Context())
	b.Progress.Stop()
	if err != nil {
		report.Exit(err)
	}
}

// losePackets lets the firewall drop packets as -loss says.
func (b *bench) losePackets() error {
	switch {
	case b.loss == 0:
		return nil
	case b.loss < 0 || b.loss > 50:
		return fmt.Errorf("-loss: %d is not from 0 to 50", b.loss)
	case !b.firewall:
		return errors.New("-loss needs Linux, nft, ss, and permission to create namespaces")
	}
	return lose(b.loss)
}

// setting returns the setting of the rows of a library in a situation.
func (b *bench) setting(library, situation string) string {
	if b.loss > 0 {
		return fmt.Sprintf("%s, %s, %d %% loss", library, situation, b.loss)
	}
	return library + ", " + situation
}

// each calls measure for those of the libraries that -library allows.
func (b *bench) each(libraries []string, measure func(library string) error) error {
	if b.library != "" && !slices.Contains(libraries, b.library) {
		b.Note("skipped: this experiment measures only %s", strings.Join(libraries, ", "))
	}
	var errs []error
	for _, library := range libraries {
		if b.library == "" || b.library == library {
			errs = append(errs, measure(library))
			b.Flush()
		}
	}
	return errors.Join(errs...)
}

// either returns n, or the default if it is 0.
func (b *bench) either(n, quick, full int) int {
	switch {
	case n != 0:
		return n
	case b.Quick:
		return quick
	}
	return full
}

func (b *bench) run(ctx context.Context) error {
	b.Note("%s, %s/%s, %d processors, %d processes", runtime.Version(), runtime.GOOS, runtime.GOARCH, runtime.NumCPU(), b.n)
	var errs []error
	for e := range progress.Parts(b.Progress, experiments, nil) {
		if !b.Wants(e.name) || ctx.Err() != nil {
			continue
		}
		if err := e.run(ctx, b); err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", e.name, err))
		}
		b.Flush()
	}
	return errors.Join(append(errs, ctx.Err())...)
}

// few returns the number of crashes other than by SIGKILL.
func (b *bench) few() int { return max(1, b.kills/4) }

// cluster returns a cluster that has yet to form.
func (b *bench) cluster(library string) *detect.Cluster {
	return &detect.Cluster{Library: library, Rand: b.rng, Settle: 2 * time.Second}
}

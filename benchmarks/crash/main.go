// Command crash measures how soon the members of a cluster know that a process
// has ended, beside github.com/hashicorp/memberlist, and whether any of them
// declares a running process failed. Each node is a process of its own.
//
//	go run ./crash                    everything among 32 processes, in about 8 minutes
//	go run ./crash -quick             8 processes and few crashes, in about a minute
//	go run ./crash -run kill -n 128   one experiment in a larger cluster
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
	"os"
	"os/signal"
	"runtime"
	"strings"
	"syscall"
	"time"

	"github.com/swim-go/swim/benchmarks/internal/authority"
	"github.com/swim-go/swim/benchmarks/internal/progress"
	"github.com/swim-go/swim/benchmarks/internal/report"
)

// The libraries.
const (
	swimUDP    = "swim"
	swimTCP    = "swim over TCP"
	swimTLS    = "swim over TLS"
	swimQUIC   = "swim over QUIC"
	swimProbes = "swim by probes" // without the detection of crashes
	swimFast   = "swim fast"      // with swim.Fast
	memberlist = "memberlist"
	bare       = "bare sockets" // which send a ping a second, and answer; for idle only
)

var libraries = []string{swimUDP, swimTCP, swimTLS, swimQUIC, swimProbes, memberlist}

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
		return b.crashes(ctx, "SIGKILL", kill, b.kills, libraries...)
	}},
	{"exit", func(ctx context.Context, b *bench) error {
		return b.crashes(ctx, "exit without Leave", command("exit"), b.few(), swimUDP, swimTCP, swimTLS, swimQUIC, memberlist)
	}},
	{"panic", func(ctx context.Context, b *bench) error {
		return b.crashes(ctx, "panic", command("panic"), b.few(), swimUDP, swimTCP, swimTLS, swimQUIC, memberlist)
	}},
	{"memory", func(ctx context.Context, b *bench) error {
		return b.crashes(ctx, "out of memory", command("memory"), b.few(), swimUDP, swimTCP, swimTLS, swimQUIC, memberlist)
	}},
	{"close", func(ctx context.Context, b *bench) error {
		return b.crashes(ctx, "Close without Leave", command("close"), b.few(), swimUDP)
	}},
	{"gone", func(ctx context.Context, b *bench) error {
		if !b.firewall {
			b.Note("host gone: skipped, because it needs Linux, ip, nft, ss, and permission to create namespaces")
			return nil
		}
		return b.crashes(ctx, "host gone", vanish, b.few(), swimUDP, swimTCP, swimTLS, swimQUIC, swimFast, memberlist)
	}},
	{"stopped", func(ctx context.Context, b *bench) error {
		return b.crashes(ctx, "SIGSTOP", freeze, b.few(), swimUDP, swimTCP, swimTLS, swimQUIC, swimFast, memberlist)
	}},
	{"pause", pauses},
	{"alive", alive},
	{"idle", idle},
}

// errLate reports something that did not happen in time.
var errLate = errors.New("not in time")

func main() {
	if spec := os.Getenv(workerVariable); spec != "" {
		if err := work(spec); err != nil {
			fmt.Fprintln(os.Stderr, spec, err)
			os.Exit(1)
		}
		return
	}
	b := new(bench)
	flag.IntVar(&b.n, "n", 0, "the `number` of processes, 3 to 256; 0 for 32, or 8 with -quick")
	flag.IntVar(&b.kills, "kills", 0, "the `number` of killed processes, and four times that of other crashes; 0 for 20, or 4 with -quick")
	flag.StringVar(&b.library, "library", "", "the only `library` to measure: "+strings.Join(libraries, ", ")+", "+swimFast)
	flag.IntVar(&b.loss, "loss", 0, "the `percentage` of all packets that are lost, those of TCP included")
	var names []string
	for _, e := range experiments {
		names = append(names, e.name)
	}
	b.Options = report.Parse(names...)
	b.n, b.kills = b.either(b.n, 8, 32), b.either(b.kills, 4, 20)
	if b.n < 3 || b.n > 256 {
		report.Exit(fmt.Errorf("-n: %d is not from 3 to 256", b.n))
	}
	enterNetwork()
	b.firewall = startFirewall()
	if err := b.losePackets(); err != nil {
		report.Exit(err)
	}
	if err := createAuthority(); err != nil {
		report.Exit(err)
	}
	b.rng = rand.New(rand.NewPCG(b.Seed, 1))
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	defer stop()
	b.Report = report.New(b.Options)
	err := b.run(ctx)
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
		return errors.New("-loss needs Linux, ip, nft, ss, and permission to create namespaces")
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
	var errs []error
	for _, library := range libraries {
		if b.library == "" || b.library == library {
			errs = append(errs, measure(library))
			b.Flush()
		}
	}
	return errors.Join(errs...)
}

// createAuthority lets the workers have certificates of one authority.
func createAuthority() error {
	a, err := authority.New()
	if err != nil {
		return err
	}
	text, err := a.Text()
	return errors.Join(err, os.Setenv(authorityVariable, text))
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

// sometime waits until the last changes are known to all, and up to a probe
// interval more.
func (b *bench) sometime(ctx context.Context, c *cluster) error {
	return c.pass(ctx, 2*time.Second+time.Duration(b.rng.Int64N(int64(time.Second))))
}

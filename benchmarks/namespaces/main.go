// Command namespaces runs nodes on hosts of their own: processes in Linux
// network namespaces, which virtual Ethernet cables connect to a bridge. It
// disturbs them in ways that only a real kernel can, and fails if a reachable
// node is declared failed.
//
//	go run ./namespaces              all experiments, in about ten minutes
//	go run ./namespaces -quick       fewer faults, in about three minutes
//	go run ./namespaces -run proxy   one experiment
//
// The experiment cut pulls out the cable of one of three hosts. The others have
// to detect that, and all have to become one cluster again by themselves.
//
// The experiment outage sets Timing.OutageGrace to 5 s, in a pair and among five
// members over each transport. It pulls out a cable 20 times for 4.8 s, which must
// fail no member. Then it measures the detection of a vanished host and of a kill.
//
// The other experiments run a pair and five members over each transport. Each
// ends with a pause of 4.8 s, which must fail no member, and with a kill, which
// all must report.
//
//	pause        more such pauses, with nothing between the members
//	proxy        nginx has the advertised address of each node, and restarts
//	sidecar      the same, but nftables diverts only TCP to nginx, at the node's own address
//	translator   each node is behind a gateway with SNAT and DNAT, which forgets its entries
//	firewall     each host forgets its connections, and drops or resets their packets
//
// Behind the firewall, Node.Majority must also stay true. Where the proxy carries
// both UDP and TCP of a node, one cluster has Timing.DisableCrashDetection. Another
// lacks it "against advice", and its false failures are only counted.
//
// A busy machine starts nginx late. An error says for how long it was down, and
// members are right to fail after about two seconds.
//
// It needs Linux, the programs ip and nsenter, and permission to create
// namespaces, which root has and on many systems all users. Without them it
// prints so and ends. Some experiments also need nft, conntrack, or nginx with
// its module stream, and fail without them. The command does not touch the
// network of the machine, and leaves nothing running even if it is killed.
package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os/exec"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/swim-go/swim/benchmarks/internal/detect"
	"github.com/swim-go/swim/benchmarks/internal/progress"
	"github.com/swim-go/swim/benchmarks/internal/report"
)

// experiment runs its clusters side by side, since they mostly sleep.
type experiment struct {
	name, title string
	needs       []string // programs
	run         func(ctx context.Context, o *report.Options) ([]report.Row, error)
}

var experiments = []experiment{
	{"cut", "the cable of one of three hosts is pulled out and plugged in again", nil, cuts},
	{"outage", "a host loses its network for less than Timing.OutageGrace", nil, outages},
	{"pause", "processes are paused", nil, pause.run},
	{"proxy", "a reverse proxy at the advertised address restarts", []string{"nginx"}, proxy.run},
	{"sidecar", "a proxy to which the host diverts TCP restarts", []string{"nginx", "nft"}, sidecar.run},
	{"translator", "an address translator forgets its entries", []string{"nft", "conntrack"}, translator.run},
	{"firewall", "a firewall forgets its connections", []string{"nft", "conntrack"}, firewall.run},
}

// packages has the Debian packages of the programs.
var packages = map[string]string{"nginx": "nginx and libnginx-mod-stream", "nft": "nftables", "conntrack": "conntrack"}

func main() {
	detect.Serve()
	var names []string
	for _, e := range experiments {
		names = append(names, e.name)
	}
	o := report.Parse(names...)
	detect.EnterNetwork()
	if err := detect.CanHaveHosts(); err != nil {
		fmt.Println("skipped:", err)
		return
	}
	if err := run(report.Context(), o); err != nil {
		report.Exit(err)
	}
}

// run runs the experiments, also after one has failed.
func run(ctx context.Context, o *report.Options) error {
	r := report.New(o)
	defer r.Progress.Stop()
	wanted := slices.DeleteFunc(slices.Clone(experiments), func(e experiment) bool { return !o.Wants(e.name) })
	var errs []error
	for e := range progress.Parts(r.Progress, wanted, func(experiment) time.Duration { return either(o, 25*time.Second, 70*time.Second) }) {
		r.Title("%s: %s", e.name, e.title)
		r.Progress.Now("%s", e.name)
		rows, err := e.runIfPossible(ctx, o)
		if ctx.Err() != nil {
			return errors.New("interrupted")
		}
		if e.name == "cut" { // which has too many metrics for a line
			for _, row := range rows {
				r.Add(row)
			}
			r.Flush()
		} else if len(rows) > 0 {
			show(r, rows)
		}
		if err != nil {
			errs = append(errs, fmt.Errorf("%s has failed:\n%w", e.name, err))
		}
	}
	return errors.Join(errs...)
}

// show saves the rows, and prints a line for each cluster. All clusters of an
// experiment have the same metrics, up to their first error.
func show(r *report.Report, rows []report.Row) {
	head, body := []string{""}, ""
	for i, row := range rows {
		r.Save(row)
		if !slices.Contains(head, row.Metric) {
			head = append(head, row.Metric)
		}
		if i == 0 || row.Setting != rows[i-1].Setting {
			body += "\n   " + row.Setting
		}
		body += "\t" + report.Figure(row.Value) + " " + row.Unit
	}
	var text strings.Builder
	columns := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	fmt.Fprint(columns, "   ", strings.Join(head, "\t"), body)
	_ = columns.Flush() // a Builder does not fail
	r.Note("%s", text.String()[3:])
}

func (e *experiment) runIfPossible(ctx context.Context, o *report.Options) ([]report.Row, error) {
	for _, program := range e.needs {
		if _, err := exec.LookPath(program); err != nil {
			return nil, fmt.Errorf("%w; on Debian, install %s, and add /usr/sbin to PATH", err, packages[program])
		}
	}
	return e.run(ctx, o)
}

// either returns quick with -quick, and full without.
func either[T any](o *report.Options, quick, full T) T {
	if o.Quick {
		return quick
	}
	return full
}

// rows are the results of one cluster.
type rows struct {
	setting string
	all     []report.Row
}

func (r *rows) add(metric string, value float64, unit string) {
	r.all = append(r.all, report.Row{Experiment: "namespaces", Setting: r.setting, Metric: metric, Value: value, Unit: unit})
}

// together runs all trials at the same time, each with a cluster of its own.
func together[T fmt.Stringer](o *report.Options, trials []T, run func(T, *detect.Cluster, *rows) error) ([]report.Row, error) {
	all, err := progress.Together(trials, func(i int, t T) ([]report.Row, error) {
		c := &detect.Cluster{Library: detect.UDP, Hosts: true, Rand: rand.New(rand.NewPCG(o.Seed, uint64(i))), Settle: time.Second}
		defer c.Kill()
		r := &rows{setting: t.String()}
		if err := run(t, c, r); err != nil {
			return r.all, fmt.Errorf("%v: %s", t, strings.ReplaceAll(err.Error(), "\n", "\n    "))
		}
		return r.all, nil
	})
	return slices.Concat(all...), err
}

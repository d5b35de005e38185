// Command conformance compares memberlist's interface over swim with the original.
//
//	go run . suites -runs 5    the test suites of programs that use it, over both in turn; add
//	                           path@version for those of other packages
//	go run . rules             the tests of the folder above, over the original and over clusters of both
//	go run . mixed -n 20       one cluster of both: joins, kills and departures
//	go run . rolling           an encrypted, labelled cluster is replaced node by node, and back
//	go run . stall -for 4s     a process is stopped for a while, and nobody else fails
//	go run . survivor -n 5     all members but one are killed
//	go run . anyaddr           members that listen on all addresses
//	go run . loss              a fifth of all packets is lost
//	go run . callbacks         a program gets the same calls of its delegates over both
//	go run . metrics           versions of serf build with the line, and their sinks get the original's series
//	go run . sequences -n 100  seeded sequences of calls have the same results over both; -seed
//	                           gives the first seed
//	go run . versions          clusters with earlier versions of both
//	go run . crash             the time until all know of a kill; -short asserts no times
//	go run . many              some of 128 members are killed, and no other fails
//	go run . outage            cuts and pauses of 1 to 5 s cause no more failures than in the original
//	go run . heal -for 2m      the halves of a cluster reunite after a cut
//	go run . idle              the traffic and the processor time of a cluster without changes
//	go run . proxy             the proxies in front of members restart, and no member fails
//	go run . jam               a host vanishes, and each packet for it stalls the Transport; in
//	                           virtual time, with more cases under "jam -- -help"
//
// It starts real processes, and Go has to be installed. A command fails if its
// target is missed. Anyaddr, outage, heal, idle and proxy make network namespaces,
// for which they need Linux with unshare, nsenter and ip, but no privileges. The
// others use the loopback interface.
package main

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"time"
)

// options are the flags of all subcommands.
type options struct {
	n, runs, again int
	seed, trials   int
	isolate, short bool
	logs           string
	pause, watch   time.Duration
	arguments      []string
}

var commands = map[string]func(options) error{
	"suites": suites, "rules": rules, "callbacks": callbacks, "metrics": metrics, "sequences": sequences,
	"mixed": mixed, "rolling": rolling, "stall": stall, "survivor": survivor, "anyaddr": anyAddress, "loss": loss,
	"versions": versions, "crash": crash, "many": many, "outage": outage, "heal": heal, "idle": idle, "proxy": proxy,
	"jam": jam,
}

func main() {
	if len(os.Args) < 2 || commands[os.Args[1]] == nil {
		fmt.Fprintf(os.Stderr, "usage: go run . %s [flags]\n", strings.Join(slices.Sorted(maps.Keys(commands)), "|"))
		os.Exit(2)
	}
	var o options
	flags := flag.NewFlagSet(os.Args[1], flag.ExitOnError)
	flags.IntVar(&o.n, "n", 0, "the number of members or seeds, or 0 for the default")
	flags.IntVar(&o.seed, "seed", 1, "the first seed of the sequences")
	flags.IntVar(&o.runs, "runs", 5, "the number of times that each suite runs")
	flags.IntVar(&o.again, "again", 20, "how often a test is repeated alone if it fails more often over swim")
	flags.StringVar(&o.logs, "logs", "", "a folder for the output of suites that fail")
	flags.BoolVar(&o.isolate, "isolate", false, "run each suite in a network namespace of its own (Linux)")
	flags.DurationVar(&o.pause, "for", 0, "the length of a pause, a cut or a proxy's gap, or 0 for the default")
	flags.DurationVar(&o.watch, "watch", 0, "how long a healthy cluster is watched, or 0 for the default")
	flags.IntVar(&o.trials, "trials", 0, "the number of kills, cuts or restarts of each kind, or 0 for the default")
	flags.BoolVar(&o.short, "short", false, "make crash assert only that watches work, which holds on a busy machine")
	_ = flags.Parse(os.Args[2:])
	o.arguments = flags.Args()
	if err := commands[os.Args[1]](o); err != nil {
		fmt.Println("FAILED:", err)
		os.Exit(1)
	}
	fmt.Println("ok")
}

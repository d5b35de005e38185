// Command coldstart measures starts with real agents on loopback, in about three
// minutes.
//
// Eight agents with snapshots and a key, and without seeds, are stopped one by one
// and started in five orders. They have to be one cluster within 10 s of the last
// start. Then each release in .ci/baseline starts from those snapshots, and this
// version from the snapshots of that release.
//
// Last, this process joins 31 agents again and again, and measures the time from
// Start until Ready returns.
//
//	go run ./coldstart
package main

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/benchmarks/internal/harness"
	"github.com/swim-go/swim/security"
)

const (
	// startLimit is the time after the last start for one cluster. With the snapshots
	// of a release, only the agents that were stopped first know the others, and it
	// takes up to a Timing.SeedInterval more.
	startLimit, releaseLimit = 10 * time.Second, time.Minute
	// joins is the number of times that Ready is measured.
	joins = 30
)

var orders = [][]int{
	{0, 1, 2, 3, 4, 5, 6, 7}, {7, 6, 5, 4, 3, 2, 1, 0}, {0, 7, 1, 6, 2, 5, 3, 4}, {6, 7, 4, 5, 2, 3, 0, 1}, {3, 0, 6, 2, 7, 4, 1, 5},
}

func main() {
	if err := run(); err != nil {
		fmt.Println("FAILED:", err)
		os.Exit(1)
	}
}

func run() error {
	releases, err := os.ReadFile("../.ci/baseline")
	if err != nil {
		return fmt.Errorf("%w; run this command in the folder benchmarks", err)
	}
	dir, err := os.MkdirTemp("", "coldstart")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	c := &cluster{dir: dir, keys: security.NewKeyring(security.GenerateKey()), agents: make(map[int]*harness.Process)}
	defer c.Kill()
	program := filepath.Join(dir, "swim")
	if _, err := harness.Run("..", "go", "build", "-o", program, "./cmd/swim"); err != nil {
		return err
	}
	if err := c.form(program, len(orders[0])); err != nil {
		return err
	}
	for _, order := range orders {
		if err := c.restart(fmt.Sprint("in the order ", order), program, order, startLimit); err != nil {
			return err
		}
	}
	for release := range strings.FieldsSeq(string(releases)) {
		if err := rollBack(c, release[:7], program); err != nil {
			return err
		}
	}
	if err := c.form(program, 31); err != nil {
		return err
	}
	return measureReady(c)
}

// rollBack restarts the cluster as a release, and then as this version again.
func rollBack(c *cluster, release, program string) error {
	source := filepath.Join(c.dir, release)
	if _, err := harness.Run("..", "git", "archive", "--prefix="+release+"/", "-o", source+".tar", release); err != nil {
		return err
	}
	if _, err := harness.Run(c.dir, "tar", "-xf", source+".tar"); err != nil {
		return err
	}
	if _, err := harness.Run(source, "go", "build", "-o", "swim", "./cmd/swim"); err != nil {
		return err
	}
	if err := c.restart("as "+release, filepath.Join(source, "swim"), orders[0], startLimit); err != nil {
		return err
	}
	return c.restart("from the snapshots of "+release, program, orders[0], releaseLimit)
}

func measureReady(c *cluster) error {
	var times []time.Duration
	for i := range joins {
		if err := c.Pass(context.Background(), gap); err != nil {
			return err
		}
		began := time.Now()
		node, err := swim.Start(swim.Config{
			Name: fmt.Sprint("joiner-", i), Bind: "127.0.0.1:0", Seeds: []string{addr(i)},
			Sealer: security.NewSealer(c.keys), Logger: slog.New(slog.DiscardHandler),
		})
		if err != nil {
			return err
		}
		ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
		err = node.Ready(ctx)
		times = append(times, time.Since(began))
		if members := len(node.Members()); err == nil && members != len(c.agents)+1 {
			err = fmt.Errorf("ready with %d members", members)
		}
		_ = node.Leave(ctx) // the next one counts the members
		_ = node.Close()
		if cancel(); err != nil {
			return err
		}
	}
	slices.Sort(times)
	fmt.Printf("Ready among %d processes: median %v, slowest of %d %v\n", len(c.agents)+1,
		times[joins/2].Round(time.Millisecond), joins, times[joins-1].Round(time.Millisecond))
	return nil
}

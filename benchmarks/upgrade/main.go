// Command upgrade replaces the processes of a running cluster one after another
// by those of the working tree, and back. It does so with a pair and with five
// members: over UDP in plain text and sealed, and over TCP, TLS and QUIC. With
// "quic+tcp", only a version that has the option uses the TCP port.
//
// A new process has no seeds: it loads the snapshot of its predecessor, and the
// key file. It exchanges packets with all others and sends a broadcast. Halfway,
// a process of each version is paused, and then killed. Only those kills may be
// reported as failures, and no broadcast may be lost.
//
//	go run ./upgrade                 from each release in .ci/baseline
//	go run ./upgrade -from HEAD~1    from another commit
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/swim-go/swim/benchmarks/internal/harness"
)

func main() {
	from := flag.String("from", "", "the commit of the previous version; default: each release in .ci/baseline")
	nodes := flag.Int("nodes", 0, "the number of processes; default: 2 and 5")
	flag.Parse()
	sizes := []int{2, 5}
	if *nodes != 0 {
		sizes = []int{max(*nodes, 2)}
	}
	if err := run(*from, sizes); err != nil {
		fmt.Println("FAILED:", err)
		os.Exit(1)
	}
}

func run(from string, sizes []int) error {
	if from != "" {
		return upgrade(from, sizes)
	}
	releases, err := os.ReadFile("../.ci/baseline")
	if err != nil {
		return fmt.Errorf("%w; run this command in the folder benchmarks", err)
	}
	for release := range strings.FieldsSeq(string(releases)) {
		if err := upgrade(release, sizes); err != nil {
			return fmt.Errorf("from %.7s: %w", release, err)
		}
	}
	return nil
}

// The modes over UDP. The others are the transports of the node.
const plain, sealed = "plain", "sealed"

// upgrade rolls all clusters of one commit, side by side.
func upgrade(from string, sizes []int) error {
	dir, err := os.MkdirTemp("", "upgrade")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	before, after := filepath.Join(dir, "before"), filepath.Join(dir, "after")
	if _, err := harness.Run(".", "go", "build", "-o", after, "./upgrade/node"); err != nil {
		return err
	}
	hasQUIC, err := buildAt(from, dir, before)
	if err != nil {
		return err
	}
	modes := []string{plain, sealed, "tcp", "tls"}
	if hasQUIC {
		modes = append(modes, "quic", "quic+tcp")
	}
	var clusters []*cluster
	addrs, err := freeAddrs(len(modes) * len(sizes) * slices.Max(sizes))
	if err != nil {
		return err
	}
	for _, mode := range modes {
		for _, n := range sizes {
			clusters = append(clusters, &cluster{dir: filepath.Join(dir, fmt.Sprint(mode, n)), mode: mode, addrs: addrs[:n], processes: make([]*process, n)})
			addrs = addrs[n:]
		}
	}
	fmt.Println("from", from)
	errs := make([]error, len(clusters))
	var rolling sync.WaitGroup
	for i, c := range clusters {
		rolling.Go(func() { errs[i] = roll(c, before, after) })
	}
	rolling.Wait()
	for i, c := range clusters {
		fmt.Printf("%v:\n%s", c, &c.summary)
		if errs[i] != nil {
			c.printOutput()
			errs[i] = fmt.Errorf("%v: %w", c, errs[i])
		}
	}
	return errors.Join(errs...)
}

// lastReports is the time for which output is read after the last step.
const lastReports = 100 * time.Millisecond

// roll starts a cluster of one program, and replaces it by the other and back.
func roll(c *cluster, before, after string) error {
	defer c.Kill()
	if err := os.Mkdir(c.dir, 0o700); err != nil {
		return err
	}
	for i := range c.processes {
		if err := c.start(i, before, c.addrs[:i]...); err != nil {
			return err
		}
	}
	for _, step := range []struct{ to, program string }{{"this version", after}, {"the previous version", before}} {
		began := time.Now()
		for i := range c.processes {
			if err := c.replace(i, step.program); err != nil {
				return err
			}
			if step.program == after && i == len(c.processes)/2-1 {
				if err := c.disturb(i); err != nil {
					return err
				}
				if err := c.disturb(i + 1); err != nil {
					return err
				}
			}
		}
		fmt.Fprintf(&c.summary, "  replaced one after another by %s in %.1f s\n", step.to, time.Since(began).Seconds())
		if c.mode == sealed {
			if err := c.checkSealed(step.program); err != nil {
				return err
			}
			fmt.Fprintln(&c.summary, "  all processes refused a node without the key")
		}
	}
	// A report of a failure may wait behind the line that ended the last step.
	if err := c.Pass(context.Background(), lastReports); err != nil {
		return err
	}
	fmt.Fprintf(&c.summary, "  %d broadcasts and 2 kills reached all processes; members wrongly reported as failed: %d\n", c.broadcasts, c.mistakes())
	if c.mistakes() > 0 {
		return errMistakes
	}
	return nil
}

// buildAt compiles the node with the sources of a commit, and reports whether
// they have QUIC.
func buildAt(commit, dir, out string) (hasQUIC bool, err error) {
	source, archive := filepath.Join(dir, "source"), filepath.Join(dir, "source.tar")
	if _, err := harness.Run("..", "git", "archive", "--prefix=source/", "-o", archive, commit); err != nil {
		return false, err
	}
	if _, err := harness.Run(dir, "tar", "-xf", archive); err != nil {
		return false, err
	}
	files := []string{"upgradenode/main.go"}
	if _, err := os.Stat(filepath.Join(source, "transport/quic/go.mod")); err == nil {
		hasQUIC, source, files = true, filepath.Join(source, "transport/quic"), append(files, "upgradenode/quic.go")
	}
	if err := os.CopyFS(filepath.Join(source, "upgradenode"), os.DirFS("upgrade/node")); err != nil {
		return false, err
	}
	// With the flags of tools/release, both commands share the build cache.
	const unoptimised = "-gcflags=github.com/swim-go/swim/...=-N -l -dwarf=false"
	_, err = harness.Run(source, append([]string{"go", "build", "-trimpath", "-buildvcs=false", unoptimised, "-o", out}, files...)...)
	return hasQUIC, err
}

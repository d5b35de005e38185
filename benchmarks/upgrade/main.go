// Command upgrade replaces the processes of a running cluster one after another
// by those of the working tree, and back, first in plain text and then sealed.
// A new process has no seeds: it loads the snapshot of its predecessor, and the
// key file. It exchanges packets with all others and sends a broadcast. No
// member may be reported as failed, and no broadcast may be lost.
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
	"strings"
	"time"

	"github.com/swim-go/swim/benchmarks/internal/harness"
)

func main() {
	from := flag.String("from", "", "the commit of the previous version; default: each release in .ci/baseline")
	nodes := flag.Int("nodes", 5, "the number of processes")
	flag.Parse()
	if err := run(*from, max(*nodes, 2)); err != nil {
		fmt.Println("FAILED:", err)
		os.Exit(1)
	}
}

func run(from string, nodes int) error {
	if from != "" {
		return upgrade(from, nodes)
	}
	releases, err := os.ReadFile("../.ci/baseline")
	if err != nil {
		return fmt.Errorf("%w; run this command in the folder benchmarks", err)
	}
	for release := range strings.FieldsSeq(string(releases)) {
		if err := upgrade(release, nodes); err != nil {
			return fmt.Errorf("from %.7s: %w", release, err)
		}
	}
	return nil
}

// upgrade rolls a plain and a sealed cluster of one commit.
func upgrade(from string, nodes int) error {
	dir, err := os.MkdirTemp("", "upgrade")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	before, after := filepath.Join(dir, "before"), filepath.Join(dir, "after")
	if _, err := harness.Run(".", "go", "build", "-o", after, "./upgrade/node"); err != nil {
		return err
	}
	if err := buildAt(from, dir, before); err != nil {
		return err
	}
	fmt.Printf("%d processes of %s\n", nodes, from)
	for _, mode := range []string{"plain", "sealed"} {
		fmt.Println(mode + ":")
		c := cluster{dir: filepath.Join(dir, mode), sealed: mode == "sealed", processes: make([]*process, nodes)}
		if err := roll(&c, before, after); err != nil {
			c.printOutput()
			return fmt.Errorf("%s: %w", mode, err)
		}
	}
	return nil
}

// lastReports is the time for which output is read after the last step.
const lastReports = 100 * time.Millisecond

// roll starts a cluster of one program, and replaces it by the other and back.
func roll(c *cluster, before, after string) (err error) {
	defer c.Kill()
	if err := os.Mkdir(c.dir, 0o700); err != nil {
		return err
	}
	if c.addrs, err = freeAddrs(len(c.processes)); err != nil {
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
		}
		fmt.Printf("  replaced one after another by %s in %.1f s\n", step.to, time.Since(began).Seconds())
		if c.sealed {
			if err := c.checkSealed(step.program); err != nil {
				return err
			}
			fmt.Println("  all processes refused a node without the key")
		}
	}
	// A report of a failure may wait behind the line that ended the last step.
	if err := c.Pass(context.Background(), lastReports); err != nil {
		return err
	}
	failed := 0
	for _, p := range c.all {
		for _, member := range c.processes {
			failed += p.count("failed " + member.name)
		}
	}
	fmt.Printf("  %d broadcasts reached all processes; members reported as failed: %d\n", c.broadcasts, failed)
	if failed > 0 {
		return errors.New("processes that left or run were reported as failed")
	}
	return nil
}

// buildAt compiles the node with the sources of a commit.
func buildAt(commit, dir, out string) error {
	source := filepath.Join(dir, "source")
	root, err := harness.Run(".", "git", "rev-parse", "--show-toplevel")
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Join(source, "upgradenode"), 0o755); err != nil {
		return err
	}
	archive := filepath.Join(dir, "source.tar")
	if _, err := harness.Run(root, "git", "archive", "-o", archive, commit); err != nil {
		return err
	}
	if _, err := harness.Run(source, "tar", "-xf", archive); err != nil {
		return err
	}
	if err := os.CopyFS(filepath.Join(source, "upgradenode"), os.DirFS("upgrade/node")); err != nil {
		return err
	}
	// With the flags of tools/release, both commands share the build cache.
	const unoptimised = "-gcflags=github.com/swim-go/swim/...=-N -l -dwarf=false"
	_, err = harness.Run(source, "go", "build", "-trimpath", "-buildvcs=false", unoptimised, "-o", out, "./upgradenode")
	return err
}

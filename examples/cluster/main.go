// Cluster shows a cluster at work: five nodes on this machine, each a process
// of its own. They join, one changes its metadata, one is killed and one
// leaves, and the program prints how long it took until all others knew. It
// exits with 0 only if all nodes agree in the end.
//
// It takes a few seconds.
package main

import (
	"context"
	"fmt"
	"log"
	"maps"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"github.com/swim-go/swim"
)

// quiet is the time for which nothing changes before the crash. The members
// pass on changes at a limited rate, so a crash right after others is known a
// little later.
const quiet = 2 * time.Second

func main() {
	log.SetFlags(0)
	log.SetPrefix("cluster: ")
	if len(os.Args) == 4 && os.Args[1] == "node" {
		if err := runNode(os.Args[2], os.Args[3]); err != nil {
			log.Fatalf("%s: %v", os.Args[2], err)
		}
		return
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	c := newCluster()
	err := run(ctx, c)
	c.end()
	if err != nil {
		log.Fatal(err)
	}
}

func run(ctx context.Context, c *cluster) error {
	fmt.Println("Five nodes on this machine, each in its own process, with default settings.")
	for _, step := range []func(context.Context, *cluster) error{join, update, crash, leave, agree} {
		fmt.Println()
		if err := step(ctx, c); err != nil {
			return err
		}
	}
	return nil
}

func join(ctx context.Context, c *cluster) error {
	for _, name := range []string{"alpha", "bravo", "charlie", "delta", "echo"} {
		p, err := c.start(ctx, name)
		if err != nil {
			return err
		}
		what := fmt.Sprintf("%s joins (process %d, %s)", name, p.cmd.Process.Pid, p.addr)
		if len(c.running) == 1 {
			fmt.Println(strings.Replace(what, "joins", "starts", 1))
			continue
		}
		began := time.Now()
		if err := p.send(command{Join: c.running[0].addr}); err != nil {
			return err
		}
		known, err := c.all(ctx, "know all others", func(p *process) bool { return p.count(swim.Alive) == len(c.running) })
		if err != nil {
			return err
		}
		report(what, "known to all", known.Sub(began))
	}
	return nil
}

func update(ctx context.Context, c *cluster) error {
	const meta = "version=2"
	began := time.Now()
	if err := c.process("charlie").send(command{Meta: meta}); err != nil {
		return err
	}
	known, err := c.all(ctx, "know charlie's metadata", func(p *process) bool { return p.members["charlie"].Meta == meta })
	if err != nil {
		return err
	}
	report(fmt.Sprintf("charlie changes its metadata to %q", meta), "known to all", known.Sub(began))
	return nil
}

func crash(ctx context.Context, c *cluster) error {
	select {
	case <-time.After(quiet):
	case <-ctx.Done():
		return ctx.Err()
	}
	delta := c.process("delta")
	c.exclude(delta)
	began := time.Now()
	if err := delta.cmd.Process.Kill(); err != nil {
		return err
	}
	known, err := c.all(ctx, "know that delta failed", func(p *process) bool { return p.members["delta"].State == swim.Failed })
	if err != nil {
		return err
	}
	report("delta is killed (SIGKILL)", "known to all", known.Sub(began))
	return nil
}

func leave(ctx context.Context, c *cluster) error {
	echo := c.process("echo")
	c.exclude(echo)
	began := time.Now()
	if err := echo.send(command{Leave: true}); err != nil {
		return err
	}
	known, err := c.all(ctx, "know that echo left", func(p *process) bool { return p.members["echo"].State == swim.Left })
	if err != nil {
		return err
	}
	report("echo leaves", "known to all", known.Sub(began))
	return nil
}

// agree waits until all remaining nodes have the same view, and prints it.
func agree(ctx context.Context, c *cluster) error {
	if _, err := c.all(ctx, "agree", func(p *process) bool {
		return p.count(swim.Alive) == 3 && p.count(swim.Suspect) == 0 &&
			p.members["delta"].State == swim.Failed && p.members["echo"].State == swim.Left &&
			maps.Equal(p.members, c.running[0].members)
	}); err != nil {
		return err
	}
	fmt.Println("The members, as each remaining node lists them:")
	fmt.Print(c.views())
	fmt.Println("All nodes agree.")
	return nil
}

func report(what, result string, after time.Duration) {
	unit := fmt.Sprintf("%.1f ms", 1000*after.Seconds())
	if after >= time.Second {
		unit = fmt.Sprintf("%.1f s", after.Seconds())
	}
	fmt.Printf("%-47s %-22s after %8s\n", what, result, unit)
}

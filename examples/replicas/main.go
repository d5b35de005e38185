//go:build unix

// Replicas is a cache over HTTP: five nodes keep copies of the values of a
// database, two of each. Any node takes any read or write.
//
// The program starts the nodes as processes, reads and writes all the time, and
// does to them what happens in production: one is killed and one is stopped for
// 25 seconds, each in the middle of a write, and all are replaced one by one. It
// exits with 0 only if no node keeps a stale value through any of it.
//
// It takes about a minute. The cache is in cache.go, with what it promises, and
// its HTTP interface in node.go.
package main

import (
	"context"
	"fmt"
	"io"
	"log"
	"os"
	"os/signal"
	"syscall"
	"time"
)

// pause is the time for which a node is stopped. The cluster repeats broadcasts
// for ten seconds, so the node has missed some for good.
const pause = 25 * time.Second

func main() {
	log.SetFlags(0)
	log.SetPrefix("replicas: ")
	if len(os.Args) > 3 && os.Args[1] == "node" {
		go func() {
			_, _ = io.Copy(io.Discard, os.Stdin)
			log.Fatalf("%s: the program that started this node has ended", os.Args[2])
		}()
		if err := runNode(os.Args[2], os.Args[3], os.Args[4:]); err != nil {
			log.Fatalf("%s: %v", os.Args[2], err)
		}
		return
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := run(ctx); err != nil {
		log.Fatal(err)
	}
}

func run(ctx context.Context) error {
	c := new(cluster)
	defer c.end()
	if err := c.startAll(ctx); err != nil {
		return err
	}
	fmt.Printf("Five nodes cache %d values of a database. Clients read and write all the time.\n\n", values)
	go c.load(ctx)
	for _, step := range []struct {
		name string
		do   func(ctx context.Context, c *cluster) error
	}{
		{"no faults", func(context.Context, *cluster) error { return sleep(ctx, 3*time.Second) }},
		{"node-2 is killed during a write", kill},
		{"node-3 is stopped for 25 s during a write", stopAndContinue},
		{"all nodes are replaced, one by one", update},
	} {
		if err := step.do(ctx, c); err != nil {
			return fmt.Errorf("%s: %w", step.name, err)
		}
		if err := c.settle(ctx); err != nil {
			return fmt.Errorf("%s: %w", step.name, err)
		}
		fmt.Println(c.report(step.name))
	}
	fmt.Println("\nNo node keeps a stale value.")
	return nil
}

// kill kills a node after the database has written a value for it, and before it
// tells the others. A new process replaces it.
func kill(ctx context.Context, c *cluster) error {
	if err := c.interrupt(ctx, 1, syscall.SIGKILL); err != nil {
		return err
	}
	if err := sleep(ctx, 2*time.Second); err != nil {
		return err
	}
	if err := c.settle(ctx); err != nil { // until the others notice the crash
		return err
	}
	return c.restart(ctx, 1)
}

// stopAndContinue does the same with a node that continues later.
func stopAndContinue(ctx context.Context, c *cluster) error {
	if err := c.interrupt(ctx, 2, syscall.SIGSTOP); err != nil {
		return err
	}
	if err := sleep(ctx, pause); err != nil {
		return err
	}
	return c.resume(ctx, 2)
}

// update replaces all nodes, as a new version is rolled out.
func update(ctx context.Context, c *cluster) error {
	for i := range c.nodes {
		if err := c.terminate(i); err != nil {
			return err
		}
		if err := c.restart(ctx, i); err != nil {
			return err
		}
	}
	return nil
}

func sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

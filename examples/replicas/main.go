//go:build unix

// Replicas is a store in memory that keeps two copies of each key, on the
// members that package ring chooses. Any node takes any read or write.
//
// The program starts the nodes as processes, writes all the time, and does to
// them what happens in production. It exits with 0 only if, after each step, no
// confirmed write is lost and every key has two copies.
//
// It takes about 15 seconds. store.go and handover.go are the part to copy,
// and docs/sharding.md explains them.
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

func main() {
	log.SetFlags(0)
	log.SetPrefix("replicas: ")
	if len(os.Args) > 2 && os.Args[1] == "node" {
		go func() {
			_, _ = io.Copy(io.Discard, os.Stdin)
			log.Fatalf("%s: the program that started this node has ended", os.Args[2])
		}()
		if err := runNode(os.Args[2], os.Args[3:]); err != nil {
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
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if err := c.start(ctx, "node-1", "node-2", "node-3"); err != nil {
		return err
	}
	client := &client{cluster: c, confirmed: make(map[string]int64)}
	for range firstKeys {
		_ = client.write(ctx) // only confirmed writes are checked
	}
	fmt.Print("Three nodes keep two copies of each key. A client writes all the time.\n\n")
	go client.load(ctx)
	for _, step := range []struct {
		name string
		do   func(ctx context.Context, c *cluster) error
	}{
		{"three more nodes join", func(ctx context.Context, c *cluster) error { return c.start(ctx, "node-4", "node-5", "node-6") }},
		{"all are restarted, one by one", restartAll},
		{"node-2 is killed, and back in 1 s", kill},
		{"node-3 is paused for 9 s", pause},
		{"node-4 leaves for good", func(_ context.Context, c *cluster) error { return c.stop("node-4", syscall.SIGUSR1) }},
	} {
		if err := step.do(ctx, c); err != nil {
			return fmt.Errorf("%s: %w", step.name, err)
		}
		keys, err := client.check(ctx)
		if err != nil {
			return fmt.Errorf("%s: %w", step.name, err)
		}
		fmt.Printf("%-36s all %d keys have two copies\n", step.name, keys)
	}
	fmt.Println("\nNo confirmed write is lost.")
	return nil
}

func restartAll(ctx context.Context, c *cluster) error {
	for _, p := range c.ready() {
		if err := c.stop(p.name, syscall.SIGTERM); err != nil {
			return err
		}
		time.Sleep(300 * time.Millisecond)
		if err := c.start(ctx, p.name); err != nil {
			return err
		}
	}
	return nil
}

func kill(ctx context.Context, c *cluster) error {
	if err := c.stop("node-2", syscall.SIGKILL); err != nil {
		return err
	}
	time.Sleep(time.Second)
	return c.start(ctx, "node-2")
}

func pause(_ context.Context, c *cluster) error {
	p := c.named("node-3").cmd.Process
	if err := p.Signal(syscall.SIGSTOP); err != nil {
		return err
	}
	time.Sleep(9 * time.Second)
	return p.Signal(syscall.SIGCONT)
}

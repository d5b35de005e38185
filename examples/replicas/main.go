//go:build unix

// Replicas is a store in memory that keeps two copies of each key, in the zones
// and on the members that package ring chooses. Any node takes any read or write.
//
// The program starts the nodes as processes, writes all the time, and does to
// them what happens in production. It exits with 0 only if, after each step, no
// confirmed write is lost and every key has two copies in different zones.
//
// It takes 100 seconds on two idle cores. store.go, handover.go and ranges.go are
// the part to copy, and docs/sharding.md explains them.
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

// firstKeys is the number of keys before the first step.
const firstKeys = 200_000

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
	if err := c.start(ctx, "a-1", "b-1", "c-1"); err != nil {
		return err
	}
	client := &client{cluster: c, confirmed: make(map[string]int64)}
	if err := client.fill(ctx); err != nil {
		return err
	}
	fmt.Print("Nodes in the zones a, b and c keep two copies of each key. A client writes all the time.\n\n")
	go client.load(ctx)
	for _, step := range []struct {
		name string
		do   func(ctx context.Context, c *cluster) error
	}{
		{"three nodes grow to nine", grow},
		{"a-1 is restarted, and b-2 paused", disturb},
		{"all are deployed under new names", deploy},
		{"zone c is lost", loseZone},
		{"six nodes shrink to three", shrink},
	} {
		if err := step.do(ctx, c); err != nil {
			return fmt.Errorf("%s: %w", step.name, err)
		}
		keys, err := client.check(ctx)
		if err != nil {
			return fmt.Errorf("%s: %w", step.name, err)
		}
		fmt.Printf("%-34s all %d keys are in two zones\n", step.name, keys)
	}
	fmt.Println("\nNo confirmed write is lost.")
	return nil
}

func grow(ctx context.Context, c *cluster) error {
	return c.start(ctx, "a-2", "b-2", "c-2", "a-3", "b-3", "c-3")
}

func disturb(ctx context.Context, c *cluster) error {
	if err := c.stop(syscall.SIGTERM, "a-1"); err != nil {
		return err
	}
	if err := c.start(ctx, "a-1"); err != nil {
		return err
	}
	p := c.named("b-2").cmd.Process
	if err := p.Signal(syscall.SIGSTOP); err != nil {
		return err
	}
	time.Sleep(9 * time.Second)
	return p.Signal(syscall.SIGCONT)
}

// deploy replaces one zone after the other.
func deploy(ctx context.Context, c *cluster) error {
	for _, zone := range []string{"a", "b", "c"} {
		if err := c.start(ctx, zone+"-4", zone+"-5", zone+"-6"); err != nil {
			return err
		}
		if err := c.stop(syscall.SIGUSR1, zone+"-1", zone+"-2", zone+"-3"); err != nil {
			return err
		}
	}
	return nil
}

func loseZone(_ context.Context, c *cluster) error {
	err := c.stop(syscall.SIGKILL, "c-4", "c-5", "c-6")
	time.Sleep(options.Grace) // no key moves before its end
	return err
}

func shrink(_ context.Context, c *cluster) error { return c.stop(syscall.SIGUSR1, "a-5", "a-6", "b-6") }

package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"path/filepath"
	"syscall"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/benchmarks/internal/harness"
	"github.com/swim-go/swim/security"
)

// gap is the time between two stops, starts or joins.
const gap = 500 * time.Millisecond

// cluster is the agents that run, by their numbers.
type cluster struct {
	harness.Group
	dir    string // for the sockets, the snapshots and the key file
	keys   *security.Keyring
	agents map[int]*harness.Process
}

// addr returns the address of an agent, below the ephemeral ports.
func addr(i int) string { return fmt.Sprint("127.0.0.1:", 19400+i) }

func (c *cluster) path(i int, kind string) string { return filepath.Join(c.dir, fmt.Sprint(i, kind)) }

func (c *cluster) start(program string, i int, flags ...string) (err error) {
	name := fmt.Sprint("agent-", i)
	c.agents[i], err = c.Start(harness.Spec{Name: name, Program: program, Args: append([]string{
		"agent", "-name", name, "-bind", addr(i), "-key-file", filepath.Join(c.dir, "keys"),
		"-socket", c.path(i, ".sock"), "-snapshot", c.path(i, ".snapshot"),
	}, flags...)})
	return err
}

// form starts agents with the first one as their seed, until there are n.
func (c *cluster) form(program string, n int) error {
	if err := c.keys.Save(filepath.Join(c.dir, "keys")); err != nil {
		return err
	}
	for i := len(c.agents); i < n; i++ {
		if err := c.start(program, i, "-seeds", addr(0)); err != nil {
			return err
		}
	}
	return c.awaitWhole(time.Minute)
}

// restart stops the agents one by one, starts them in an order, and prints the time
// from the last start until they are one cluster.
func (c *cluster) restart(how, program string, order []int, limit time.Duration) error {
	ctx := context.Background()
	for i := range len(order) {
		c.agents[i].ExpectExit()
		c.agents[i].Signal(syscall.SIGTERM)
		if err := errors.Join(c.Stop(ctx, time.Minute, c.agents[i]), c.Pass(ctx, gap)); err != nil {
			return err
		}
	}
	for _, i := range order {
		if err := errors.Join(c.Pass(ctx, gap), c.start(program, i)); err != nil {
			return err
		}
	}
	began := time.Now()
	if err := c.awaitWhole(limit); err != nil {
		return fmt.Errorf("started %s: %w", how, err)
	}
	fmt.Printf("started %s: one cluster %v after the last start\n", how, time.Since(began).Round(time.Millisecond))
	if aside, _ := filepath.Glob(filepath.Join(c.dir, "*.snapshot.*-*")); len(aside) > 0 {
		return fmt.Errorf("snapshots were set aside as damaged: %v", aside)
	}
	return nil
}

// awaitWhole waits until each agent lists all as alive.
func (c *cluster) awaitWhole(limit time.Duration) error {
	end := time.Now().Add(limit)
	for i := range c.agents {
		for alive := c.alive(i); alive < len(c.agents); alive = c.alive(i) {
			if time.Now().After(end) {
				return fmt.Errorf("after %v, agent %d lists %d of %d members", limit, i, alive, len(c.agents))
			}
			if err := c.Pass(context.Background(), 10*time.Millisecond); err != nil {
				return err
			}
		}
	}
	return nil
}

// alive returns the number of members that an agent lists as alive, or 0 if it does
// not answer yet.
func (c *cluster) alive(i int) (n int) {
	client := http.Client{Timeout: time.Second, Transport: &http.Transport{
		DisableKeepAlives: true,
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "unix", c.path(i, ".sock"))
		},
	}}
	response, err := client.Get("http://localhost/v1/members")
	if err != nil {
		return 0
	}
	defer response.Body.Close()
	var members []struct{ State swim.State }
	_ = json.NewDecoder(response.Body).Decode(&members) // then it has none
	for _, m := range members {
		if m.State == swim.Alive {
			n++
		}
	}
	return n
}

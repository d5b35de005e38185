package swimtest

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/swim-go/swim"
)

const (
	// transportNodes is the size of the cluster: two remain after a leave
	// and a kill.
	transportNodes = 4
	// clusterRest is the time for which the cluster is left alone.
	clusterRest = 600 * time.Millisecond
	// clusterLogBytes is the maximum size of the warnings in a failure.
	clusterLogBytes = 4 << 10
)

// errLivingFailed reports a member that was declared failed while it ran.
var errLivingFailed = errors.New("a living member was declared failed")

// clusterWorks runs nodes in real time. With the fast timing, a busy machine or
// a few lost packets can fail a living member, so that only counts if it happens
// with the default timing too.
func clusterWorks(t testing.TB, listen network) {
	err := tryTransport(t, listen, swim.Fast())
	if errors.Is(err, errLivingFailed) {
		t.Logf("trying the default timing, since with swim.Fast %v", err)
		err = tryTransport(t, listen, swim.Timing{})
	}
	if err != nil {
		t.Error(err)
	}
}

// transportTrial is a cluster on the transport under test.
type transportTrial struct {
	t       testing.TB
	nodes   []*swim.Node // those that take part
	streams bool

	mu       sync.Mutex
	received map[*swim.Node][][]byte // messages and broadcasts
	killed   string
	failure  error // about a living member
	log      bytes.Buffer
}

func tryTransport(t testing.TB, listen network, timing swim.Timing) error {
	c := &transportTrial{t: t, received: make(map[*swim.Node][][]byte)}
	transports, names := namedTransports(t, listen)
	_, c.streams = transports[0].(swim.StreamTransport)
	for i, tr := range transports {
		c.start(swim.Config{Name: names[i], Transport: tr, Timing: timing})
	}
	if len(c.nodes) < transportNodes {
		t.Skip("a cluster needs " + strconv.Itoa(transportNodes) + " names, but listen returns transports with the same identity; only Start was tried")
	}
	for _, step := range []func() error{c.join, c.rest, c.probe, c.announce, c.broadcast, c.send, c.leave, c.kill} {
		if err := step(); err != nil {
			c.mu.Lock()
			err = fmt.Errorf("%w\nthe nodes logged:\n%s", errors.Join(c.failure, err), c.log.String())
			c.mu.Unlock()
			for _, n := range c.nodes {
				begin(t, n.Close)
			}
			return err
		}
	}
	return nil
}

// namedTransports returns transports with different identities, if they have
// any, and the names of their nodes.
func namedTransports(t testing.TB, listen network) (transports []swim.Transport, names []string) {
	observer, identifies := listen().(swim.IdentifyingTransport)
	for i := range transportNodes {
		tr, name := listen(), ""
		if identifies {
			name = identityOf(t, tr, observer, "the name of node "+strconv.Itoa(i))
		}
		if name == "" {
			name = "node-" + strconv.Itoa(i)
		}
		if !slices.Contains(names, name) {
			transports, names = append(transports, tr), append(names, name)
		}
	}
	return transports, names
}

func (c *transportTrial) start(cfg swim.Config) {
	var self *swim.Node
	receive := func(payload []byte) {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.received[self] = append(c.received[self], payload)
	}
	cfg.Logger = slog.New(slog.NewTextHandler(c, &slog.HandlerOptions{Level: slog.LevelWarn})).With("node", cfg.Name)
	cfg.Delegate = swim.DelegateFuncs{
		Start:     func(n *swim.Node) { self = n },
		Message:   func(_ swim.Member, payload []byte) { receive(payload) },
		Broadcast: func(_ swim.Member, _ string, payload []byte) { receive(payload) },
		Event: func(e swim.Event) {
			c.mu.Lock()
			defer c.mu.Unlock()
			if e.Kind == swim.EventFailed && e.Member.Name != c.killed && c.killed != cfg.Name && c.failure == nil {
				c.failure = fmt.Errorf("%w: %s, at %s: %s", errLivingFailed, e.Member.Name, cfg.Name, e.Reason)
			}
		},
	}
	n, err := swim.Start(cfg)
	if err != nil {
		c.t.Fatalf("Start: %v", err)
	}
	c.t.Cleanup(func() { _ = n.Close() })
	c.nodes = append(c.nodes, n)
}

// Write keeps the log of the nodes.
func (c *transportTrial) Write(line []byte) (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.log.Len() < clusterLogBytes {
		c.log.Write(line)
	}
	return len(line), nil
}

// until repeats try until it succeeds, a living member fails or waitLimit is
// over. goal names the step.
func (c *transportTrial) until(goal string, try func(ctx context.Context) error) (err error) {
	ctx, cancel := context.WithTimeout(c.t.Context(), waitLimit)
	defer cancel()
	var failed bool
	becomesTrue(func() bool {
		err = try(ctx)
		c.mu.Lock()
		defer c.mu.Unlock()
		failed = c.failure != nil
		return err == nil || failed
	})
	switch {
	case failed:
		return errors.New("during the step: " + goal)
	case err != nil:
		return fmt.Errorf("not within %v: %s: %w", waitLimit, goal, err)
	}
	return nil
}

// untilAllSee waits until all nodes list a member with the address and the
// metadata of want, in the given state.
func (c *transportTrial) untilAllSee(want swim.Member, state swim.State) error {
	want.State = state
	return c.until(fmt.Sprintf("all nodes list %s as %v, with its metadata", want.Name, state), func(context.Context) error {
		for _, n := range c.nodes {
			if got, ok := n.Member(want.Name); !ok || got.State != state || state == swim.Alive && got != want {
				return fmt.Errorf("%s has %+v (its error: %v)", n.Local().Name, got, n.Err())
			}
		}
		return nil
	})
}

func (c *transportTrial) untilReceived(label string, payload []byte, nodes ...*swim.Node) error {
	return c.until(fmt.Sprintf("%s of %d bytes arrives", label, len(payload)), func(context.Context) error {
		c.mu.Lock()
		defer c.mu.Unlock()
		for _, n := range nodes {
			if sameAsOne(payload, c.received[n]) < 0 {
				return fmt.Errorf("%s does not have it", n.Local().Name)
			}
		}
		return nil
	})
}

func (c *transportTrial) join() error {
	seed := c.nodes[0].Local().Addr
	for _, n := range c.nodes[1:] {
		if err := c.until("a node joins", func(ctx context.Context) error { return n.Join(ctx, seed) }); err != nil {
			return err
		}
	}
	for _, n := range c.nodes {
		if err := c.untilAllSee(n.Local(), swim.Alive); err != nil {
			return err
		}
	}
	return nil
}

// rest lets the nodes probe and watch each other.
func (c *transportTrial) rest() error {
	time.Sleep(clusterRest)
	return nil
}

func (c *transportTrial) probe() error {
	for i, n := range c.nodes {
		next := c.nodes[(i+1)%len(c.nodes)].Local().Name
		err := c.until("a ping gets a response", func(ctx context.Context) error {
			_, err := n.Ping(ctx, next)
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func (c *transportTrial) announce() error {
	n := c.nodes[1]
	if err := n.SetMeta(strings.Repeat("metadata", 32)); err != nil {
		return fmt.Errorf("SetMeta: %w", err)
	}
	return c.untilAllSee(n.Local(), swim.Alive)
}

func (c *transportTrial) broadcast() error {
	payload := pattern(500)
	err := c.until("Broadcast", func(ctx context.Context) error { return c.nodes[0].Broadcast(ctx, "trial", payload) })
	if err != nil {
		return err
	}
	return c.untilReceived("a broadcast", payload, c.nodes[1:]...)
}

func (c *transportTrial) send() error {
	payload, to := pattern(501), c.nodes[2]
	if c.streams {
		payload = pattern(300_007)
	}
	if err := c.until("Send", func(ctx context.Context) error { return c.nodes[1].Send(ctx, to.Local().Name, payload) }); err != nil {
		return err
	}
	return c.untilReceived("a message", payload, to)
}

// takeLast removes a node from those that take part.
func (c *transportTrial) takeLast() *swim.Node {
	last := c.nodes[len(c.nodes)-1]
	c.nodes = c.nodes[:len(c.nodes)-1]
	return last
}

func (c *transportTrial) leave() error {
	n := c.takeLast()
	// Lost packets can make Leave fail. Only the result at the others counts.
	leaving := begin(c.t, func() error { return n.Leave(c.t.Context()) })
	if err := c.untilAllSee(n.Local(), swim.Left); err != nil {
		return err
	}
	_ = begin(c.t, n.Close).wait(c.t, "Close of a node")
	_ = leaving.wait(c.t, "Leave")
	return nil
}

func (c *transportTrial) kill() error {
	n := c.takeLast()
	victim := n.Local()
	c.mu.Lock()
	c.killed = victim.Name
	c.mu.Unlock()
	_ = begin(c.t, n.Close).wait(c.t, "Close of a node")
	if err := c.untilAllSee(victim, swim.Failed); err != nil {
		return err
	}
	return c.probe()
}

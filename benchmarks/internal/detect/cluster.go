// Package detect runs clusters in which each node is a process, lets some of
// them fail, and measures the time until the others report that. It also
// measures the cost of idle nodes. A program that uses it must call [Serve]
// first.
package detect

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/benchmarks/internal/harness"
	"github.com/swim-go/swim/benchmarks/internal/peer"
)

// The libraries, each with its defaults unless the name says otherwise.
const (
	UDP        = "swim"
	TCP        = "swim over TCP"
	TLS        = "swim over TLS"
	QUIC       = "swim over QUIC"
	QUICAndTCP = "swim over QUIC with TCP"
	Probes     = "swim by probes" // without the detection of crashes
	Fast       = "swim fast"      // with swim.Fast
	OverSwim   = "overswim"       // memberlist's API over swim
	Memberlist = "memberlist"
	Bare       = "bare sockets" // which send a ping a second, and answer
)

// Transports returns swim over each transport, and then the other libraries.
func Transports(others ...string) []string {
	return append([]string{UDP, TCP, TLS, QUIC, QUICAndTCP}, others...)
}

// Process is one node, as its parent sees it.
type Process struct {
	*harness.Process
	Name, IP, Addr string
	Host           *Host // nil on loopback

	live     map[string]bool  // the members that it reported
	suspects map[string]bool  // those of them that it suspects
	failed   map[string]int64 // when it last reported the failure of each member
	lastSign int64            // when it last printed that it runs
	used     line             // the last report of its CPU time and counters
	idle     *peer.IdleCost   // the last report of its cost
}

// Mistake is a report that a running process has failed.
type Mistake struct{ By, About, Reason string }

func (m Mistake) String() string { return fmt.Sprintf("%s about %s: %s", m.By, m.About, m.Reason) }

// Cluster is the processes of one library. Set the first fields, call Form, and
// in the end Kill. One goroutine uses a Cluster, and several may run at a time.
type Cluster struct {
	Library string
	Rand    *rand.Rand
	// Settle is the minimum time between a change and the next fault.
	Settle time.Duration
	// Addresses gives each process a loopback address of its own, on Linux.
	Addresses bool
	// Hosts gives each process a [Host] on a bridge, if [CanHaveHosts] returns
	// nil. By default, Linux has room for the neighbours of about 30 hosts that
	// all know each other, or of 50 clusters of five.
	Hosts bool
	// Costs lets each process note its size before its node starts, which
	// [Cluster.Idle] needs.
	Costs bool
	// Prepare, if set, is called before a process starts. It may change its
	// configuration and its Host.
	Prepare func(*Process, *Config) error
	// Line, if set, is called for each line of a process, such as an event
	// about a member.
	Line func(by *Process, kind, member string)

	harness.Group
	// Running are the processes that have to know each other.
	Running  []*Process
	Mistakes []Mistake
	count    int
	bridge   *Host
	joinErr  error // of the last join that has failed
}

const (
	// Port is the port of a node on a host of its own.
	Port = 7946
	// formTime is the maximum time for a step that is not measured.
	formTime = 2 * time.Minute
	// rejoinTime is the time after which Form repeats joins. Gossip may miss a
	// member, and the next exchange of lists may be 30 s away.
	rejoinTime = 3 * time.Second
)

// Form starts processes until n run, and waits until all know all.
func (c *Cluster) Form(ctx context.Context, n int) error {
	for len(c.Running) < n {
		name, ip := fmt.Sprintf("node%03d", c.count), "127.0.0.1"
		if c.Hosts {
			ip = fmt.Sprint("10.77.0.", 1+c.count)
		} else if c.Addresses {
			ip = fmt.Sprintf("127.1.%d.%d", c.count/250, 1+c.count%250)
		}
		c.count++
		if err := c.join(ctx, name, ip); err != nil {
			return err
		}
	}
	if c.Library == Bare { // which knows of no members
		return nil
	}
	for range formTime / rejoinTime {
		if err := c.complete(ctx, rejoinTime); !errors.Is(err, harness.ErrLate) {
			return err
		}
		for _, p := range c.Running {
			if q := c.unknownTo(p); q != nil {
				p.Say("join " + q.Addr)
			}
		}
	}
	return errors.Join(fmt.Errorf("the cluster has not formed in %v", formTime), c.joinErr)
}

// addrs has the addresses that the processes of all clusters have had.
var addrs sync.Map

// join starts a process and lets it join the first one.
func (c *Cluster) join(ctx context.Context, name, ip string) (err error) {
	p := &Process{Name: name, IP: ip, live: make(map[string]bool), suspects: make(map[string]bool), failed: make(map[string]int64)}
	cfg := Config{Library: c.Library, Name: name, IP: ip}
	if c.Hosts {
		cfg.Port = Port
		p.Host, err = c.addHost(ip)
	}
	if err == nil && c.Prepare != nil {
		err = c.Prepare(p, &cfg)
	}
	if err != nil {
		return err
	}
	role, err := cfg.role(c.Costs)
	if err != nil {
		return err
	}
	p.Process, err = c.Start(harness.Spec{Name: name, Role: role, Prefix: p.Host.Prefix(), Line: harness.JSON(func(l line) { c.note(p, &l) })})
	if err != nil {
		return err
	}
	if err := c.Until(ctx, formTime, name+" listens", func() bool { return p.Addr != "" }); err != nil {
		return err
	}
	// Members gossip to failed ones, so a reused port could merge two clusters.
	if _, reused := addrs.LoadOrStore(p.Addr, true); reused && !c.Hosts {
		p.Kill()
		return c.join(ctx, name, ip)
	}
	if len(c.Running) > 0 {
		p.Say("join " + c.Running[0].Addr)
	}
	c.Running = append(c.Running, p)
	return nil
}

// Restart kills processes, starts others with the same names at once, and waits
// until all know all. It works only on loopback.
func (c *Cluster) Restart(ctx context.Context, some []*Process) error {
	some = slices.Clone(some)
	for _, p := range some {
		c.Remove(p)
		p.ExpectExit()
		p.Signal(syscall.SIGKILL)
	}
	for _, p := range some {
		for _, q := range c.Running {
			delete(q.live, p.Name) // until it reports the new one
		}
		p.Kill()
		if err := c.join(ctx, p.Name, p.IP); err != nil {
			return err
		}
	}
	return c.Complete(ctx)
}

// Remove takes a process out of Running.
func (c *Cluster) Remove(p *Process) {
	c.Running = slices.DeleteFunc(c.Running, func(q *Process) bool { return q == p })
}

// Complete waits until all know all.
func (c *Cluster) Complete(ctx context.Context) error { return c.complete(ctx, formTime) }

func (c *Cluster) complete(ctx context.Context, limit time.Duration) error {
	return c.Until(ctx, limit, "all know all", func() bool {
		return !slices.ContainsFunc(c.Running, func(p *Process) bool { return c.unknownTo(p) != nil })
	})
}

// unknownTo returns a running process that is not a member for p, or nil.
func (c *Cluster) unknownTo(p *Process) *Process {
	for _, q := range c.Running {
		if q != p && !p.live[q.Name] {
			return q
		}
	}
	return nil
}

// Agree waits until no process has missed or suspected another for quiet, and
// returns the time until that began.
func (c *Cluster) Agree(ctx context.Context, quiet time.Duration) (time.Duration, error) {
	begin := time.Now()
	for {
		if err := c.Until(ctx, formTime-time.Since(begin), "all agree", func() bool { return c.missing() == "" }); err != nil {
			return 0, fmt.Errorf("%s: %w", c.missing(), err)
		}
		took := time.Since(begin)
		err := c.Until(ctx, quiet, "the agreement has lasted", func() bool { return c.missing() != "" })
		if errors.Is(err, harness.ErrLate) { // it has not ended
			return took, nil
		} else if err != nil {
			return 0, err
		}
	}
}

// missing describes a process that misses or suspects another, or returns "".
func (c *Cluster) missing() string {
	for _, p := range c.Running {
		for _, q := range c.Running {
			if q != p && (!p.live[q.Name] || p.suspects[q.Name]) {
				return p.Name + " misses " + q.Name
			}
		}
	}
	return ""
}

// Sometime waits for Settle, and up to a probe interval more.
func (c *Cluster) Sometime(ctx context.Context) error {
	return c.Pass(ctx, c.Settle+time.Duration(c.Rand.Int64N(int64(time.Second))))
}

// Usage returns the CPU time that a process has used, and its counters if it
// is a node of swim.
func (c *Cluster) Usage(ctx context.Context, p *Process) (time.Duration, *swim.Stats, error) {
	before := p.used.At
	p.Say("usage")
	err := c.Until(ctx, formTime, p.Name+" reports its usage", func() bool { return p.used.At > before })
	return p.used.CPU, p.used.Stats, err
}

// CPU returns the time that all running processes have used.
func (c *Cluster) CPU(ctx context.Context) (sum time.Duration, err error) {
	for _, p := range c.Running {
		used, _, err := c.Usage(ctx, p)
		if err != nil {
			return 0, err
		}
		sum += used
	}
	return sum, nil
}

// note processes a line of p.
func (c *Cluster) note(p *Process, l *line) {
	if c.Line != nil {
		c.Line(p, l.Kind, l.Name)
	}
	switch l.Kind {
	case listens:
		p.Addr = l.Addr
	case unjoined:
		c.joinErr = fmt.Errorf("%s: %s", p.Name, l.Reason)
	case runs:
		p.lastSign = l.At
	case used:
		p.used = *l
	case idled:
		p.idle = l.Idle
	case "joined":
		p.live[l.Name] = true
		delete(p.failed, l.Name)
		delete(p.suspects, l.Name)
	case "suspected":
		p.suspects[l.Name] = true
	case "recovered":
		delete(p.suspects, l.Name)
	case "failed", "left":
		delete(p.live, l.Name)
		p.failed[l.Name] = l.At
		if slices.ContainsFunc(c.Running, func(q *Process) bool { return q.Name == l.Name && (l.Addr == "" || l.Addr == q.Addr) }) {
			c.Mistakes = append(c.Mistakes, Mistake{p.Name, l.Name, l.Reason})
		}
	}
}

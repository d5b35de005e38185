package detect

import (
	"context"
	"errors"
	"slices"
	"syscall"
	"time"

	"github.com/swim-go/swim/benchmarks/internal/harness"
)

// Fault makes a process fail.
type Fault func(*Process) error

// Kill ends a process by SIGKILL, so that its kernel closes its connections.
func Kill(p *Process) error {
	p.ExpectExit()
	p.Signal(syscall.SIGKILL)
	return nil
}

// Freeze stops a process, so that only its kernel responds.
func Freeze(p *Process) error {
	p.Signal(syscall.SIGSTOP)
	return nil
}

// Vanish stops a process and takes its host off the bridge, which sends no
// error to anyone. On loopback it silences the sockets of the process instead,
// which works only if [CanVanish] returns nil.
func Vanish(p *Process) error {
	if p.Host == nil {
		p.Say("vanish")
		return nil
	}
	err := p.Host.SetPort("nomaster")
	p.lastSign = time.Now().UnixNano()
	return errors.Join(err, Freeze(p))
}

// Command returns a Fault that the process causes itself: exit, panic, memory
// or close.
func Command(name string) Fault {
	return func(p *Process) error {
		p.ExpectExit()
		p.Say(name)
		return nil
	}
}

// crashTime is the maximum time until all others know of a crash.
const crashTime = time.Minute

// Times are the times from faults until other members reported them.
type Times struct {
	All     []time.Duration // of each member and fault
	Last    []time.Duration // of the last member, for each fault
	Missing int             // the number of members not told in a minute
}

// Trials makes n random processes fail, one after the other. Before each it
// starts processes until size of them run.
func (c *Cluster) Trials(ctx context.Context, size int, fault Fault, n int) (t Times, err error) {
	for range n {
		if err := c.Form(ctx, size); err != nil {
			return t, err
		}
		if err := c.Sometime(ctx); err != nil {
			return t, err
		}
		took, err := c.Fail(ctx, c.Running[c.Rand.IntN(size)], fault)
		if err != nil {
			return t, err
		}
		t.Missing += len(c.Running) - len(took)
		if t.All = append(t.All, took...); len(took) > 0 {
			t.Last = append(t.Last, slices.Max(took))
		}
		// The survivor of a pair has been alone. That lowers its local health,
		// which would make memberlist up to five times as slow in the next trial.
		if size == 2 {
			c.Running[0].Kill()
			c.Running = nil
		}
	}
	return t, nil
}

// Fail is Lose, and then ends the process, which may be stopped or may only
// have closed its node.
func (c *Cluster) Fail(ctx context.Context, victim *Process, fault Fault) ([]time.Duration, error) {
	defer victim.Kill()
	return c.Lose(ctx, victim, fault)
}

// Lose makes a process fail, and returns the times until the others reported it.
func (c *Cluster) Lose(ctx context.Context, victim *Process, fault Fault) ([]time.Duration, error) {
	// A member that has removed the victim by mistake would not report it again.
	if err := c.Complete(ctx); err != nil {
		return nil, err
	}
	c.Remove(victim)
	began := time.Now().UnixNano()
	if err := fault(victim); err != nil {
		return nil, err
	}
	err := c.Until(ctx, crashTime, "all know of the crash", func() bool {
		return !slices.ContainsFunc(c.Running, func(p *Process) bool { return p.live[victim.Name] })
	})
	if err != nil && !errors.Is(err, harness.ErrLate) {
		return nil, err
	}
	began = max(began, victim.lastSign) // out of memory takes a while
	var took []time.Duration
	for _, p := range c.Running {
		if at, ok := p.failed[victim.Name]; ok {
			took = append(took, time.Duration(at-began))
		}
	}
	return took, nil
}

// Pause stops n random processes for d, but never all, and waits until all know
// all.
func (c *Cluster) Pause(ctx context.Context, n int, d time.Duration) error {
	if err := c.Sometime(ctx); err != nil {
		return err
	}
	some := c.Rand.Perm(len(c.Running))[:min(n, len(c.Running)-1)]
	for _, i := range some {
		c.Running[i].Signal(syscall.SIGSTOP)
	}
	if err := c.Pass(ctx, d); err != nil {
		return err
	}
	for _, i := range some {
		c.Running[i].Signal(syscall.SIGCONT)
	}
	if err := c.Pass(ctx, c.Settle); err != nil {
		return err
	}
	return c.Complete(ctx)
}

package script

import (
	"os/exec"
	"time"
)

// stopTime is the time between the request to end and the kill, and the maximum
// wait after the kill.
const stopTime = time.Second

// Process is a running program with a process group of its own.
type Process struct {
	cmd  *exec.Cmd
	done chan struct{}
	err  error
}

// Start starts cmd. Its standard streams must be files: for others, exec waits
// until the last child has closed them.
func Start(cmd *exec.Cmd) (*Process, error) {
	isolate(cmd)
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	p := &Process{cmd: cmd, done: make(chan struct{})}
	go func() {
		p.err = cmd.Wait()
		close(p.done)
	}()
	return p, nil
}

// Done returns a channel that is closed when the program has exited.
func (p *Process) Done() <-chan struct{} { return p.done }

// Err returns the exit status, or nil for 0. Call it after Done.
func (p *Process) Err() error { return p.err }

// Wait reports whether the program exits within limit.
func (p *Process) Wait(limit time.Duration) bool { return await(p.done, limit) }

// Stop ends the program and its group. It gives up on a program that cannot be
// killed, such as one of another user or in a hung file system.
func (p *Process) Stop() {
	terminate(p.cmd.Process)
	// The program is often a shell that dies at once, while its children clean
	// up. Those cannot be awaited, since they are not children of the agent.
	for end := time.Now().Add(stopTime); groupRuns(p.cmd.Process) && time.Now().Before(end); {
		time.Sleep(stopTime / 100)
	}
	kill(p.cmd.Process)
	p.Wait(stopTime)
}

// await reports whether done is closed within limit.
func await(done <-chan struct{}, limit time.Duration) bool {
	timer := time.NewTimer(limit)
	defer timer.Stop()
	select {
	case <-done:
		return true
	case <-timer.C:
		return false
	}
}

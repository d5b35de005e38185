package main

import (
	"context"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/swim-go/swim/benchmarks/internal/harness"
	"github.com/swim-go/swim/internal/test/testenv"
)

// freeAddrs returns addresses with free ports. They are below the ephemeral
// range of Linux and macOS, so that no outgoing connection takes one while its
// process is replaced.
func freeAddrs(n int) (addrs []string, err error) {
	for _, offset := range rand.Perm(10000) {
		addr := fmt.Sprint("127.0.0.1:", 20000+offset)
		if err = tryListen(addr); err != nil {
			continue
		}
		if addrs = append(addrs, addr); len(addrs) == n {
			return addrs, nil
		}
	}
	return nil, errors.Join(fmt.Errorf("fewer than %d free ports", n), err)
}

func tryListen(addr string) error {
	streams, err := net.Listen("tcp", addr)
	if err != nil {
		return err
	}
	defer streams.Close()
	packets, err := net.ListenPacket("udp", addr)
	if err != nil {
		return err
	}
	return packets.Close()
}

// cluster is the processes that run now, and all that have run.
type cluster struct {
	harness.Group
	dir        string // for the snapshots, the certificates and the key file
	mode       string
	addrs      []string
	processes  []*process
	all        []*process
	broadcasts int
	kills      int // the reports of failures that were right
	summary    strings.Builder
}

func (c *cluster) String() string { return fmt.Sprintf("%s, %d processes", c.mode, len(c.processes)) }

// writeCertificate writes a key, its certificate and the authority to a file.
func writeCertificate(path, name string) error {
	own := testenv.Sign(testenv.Member(time.Hour, name), &authority)
	key, err := x509.MarshalPKCS8PrivateKey(own.PrivateKey)
	return errors.Join(err, os.WriteFile(path, slices.Concat(
		pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key}),
		pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: own.Leaf.Raw}),
		pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: authority.Leaf.Raw}),
	), 0o600))
}

var authority = testenv.Authority()

// process is one node and its output.
type process struct {
	*harness.Process
	name, program string
	lines         []string
}

// launch starts a process.
func (c *cluster) launch(name, program string, args ...string) (p *process, err error) {
	p = &process{name: name, program: program}
	p.Process, err = c.Start(harness.Spec{
		Name: name, Program: program, Args: append([]string{"-name", name}, args...), MergeStderr: true,
		Line: func(line string) error {
			p.lines = append(p.lines, line)
			return nil
		},
	})
	c.all = append(c.all, p)
	return p, err
}

// start starts member i and waits until it exchanges packets with all others.
func (c *cluster) start(i int, program string, seeds ...string) error {
	name := fmt.Sprint("node-", i)
	args := []string{"-bind", c.addrs[i], "-snapshot", filepath.Join(c.dir, name)}
	if c.mode == sealed {
		args = append(args, "-keys", filepath.Join(c.dir, "keys"))
	} else if c.mode != plain {
		path := filepath.Join(c.dir, name+".pem")
		if err := writeCertificate(path, name); err != nil {
			return err
		}
		args = append(args, "-transport", c.mode, "-certificate", path)
	}
	p, err := c.launch(name, program, append(args, seeds...)...)
	if err != nil {
		return err
	}
	c.processes[i] = p
	return c.await(name+" is a member and exchanges packets", func(other *process) bool {
		if other == p {
			return p.count("started "+name) == 1
		}
		return p.sees(other) && other.sees(p)
	})
}

// checkSealed lets a node without the key try to join each process.
func (c *cluster) checkSealed(program string) error {
	for i, target := range c.processes {
		p, err := c.launch("keyless", program, c.addrs[i])
		if err != nil {
			return err
		}
		err = c.await(target.name+" drops plain text", func(*process) bool {
			return target.count("dropped unsealed") > 0 || target.last(p.name) != ""
		})
		p.Kill()
		if err != nil {
			return err
		}
		if target.last(p.name) != "" {
			return fmt.Errorf("%s admitted a node without the key", target.name)
		}
	}
	return nil
}

// replace lets a process leave, starts another program in its place, and sends a
// broadcast from there.
func (c *cluster) replace(i int, program string) error {
	old := c.processes[i]
	old.Say("leave")
	c.processes[i] = nil
	if err := c.await(old.name+" has left", func(p *process) bool { return p.last(old.name) == "left" }); err != nil {
		return err
	}
	// The process ends only now. Leave does not wait for all members, and on a
	// busy machine one of them can notice the exit first and report a failure.
	if err := c.Stop(context.Background(), patience, old.Process); err != nil {
		return fmt.Errorf("%s: %w", old.name, err)
	}
	if err := c.start(i, program); err != nil {
		return err
	}
	c.broadcasts++
	text := fmt.Sprint("broadcast-", c.broadcasts)
	c.processes[i].Say(text)
	return c.await(text+" arrives", func(p *process) bool { return p == c.processes[i] || p.count("received "+text) == 1 })
}

// pause is long enough to need Timing.PauseGrace, and leaves a busy machine two
// seconds of it.
const pause = 3 * time.Second

// disturb pauses a process, and then kills it and starts it again.
func (c *cluster) disturb(i int) error {
	victim := c.processes[i]
	victim.Signal(syscall.SIGSTOP)
	err := c.Pass(context.Background(), pause)
	victim.Signal(syscall.SIGCONT)
	if err := errors.Join(err, c.Pass(context.Background(), time.Second)); err != nil {
		return err
	}
	if c.mistakes() > 0 {
		return errMistakes
	}
	victim.Kill()
	c.processes[i] = nil
	if err := c.await(victim.name+" has failed", func(p *process) bool { return p.last(victim.name) == "failed" }); err != nil {
		return err
	}
	c.kills += len(c.processes) - 1
	return c.start(i, victim.program)
}

var errMistakes = errors.New("processes that left or run were reported as failed")

// mistakes returns the number of wrong reports of failures.
func (c *cluster) mistakes() int {
	failed := 0
	for _, p := range c.all {
		for _, member := range c.processes {
			failed += p.count("failed " + member.name)
		}
	}
	return failed - c.kills
}

// patience is the maximum time for a step.
const patience = time.Minute

// await waits until a condition holds for all processes.
func (c *cluster) await(what string, holds func(*process) bool) error {
	return c.Until(context.Background(), patience, what, func() bool {
		return !slices.ContainsFunc(c.processes, func(p *process) bool { return p != nil && !holds(p) })
	})
}

// printOutput prints the events and logs of all processes.
func (c *cluster) printOutput() {
	for _, p := range c.all {
		for _, line := range p.lines {
			if !strings.HasPrefix(line, "packet ") {
				fmt.Printf("  %s (%s): %s\n", p.name, filepath.Base(p.program), line)
			}
		}
	}
}

// count returns the number of times that p has printed a line.
func (p *process) count(line string) (n int) {
	for _, printed := range p.lines {
		if printed == line {
			n++
		}
	}
	return n
}

// sees reports whether p has other as a member, and has a packet from it.
func (p *process) sees(other *process) bool {
	return p.last(other.name) == "joined" && p.count(fmt.Sprint("packet ", other.PID())) > 0
}

// last returns the latest event about a member, other than updates and suspicions.
func (p *process) last(name string) string {
	for _, line := range slices.Backward(p.lines) {
		kind, about, _ := strings.Cut(line, " ")
		if about == name && slices.Contains([]string{"joined", "left", "failed"}, kind) {
			return kind
		}
	}
	return ""
}

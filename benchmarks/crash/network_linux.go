package main

import (
	"errors"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"strings"
	"syscall"
)

// networkVariable is set in the environment of a process with a network of its
// own.
const networkVariable = "SWIM_CRASH_NETWORK"

// enterNetwork runs this program again in a network of its own, in which it can
// have a firewall, and ends with the same status. It returns if the system does
// not allow that.
func enterNetwork() {
	self, err := os.Executable()
	if err != nil || os.Getenv(networkVariable) != "" {
		return
	}
	for _, tool := range []string{"ip", "nft", "ss"} {
		if _, err := exec.LookPath(tool); err != nil {
			return
		}
	}
	cmd := exec.Command(self, os.Args[1:]...)
	cmd.Env = append(os.Environ(), networkVariable+"=1")
	cmd.Stdin, cmd.Stdout, cmd.Stderr = os.Stdin, os.Stdout, os.Stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags:  syscall.CLONE_NEWUSER | syscall.CLONE_NEWNET,
		UidMappings: []syscall.SysProcIDMap{{ContainerID: 0, HostID: os.Getuid(), Size: 1}},
		GidMappings: []syscall.SysProcIDMap{{ContainerID: 0, HostID: os.Getgid(), Size: 1}},
		Pdeathsig:   syscall.SIGKILL,
	}
	if cmd.Start() != nil {
		return
	}
	err = cmd.Wait()
	if exit := (*exec.ExitError)(nil); err != nil && !errors.As(err, &exit) {
		fmt.Fprintln(os.Stderr, err)
	}
	os.Exit(cmd.ProcessState.ExitCode())
}

// startFirewall starts the network, and reports whether it can have a firewall.
func startFirewall() bool {
	if os.Getenv(networkVariable) == "" {
		return false
	}
	return run("ip link set lo up") == nil && run("nft add table inet crash") == nil &&
		run("nft add chain inet crash in { type filter hook input priority 0 ; }") == nil
}

func run(line string) error {
	args := strings.Fields(line)
	if out, err := exec.Command(args[0], args[1:]...).CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w: %s", line, err, out)
	}
	return nil
}

// block applies rules to the packets of a process, in which PORT is its port.
func (p *process) block(rules ...string) error {
	addr, err := netip.ParseAddrPort(p.addr)
	if err != nil {
		return err
	}
	for _, rule := range rules {
		err = errors.Join(err, run("nft add rule inet crash in "+strings.ReplaceAll(rule, "PORT", fmt.Sprint(addr.Port()))))
	}
	return err
}

// lose drops a percentage of all packets, at random.
func lose(percent int) error {
	return errors.Join(run("nft add chain inet crash loss { type filter hook input priority 1 ; }"),
		run(fmt.Sprintf("nft add rule inet crash loss numgen random mod 100 < %d drop", percent)))
}

// unblock removes all rules of block.
func unblock() error { return run("nft flush chain inet crash in") }

// resetStreams lets the kernel reset the streams that others have opened to a
// process.
func (p *process) resetStreams() error {
	return run("ss -K -t src = " + p.addr)
}

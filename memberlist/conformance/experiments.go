package main

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"time"
)

// mixed has a cluster of both. Two members of each are killed, and two leave.
func mixed(o options) error {
	c, err := newCluster()
	if err != nil {
		return err
	}
	defer c.close()
	n := max(cmp.Or(o.n, 20), 10)
	if err := c.grow(n, alternate); err != nil {
		return err
	}
	all := c.live()
	var gone []string
	// Departures come first: memberlist spends a part of its gossip on failed
	// members, so it would miss live ones more often.
	for _, m := range all[n-8 : n-4] {
		if err := c.leave(m); err != nil {
			return err
		}
		gone = append(gone, m.name)
	}
	for _, m := range all[n-4:] {
		if err := c.check(gone...); err != nil {
			return err
		}
		gone = append(gone, m.name)
		began := time.Now()
		m.kill()
		if err := c.all("member-failed", m, began); err != nil {
			return err
		}
	}
	return c.check(gone...)
}

// leave makes a member leave, and waits until all know that. Serf gossips its
// intent before the departure. A member that gets the two in the other order
// reports a failure and then corrects it, which is printed.
func (c *cluster) leave(m *member) error {
	for _, other := range c.live() {
		if other.count("member-failed "+m.name) > 0 {
			return fmt.Errorf("%s (%s) has reported %s as failed", other.name, other.over.name, m.name)
		}
	}
	began := time.Now()
	m.tell("leave")
	if err := c.all("member-leave", m, began); err != nil {
		return err
	}
	for _, other := range c.live() {
		if other.count("member-failed "+m.name) > 0 {
			fmt.Printf("    %s (%s) took it for a failure at first\n", other.name, other.over.name)
		}
	}
	// Until then it may miss the announcements of others, as it is no member.
	return await(m.name+" ends", m.hasEnded)
}

// rolling replaces each member of an encrypted cluster by one over swim, and back,
// while it has events and queries.
func rolling(o options) error {
	c, err := newCluster("-key=0123456789abcdef")
	if err != nil {
		return err
	}
	defer c.close()
	n := max(cmp.Or(o.n, 5), 3)
	if err := c.grow(n, func(int) implementation { return original }); err != nil {
		return err
	}
	events := 0
	for _, over := range []implementation{overSwim, original} {
		for i := range n {
			m := c.live()[0] // the one that was started first
			if err := c.leave(m); err != nil {
				return err
			}
			if _, err := c.start(m.name, over, hostOf(i)); err != nil {
				return err
			}
			if err := c.agree(); err != nil {
				return err
			}
			events++
			if err := c.event(fmt.Sprintf("event-%d", events)); err != nil {
				return err
			}
		}
		fmt.Printf("all %d members run over %s\n", n, over.name)
	}
	fmt.Printf("%d events reached all members, and all answered %d queries\n", events, events)
	return c.check()
}

// event sends an event and a query from the newest member, and waits until all
// others have received both.
func (c *cluster) event(name string) error {
	live := c.live()
	from := live[len(live)-1]
	answers := fmt.Sprintf("answers %d", len(live))
	before := from.count(answers)
	from.tell("event " + name)
	from.tell("query who")
	return await(name+" and a query reach all", func() bool {
		for _, m := range live {
			if m.count("user "+name) != 1 {
				return false
			}
		}
		return from.count(answers) > before
	})
}

// stall stops a process for a while, first among members of memberlist alone, and
// then with one over swim among them.
func stall(o options) error {
	for _, ours := range []int{0, 1} {
		c, err := newCluster()
		if err != nil {
			return err
		}
		defer c.close()
		n := max(cmp.Or(o.n, 5), 3)
		if err := c.grow(n, func(i int) implementation { return both[btoi(i == 1 && ours == 1)] }); err != nil {
			return err
		}
		m := c.live()[n-1]
		_ = m.process.Process.Signal(syscall.SIGSTOP)
		time.Sleep(o.pause)
		_ = m.process.Process.Signal(syscall.SIGCONT)
		time.Sleep(5 * time.Second)
		err = c.check()
		fmt.Printf("%d of %d members over swim, one stops for %v: failures reported: %v\n", ours, n, o.pause, err != nil)
		if err != nil && ours == 1 {
			return err
		}
		c.close()
	}
	return nil
}

func btoi(b bool) int {
	if b {
		return 1
	}
	return 0
}

// survivor kills all members but one, which is over swim.
func survivor(o options) error {
	c, err := newCluster()
	if err != nil {
		return err
	}
	defer c.close()
	n := max(cmp.Or(o.n, 5), 2)
	if err := c.grow(n, func(i int) implementation { return both[(i+1)%2] }); err != nil {
		return err
	}
	began := time.Now()
	all := c.live()
	for _, m := range all[1:] {
		_ = m.process.Process.Kill()
	}
	for _, m := range all[1:] {
		m.kill()
		if err := c.all("member-failed", m, began); err != nil {
			return err
		}
	}
	return nil
}

// anyAddress has members that listen on all addresses, as is the default, and
// replaces one of them by a member over swim. They announce a private address of the
// host, so they run in a network namespace that has one.
func anyAddress(o options) error {
	if os.Getenv(inNamespace) == "" {
		return runInNamespace()
	}
	c, err := newCluster()
	if err != nil {
		return err
	}
	defer c.close()
	n := max(cmp.Or(o.n, 4), 3)
	start := func(i int, over implementation) error {
		_, err := c.start(fmt.Sprintf("m%02d", i), over, fmt.Sprint(privateIP, ":", 17946+i), "-bind=0.0.0.0")
		return err
	}
	for i := range n {
		if err := start(i, alternate(i)); err != nil {
			return err
		}
	}
	if err := c.agree(); err != nil {
		return err
	}
	m := c.live()[2]
	m.kill() // and a process over swim takes its place at once
	if err := start(2, overSwim); err != nil {
		return err
	}
	fmt.Printf("%d members listen on all addresses, and one was replaced; watching for %v\n", n, o.watch)
	time.Sleep(o.watch)
	return errors.Join(c.agree(), c.check(m.name))
}

const (
	inNamespace = "CONFORMANCE_NAMESPACE"
	privateIP   = "10.9.9.9"
)

// isolated returns a command line that runs another in a new network namespace.
func isolated(args []string) []string {
	script := "ip link set lo up && ip addr add " + privateIP + "/24 dev lo && " +
		"ip route add default dev lo && exec \"$0\" \"$@\""
	return append([]string{"unshare", "-rn", "sh", "-c", script}, args...)
}

// runInNamespace replaces this process by one in a network namespace of its own.
func runInNamespace() error {
	unshare, err := exec.LookPath("unshare")
	if err != nil {
		return err
	}
	return syscall.Exec(unshare, isolated(os.Args), append(os.Environ(), inNamespace+"=1"))
}

// loss loses a fifth of all packets.
func loss(o options) error {
	c, err := newCluster("-loss=0.2")
	if err != nil {
		return err
	}
	defer c.close()
	if err := c.grow(max(cmp.Or(o.n, 10), 3), alternate); err != nil {
		return err
	}
	time.Sleep(o.watch)
	failures := map[string]int{}
	for _, m := range c.members {
		m.mu.Lock()
		for _, line := range m.lines {
			if strings.HasPrefix(line, "member-failed") {
				failures[m.over.name]++
			}
		}
		m.mu.Unlock()
	}
	fmt.Printf("a fifth of all packets was lost for %v: "+
		"members over memberlist reported %d failures, and those over swim %d\n", o.watch, failures[original.name], failures[overSwim.name])
	return c.check()
}

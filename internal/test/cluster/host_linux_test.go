package cluster_test

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
)

// inNamespace runs the test again in a process with a network of its own, in which
// it may change interfaces. It returns true there. The test is skipped where the
// system does not allow that.
func inNamespace(t *testing.T) bool {
	testenv.Slow(t)
	const inside = "SWIM_NAMESPACE"
	if os.Getenv(inside) != "" {
		return true
	}
	if _, err := exec.LookPath("ip"); err != nil {
		t.Skip(err)
	}
	var out bytes.Buffer
	cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$", "-test.v")
	cmd.Env, cmd.Stdout, cmd.Stderr = append(os.Environ(), inside+"=1"), &out, &out
	cmd.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags:  syscall.CLONE_NEWUSER | syscall.CLONE_NEWNET,
		UidMappings: []syscall.SysProcIDMap{{HostID: os.Getuid(), Size: 1}},
		GidMappings: []syscall.SysProcIDMap{{HostID: os.Getgid(), Size: 1}},
	}
	if err := cmd.Start(); err != nil {
		t.Skipf("no namespace: %v", err)
	}
	if err := cmd.Wait(); err != nil {
		t.Errorf("%v\n%s", err, &out)
	} else if strings.Contains(out.String(), "--- SKIP") {
		t.Skip(&out)
	}
	return false
}

// runIP changes the network of the namespace.
func runIP(t *testing.T, format string, args ...any) {
	t.Helper()
	line := fmt.Sprintf(format, args...)
	if out, err := exec.CommandContext(t.Context(), "ip", strings.Fields(line)...).CombinedOutput(); err != nil {
		t.Skipf("ip %s: %v: %s", line, err, out)
	}
}

// Nodes have link-local addresses, which contain the name of an interface. Peers may
// have another name for it.
func TestLinkLocal(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	runIP(t, "link set lo up")
	runIP(t, "link add wire0 type veth peer name wire1")
	runIP(t, "link set wire1 up")
	runIP(t, "link set wire0 up")
	for i := range 6 {
		runIP(t, "addr add fe80::%d/64 dev wire0 nodad", i+1)
	}
	for i, name := range realTransports {
		t.Run(name, func(t *testing.T) {
			addr := func(n int, nic string) string { return fmt.Sprintf("[fe80::%d%%%s]:7946", 3*i+n, nic) }
			var nodes []*swim.Node
			seed := ""
			for n := 1; n <= 3; n++ {
				nodes = append(nodes, startReal(t, fmt.Sprint("n", n), seed, onReal(t, name, addr(n, "wire0"))))
				seed = addr(1, "eth7")
			}
			for _, on := range nodes {
				for on.Stats().Protocol.Answered < 5 {
					time.Sleep(10 * time.Millisecond)
				}
				for n := 1; n <= 3; n++ {
					awaitAt(t, on, fmt.Sprint("n", n), swim.Alive, addr(n, "wire0"))
				}
				if s := on.Stats(); s.Drops.WriteErrors > 0 || s.Drops.DialErrors > 0 {
					t.Errorf("%s dropped %+v", on.Local().Name, s.Drops)
				}
			}
		})
	}
}

// The host of a node gets another address, and another one again.
func TestHostAddressChanges(t *testing.T) {
	testenv.Exhaustive(t)
	if !inNamespace(t) {
		return
	}
	runIP(t, "link set lo up")
	runIP(t, "link add wire0 type veth peer name wire1")
	runIP(t, "link set wire1 up")
	runIP(t, "link set wire0 up")
	runIP(t, "addr add 10.9.0.1/24 dev wire1")
	before := "10.2.0.1"
	runIP(t, "addr add %s/24 dev wire0", before)
	ports := map[string]string{"UDP": ":7946", "TCP": ":7950"}
	peers := make(map[string]*swim.Node)
	for name, port := range ports {
		startReal(t, "a", "", onReal(t, name, port))
		peers[name] = startReal(t, "b", before+port, onReal(t, name, "10.9.0.1:0"))
		awaitAt(t, peers[name], "a", swim.Alive, before+port)
	}
	for _, after := range []string{"10.2.0.99", "10.3.0.1"} {
		runIP(t, "addr del %s/24 dev wire0", before)
		runIP(t, "addr add %s/24 dev wire0", after)
		before = after
		for name, port := range ports {
			awaitAt(t, peers[name], "a", swim.Alive, after+port)
		}
	}
}

// The peers do not reach the address that a node has chosen, and it moves to another
// one of its host: to that of an interface that comes up later, or to the private
// address beside a public one.
func TestNodeMovesOnItsHost(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	runIP(t, "link set lo up")
	runIP(t, "link add wire0 type veth peer name wire1")
	runIP(t, "link set wire1 up")
	runIP(t, "link set wire0 up")
	// The table of local addresses comes first unless it is moved.
	runIP(t, "rule add priority 2 lookup local")
	runIP(t, "rule del priority 0")
	runIP(t, "rule add priority 1 to 192.0.2.5 blackhole")
	runIP(t, "addr add 192.0.2.5/24 dev wire0")
	runIP(t, "route add default dev wire0")
	ports := map[string]string{"UDP": ":7946", "TCP": ":7950"}
	peers := make(map[string]*swim.Node)
	for name, port := range ports {
		peers[name] = startReal(t, "peer", "", onReal(t, name, "127.0.0.1:0"))
		startReal(t, "a", peers[name].Local().Addr, onReal(t, name, port))
		awaitAt(t, peers[name], "a", swim.Failed, "192.0.2.5"+port)
	}
	runIP(t, "addr add 10.0.0.3/24 dev wire0")
	for name, port := range ports {
		awaitAt(t, peers[name], "a", swim.Alive, "10.0.0.3"+port)
	}
}

// The seeds of the first node are other addresses of its host, as when its name has an
// A and an AAAA record, or stands for 127.0.1.1.
func TestOwnAddressesAsSeeds(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	runIP(t, "link set lo up")
	runIP(t, "addr add 10.0.0.3/24 dev lo")
	for _, name := range realTransports {
		for _, bind := range []string{":7946", "0.0.0.0:7946", "10.0.0.3:7946"} {
			node := startReal(t, "first", "", func(c *swim.Config) {
				onReal(t, name, bind)(c)
				c.Seeds = []string{"10.0.0.3:7946", "127.0.1.1:7946", "[::1]:7946"}
			})
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			if err := node.Ready(ctx); err != nil {
				t.Errorf("%s on %s: %v", name, bind, err)
			}
			cancel()
			_ = node.Close()
		}
	}
}

package address

import (
	"bytes"
	"net/netip"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/swim-go/swim/internal/test/testenv"
)

// A host has eth0 and a bridge for containers.
const (
	host = `for i in eth0 docker0; do ip link add $i type veth peer name p$i; ip link set $i up; ip link set p$i up; done
		ip link set lo up; ip addr add 172.17.0.1/16 dev docker0; `
	four = "ip addr add 192.168.1.50/24 dev eth0; "
)

func TestKernelChoosesTheAddress(t *testing.T) {
	if want := os.Getenv("SWIM_WANT_ADDRESS"); want != "" {
		if got := Reachable(netip.MustParseAddrPort("[::]:1")).Addr().String(); got != want {
			t.Errorf("announces %s, want %s", got, want)
		}
		return
	}
	testenv.Long(t)
	const (
		// With a third address, the name of the bridge cannot decide.
		more = four + "ip addr add 10.0.0.1/24 dev peth0; "
		via  = "ip route add default via 192.168.1.1; "
		six  = "ip addr add fd73::50/64 dev eth0 nodad mngtmpaddr; ip -6 route add default via fd73::1; "
	)
	for _, c := range []struct{ name, setup, want string }{
		{"plain", more + via, "192.168.1.50"},
		{"no gateway", more + "ip route add default dev eth0;", "192.168.1.50"},
		{"several paths", more + "ip route add default nexthop via 192.168.1.1 nexthop via 192.168.1.2;", "192.168.1.50"},
		{"nexthop object", more + "ip nexthop add id 7 via 192.168.1.1 dev eth0; ip route add default nhid 7;", "192.168.1.50"},
		{"policy", more + "ip route add default via 192.168.1.1 table 9; ip rule add table 9;", "192.168.1.50"},
		{"floating address", more + via + "ip addr add 192.168.1.10/24 dev eth0;", "192.168.1.50"},
		{"bridge in a reserved network", more + via + "ip addr add 203.0.113.1/24 dev docker0;", "192.168.1.50"},
		{"no default route", four, "192.168.1.50"},
		{"both families", more + via + six, "192.168.1.50"},
		{"IPv6 only", six, "fd73::50"},
		{"temporary address", "cd /proc/sys/net/ipv6/conf/eth0; echo 2 >use_tempaddr; echo 0 >accept_dad; cd -; " + six, "fd73::50"},
	} {
		t.Run(c.name, func(t *testing.T) {
			inNamespace(t, host+c.setup+"PATH=", "SWIM_WANT_ADDRESS="+c.want)
		})
	}
}

func TestOwnWithoutADefaultRoute(t *testing.T) {
	if want := os.Getenv("SWIM_WANT_ADDRESS"); want != "" {
		o := NewOwn(netip.MustParseAddrPort("[::]:1"))
		if out, err := exec.Command("sh", "-ec", os.Getenv("SWIM_CHANGE")).CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
		if o.checked = o.checked.Add(-checkInterval); o.String() != want {
			t.Errorf("announces %s, want %s", o, want)
		}
		return
	}
	testenv.Long(t)
	for _, c := range []struct{ name, change, want string }{
		{"another lease", "ip addr del 192.168.1.50/24 dev eth0; ip addr add 192.168.1.51/24 dev eth0", "192.168.1.51:1"},
		{"an uplink comes", "ip addr add 10.0.0.2/24 dev peth0; ip route add default via 10.0.0.1", "192.168.1.50:1"},
	} {
		t.Run(c.name, func(t *testing.T) { inNamespace(t, host+four, "SWIM_CHANGE="+c.change, "SWIM_WANT_ADDRESS="+c.want) })
	}
}

// inNamespace runs the parent of t again in a new network namespace, after the
// commands of setup. Its interfaces lead nowhere.
func inNamespace(t *testing.T, setup string, env ...string) {
	t.Helper()
	parent, _, _ := strings.Cut(t.Name(), "/")
	cmd := exec.Command("unshare", "-rn", "sh", "-ec", setup+"\n"+`echo prepared; exec "$0" -test.run="$1"`, os.Args[0], parent)
	cmd.Env = append(os.Environ(), env...)
	switch out, err := cmd.CombinedOutput(); {
	case !bytes.Contains(out, []byte("prepared\n")):
		t.Skipf("it needs unshare, ip and user namespaces: %v: %s", err, out)
	case err != nil:
		t.Errorf("%v: %s", err, out)
	}
}

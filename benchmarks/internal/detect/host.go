package detect

import (
	"fmt"

	"github.com/swim-go/swim/benchmarks/internal/harness"
)

// Host is a network namespace. An idle process holds it, so its kernel goes on
// responding after a node has ended, and nothing survives this program.
type Host struct {
	holder *harness.Process
	// uplink has the other end of the cable, which is named port there.
	uplink *Host
	port   string
}

// Prefix returns the command that runs a program on the host. It is empty for
// a nil Host, which is the network of this program.
func (h *Host) Prefix() []string {
	if h == nil {
		return nil
	}
	return []string{"nsenter", fmt.Sprintf("--net=/proc/%d/ns/net", h.holder.PID())}
}

// Run runs a shell script on the host, until a command fails.
func (h *Host) Run(format string, args ...any) error {
	_, err := harness.Run(".", append(h.Prefix(), "sh", "-ec", fmt.Sprintf(format, args...))...)
	return err
}

// SetPort changes the far end of the host's cable, with arguments of "ip link
// set".
func (h *Host) SetPort(change string) error {
	return h.uplink.Run("ip link set %s %s", h.port, change)
}

// AddBridge lets other hosts connect to this one.
func (h *Host) AddBridge() error { return h.Run("ip link add name lan up type bridge") }

// NewHost returns a host whose interface "cable" has an address in a /24, and
// leads to the bridge of uplink. With a nil uplink it has no cable.
func (c *Cluster) NewHost(uplink *Host, ip string) (*Host, error) {
	holder, err := c.Start(harness.Spec{Name: "host " + ip, Program: "cat", Namespaces: harness.Network})
	if err != nil {
		return nil, err
	}
	h := &Host{holder: holder, uplink: uplink, port: fmt.Sprint("port", holder.PID())}
	if uplink == nil {
		return h, nil
	}
	err = uplink.Run("ip link add name %s up master lan type veth peer name cable netns %d", h.port, holder.PID())
	if err != nil {
		return nil, err
	}
	return h, h.Run("ip link set lo up; ip addr add %s/24 dev cable; ip link set cable up", ip)
}

// addHost returns a new host on the bridge of the cluster.
func (c *Cluster) addHost(ip string) (_ *Host, err error) {
	if c.bridge == nil {
		if c.bridge, err = c.NewHost(nil, ""); err != nil {
			return nil, err
		}
		if err := c.bridge.AddBridge(); err != nil {
			return nil, err
		}
	}
	return c.NewHost(c.bridge, ip)
}

// CanHaveHosts returns an error if [Cluster.Hosts] does not work here. Users
// other than root have to call [EnterNetwork] first.
func CanHaveHosts() error {
	var c Cluster
	defer c.Kill()
	if _, err := c.addHost("10.77.0.1"); err != nil {
		return fmt.Errorf("hosts need Linux, ip, nsenter, and permission to create namespaces: %w", err)
	}
	return nil
}

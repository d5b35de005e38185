package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"syscall"
	"time"

	"github.com/swim-go/swim/benchmarks/internal/detect"
	"github.com/swim-go/swim/benchmarks/internal/harness"
)

// hiddenPort is the port that other members do not know.
const hiddenPort = 9000

var proxy = setup{name: "proxy", faults: restarts(), hidesPackets: true, prepare: func(t *trial, p *detect.Process, cfg *detect.Config) error {
	cfg.Port, cfg.Advertise = hiddenPort, fmt.Sprint(p.IP, ":", detect.Port)
	return t.addProxy(p, fmt.Sprintf("listen %[1]s; listen %[1]s udp; proxy_pass %s:%d;", cfg.Advertise, p.IP, hiddenPort))
}}

// The node behind a sidecar is dialled at the address of its own socket.
var sidecar = setup{name: "sidecar", faults: restarts(), prepare: func(t *trial, p *detect.Process, _ *detect.Config) error {
	return errors.Join(t.addProxy(p, fmt.Sprintf("listen %d; proxy_pass %s:%d;", hiddenPort, p.IP, detect.Port)),
		addChain(p.Host, "nat", "prerouting", fmt.Sprintf("tcp dport %d redirect to :%d", detect.Port, hiddenPort)))
}}

// The gateway chooses random ports, so a forgotten entry never comes back.
var translator = setup{name: "translator", faults: []fault{forget, forget, forget, forget}, prepare: func(t *trial, p *detect.Process, cfg *detect.Config) (err error) {
	gateway := p.Host
	t.trackers = append(t.trackers, gateway)
	cfg.IP, cfg.Advertise = "192.168.0.2", fmt.Sprint(p.IP, ":", detect.Port)
	if err := gateway.AddBridge(); err != nil {
		return err
	}
	if p.Host, err = t.NewHost(gateway, cfg.IP); err != nil {
		return err
	}
	return errors.Join(gateway.Run("ip addr add 192.168.0.1/24 dev lan; echo 1 >/proc/sys/net/ipv4/ip_forward"),
		p.Host.Run("ip route add default via 192.168.0.1"),
		addChain(gateway, "nat", "prerouting", fmt.Sprintf("iifname cable meta l4proto { tcp, udp } th dport %d dnat to %s", detect.Port, cfg.IP)),
		addChain(gateway, "nat", "postrouting", "oifname cable masquerade random"))
}}

// The firewall admits new connections all the time.
var firewall = setup{name: "firewall", faults: []fault{forget, forget, resetInvalid, forget, forget}, steady: true, prepare: func(t *trial, p *detect.Process, _ *detect.Config) error {
	t.trackers = append(t.trackers, p.Host)
	return errors.Join(addChain(p.Host, "filter", "input", fmt.Sprintf("ct state invalid drop; ct state new udp dport != %d drop", detect.Port)),
		p.Host.Run("echo 0 >/proc/sys/net/netfilter/nf_conntrack_tcp_loose"))
}}

var resetInvalid = fault{"the change to resets", func(_ context.Context, t *trial) error {
	return t.onTrackers("nft insert rule swim input ct state invalid tcp flags ! rst reject with tcp reset")
}}

// forget lasts until each member has probed each other, and may have given up a
// connection.
var forget = fault{"forgotten connections", func(ctx context.Context, t *trial) error {
	if err := t.Sometime(ctx); err != nil {
		return err
	}
	return errors.Join(t.onTrackers("conntrack -F"), t.Pass(ctx, 8*time.Second))
}}

func (t *trial) onTrackers(command string) (err error) {
	for _, h := range t.trackers {
		err = errors.Join(err, h.Run("%s", command))
	}
	return err
}

// addChain adds rules of nftables to a host, in a chain with the name of its
// hook.
func addChain(h *detect.Host, kind, hook, rules string) error {
	return h.Run("nft 'table swim { chain %s { type %s hook %[1]s priority 0; %[3]s; }; }'", hook, kind, rules)
}

// nginx is the proxy of one node.
type nginx struct {
	*harness.Process
	spec    harness.Spec
	pidFile string // written once it listens
}

// startProxies starts proxies, and waits until they listen.
func (t *trial) startProxies(ctx context.Context, proxies ...*nginx) (err error) {
	for _, n := range proxies {
		_ = os.Remove(n.pidFile) // which a killed one leaves
		if n.Process, err = t.Start(n.spec); err != nil {
			return err
		}
	}
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	for len(proxies) > 0 && err == nil {
		if _, missing := os.Stat(proxies[0].pidFile); missing == nil {
			proxies = proxies[1:]
		} else {
			err = t.Pass(ctx, 5*time.Millisecond)
		}
	}
	return err
}

// nginxConfig needs a file for the process ID, and the body of a server. Root is
// the only user of a namespace of users.
const nginxConfig = `include /etc/nginx/modules-enabled/*stream.conf;
daemon off; user root root; pid %s; error_log stderr emerg; worker_shutdown_timeout 50ms;
events {}
stream { server { %s } }`

// addProxy starts nginx on the host of p.
func (t *trial) addProxy(p *detect.Process, server string) error {
	dir, err := os.MkdirTemp(t.dir, "")
	if err != nil {
		return err
	}
	// In a namespace of processes, the worker ends with its master.
	n := &nginx{pidFile: dir + "/pid", spec: harness.Spec{
		Name: "nginx of " + p.Name, Program: "nginx", Args: []string{"-e", "stderr", "-c", dir + "/config"},
		Prefix: p.Host.Prefix(), Namespaces: harness.PIDs,
	}}
	t.proxies[p] = n
	if err := os.WriteFile(dir+"/config", fmt.Appendf(nil, nginxConfig, n.pidFile, server), 0o600); err != nil {
		return err
	}
	return t.startProxies(context.Background(), n)
}

// restarts returns the restarts of proxies. The first is the likeliest to pass
// for a crash.
func restarts() (all []fault) {
	for _, gap := range []time.Duration{time.Second, 0, 20 * time.Millisecond, 100 * time.Millisecond, 400 * time.Millisecond} {
		all = append(all, restart("one killed proxy", syscall.SIGKILL, 1, gap), restart("one stopped proxy", syscall.SIGQUIT, 1, gap))
	}
	return append(all, restart("all proxies", syscall.SIGKILL, 5, 400*time.Millisecond))
}

// restart ends the proxies of up to n random nodes, and starts them again after
// a gap. At SIGQUIT, nginx closes its listeners first and its connections later.
func restart(name string, signal syscall.Signal, n int, gap time.Duration) fault {
	return fault{fmt.Sprintf("the restart of %s with a gap of %v", name, gap), func(ctx context.Context, t *trial) error {
		if err := t.Sometime(ctx); err != nil {
			return err
		}
		begin := time.Now()
		var proxies []*nginx
		var old []*harness.Process
		for _, i := range t.Rand.Perm(t.size)[:min(n, t.size)] {
			p := t.proxies[t.Running[i]]
			proxies, old = append(proxies, p), append(old, p.Process)
			p.Signal(signal)
		}
		err := errors.Join(t.Stop(ctx, time.Minute, old...), t.Pass(ctx, gap), t.startProxies(ctx, proxies...))
		t.remark = fmt.Sprintf(", which was down for %v", time.Since(begin).Round(time.Millisecond))
		return err
	}}
}

package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"log/slog"
	"net"
	"os/exec"
	"strconv"
	"strings"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/cmd/swim/internal/script"
	"github.com/swim-go/swim/internal/files/secret"
	"github.com/swim-go/swim/internal/net/address"
	"github.com/swim-go/swim/seeds"
	"github.com/swim-go/swim/tags"
)

// options are the flags of the agent.
type options struct {
	file, preset, name, cluster, bind, advertise string
	keyFile, snapshot, http, log, onEvent        string
	transport, tlsCert, tlsKey, tlsCA            string
	seeds, handlers                              list
	httpHosts                                    hosts
	handlerTimeout                               time.Duration
	scripts                                      []script.Handler // the handlers, parsed
	minMembers                                   int
	logLevel                                     slog.Level
	lan                                          bool // whether -seeds has "lan"
	tags                                         pairs
	tuned                                        swim.Config // has the fields of tunings that were set
	sources
}

// newOptions adds the flags of the agent to f.
func newOptions(f *flag.FlagSet) *options {
	o := &options{tags: make(pairs), handlerTimeout: script.DefaultTimeout}
	f.StringVar(&o.file, "config", "", "JSON `file` with flags, such as {\"preset\": \"lan\", \"tag\": [\"role=db\"]}")
	f.StringVar(&o.preset, "preset", "local", "local: listen on the loopback interface; lan: listen on all interfaces; wan: as lan, with the timing for round trips of 300 ms to 1 s; fast: as lan, with the timing that finds a vanished host on a local network within a second")
	f.StringVar(&o.name, "name", "", "unique `name` of this member")
	f.StringVar(&o.cluster, "cluster", "", "`name` of the cluster; members of other clusters are ignored")
	f.StringVar(&o.bind, "bind", "", "`address` to listen on, with port 7946 unless it has one")
	f.StringVar(&o.advertise, "advertise", "", "`address` at which others reach this member")
	f.Var(&o.seeds, "seeds", "`members` to join, with commas between: ADDRESS, dns:NAME, and one of srv:NAME, file:PATH and lan, which finds members on the local network; can be given more than once")
	f.Var((*integer)(&o.minMembers), "min-members", "`number` of live members that readiness waits for; set 1 if this member may be the first")
	f.Var(o.tags, "tag", "`key=value` that others see; can be given more than once")
	f.StringVar(&o.keyFile, "key-file", "", "`file` of keys, for its owner alone: swim keys generate | install -m 600 /dev/stdin FILE. Without one or TLS, every packet is trusted")
	f.StringVar(&o.transport, "transport", "udp", "`network` between the members: udp (with TCP for streams), tcp, or tls (mutual TLS over TCP)")
	f.StringVar(&o.tlsCert, "tls-cert", "", "PEM `file` with the certificate of this member, for -transport tls")
	f.StringVar(&o.tlsKey, "tls-key", "", "PEM `file` with the private key of -tls-cert")
	f.StringVar(&o.tlsCA, "tls-ca", "", "PEM `file` with the authorities of the cluster, for -transport tls")
	f.StringVar(&o.snapshot, "snapshot", "", "`file` that keeps the known members across restarts")
	f.StringVar(&o.http, "http", "", "`address` for the status page, health checks and metrics; nothing can be changed there")
	f.Var(&o.httpHosts, "http-hosts", "`hosts` by which clients reach -http, as names or IP addresses with commas between; all others are refused")
	f.StringVar(&o.log, "log", "text", "`format` of the log: text or json")
	f.Var((*logLevel)(&o.logLevel), "log-level", "lowest `level` in the log: debug, info, warn or error")
	f.StringVar(&o.onEvent, "on-event", "", "`program` that reads one JSON event on each line of its standard input")
	f.Var(&o.handlers, "handler", "`FILTER=COMMAND` runs the command for each event, broadcast or query that the filter selects; can be given more than once. Without -key-file or TLS, any user of this host can run it")
	f.Var((*duration)(&o.handlerTimeout), "handler-timeout", "maximum `time` for one run of a handler")
	addTunings(f, &o.tuned)
	o.record(f)
	return o
}

// defaultsInWords has the defaults that are not the initial value of their flag.
var defaultsInWords = map[string]string{
	"name":        "the host name and port, or the first DNS name in -tls-cert",
	"bind":        "127.0.0.1:7946, or a free port if that is taken; :7946 with any -preset but local",
	"advertise":   "the address of -bind, or an address of this host if -bind is all interfaces",
	"min-members": "2 if there are seeds other than this member, otherwise 1",
	"http-hosts":  "any host",
	"socket":      "$SWIM_SOCKET, else /run/swim/swim.sock if its folder exists, else $XDG_RUNTIME_DIR/swim.sock, else ~/.swim.sock",
	"json":        "false",
}

// describeAgentFlags gives each flag its default in the help, and explains the
// flags that the agent shares with the other commands. It changes no value.
func describeAgentFlags(f *flag.FlagSet) {
	f.Lookup("socket").Usage = "Unix `socket` on which the agent serves the other commands"
	f.Lookup("json").Usage = "print the error that ends the agent as JSON; for the log, use -log json"
	f.Lookup("timeout").Usage = "no effect on the agent; it is the `time` after which the other commands give up"
	for _, t := range tunings {
		f.Lookup(t.flag).DefValue = t.defaults()
	}
	f.VisitAll(func(f *flag.Flag) { f.DefValue = cmp.Or(defaultsInWords[f.Name], f.DefValue, "none") })
}

// config returns a valid configuration of the node without its Transport,
// Sealer and Delegate.
func (o *options) config(log *slog.Logger) (swim.Config, error) {
	cfg := swim.Config{
		Name: o.name, Cluster: o.cluster, Bind: withPort(o.bind), Advertise: o.advertise, Meta: tags.Encode(o.tags),
		Snapshot: o.snapshot, MinMembers: o.minMembers,
	}
	switch o.preset {
	case "local":
	case "lan", "wan", "fast":
		cfg.Timing = presetTimings[o.preset]
		cfg.Bind = cmp.Or(cfg.Bind, ":7946")
	default:
		return cfg, usageError{fmt.Sprintf("-preset %s is not one of local, lan, wan, fast", o.preset)}
	}
	tune(&cfg, &o.tuned)
	if o.log != "text" && o.log != "json" {
		return cfg, usageError{fmt.Sprintf("-log %s is not one of text, json; the level is -log-level", o.log)}
	}
	if _, err := exec.LookPath(o.onEvent); o.onEvent != "" && err != nil {
		return cfg, usageError{fmt.Sprintf("-on-event: %v; name a program, without arguments", strings.ReplaceAll(err.Error(), o.onEvent, secret.HidePath(o.onEvent)))}
	}
	if _, _, err := net.SplitHostPort(o.http); o.http != "" && err != nil {
		return cfg, fmt.Errorf("swim: -http %q is not a host and a port; write one as 127.0.0.1:7980, or :7980 for all interfaces", secret.Hide(o.http))
	}
	if len(o.httpHosts) > 0 && o.http == "" {
		o.warn("http-hosts", "a setting has no effect without -http", "set -http, or leave the flag out")
	}
	if o.handlerTimeout < 0 {
		return cfg, usageError{"-handler-timeout cannot be turned off; write a long time, such as 24h"}
	}
	var err error
	if o.scripts, err = script.ParseAll(o.handlers); err != nil {
		return cfg, usageError{"-handler " + err.Error()}
	}
	for _, h := range o.scripts {
		if err := h.Check(); err != nil { // the program may come later
			o.warn("handler", "a handler cannot run: "+secret.HideKeys(err.Error()), "correct its path or its mode")
		}
	}
	if err := cmp.Or(o.checkTransport(), o.addSeeds(&cfg)); err != nil {
		return cfg, err
	}
	err = withFlags(cfg.Validate())
	cfg.Logger = log
	return cfg, err
}

// withPort adds the default port to an address that is only a host. A misplaced
// key stays invalid, since a look-up would send it to the name server.
func withPort(bind string) string {
	host := bind
	if strings.HasPrefix(bind, "[") && strings.HasSuffix(bind, "]") {
		host = bind[1 : len(bind)-1]
	}
	if !address.IsHost(host) || secret.Hide(host) != host {
		return bind
	}
	return net.JoinHostPort(host, strconv.Itoa(address.DefaultPort))
}

// addSeeds sets the Seeds and Discover of cfg.
func (o *options) addSeeds(cfg *swim.Config) error {
	for _, value := range o.seeds {
		var source discover
		for seed := range strings.SplitSeq(value, ",") {
			seed = strings.TrimSpace(seed)
			kind, place, ok := strings.Cut(seed, ":")
			switch {
			case ok && kind == "dns":
				cfg.Seeds = append(cfg.Seeds, place)
			case seed != "lan" && (!ok || kind != "srv" && kind != "file"):
				cfg.Seeds = append(cfg.Seeds, seed)
			case source != nil:
				return usageError{"-seeds takes one of srv:, file: and lan; repeat the flag for another one"}
			case kind == "srv":
				source = seeds.SRV(place)
			case kind == "file":
				source = seeds.File(place)
			default:
				source, o.lan = seeds.LAN(o.cluster), true
			}
		}
		cfg.Discover = both(cfg.Discover, source)
	}
	return nil
}

type discover = func(context.Context) ([]string, error)

// both returns the seeds of a and b together. Either may be nil. A node calls
// each by itself, so that a silent one does not delay the other.
func both(a, b discover) discover {
	switch {
	case a == nil:
		return b
	case b == nil:
		return a
	}
	return func(ctx context.Context) ([]string, error) {
		search := address.SearchOf(ctx)
		if search != nil {
			search.Parts = []discover{a, b}
			return nil, nil
		}
		first, errFirst := a(ctx)
		second, errSecond := b(ctx)
		return append(first, second...), errors.Join(errFirst, errSecond)
	}
}

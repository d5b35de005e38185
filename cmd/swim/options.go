package main

import (
	"cmp"
	"flag"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"strings"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/secret"
	"github.com/swim-go/swim/seeds"
	"github.com/swim-go/swim/tags"
)

// options are the flags of the agent.
type options struct {
	file, preset, name, cluster, bind, advertise string
	seeds, keyFile, snapshot, http, log, onEvent string
	minMembers                                   int
	lan                                          bool // whether -seeds has "lan"
	tags                                         pairs
	given                                        pairs // the tags on the command line, which a reload keeps
}

// pairs are the values of a flag key=value that can be given more than once.
type pairs map[string]string

func (p pairs) String() string { return tags.Encode(p) }

func (p pairs) Set(text string) error {
	key, value, ok := strings.Cut(text, "=")
	if !ok || key == "" {
		return fmt.Errorf("%q is not key=value", text)
	}
	p[key] = value
	return nil
}

func newOptions(f *flag.FlagSet) *options {
	o := &options{tags: make(pairs)}
	f.StringVar(&o.file, "config", "", "JSON `file` with flags, such as {\"preset\": \"lan\", \"tag\": [\"role=db\"]}")
	f.StringVar(&o.preset, "preset", "local", "local: reachable on this host alone; lan: on all interfaces; wan: the same with the timing for round trips of 50 ms and more; fast: the same with the timing that finds a vanished host within a second")
	f.StringVar(&o.name, "name", "", "unique `name` of this member; default: the host name and port")
	f.StringVar(&o.cluster, "cluster", "", "`name` of the cluster; others are ignored")
	f.StringVar(&o.bind, "bind", "", "`address` to listen on; the default depends on the preset")
	f.StringVar(&o.advertise, "advertise", "", "`address` at which others reach this member")
	f.StringVar(&o.seeds, "seeds", "", "`members` to join, with commas between: ADDRESS, dns:NAME, and one of srv:NAME, file:PATH and lan, which finds members on the local network")
	f.IntVar(&o.minMembers, "min-members", 0, "`number` of live members that readiness waits for; set 1 if this member may be the first")
	f.Var(o.tags, "tag", "`key=value` that others see; can be given more than once")
	f.StringVar(&o.keyFile, "key-file", "", "`file` of keys, for its owner alone: swim keys generate | install -m 600 /dev/stdin FILE. Without one, every packet is trusted")
	f.StringVar(&o.snapshot, "snapshot", "", "`file` that keeps the known members across restarts")
	f.StringVar(&o.http, "http", "", "`address` for the status page, health checks and metrics; nothing can be changed there")
	f.StringVar(&o.log, "log", "text", "`format` of the log: text or json")
	f.StringVar(&o.onEvent, "on-event", "", "`program` that reads one JSON event on each line of its standard input")
	return o
}

// load adds the flags in the file. Those on the command line win, and tags add
// up.
func (o *options) load(f *flag.FlagSet) error {
	o.given = make(pairs)
	for key, value := range o.tags {
		o.given[key] = value
	}
	given := make(map[string]bool)
	f.Visit(func(f *flag.Flag) { given[f.Name] = f.Name != "tag" })
	return readConfig(o.file, func(name, value string) error {
		if given[name] || name == "tag" && o.given[strings.SplitN(value, "=", 2)[0]] != "" {
			return nil
		}
		if f.Lookup(name) == nil {
			return fmt.Errorf("there is no flag %q", name)
		}
		return f.Set(name, value)
	})
}

// reloadTags returns the tags in the file as it is now, and those on the
// command line.
func (o *options) reloadTags() (map[string]string, error) {
	set := make(pairs)
	err := readConfig(o.file, func(name, value string) error {
		if name == "tag" {
			return set.Set(value)
		}
		return nil
	})
	for key, value := range o.given {
		set[key] = value
	}
	return set, err
}

func (o *options) logger() *slog.Logger {
	if o.log == "json" {
		return slog.New(slog.NewJSONHandler(os.Stderr, nil))
	}
	return slog.New(slog.NewTextHandler(os.Stderr, nil))
}

// config returns the configuration of the node without its Sealer and Delegate.
func (o *options) config(log *slog.Logger) (swim.Config, error) {
	cfg := swim.Config{
		Name: o.name, Cluster: o.cluster, Bind: o.bind, Advertise: o.advertise, Meta: tags.Encode(o.tags),
		Snapshot: o.snapshot, MinMembers: o.minMembers, Logger: log,
	}
	switch o.preset {
	case "local":
	case "lan", "wan", "fast":
		cfg.Timing = map[string]swim.Timing{"wan": swim.WAN(), "fast": swim.Fast()}[o.preset]
		cfg.Bind = cmp.Or(o.bind, ":7946")
	default:
		return cfg, usageError{fmt.Sprintf("-preset %s is not one of local, lan, wan, fast", o.preset)}
	}
	if o.log != "text" && o.log != "json" {
		return cfg, usageError{fmt.Sprintf("-log %s is not one of text, json", o.log)}
	}
	if _, err := exec.LookPath(o.onEvent); o.onEvent != "" && err != nil {
		return cfg, usageError{fmt.Sprintf("-on-event: %v; name a program, without arguments", strings.ReplaceAll(err.Error(), o.onEvent, secret.HidePath(o.onEvent)))}
	}
	for seed := range strings.SplitSeq(o.seeds, ",") {
		kind, place, ok := strings.Cut(strings.TrimSpace(seed), ":")
		switch {
		case ok && kind == "dns":
			cfg.Seeds = append(cfg.Seeds, place)
		case ok && (kind == "srv" || kind == "file"), !ok && kind == "lan":
			if cfg.Discover != nil {
				return cfg, usageError{"-seeds takes one of srv:, file: and lan"}
			}
			switch kind {
			case "srv":
				cfg.Discover = seeds.SRV(place)
			case "file":
				cfg.Discover = seeds.File(place)
			default:
				cfg.Discover, o.lan = seeds.LAN(o.cluster), true
			}
		default:
			cfg.Seeds = append(cfg.Seeds, strings.TrimSpace(seed))
		}
	}
	return cfg, nil
}

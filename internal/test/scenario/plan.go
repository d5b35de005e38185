package scenario

import (
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/swim-go/swim"
)

// plan describes one run. It refers to places in the network by number. A place
// has at most one process at a time, and its links outlast a restart.
type plan struct {
	seed      uint64 // of the choices of the nodes and the network
	nodes     int    // the number of places that have a process at the start
	places    int    // the number of all places: the size for Node.Majority
	discover  bool   // Config.Discover returns the addresses of all processes
	seeds     []int  // the places whose addresses are the seeds of each process, running or not
	sealed    bool
	snapshots bool // each place keeps one
	layers    layers
	settings  []string // of Config, such as "Limits.Streams=4"
	steps     []step
}

// step is a fault or a call. It does nothing at a place without a suitable
// process, so any step can be removed from a plan.
type step struct {
	at    time.Duration // after the cluster has formed
	kind  kind
	a, b  []int         // places
	lasts time.Duration // of a fault, or of a series of steps
	every time.Duration // a fault of links is on and off for that long; other steps are repeated
	n     int           // its unit depends on the kind

	conditions []condition // of expect and await
}

type kind string

// Faults of the processes at a.
const (
	kill   kind = "kill"
	vanish kind = "vanish" // the host is silent until a process starts at its address
	unplug kind = "unplug" // as vanish, and sending to the host fails at once
	leave  kind = "leave"
	pause  kind = "pause"
	slow   kind = "slow"   // each callback takes n ms
	reject kind = "reject" // by the Config.Admit of all others

	namesake kind = "namesake" // a process starts with the name of place b, and is killed at the end

	start        kind = "start" // with the last name and address of the place; b has its seeds, if set
	startBare    kind = "start-without-seeds"
	startMoved   kind = "start-moved"
	startRenamed kind = "start-renamed"
	startNew     kind = "start-new"   // with another name and address
	startEarly   kind = "start-early" // it chooses a wrong address, and its host gets the right one later
)

// Faults of the machines at a, with or without a process.
const (
	wipe  kind = "wipe"  // the snapshot is lost, unless a process runs
	clock kind = "clock" // the wall clock steps to n seconds ahead
)

// Faults of the links between a and b. Places in neither bridge a cut.
const (
	cut       kind = "cut"
	oneWay    kind = "one-way" // nothing passes from a to b
	loss      kind = "loss"    // of n % of the packets
	delay     kind = "delay"   // of up to n ms; packets are also reordered and repeated
	mtu       kind = "mtu"     // packets of more than n bytes are lost
	noPackets kind = "no-packets"
	noStreams kind = "no-streams"
	noRoute   kind = "no-route" // sending from a to b fails at once
)

// Calls of the processes at a, with payloads of n bytes.
const (
	setMeta   kind = "meta"
	broadcast kind = "broadcast"
	send      kind = "send" // to those at b
	ask       kind = "ask"
	rotate    kind = "rotate"  // the key of all places
	dismiss   kind = "dismiss" // all members that they list as failed or left
	join      kind = "join"    // through those at b
	ready     kind = "ready"
	publish   kind = "publish" // changes their tables; in a plan with this step, all have a registry
)

// Checks of the processes at a.
const (
	expect kind = "expect"
	await  kind = "await"
)

var (
	startKinds = []kind{start, startBare, startMoved, startRenamed, startNew, startEarly}
	linkKinds  = []kind{cut, oneWay, loss, delay, mtu, noPackets, noStreams, noRoute}
	callKinds  = []kind{setMeta, broadcast, send, ask, rotate, dismiss, join, ready, publish}
	kinds      = slices.Concat([]kind{kill, vanish, unplug, leave, pause, slow, reject, namesake, wipe, clock, expect, await}, startKinds, linkKinds, callKinds)
)

// String returns the line that parse reads, such as
// "seed=1 nodes=3 places=3; 2s cut a=0 b=1-2 for=20s".
func (p plan) String() string {
	text := fmt.Sprintf("seed=%d nodes=%d places=%d", p.seed, p.nodes, p.places)
	if p.discover {
		text += " discover"
	}
	if p.seeds != nil {
		text += " seeds=" + formatPlaces(p.seeds)
	}
	if p.snapshots {
		text += " snapshots"
	}
	if p.sealed {
		text += " sealed"
	}
	for _, layer := range p.layers.names() {
		text += " " + layer + "=" + p.layers[layer]
	}
	for _, setting := range p.settings {
		text += " " + setting
	}
	for _, s := range p.steps {
		text += "; " + s.String()
	}
	return text
}

func (s step) String() string {
	text := fmt.Sprint(s.at, " ", s.kind)
	for _, field := range [][2]string{
		{"a", formatPlaces(s.a)},
		{"b", formatPlaces(s.b)},
		{"for", s.lasts.String()},
		{"every", s.every.String()},
		{"n", strconv.Itoa(s.n)},
	} {
		if v := field[1]; v != "" && v != "0s" && (v != "0" || field[0] != "n") {
			text += " " + field[0] + "=" + v
		}
	}
	for _, c := range s.conditions {
		text += " " + c.text
	}
	return text
}

// formatPlaces returns sorted places in the form "0-2,5".
func formatPlaces(places []int) string {
	var runs []string
	for i := 0; i < len(places); i++ {
		first := i
		for i+1 < len(places) && places[i+1] == places[i]+1 {
			i++
		}
		run := strconv.Itoa(places[first])
		if i > first {
			run += "-" + strconv.Itoa(places[i])
		}
		runs = append(runs, run)
	}
	return strings.Join(runs, ",")
}

// parse returns the plan that String has written.
func parse(text string) (p plan, err error) {
	parts, seeds := strings.Split(text, ";"), ""
	for _, field := range strings.Fields(parts[0]) {
		if set(new(swim.Config), field) {
			p.settings = append(p.settings, field)
			continue
		}
		switch key, value, _ := strings.Cut(field, "="); key {
		case "seed":
			p.seed, err = strconv.ParseUint(value, 10, 64)
		case "nodes":
			p.nodes, err = strconv.Atoi(value)
		case "places":
			p.places, err = strconv.Atoi(value)
		case "discover":
			p.discover = true
		case "seeds":
			seeds = value
		case "snapshots":
			p.snapshots = true
		case "sealed":
			p.sealed = true
		default:
			if p.layers = p.layers.with(key, value); !slices.Contains(choices[key], value) {
				err = fmt.Errorf("unknown field %q; use seed, nodes, places, discover, seeds, snapshots, sealed, a setting such as Limits.Streams=4, or a layer such as transport=tls", field)
			}
		}
		if err != nil {
			return plan{}, err
		}
	}
	if p.places = max(p.places, p.nodes); p.nodes < 1 {
		return plan{}, fmt.Errorf("%q has no nodes; begin with nodes=3, for example", parts[0])
	}
	if seeds != "" {
		if p.seeds, err = parsePlaces(seeds, p.places); err != nil {
			return plan{}, err
		}
	}
	for _, part := range parts[1:] {
		s, err := parseStep(strings.Fields(part), p.places)
		if err != nil {
			return plan{}, fmt.Errorf("step %q: %w", strings.TrimSpace(part), err)
		}
		p.steps = append(p.steps, s)
	}
	return p, nil
}

// set applies a setting such as "Timing.ForgetAfter=2m", and reports whether
// it is valid.
func set(cfg *swim.Config, setting string) bool {
	path, value, _ := strings.Cut(setting, "=")
	group, field, _ := strings.Cut(path, ".")
	if d, err := time.ParseDuration(value); err == nil {
		value = fmt.Sprint(int64(d))
	}
	to, ok := map[string]any{"Timing": &cfg.Timing, "Limits": &cfg.Limits}[group]
	if !ok {
		return false
	}
	v := reflect.ValueOf(to).Elem().FieldByName(field)
	return v.IsValid() && json.Unmarshal([]byte(value), v.Addr().Interface()) == nil
}

func parseStep(fields []string, places int) (s step, err error) {
	if len(fields) < 2 || !slices.Contains(kinds, kind(fields[1])) {
		return s, fmt.Errorf("want a time and one of %v", kinds)
	}
	s.kind = kind(fields[1])
	if s.at, err = time.ParseDuration(fields[0]); err != nil {
		return s, err
	}
	for _, field := range fields[2:] {
		switch key, value, _ := strings.Cut(field, "="); key {
		case "a":
			s.a, err = parsePlaces(value, places)
		case "b":
			s.b, err = parsePlaces(value, places)
		case "for":
			s.lasts, err = time.ParseDuration(value)
		case "every":
			s.every, err = time.ParseDuration(value)
		case "n":
			s.n, err = strconv.Atoi(value)
		default:
			if s.kind != expect && s.kind != await {
				return s, fmt.Errorf("unknown field %q; use a, b, for, every or n", key)
			}
			var c condition
			c, err = parseCondition(field)
			s.conditions = append(s.conditions, c)
		}
		if err != nil {
			return s, err
		}
	}
	if (s.kind == expect || s.kind == await) && len(s.a)*len(s.conditions) == 0 {
		return s, fmt.Errorf("%s checks nothing; add a and a condition", s.kind)
	}
	return s, nil
}

func parsePlaces(text string, places int) (all []int, err error) {
	for run := range strings.SplitSeq(text, ",") {
		from, to, isRange := strings.Cut(run, "-")
		if !isRange {
			to = from
		} else if to == "" {
			to = strconv.Itoa(places - 1)
		}
		first, err1 := strconv.Atoi(from)
		last, err2 := strconv.Atoi(to)
		if err1 != nil || err2 != nil || first > last || last >= places {
			return nil, fmt.Errorf("invalid places %q; use numbers below %d, such as 0-1,3 or 2-", text, places)
		}
		for i := first; i <= last; i++ {
			all = append(all, i)
		}
	}
	return all, nil
}

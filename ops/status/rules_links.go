package status

import (
	"fmt"
	"slices"

	"github.com/swim-go/swim"
)

// minBadLinks is the number of bad links of one member that makes it, and not
// the links, the likely cause.
const minBadLinks = 3

// findBadHosts reports members that most others hardly hear as one problem
// each.
func findBadHosts(e *examination) {
	for {
		count := make(map[string]int)
		worst := ""
		for _, l := range e.links {
			for _, name := range []string{l.a, l.b} {
				if count[name]++; worst == "" || count[name] > count[worst] || count[name] == count[worst] && name < worst {
					worst = name
				}
			}
		}
		others := len(e.Views) - 1
		if count[worst] < minBadLinks || 2*count[worst] < others {
			return
		}
		e.find("HOST", fmt.Sprintf("%s and %d of %s hardly hear each other", worst, count[worst], counted(others, "other member")),
			"look at the load, the packet loss and the firewall of "+host(e.addr(worst)), worst)
		e.links = slices.DeleteFunc(e.links, func(l badLink) bool { return l.a == worst || l.b == worst })
	}
}

func findBadLinks(e *examination) {
	for _, l := range e.links {
		if slices.Contains(e.Silent, l.a) || slices.Contains(e.Silent, l.b) || !e.live(l.a) || !e.live(l.b) {
			continue
		}
		how := "do not hear each other"
		if l.direct > 0 {
			how = "hardly hear each other"
		}
		e.find("LINK", fmt.Sprintf("%s and %s %s (%d of %d pings answered), but others hear both", l.a, l.b, how, l.direct, l.probed),
			fmt.Sprintf("look at the firewall and the route between %s and %s", e.addr(l.a), e.addr(l.b)), l.a, l.b)
	}
}

func findBlockedStreams(e *examination) {
	by := make(map[string][]string)
	var names []string
	for _, v := range e.Views {
		for _, p := range v.Peers {
			if p.StreamsBlocked && p.State == swim.Alive {
				if by[p.Name] == nil {
					names = append(names, p.Name)
				}
				by[p.Name] = append(by[p.Name], v.Name)
			}
		}
	}
	slices.SortFunc(names, compareNames)
	for _, name := range names {
		e.find("TCP", fmt.Sprintf("%s responds to %s over UDP, but not over TCP", name, list(by[name])),
			"let firewalls pass TCP as well as UDP to "+e.addr(name), name)
	}
}

// foreign explains refusals, by their reason. Others are reported as they are.
var foreign = map[string]struct{ kind, text, next string }{
	"UnknownKey":   {"KEY", "it has another key", "give it the key file of the cluster, or stop it"},
	"Forged":       {"KEY", "its messages are not authentic", "give it the sealer and the key file of the cluster, or stop it"},
	"Unsealed":     {"KEY", "it does not encrypt", "start it with the key file of the cluster, or stop it"},
	"Sealed":       {"KEY", "it encrypts, and they do not", "start all members with the same key file"},
	"ClockSkew":    {"CLOCK", "its clock differs by minutes", "set the clock there, and see why it is not synchronized"},
	"Refused":      {"ADMIT", "Config.Admit rejects it", "see the log for the reason, or stop it"},
	"OtherVersion": {"VERSION", "it has another version of the protocol", "finish the upgrade"},
}

// findForeign reports the sources of rejected packets, with all members that
// reject one as one problem.
func findForeign(e *examination) {
	type source struct{ from, reason string }
	by := make(map[source][]string)
	var sources []source
	for _, v := range e.Views {
		for _, r := range v.Refusals {
			s := source{r.From, r.Reason}
			if _, explained := foreign[r.Reason]; !explained {
				continue
			}
			if by[s] == nil {
				sources = append(sources, s)
			}
			by[s] = append(by[s], v.Name)
		}
	}
	for _, s := range sources {
		if host(s.from) == s.from && slices.ContainsFunc(sources, func(o source) bool { return o != s && host(o.from) == s.from && o.reason == s.reason }) {
			continue // the same node, over streams
		}
		why, name := foreign[s.reason], s.from
		for _, m := range e.Members {
			if m.Addr == s.from {
				name = m.Name + " at " + s.from
			}
		}
		verb := "refuse"
		if len(by[s]) == 1 {
			verb = "refuses"
		}
		e.find(why.kind, fmt.Sprintf("%s %s %s: %s", list(by[s]), verb, name, why.text), why.next, by[s]...)
	}
}

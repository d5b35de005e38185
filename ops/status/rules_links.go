package status

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
)

// minBadLinks is the number of bad links of one member that makes it, and not
// the links, the likely cause.
const minBadLinks = 3

// findBlockedPackets reports a network without UDP as one problem. A member has
// time for no more than parallelPings peers then.
func findBlockedPackets(e *examination) {
	if e.overTCP {
		return
	}
	count, mute := make(map[string]int), setOf(e.Mute)
	for _, l := range e.links {
		if !mute[l.a] && !mute[l.b] {
			count[l.a]++
			count[l.b]++
		}
	}
	var names []string
	for _, v := range e.Views {
		if count[v.Name] < min(len(e.Views)-1, parallelPings) {
			return
		}
		names = append(names, v.Name)
	}
	if len(names) > 1 {
		e.find("UDP", list(names)+" answer, but the pings between them are lost",
			"let firewalls pass UDP as well as TCP between all members", names...)
		e.links = nil
	}
}

// lossyLinks returns for each member the peers with which it has lost pings.
func (e *examination) lossyLinks() map[string]map[string]bool {
	lossy := make(map[string]map[string]bool)
	for _, v := range e.Views {
		for _, p := range v.Peers {
			if (p.Degraded || p.Lost > 0) && !e.stopped(v.Name) && !e.stopped(p.Name) {
				addPair(lossy, v.Name, p.Name)
				addPair(lossy, p.Name, v.Name)
			}
		}
	}
	return lossy
}

// findBadHosts reports members that most others hardly hear as one problem
// each. If a host loses some of its packets, a few of its links lose all pings
// by chance, and most lose one.
func findBadHosts(e *examination) {
	lossy, mute := e.lossyLinks(), setOf(e.Mute)
	bad, hosts := make(map[string][]string), make(map[string]bool)
	for _, l := range e.links {
		bad[l.a], bad[l.b] = append(bad[l.a], l.b), append(bad[l.b], l.a)
	}
	for _, name := range byCount(lossy) {
		count, others := len(lossy[name]), len(e.Views)-1
		if e.guest() && !mute[name] { // it has pinged the mute members too
			others += len(e.Mute)
		}
		if e.pinged { // it has pinged one sample, and another has pinged it
			others = min(others, 2*sampleSize(e.guest()))
		}
		unexplained := slices.ContainsFunc(bad[name], func(other string) bool { return !hosts[other] })
		if !unexplained || count < minBadLinks || 2*count < others {
			continue
		}
		e.find("HOST", fmt.Sprintf("pings are lost between %s and %d of %s", name, count, counted(max(others, count), "other member")),
			"look at the load, the packet loss and the firewall of "+host(e.addr(name)), name)
		hosts[name] = true
		for other := range lossy[name] {
			delete(lossy[other], name)
		}
	}
	e.dropLinks(hosts)
}

// byCount returns the members in paths, those with the most peers first.
func byCount[V any](paths map[string]map[string]V) []string {
	return slices.SortedFunc(maps.Keys(paths), func(a, b string) int { return cmp.Or(len(paths[b])-len(paths[a]), compareNames(a, b)) })
}

// dropLinks sets the bad links of some members aside.
func (e *examination) dropLinks(members map[string]bool) {
	e.links = slices.DeleteFunc(e.links, func(l badLink) bool { return members[l.a] || members[l.b] })
}

func findBadLinks(e *examination) {
	for _, l := range e.links {
		how := "do not hear each other"
		if l.direct > 0 {
			how = "hardly hear each other"
		}
		e.find("LINK", fmt.Sprintf("%s and %s %s (%d of %d pings answered), but others hear both", l.a, l.b, how, l.direct, l.probed),
			fmt.Sprintf("look at the firewall and the route between %s and %s", e.addr(l.a), e.addr(l.b)), l.a, l.b)
	}
}

func findBlockedStreams(e *examination) {
	by := e.unexplainedStreams()
	how, next := "over UDP, but not over TCP", "let firewalls pass TCP as well as UDP"
	if e.overTCP {
		how, next = "over open connections, but not over new ones", "let firewalls pass new connections and long packets"
	}
	names := slices.SortedFunc(maps.Keys(by), compareNames)
	if len(names) >= minOutage {
		e.find("TCP", fmt.Sprintf("%d members respond %s: %s", len(names), how, list(names)), next+" between all members", names...)
		return
	}
	for _, name := range names {
		e.find("TCP", fmt.Sprintf("%s responds to %s %s", name, list(by[name]), how), next+" to "+e.addr(name), name)
	}
}

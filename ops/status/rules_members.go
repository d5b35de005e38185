package status

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/swim-go/swim"
)

func findConflicts(e *examination) {
	found := make(map[string]bool)
	conflict := func(name, other string) {
		if other != "" && !found[name] {
			found[name] = true
			e.find("NAME", fmt.Sprintf("two processes use the name %s: one at %s, one at %s", name, e.addr(name), other),
				"stop one of the two, or restart it with another Config.Name", name)
		}
	}
	for _, v := range e.Views {
		conflict(v.Name, v.Conflict)
		for _, p := range v.Peers {
			conflict(p.Name, p.Conflict)
		}
	}
}

func findIsolated(e *examination) {
	if e.survivor() {
		return
	}
	for _, v := range e.Views {
		if v.Isolated && !e.explained[v.Name] {
			e.find("ISOLATED", v.Name+" receives nothing from other members",
				"look at the network and the firewall of "+host(e.addr(v.Name)), v.Name)
		}
	}
}

// findSplit reports members that see different clusters.
func findSplit(e *examination) {
	groups := e.groups()
	if len(groups) < 2 {
		return
	}
	var parts []string
	for _, g := range groups {
		verb := "see"
		if len(g.names) == 1 {
			verb = "sees"
		}
		parts = append(parts, fmt.Sprintf("%s %s %s", list(g.names), verb, counted(g.live, "live member")))
	}
	smallest := groups[len(groups)-1].names
	text := "members see different clusters: " + strings.Join(parts[:min(len(parts), 4)], "; ")
	if e.changing() {
		e.note("VIEWS", text, changingRemedy, smallest...)
		return
	}
	join := e.either(e.join("")+" with a member of the other group", "wait for Config.PushPullInterval; an AliveDelegate can also hide members")
	e.find("VIEWS", text, "look at the network of "+list(smallest)+", or "+join, smallest...)
}

const changingRemedy = "a member has just joined, left or failed; ask again in a few seconds"

// spreadTime is the time for which views may differ after a change.
const spreadTime = 10 * time.Second

// changing reports whether the state of a member has just changed.
func (e *examination) changing() bool {
	return slices.ContainsFunc(e.Members, func(m swim.Peer) bool { return e.At.Sub(m.Since) < spreadTime })
}

const (
	// outageTime is the time within which members fail for the same reason.
	outageTime = 10 * time.Second
	// minOutage is the number of members that makes a common reason likely.
	minOutage = 3
)

// findOutage reports many members that failed together as one problem. Most
// likely the network between them and this one was cut.
func findOutage(e *examination) {
	failed := slices.DeleteFunc(e.in(swim.Failed), func(m *swim.Peer) bool {
		return e.ports[m.Name] == portOtherKey || e.ports[m.Name] == portHangsUp // the network works
	})
	slices.SortFunc(failed, func(a, b *swim.Peer) int { return a.Since.Compare(b.Since) })
	for len(failed) >= minOutage {
		n := 1
		for n < len(failed) && failed[n].Since.Sub(failed[0].Since) < outageTime {
			n++
		}
		if n >= minOutage {
			var names []string
			for _, m := range failed[:n] {
				names = append(names, m.Name)
				delete(e.members, m.Name) // explained
			}
			slices.SortFunc(names, compareNames)
			e.find("OUTAGE", fmt.Sprintf("%s failed together, %s ago: %s", counted(n, "member"), age(e.At, failed[0].Since), list(names)),
				"look at what they share: a network, a zone, a deployment; if they are running, ask one of them for its report too", names...)
		}
		failed = failed[n:]
	}
}

func findFailed(e *examination) {
	for _, m := range e.in(swim.Failed) {
		if e.ports[m.Name] == portOtherKey || e.refused(m) && !fromHost(e.reason(m)) {
			continue // see findForeign
		}
		text, next := e.failure(m)
		if !e.guest() && e.ports[m.Name] != portResponds {
			next += "; if it is gone for good" + e.advice(", call Node.Dismiss", ": swim dismiss "+argument(m.Name, "NAME"))
		}
		e.find("FAILED", text, next, m.Name)
	}
}

const endedRemedy = "the host is up, but the process is not running: read its log and start it again"

// failure returns the text and the remedy for a failed member.
func (e *examination) failure(m *swim.Peer) (text, next string) {
	reason := e.reason(m)
	switch {
	case e.ports[m.Name] == portHangsUp:
		next = hangsUpRemedy(m.Addr)
	case e.ports[m.Name] == portResponds && !e.guest():
		next = "it responds again; if it does not rejoin, ask it for its report too; to make it rejoin sooner, " + e.join(m.Addr)
	case e.ports[m.Name] == portResponds:
		next = "it responds over TCP: see whether UDP reaches " + m.Addr + ", and ask that member for its report too"
	case fromHost(reason):
		next = endedRemedy
	case strings.Contains(reason, "paused") && !e.guest():
		next = "see whether the process on " + host(m.Addr) + " is stopped; to tolerate longer pauses, raise Timing.PauseGrace on all members"
	default:
		next = "see whether " + host(m.Addr) + " is up, and whether the process there runs or is stopped"
	}
	return fmt.Sprintf("%s failed %s ago: %s", m.Name, age(e.At, m.Since), reason), next
}

// fromHost reports whether the host of a failed member has answered: it is up,
// and the process has ended.
func fromHost(reason string) bool {
	return strings.Contains(reason, "has ended") || strings.Contains(reason, "refuses connections")
}

const (
	// hearsay is the reason that a node gives for what another one has found.
	hearsay    = "reported by another member"
	closedPort = "its port refuses connections"
)

// reason returns why a member is not alive. Those that know it from others have
// no better reason than that, so this one may know less than the accuser.
func (e *examination) reason(m *swim.Peer) string {
	best := cmp.Or(m.Reason, hearsay)
	for _, p := range e.accused[m.Name] {
		if p.State == m.State && (best == hearsay || fromHost(p.Reason)) {
			best = p.Reason
		}
	}
	switch {
	case e.ports[m.Name] == portClosed && !fromHost(best):
		return closedPort
	case best == hearsay && m.By != "":
		return "reported by " + m.By
	}
	return best
}

// findSilent reports members that take part and do not answer questions.
func findSilent(e *examination) {
	if slices.ContainsFunc(e.Views, func(v *View) bool { return v.Name == e.By && v.Delayed }) {
		return // members do not answer one that they have declared failed
	}
	var silent, running []string
	for _, name := range e.Silent {
		switch {
		case !e.live(name): // it has failed meanwhile
		case e.explained[name], e.explained[e.By] && e.reached[name]:
		case e.reached[name] && e.refused(e.members[name]): // its answer needs a new connection; see findForeign
		case e.declined[name] != nil: // see findDeclined
		case e.reached[name]:
			running = append(running, name)
		case e.ports[name] == portOtherKey: // see findForeign
		case e.ports[name] == portHangsUp:
			e.find("SILENT", name+" does not answer", hangsUpRemedy(e.addr(name)), name)
		case fromHost(e.reason(e.members[name])) && e.members[name].State == swim.Suspect:
			e.find("SUSPECT", name+" is suspected: "+e.reason(e.members[name]), endedRemedy, name)
		case e.ports[name] == portClosed:
			e.find("SILENT", name+" does not answer: "+closedPort, endedRemedy, name)
		case e.heard[name]: // see findBadLinks
		default:
			silent = append(silent, name)
		}
	}
	if len(running) > 0 {
		e.find("SILENT", "pings reach "+list(running)+", but no answer arrived in time",
			e.either("ask again; if it lasts, look at the load there, and for a path that drops TCP or long packets; "+
				"a program of your own also has to pass on questions to package query",
				"look for a firewall that drops TCP, or a Config.Transport that fails to open streams"), running...)
	}
	if len(silent) >= minOutage {
		e.find("SILENT", fmt.Sprintf("%s did not answer in time: %s", counted(len(silent), "live member"), list(silent)),
			"ask again in 10 seconds; if it lasts, look at the load and the network of "+host(e.addr(e.By)), silent...)
		return
	}
	for _, name := range silent {
		e.find("SILENT", name+" is listed as live, but did not answer in time",
			"see whether its process is stopped, or "+host(e.addr(name))+" lacks CPU", name)
	}
}

func findSuspects(e *examination) {
	for _, m := range e.in(swim.Suspect) {
		if !e.silent[m.Name] && e.ports[m.Name] != portOtherKey {
			e.find("SUSPECT", m.Name+" is suspected: "+e.reason(m), "ask again in 10 seconds: by then it should be either alive or failed", m.Name)
		}
	}
}

// in returns the members in a state, by name.
func (e *examination) in(state swim.State) (found []*swim.Peer) {
	for i := range e.Members {
		if m := &e.Members[i]; m.State == state && e.members[m.Name] != nil {
			found = append(found, m)
		}
	}
	return found
}

func findDelayed(e *examination) {
	for _, v := range e.Views {
		if v.Delayed {
			e.find("DELAYED", v.Name+" was declared failed, and is waiting before it rejoins",
				"see whether others reach it at "+e.addr(v.Name)+e.either(" (Config.Advertise)", "")+", and look at its load and its network", v.Name)
		}
	}
}

// pauseRemedy has two settings, because PauseGrace applies only while the host
// accepts streams for the paused process.
const pauseRemedy = "; to tolerate pauses of the process, set Timing.PauseGrace to the longest pause on all members; " +
	"if the whole machine pauses, set Timing.OutageGrace instead; if it is overloaded, raise Timing.SuspicionMult"

func findStalled(e *examination) {
	const much, slow = 0.1, 3
	for _, v := range e.Views {
		switch {
		case v.Stalled > much && !v.Calm:
			e.find("STALLED", fmt.Sprintf("%s did not run for %.0f %% of the last minute", v.Name, 100*v.Stalled),
				"look for a stopped process, a CPU quota, swapping or a paused machine at "+host(e.addr(v.Name))+e.either(pauseRemedy, ""), v.Name)
		case v.Health >= slow && !v.Isolated && (!e.pinged || e.losesPings(v)):
			e.find("SLOW", v.Name+" receives too few responses to its probes",
				"look at the load and the packet loss of "+host(e.addr(v.Name)), v.Name)
		}
	}
}

// losesPings reports whether a member has lost pings to a quarter of the
// running ones. Its health alone takes half a minute to recover.
func (e *examination) losesPings(v *View) bool {
	lossy := 0
	for _, p := range v.Peers {
		if (p.Lost > 0 || p.Degraded) && !e.stopped(p.Name) {
			lossy++
		}
	}
	return lossy > 0 && 4*lossy >= min(v.Alive-1, maxPeers)
}

func findFull(e *examination) {
	for _, v := range e.Views {
		if len(v.Full) > 0 {
			e.find("QUEUE", fmt.Sprintf("%s is about to drop messages, as these queues are over 80 %% full: %s", v.Name, list(v.Full)),
				e.advice("look for callbacks of the Delegate that block, and for too little CPU", "see whether its host lacks CPU"), v.Name)
		}
	}
}

// age returns the time since then for people.
func age(now, then time.Time) string {
	switch d := now.Sub(then); {
	case d < time.Minute:
		return fmt.Sprintf("%d s", max(int(d.Seconds()), 0))
	case d < time.Hour:
		return fmt.Sprintf("%d min", int(d.Minutes()))
	case d < 48*time.Hour:
		return fmt.Sprintf("%d h", int(d.Hours()))
	default:
		return fmt.Sprintf("%d days", int(d.Hours()/24))
	}
}

// host returns an address without its port.
func host(addr string) string {
	if i := strings.LastIndexByte(addr, ':'); i > 0 && !strings.HasSuffix(addr, "]") {
		return addr[:i]
	}
	return addr
}

package status

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/swim-go/swim"
)

// Reasons of refusals that other rules need too.
const (
	otherKey, largeState, notAdmitted = "UnknownKey", "StatesOversized", "Refused"
	badCertificate, otherCertificate  = "Certificate", "Spoofed"
)

// foreign explains refusals, by their reason. Others are not reported.
var foreign = map[string]struct{ kind, text, next string }{
	"UnknownKey":   {"KEY", "it has another key", "give that node the cluster's keys (Config.Sealer), or stop it"},
	"Forged":       {"KEY", "its messages are not authentic", "give that node the cluster's kind of encryption and keys (Config.Sealer), or stop it"},
	"Unsealed":     {"KEY", "it does not encrypt", "give that node the cluster's keys (Config.Sealer), or stop it"},
	"Sealed":       {"KEY", "it encrypts, but the cluster does not", "give all members the same keys (Config.Sealer)"},
	"ClockSkew":    {"CLOCK", "its clock differs by minutes", "set the clock there, and see why it is not synchronized"},
	"Refused":      {"ADMIT", "Config.Admit rejects it", "see the log for the reason, or stop it"},
	"OtherVersion": {"VERSION", "it is another program, or has another version of the protocol", "if it is a member, finish the upgrade"},
	"OtherCluster": {"CLUSTER", "it has another cluster name", "give that node the Config.Cluster of this cluster, or correct its Config.Seeds"},
	"Certificate":  {"CERT", "one side rejects the certificate of the other", "check the expiry and the authority of both; the log has the cause"},
	"Spoofed":      {"CERT", "its certificate has another name", "give that node a certificate for its Config.Name, or stop it"},
}

// serious reports whether a refusal is a problem even if its source is no
// member. Port scanners and neighboring clusters cause the others.
func serious(reason string) bool {
	return foreign[reason].kind != "" && reason != "OtherVersion" && reason != "OtherCluster"
}

// refused reports whether findForeign explains the failure of a member.
func (e *examination) refused(m *swim.Peer) bool {
	return len(e.refusers[m.Addr]) > 0
}

// source is the origin of refusals with one reason.
type source struct{ from, reason string }

// findForeign reports the sources of rejected packets, with all members that
// reject one as one problem.
func findForeign(e *examination) {
	by := make(map[source][]string)
	var sources []source
	located := make(map[source]bool) // the hosts of the sources with a port
	for _, v := range e.Views {
		for _, r := range v.Refusals {
			s := source{r.From, r.Reason}
			if kind := foreign[r.Reason].kind; kind == "" || kind == e.lockedOut && e.memberAt(r.From) != nil {
				continue
			}
			if by[s] == nil {
				sources = append(sources, s)
			}
			if host(s.from) != s.from {
				located[source{host(s.from), s.reason}] = true
			}
			by[s] = append(by[s], v.Name)
		}
	}
	e.dropMirrored(by)
	for _, s := range sources {
		if len(by[s]) == 0 {
			continue
		}
		if host(s.from) == s.from && located[s] {
			continue // the same node, over streams
		}
		why, name := foreign[s.reason], s.from
		for _, m := range e.addresses[s.from] {
			if m.Addr == s.from {
				name = m.Name + " at " + s.from
			}
		}
		why.next = e.either(why.next, cmp.Or(guestRemedies[s.reason], strings.ReplaceAll(why.next, "Config.Sealer", "Config.Keyring")))
		verb := "refuse"
		if len(by[s]) == 1 {
			verb = "refuses"
		}
		report := e.note
		switch {
		case s.reason == badCertificate && !hasPort(s.from): // no check has found a node there
			why.text = "a handshake failed a moment ago because of a certificate, or for lack of one"
			why.next = "if that is a node, and not a health check: " + why.next
		case serious(s.reason):
			report = e.find
		}
		report(why.kind, fmt.Sprintf("%s %s %s: %s", list(by[s]), verb, name, why.text), why.next, by[s]...)
	}
}

// memberAt returns the member that is the source of a refusal. Of a host, that
// is any live member there.
func (e *examination) memberAt(from string) *swim.Peer {
	for _, m := range e.addresses[from] {
		if m.Addr == from || live(m.State) {
			return m
		}
	}
	return nil
}

// dropMirrored removes one side of the refusals between two members. Each of
// the two reports the other, and the fault is with the one that more refuse.
func (e *examination) dropMirrored(by map[source][]string) {
	refusers := make(map[string]int) // by the kind and the name
	key := func(s source, name string) string { return foreign[s.reason].kind + " " + name }
	for s, names := range by {
		if m := e.memberAt(s.from); m != nil && m.Addr == s.from {
			refusers[key(s, m.Name)] = max(refusers[key(s, m.Name)], len(names))
		}
	}
	for s := range by {
		if m := e.memberAt(s.from); m != nil {
			by[s] = slices.DeleteFunc(by[s], func(name string) bool { return refusers[key(s, name)] > max(refusers[key(s, m.Name)], 1) })
		}
	}
}

// ownRemedies are those for a node that all members refuse, by the kind. An agent
// also needs the command in reload.
var ownRemedies = map[string]struct{ text, next, reload string }{
	"KEY":   {"most likely its own key is wrong, as after a missed rotation", "give it the keys of another member (Config.Sealer)", "; then: swim keys reload"},
	"CERT":  {"most likely its own certificate or authority is wrong", "check the expiry, the name and the authority of its certificate, and the authorities that it trusts", " (-tls-cert, -tls-ca); then: swim reload"},
	"CLOCK": {"most likely its own clock is wrong", "set its clock, and see why it is not synchronized", ""},
}

// findLockedOut reports this node if it reaches no member, and most of them
// refuse it. That explains their silence and their failures.
func findLockedOut(e *examination) {
	if e.guest() || len(e.Views) != 1 || e.Views[0].Name != e.By {
		return
	}
	v, kind := e.Views[0], ""
	var names []string
	for _, r := range v.Refusals {
		m, k := e.memberAt(r.From), foreign[r.Reason].kind
		if m != nil && m.Addr == r.From && m.Name != e.By && ownRemedies[k].text != "" && k == cmp.Or(kind, k) && !slices.Contains(names, m.Name) {
			names, kind = append(names, m.Name), k
		}
	}
	others := len(e.in(swim.Alive)) + len(e.in(swim.Suspect)) + len(e.in(swim.Failed)) - 1
	expired := e.expired && kind == "CERT"
	if !expired && (len(names) < 2 || 2*len(names) <= min(others, maxFailedChecked)) {
		return
	}
	why := ownRemedies[kind]
	if expired {
		why.text, why.next = "its own certificate has expired, or is not valid yet", "check the clocks, and renew its certificate"
		why.reload = " (-tls-cert); then: swim reload"
	}
	slices.SortFunc(names, compareNames)
	e.find(kind, fmt.Sprintf("%s and its members (%s) refuse each other: %s", e.By, list(names), why.text), why.next+e.advice("", why.reload), e.By)
	e.explained[e.By], e.lockedOut, e.links = true, kind, nil
	for name := range e.members {
		if name != e.By && e.ports[name] != portClosed {
			delete(e.members, name)
		}
	}
}

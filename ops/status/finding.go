package status

import (
	"slices"
	"strings"
	"unicode"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/control"
)

// Finding is one problem.
type Finding struct {
	// Kind is one word, such as "LINK".
	Kind string `json:"kind"`
	// Text names the problem and the member, and Next the remedy. They name
	// settings as Go fields, or as flags in the report of an agent.
	Text string `json:"text"`
	Next string `json:"next"`
	// Members are the members concerned.
	Members []string `json:"members,omitempty"`
	// Note is set if nothing has to be done at once.
	Note bool `json:"note,omitempty"`
}

// rules are the checks of a report, the worst problem first. A rule that
// explains something sets it aside, so that no later one reports it again.
var rules = []func(*examination){
	findConflicts, findSharedAddresses, findAlone, findLockedOut, findIsolated, findSplit, findDeclined, findRemoved, findOutage, findFailed,
	findNarrowConnections, findSilent, findSuspects,
	findBlockedPackets, findBadHosts, findBadLinks, findBlockedStreams, findNarrow, findForeign, findOversized,
	findOwn, findKeys, findClocks, findDelayed, findStalled, findFull, findSettings, findVersions, findMute,
}

// diagnose returns the problems in a report.
func diagnose(r *Report) []Finding {
	e := newExamination(r)
	// A member that is silent or gone explains its links.
	e.links = slices.DeleteFunc(e.links, func(l badLink) bool {
		return e.stopped(l.a) || e.stopped(l.b)
	})
	apply := rules
	if r.badAddress != "" { // no answer reaches this node, so it cannot judge the others
		apply = []func(*examination){findConflicts, findBadAddress, findOwn}
	}
	for _, rule := range apply {
		rule(e)
	}
	// A member may be named like a setting. The texts then keep their Go names.
	if r.inFlags != nil && !slices.ContainsFunc(r.Members, func(m swim.Peer) bool { return r.inFlags(m.Name) != m.Name }) {
		for i, f := range e.found {
			e.found[i].Text, e.found[i].Next = r.inFlags(f.Text), r.inFlags(f.Next)
		}
	}
	slices.SortStableFunc(e.found, func(a, b Finding) int { return trueFirst(!a.Note, !b.Note) })
	return append([]Finding{}, e.found...) // [] in JSON, not null
}

// trueFirst orders true before false.
func trueFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return -1
	}
	return 1
}

// examination is the work on one report.
type examination struct {
	*Report
	members map[string]*swim.Peer
	links   []badLink
	found   []Finding
	// explained has the members with a finding that accounts for their silence
	// and their blocked streams.
	explained map[string]bool
	lockedOut string // the kind of the finding of findLockedOut, or ""

	// These indexes spare the rules a search of the report for each member.
	addresses addressBook
	silent    map[string]bool
	accused   map[string][]*Peer         // the peers of all views that have a Reason
	refusers  map[string]map[string]bool // the members with a serious refusal, by its source
}

func newExamination(r *Report) *examination {
	e := &examination{
		Report: r, members: r.membersByName(), links: badLinks(r), explained: make(map[string]bool),
		addresses: newAddressBook(r.Members), silent: setOf(r.Silent), accused: make(map[string][]*Peer), refusers: make(map[string]map[string]bool),
	}
	for _, v := range r.Views {
		for i := range v.Peers {
			if p := &v.Peers[i]; p.Reason != "" {
				e.accused[p.Name] = append(e.accused[p.Name], p)
			}
		}
		for _, refusal := range v.Refusals {
			if serious(refusal.Reason) {
				addPair(e.refusers, refusal.From, v.Name)
			}
		}
	}
	return e
}

func (r *Report) membersByName() map[string]*swim.Peer {
	members := make(map[string]*swim.Peer, len(r.Members))
	for i := range r.Members {
		members[r.Members[i].Name] = &r.Members[i]
	}
	return members
}

// addPair adds b to the set of a.
func addPair(sets map[string]map[string]bool, a, b string) {
	if sets[a] == nil {
		sets[a] = make(map[string]bool)
	}
	sets[a][b] = true
}

// addressBook has the members at each address, and also those on each host, in
// the order of their names.
type addressBook map[string][]*swim.Peer

func newAddressBook(members []swim.Peer) addressBook {
	book := make(addressBook, 2*len(members))
	for i := range members {
		m := &members[i]
		if book[m.Addr] = append(book[m.Addr], m); host(m.Addr) != m.Addr {
			book[host(m.Addr)] = append(book[host(m.Addr)], m)
		}
	}
	return book
}

func (e *examination) find(kind, text, next string, members ...string) {
	e.found = append(e.found, Finding{Kind: kind, Text: text, Next: next, Members: members})
}

func (e *examination) note(kind, text, next string, members ...string) {
	e.found = append(e.found, Finding{Kind: kind, Text: text, Next: next, Members: members, Note: true})
}

// advice returns the remedy for a program, or that for an agent. Most remedies
// need no such choice, since diagnose replaces the fields of Config with flags.
func (e *examination) advice(forProgram, forAgent string) string {
	if e.inFlags != nil {
		return forAgent
	}
	return forProgram
}

// join returns the advice to join the node at addr.
func (e *examination) join(addr string) string {
	return e.advice("call Node.Join", "run swim join "+argument(addr, "ADDRESS"))
}

// addr returns the address of a member, or its name if it is unknown.
func (e *examination) addr(name string) string {
	if m := e.members[name]; m != nil {
		return m.Addr
	}
	return name
}

func (e *examination) live(name string) bool {
	m := e.members[name]
	return m != nil && (m.State == swim.Alive || m.State == swim.Suspect)
}

// stopped reports whether a member is gone, or responds to nothing.
func (e *examination) stopped(name string) bool {
	return !e.live(name) || e.silent[name] && !e.reached[name] && !e.heard[name]
}

// badLink is a pair of live members of which at least one hardly hears the
// other.
type badLink struct {
	a, b           string // in this order
	direct, probed int    // of the worse direction
}

// badLinks returns each pair once.
func badLinks(r *Report) (links []badLink) {
	index := make(map[[2]string]int)
	for _, v := range r.Views {
		for _, p := range v.Peers {
			if !p.Degraded || p.State != swim.Alive {
				continue
			}
			l := badLink{min(v.Name, p.Name), max(v.Name, p.Name), p.Direct, p.Probed}
			i, known := index[[2]string{l.a, l.b}]
			switch {
			case !known:
				index[[2]string{l.a, l.b}] = len(links)
				links = append(links, l)
			case l.direct < links[i].direct:
				links[i] = l
			}
		}
	}
	return links
}

// argument returns the text of a member for a command that an operator may copy,
// or the placeholder if a shell would interpret it. No quotes are safe in all
// shells, or in a line that is wrapped.
func argument(text, placeholder string) string {
	special := func(r rune) bool {
		return !unicode.IsLetter(r) && !unicode.IsDigit(r) && !strings.ContainsRune("-_.:/[]", r)
	}
	switch {
	case control.Word(text) != text || text[0] == '-' || strings.ContainsFunc(text, special):
		return placeholder
	case strings.ContainsAny(text, "[]"): // as in an address of IPv6
		return `"` + text + `"`
	}
	return text
}

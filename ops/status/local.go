package status

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"
	"unicode"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/core/standing"
	"github.com/swim-go/swim/internal/node"
	"github.com/swim-go/swim/internal/node/cause"
	"github.com/swim-go/swim/internal/node/snapshot"
)

// Some faults show only at the member that has them. It checks them for each
// view, and puts the findings there.

const (
	// maxOwn is the maximum number of findings in a View, and maxOwnText that
	// of the bytes in each of their texts.
	maxOwn, maxOwnText = 8, 1024
	// maxAlike is the maximum number of members whose own findings of one kind
	// are listed.
	maxAlike = 3
	// maxQuiet is the maximum number of sources that a member checks although
	// they send no more.
	maxQuiet = 4
	// factsAge is the time for which the results of checks are used again.
	factsAge = time.Second
)

// localFacts are the results of the checks of a member.
type localFacts struct {
	namesake string
	findings []Finding
	at       time.Time // when the checks ended
}

// recentFacts returns the results of checks of known faults that are at most
// factsAge old. Any client of the page can cause them, and they open streams and
// write a file.
func (s *Status) recentFacts(ctx context.Context) localFacts {
	facts := <-s.facts // for at most checkTime
	defer func() { s.facts <- facts }()
	if time.Since(facts.at) >= factsAge {
		// If this viewer goes away, the next one must not miss a fault.
		facts = s.checkLocal(context.WithoutCancel(ctx), false)
	}
	return facts
}

// checkLocal checks the name, the snapshot, the seeds and the state of this node. With
// thorough, it also tests those without a known fault.
func (s *Status) checkLocal(ctx context.Context, thorough bool) (facts localFacts) {
	wait := checkTime
	if end, limited := ctx.Deadline(); limited {
		wait = min(wait, time.Until(end)/2)
	}
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	n, name := node.Of(s.node), s.node.Local().Name
	var snapshot, seeds, state, quiet []Finding
	var checks sync.WaitGroup
	checks.Go(func() { snapshot = snapshotFindings(name, n.Snapshot(ctx, thorough)) })
	checks.Go(func() {
		if empty, _ := n.Seeds(ctx, thorough); empty != nil {
			seeds = []Finding{{
				Kind: "SEEDS", Text: "the seeds of " + name + " yield no address: " + oneLine(empty),
				Next: "add members to the file or the DNS name in Config.Seeds; no restart is needed",
			}}
		}
	})
	checks.Go(func() {
		if err := n.OversizedState(ctx, thorough); err != nil {
			state = []Finding{{
				Kind: "STATE", Text: name + " cannot exchange states: " + oneLine(err),
				Next: "make the state of the StateDelegate smaller, or increase Limits.PayloadBytes on all members",
			}}
		}
	})
	checks.Go(func() { quiet = s.checkQuiet(ctx, thorough) })
	if s.guest == nil {
		facts.namesake = n.Namesake(ctx)
	}
	checks.Wait()
	facts.findings = slices.Concat(standingFindings(name, n), registryFindings(name, n), snapshot, seeds, state, quiet)
	for i := range facts.findings {
		facts.findings[i].Members = []string{name}
	}
	facts.at = time.Now()
	return facts
}

// standingFindings reports a node that its members do not list. The other reasons
// for which a node does not count have their own rules.
func standingFindings(name string, n node.Inspector) []Finding {
	reason, err := n.Standing()
	if reason != standing.Rejected {
		return nil
	}
	return []Finding{{
		Kind: "ADMIT", Text: name + " is no member: " + oneLine(err),
		Next: "give it an address, metadata and a token that the members admit; if they have forgotten it, join it again",
	}}
}

func registryFindings(name string, n node.Inspector) []Finding {
	err := n.RegistryProblem()
	if err == nil {
		return nil
	}
	return []Finding{{
		Kind: "REGISTRY", Text: "the registry of " + name + " is " + oneLine(err),
		Next: "remove that cause; until then, its copies of these tables are absent or outdated",
	}}
}

func snapshotFindings(name string, state snapshot.State) []Finding {
	switch {
	case state.Err != nil:
		return []Finding{{
			Kind: "SNAPSHOT", Text: fmt.Sprintf("%s cannot write its snapshot %.256s: %s", name, state.Path, oneLine(state.Err)),
			Next: "set Config.Snapshot to a path that nothing else uses, in a writable folder with free space",
		}}
	case state.Taken != nil:
		return []Finding{{
			Kind: "SNAPSHOT", Text: fmt.Sprintf("%s does not use the snapshot %.256s: %s", name, state.Path, oneLine(state.Taken)),
			Next: "correct Config.Snapshot, Config.Name or Config.Cluster; if the change is intended, move the file in use to that path", Note: true,
		}}
	}
	return nil
}

// checkQuiet reports processes with another key that have stopped sending. Each
// may be of a cluster that was contacted by mistake, so it is only a note,
// unless this node is alone: then its own key is as likely to be wrong.
func (s *Status) checkQuiet(ctx context.Context, thorough bool) (found []Finding) {
	alone, name := len(s.node.Members()) == 1, s.node.Local().Name
	if !thorough && !alone {
		return nil
	}
	var addrs []string
	for _, r := range s.node.Refusals() {
		if foreign[r.Reason].kind == "KEY" && hasPort(r.From) && len(addrs) < maxQuiet && !slices.Contains(addrs, r.From) &&
			!s.recent(r) && (alone || time.Since(r.Last) < failedTime) {
			addrs = append(addrs, r.From)
		}
	}
	occupants := s.checkAll(ctx, addrs)
	for _, addr := range addrs {
		if why := foreign[occupants[addr].Reason]; why.kind == "KEY" {
			found = append(found, Finding{
				Kind: why.kind, Text: fmt.Sprintf("%s refuses %s: %s, and has stopped sending", name, addr, why.text),
				Next: "if the two belong to one cluster, give them the same keys, and join them", Note: !alone,
			})
		}
	}
	return found
}

// oneLine returns an error as part of a finding.
func oneLine(err error) string {
	text := strings.NewReplacer("swim: ", "", "\n", "; ").Replace(err.Error())
	if most := maxOwnText / 2; len(text) > most {
		if space := strings.LastIndexByte(text[:most], ' '); space > most/2 {
			most = space
		}
		text = strings.ToValidUTF8(text[:most], "") + " …"
	}
	return strings.Join(strings.Fields(text), " ")
}

var (
	// seedLine matches the error of one seed, and captures its name.
	seedLine = regexp.MustCompile(`^seed ("[^"]*")`)
	// particulars matches the names and addresses in such an error.
	particulars = regexp.MustCompile(`"[^"]*"|\S*\d\S*`)
)

// seedErrors returns the errors of seeds as part of a finding: up to maxAlike
// different ones, each with the other seeds that have it.
func seedErrors(err error) string {
	var texts, shapes []string
	alike := make(map[string][]string)
	for line := range strings.Lines(err.Error()) {
		line = strings.TrimSpace(line)
		_, after, _ := strings.Cut(line, `seed "`) // the first line has a prefix
		shape, seed := particulars.ReplaceAllString(`"`+after, ""), seedLine.FindStringSubmatch(line)
		if seed != nil && slices.Contains(shapes, shape) {
			alike[shape] = append(alike[shape], seed[1])
		} else {
			texts, shapes = append(texts, oneLine(errors.New(line))), append(shapes, shape)
		}
	}
	for i, shape := range shapes {
		if len(alike[shape]) > 0 {
			texts[i] += "; likewise " + list(alike[shape])
		}
	}
	if more := len(texts) - maxAlike; more > 0 {
		texts = append(texts[:maxAlike], "and "+counted(more, "other error"))
	}
	return strings.Join(texts, "; ")
}

// plausible reports whether a correct member may have put f into its view. The
// kind may be one of a later version.
func (f *Finding) plausible() bool {
	const maxKind = 16
	return f.Kind != "" && len(f.Kind) <= maxKind && !strings.ContainsFunc(f.Kind, func(r rune) bool { return !unicode.IsUpper(r) }) &&
		len(f.Text) <= 2*maxOwnText && len(f.Next) <= maxOwnText && len(f.Members) <= 1
}

// findOwn reports the findings of the members themselves. A mistake in a shared
// configuration gives all of them the same one.
func findOwn(e *examination) {
	type class struct {
		kind string
		note bool
	}
	count, last := make(map[class]int), make(map[class]int)
	for _, v := range e.Views {
		for _, f := range v.Findings {
			c := class{f.Kind, f.Note}
			if count[c]++; count[c] <= maxAlike {
				f.Members, last[c] = []string{v.Name}, len(e.found)
				e.found = append(e.found, f)
			} else {
				e.found[last[c]].Members = append(e.found[last[c]].Members, v.Name)
			}
		}
	}
	for _, i := range last {
		if f := &e.found[i]; len(f.Members) > 1 {
			f.Text += "; likewise " + list(f.Members[1:])
		}
	}
}

// noteAlone records whether this node should have joined a cluster, and why it
// has not. It has no other member.
func (s *Status) noteAlone(ctx context.Context, r *Report) {
	n := node.Of(s.node)
	if _, r.joinError = n.Seeds(ctx, false); r.joinError == nil {
		r.joinFailed, r.joinError = n.JoinError()
	}
	r.unready = s.readyNow()
	r.alone = r.joinError != nil || r.unready != nil
	r.gaveUp = s.guest == nil && r.unready == nil && !r.joinFailed.IsZero() && time.Since(r.joinFailed) > failedJoinTime
}

// failedJoinTime is the time for which a failed Join is a problem. Nothing
// repeats it, so a node that is still alone then may be meant to be.
const failedJoinTime = 10 * time.Second

// joinRemedies are those for a node that cannot join, by its cause.Mismatch.
var joinRemedies = map[string]string{
	otherKey:           keyRemedy,
	"Forged":           keyRemedy,
	"Sealed":           keyRemedy,
	"Unsealed":         keyRemedy,
	"OtherCluster":     "restart it with the Config.Cluster of its seeds, or correct Config.Seeds",
	"ClockSkew":        "synchronize its clock and those of its seeds",
	badCertificate:     certificateRemedy,
	otherCertificate:   certificateRemedy,
	cause.OtherProcess: "restart it with another Config.Name",
}

const (
	keyRemedy         = "give it the same keys (Config.Sealer) as its seeds"
	certificateRemedy = "give both sides a valid certificate of the same authority, each for its own Config.Name"
)

func findAlone(e *examination) {
	text, next := e.By+" has not joined a cluster", "remove that cause, or correct Config.Seeds"
	switch {
	case !e.alone:
		return
	case e.joinError == nil && e.unready != nil:
		text += ": " + strings.TrimSuffix(oneLine(e.unready), ": "+context.Canceled.Error())
		next = e.either("start the other members, or "+e.join(""), "start the other members, or join one")
	case e.guest():
		text += ": " + oneLine(e.joinError)
		next = "check the addresses that it joins, and that it has their keys and their Config.Label"
	default:
		if remedy := joinRemedies[cause.Mismatch(e.joinError)]; remedy != "" {
			next = remedy
		} else if !e.joinFailed.IsZero() {
			next = "remove that cause"
		}
		if !e.joinFailed.IsZero() { // unlike the seeds, nothing tries it again
			text += ", as a join failed " + age(e.At, e.joinFailed) + " ago"
			next += "; then " + e.join("")
		}
		text += ": " + seedErrors(e.joinError)
	}
	if e.gaveUp {
		e.note("ALONE", text, "if it is to be in that cluster, "+next, e.By)
		return
	}
	e.find("ALONE", text, next, e.By)
}

// hasPort reports whether the source of a refusal is an address, and not only a
// host. In a network in memory the two are the same.
func hasPort(from string) bool { return host(from) != from || !strings.ContainsAny(from, ".[") }

// recent reports whether the source of a refusal may still be sending.
func (s *Status) recent(r swim.Refusal) bool {
	timing := s.node.Timing()
	limit := refusalTime(timing, r.Reason)
	if !hasPort(r.From) && s.guest == nil {
		// No check can tell, but connections are not lost. A node doubles the
		// time between its attempts, and varies it by a quarter.
		const minGap, minLimit = time.Second / 2, 8 * time.Second
		limit = max(timing.SeedInterval, 0)*5/4 + minLimit
		if gap := node.Of(s.node).RefusalGap(r.From, r.Reason); gap > minGap {
			limit = min(limit, max(4*gap, minLimit))
		}
	}
	return time.Since(r.Last) < limit
}

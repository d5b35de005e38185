package status

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/control"
	"github.com/swim-go/swim/internal/core/standing"
	"github.com/swim-go/swim/internal/guest"
	"github.com/swim-go/swim/internal/node"
	"github.com/swim-go/swim/query"
)

const (
	// reportAge is the time for which a report is used again, so that any
	// number of viewers asks the cluster no more often.
	reportAge = 5 * time.Second
	// askTime is the maximum time to wait for views. A member that needs
	// longer is reported as silent.
	askTime = 2 * time.Second
	// settleTries is the number of times that the cluster is asked while
	// views differ. They do for a moment after each change.
	settleTries = 3
	settlePause = time.Second
)

// Report has the views of all members of a cluster, and the problems in them.
type Report struct {
	At time.Time `json:"at"`
	// By is the member that asked the others.
	By string `json:"by"`
	// Protocol is "memberlist" in a cluster of that protocol, and else empty.
	Protocol string `json:"protocol,omitempty"`
	// Summary is one sentence.
	Summary string `json:"summary"`
	// Findings are the problems, the worst first.
	Findings []Finding `json:"findings"`
	// Views are those of the members that answered, and Silent are the live
	// members that did not. Mute members run without this package, or
	// run memberlist.
	Views  []*View  `json:"views"`
	Silent []string `json:"silent,omitempty"`
	Mute   []string `json:"mute,omitempty"`
	// Members are all members that By knows, itself included.
	Members []swim.Peer `json:"members"`

	inFlags func(string) string // nil unless By is an agent; see control.WithFlags

	overTCP  bool             // see Status.overTCP
	pinged   bool             // the members have pinged each other for their views
	reached  map[string]bool  // the Silent members that respond to a ping
	heard    map[string]bool  // the members with a bad link that respond to others
	declined map[string]error // the Silent members that sent no view, and why

	alone      bool      // By should have joined a cluster, and has not
	joinError  error     // why, if that is known
	joinFailed time.Time // when, if it is the error of a Join
	gaveUp     bool      // that is long ago, and By needs no other member
	unready    error     // the result of Ready

	badAddress string // see node.Inspector.AddressProblem

	expired bool // a node has rejected the certificate of By as expired

	timings map[string]timingFields // of the Views that lack some, by name

	ports     map[string]portState // of the members with a problem
	forgotten map[string]bool      // the failed Members that a guest lists no more
}

// OK reports whether nothing is wrong.
func (r *Report) OK() bool {
	return !slices.ContainsFunc(r.Findings, func(f Finding) bool { return !f.Note })
}

// Report asks all members for their views. It waits 2 seconds for slow ones,
// or 3 among more than 65 members, and returns a report of the last 5 seconds if
// there is one.
func (s *Status) Report(ctx context.Context) (*Report, error) {
	s.asking.Lock()
	defer s.asking.Unlock()
	if s.latest != nil && time.Since(s.latest.At) < reportAge {
		return s.latest, nil
	}
	// If this viewer goes away, the next one must not find all members silent.
	r, err := s.ask(context.WithoutCancel(ctx), viewRequest{}, askTime)
	if err == nil {
		s.latest = r
	}
	return r, err
}

// Examine is like Report, but lets the members ping each other first, and asks
// again while views differ because something has just changed. wait is the
// maximum time to wait for the members each time. Among more than 65 members,
// each pings a sample.
//
// Each member also sends long pings, writes its snapshot and looks up its
// seeds. This node opens a stream to each refused node, and to the 16 latest
// failed members. If a later process has the name of this node, the report has
// only the view of this one: the members respond to the other.
func (s *Status) Examine(ctx context.Context, wait time.Duration) (*Report, error) {
	for try := 1; ; try++ {
		r, err := s.ask(ctx, viewRequest{Ping: true}, wait)
		if err != nil || len(r.groups()) < 2 || try == settleTries {
			return r, err
		}
		select {
		case <-time.After(settlePause):
		case <-ctx.Done():
			return r, nil
		}
	}
}

// ask asks all members once.
func (s *Status) ask(ctx context.Context, request viewRequest, wait time.Duration) (*Report, error) {
	r := &Report{At: time.Now(), By: s.node.Local().Name, pinged: request.Ping, declined: make(map[string]error)}
	r.overTCP, r.inFlags = s.overTCP(), control.Flags(ctx)
	collect := s.collect
	if s.guest != nil {
		collect = s.collectGuests
	}
	if err := collect(ctx, request, wait, r); err != nil {
		return nil, err
	}
	r.reached = s.pingSilent(ctx, r.Silent)
	if request.Ping {
		s.retestStreams(ctx, r, wait)
	}
	if r.Members = s.members(); len(r.Members) == 1 {
		s.noteAlone(ctx, r)
	}
	r.badAddress = node.Of(s.node).AddressProblem()
	s.verify(ctx, r)
	if s.guest != nil {
		s.completeGuest(ctx, r)
	}
	slices.SortFunc(r.Views, func(a, b *View) int { return compareNames(a.Name, b.Name) })
	slices.SortFunc(r.Silent, compareNames)
	slices.SortFunc(r.Mute, compareNames)
	r.Findings = diagnose(r)
	r.Summary = r.summarize()
	return r, nil
}

// collect asks the members for their views. The answers also travel through
// relays, in case the link to a member is the problem. That triples them, so a
// large cluster is first asked without relays, unless the members would have to
// repeat their pings.
func (s *Status) collect(ctx context.Context, request viewRequest, wait time.Duration, r *Report) error {
	// The members send their answers only to a process that they list.
	reason, _ := node.Of(s.node).Standing()
	if s.queries == nil || reason == standing.Replaced || reason == standing.Rejected {
		ctx, cancel := context.WithTimeout(ctx, wait)
		defer cancel()
		r.Views = append(r.Views, s.view(ctx, request))
		return nil
	}
	relayed := []query.Option{query.Relays(2)}
	if stats := s.node.Stats(); request.Ping || stats.Alive+stats.Suspect-1 <= maxPeers {
		return s.askViews(ctx, request, wait, r, nil, relayed...)
	}
	if err := s.askViews(ctx, request, wait/2, r, nil); err != nil || len(r.Silent) == 0 {
		return err
	}
	if len(r.Silent) <= maxPeers { // all members receive these names
		relayed = append(relayed, query.To(r.Silent...))
	}
	missing := setOf(r.Silent)
	r.Silent, r.declined = nil, make(map[string]error)
	err := s.askViews(ctx, request, wait, r, missing, relayed...)
	r.Silent = slices.AppendSeq(r.Silent, maps.Keys(missing)) // they have failed or left meanwhile
	return err
}

// askViews adds the answers to one question to r. Unless missing is nil, it only
// adds those of its members, and removes them from it.
func (s *Status) askViews(ctx context.Context, request viewRequest, wait time.Duration, r *Report, missing map[string]bool, options ...query.Option) error {
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	question, err := json.Marshal(request)
	if err != nil {
		return err
	}
	for answer := range s.queries.Ask(ctx, viewQuestion, question, options...) {
		err, name := answer.Err, answer.From.Name
		if err != nil && name == "" {
			return err
		}
		if missing != nil && !missing[name] {
			continue
		}
		delete(missing, name)
		v := &View{Timing: s.node.Timing()} // for the fields that an earlier version does not have
		if err == nil {
			err = r.readView(name, v, answer.Payload)
		}
		r.addAnswer(name, v, err)
	}
	return nil
}

// readView reads the answer of the named member into v.
func (r *Report) readView(name string, v *View, answer []byte) error {
	if v.read(answer) != nil || v.Name != name {
		return errBadView
	}
	r.noteTiming(name, answer)
	return nil
}

func (r *Report) addAnswer(name string, v *View, err error) {
	switch {
	case errors.Is(err, query.ErrUnhandled), errors.Is(err, guest.ErrMute):
		r.Mute = append(r.Mute, name)
	case errors.Is(err, errBadView), errors.Is(err, guest.ErrBusy), errors.Is(err, guest.ErrUnknown):
		r.Silent, r.declined[name] = append(r.Silent, name), err
	case err != nil:
		r.Silent = append(r.Silent, name)
	default:
		v.Name = name // JSON changes a name that is not UTF-8
		r.Views = append(r.Views, v)
	}
}

func sortMembers(members []swim.Peer) {
	slices.SortFunc(members, func(a, b swim.Peer) int { return compareNames(a.Name, b.Name) })
}

// compareNames orders names as people do: node-2 comes before node-10.
func compareNames(a, b string) int {
	restA, restB := a, b
	for restA != "" && restB != "" {
		m, n := digits(restA), digits(restB)
		if m == 0 || n == 0 {
			if restA[0] != restB[0] {
				return cmp.Compare(restA[0], restB[0])
			}
			restA, restB = restA[1:], restB[1:]
			continue
		}
		x, y := strings.TrimLeft(restA[:m], "0"), strings.TrimLeft(restB[:n], "0")
		if order := cmp.Or(cmp.Compare(len(x), len(y)), cmp.Compare(x, y)); order != 0 {
			return order
		}
		restA, restB = restA[m:], restB[n:]
	}
	return cmp.Or(cmp.Compare(len(restA), len(restB)), cmp.Compare(len(a), len(b)), cmp.Compare(a, b))
}

// digits returns the number of digits at the start of text.
func digits(text string) int {
	return len(text) - len(strings.TrimLeft(text, "0123456789"))
}

// group is a set of members with the same view.
type group struct {
	names []string
	live  int // the number of live members in the view
}

// groups returns the different views, the one of most members first.
func (r *Report) groups() (groups []group) {
	index := make(map[string]int) // by digest
	for _, v := range r.Views {
		i, known := index[v.Digest]
		if !known {
			i, index[v.Digest] = len(groups), len(groups)
			groups = append(groups, group{live: v.Alive + v.Suspect})
		}
		groups[i].names = append(groups[i].names, v.Name)
	}
	slices.SortStableFunc(groups, func(a, b group) int { return cmp.Compare(len(b.names), len(a.names)) })
	return groups
}

func (r *Report) summarize() string {
	switch n := len(r.Mute); n {
	case 0:
		return r.summarizeViews()
	case 1:
		return r.summarizeViews() + "; 1 more cannot report its view"
	default:
		return fmt.Sprintf("%s; %d more cannot report their views", r.summarizeViews(), n)
	}
}

func (r *Report) summarizeViews() string {
	if len(r.Views) == 0 {
		return "no member answered in time, not even " + r.By + " itself"
	}
	answered := counted(len(r.Views), "member") + " answered"
	if groups := r.groups(); len(groups) > 1 {
		return fmt.Sprintf("%s, with %d different views", answered, len(groups))
	}
	if len(r.Views) == 1 {
		return answered + ": " + r.By + " itself"
	}
	return answered + ", and all see the same cluster"
}

func counted(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}

func setOf[T comparable](all []T) map[T]bool {
	set := make(map[T]bool, len(all))
	for _, element := range all {
		set[element] = true
	}
	return set
}

// list returns names as text, and only the first ones if there are many.
func list(names []string) string {
	const most = 4
	switch n := len(names); {
	case n == 0:
		return "none"
	case n == 1:
		return names[0]
	case n <= most:
		return strings.Join(names[:n-1], ", ") + " and " + names[n-1]
	}
	return fmt.Sprintf("%s and %d others", strings.Join(names[:most-1], ", "), len(names)-most+1)
}

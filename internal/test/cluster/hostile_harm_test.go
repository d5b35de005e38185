package cluster_test

import (
	"fmt"
	"maps"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/swim-go/swim"
)

// counts returns the victim's counters of dropped input, by name.
func counts(s swim.Stats) map[string]uint64 {
	all := make(map[string]uint64)
	for _, v := range []reflect.Value{reflect.ValueOf(s.Drops), reflect.ValueOf(s.Protocol)} {
		for i := range v.NumField() {
			if v.Field(i).CanUint() {
				all[v.Type().Field(i).Name] += v.Field(i).Uint()
			}
		}
	}
	return all
}

// sum adds up counters, "A|B" say.
func sum(counts map[string]uint64, names string) (n uint64) {
	for name := range strings.SplitSeq(names, "|") {
		n += counts[name]
	}
	return n
}

// ordinary are the fields of swim.Drops that count in healthy clusters too.
var ordinary = []string{"Invalid", "Misdirected", "Looped", "Unexpected", "RefusalsSent", "MembersFull", "RelaysFull", "JoinsFull"}

func isDrop(name string) bool {
	_, ok := reflect.TypeFor[swim.Drops]().FieldByName(name)
	return ok && !slices.Contains(ordinary, name)
}

// snapshot is all that an attack must not change.
type snapshot struct {
	views      map[string][]swim.Member
	news       int
	goroutines int
	heap       uint64
	allocated  uint64
	counts     map[string]uint64
	stalls     uint64
}

func (g *siege) look() snapshot {
	s := snapshot{views: make(map[string][]swim.Member), news: len(g.news()), counts: counts(g.victim.Stats())}
	for _, node := range g.nodes {
		s.views[node.Local().Name] = node.Members(swim.Alive, swim.Suspect, swim.Failed, swim.Left)
		s.stalls += node.Stats().Stalls
	}
	var m runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&m)
	s.goroutines, s.heap, s.allocated = runtime.NumGoroutine(), m.HeapAlloc, m.TotalAlloc
	return s
}

// overloaded reports whether the members that are not attacked have stalled for
// as long as a probe waits. Then the machine explains a suspicion.
func (g *siege) overloaded() bool {
	return slices.ContainsFunc(g.nodes[1:], func(n *swim.Node) bool { return n.Stats().Stalled >= n.Timing().ProbeTimeout })
}

// newsSince returns the events after a snapshot that the machine does not
// explain.
func (g *siege) newsSince(before snapshot) []string {
	news := g.news()[before.news:]
	if !g.overloaded() {
		return news
	}
	return slices.DeleteFunc(news, func(line string) bool {
		return strings.Contains(line, ": suspected ") || strings.Contains(line, ": recovered ")
	})
}

// sameMembers reports whether two views differ by no more than the machine
// explains.
func (g *siege) sameMembers(a, b []swim.Member) bool {
	return slices.EqualFunc(a, b, func(a, b swim.Member) bool {
		if a != b && max(a.State, b.State) == swim.Suspect && g.overloaded() {
			a.State = b.State
		}
		return a == b
	})
}

const (
	// heapSlack is by how much the heap may differ for reasons of its own.
	heapSlack = 4 << 20
	// allocatedAtMost is the maximum number of bytes that may be allocated
	// during one attack, including the attacker's own packets: far less
	// than any of them claims.
	allocatedAtMost = 16 << 20
)

// harm returns the differences from the state before.
func (g *siege) harm(before snapshot) (problems []string) {
	g.Helper()
	say := func(format string, args ...any) { problems = append(problems, fmt.Sprintf(format, args...)) }
	// Effects of the attack may be about to end.
	end := time.Now().Add(g.patience)
	writers := len(g.nodes) // each node has one for a while after a slow packet
	after := g.look()
	allocated := after.allocated - before.allocated // each further look allocates too
	for ; time.Now().Before(end) && (after.goroutines > before.goroutines+writers || after.heap > before.heap+heapSlack); after = g.look() {
		runtime.Gosched()
	}
	if after.goroutines > before.goroutines+writers {
		say("%d goroutines, %d before", after.goroutines, before.goroutines)
	}
	if after.heap > before.heap+heapSlack {
		say("%d bytes of heap, %d before", after.heap, before.heap)
	}
	if allocated > allocatedAtMost {
		say("%d bytes were allocated", allocated)
	}
	if news := g.newsSince(before); len(news) > 0 {
		say("the users heard %q; %d stalls", news, after.stalls-before.stalls)
	}
	if !maps.EqualFunc(after.views, before.views, g.sameMembers) {
		say("the members are %+v, and were %+v", after.views, before.views)
	}
	return problems
}

// unlike says which of the counters in must did not rise, where "A|B" asks for
// one of them, and which other reasons to drop something than those in may did.
// Being too fast for a limit is always one of those.
func (g *siege) unlike(before map[string]uint64, must, may []string) (problems []string) {
	g.Helper()
	now := counts(g.victim.Stats())
	rose := make(map[string]uint64)
	for name, n := range now {
		if n > before[name] {
			rose[name] = n - before[name]
		}
	}
	allowed := []string{"Oversized"} // for processed
	for _, any := range may {
		allowed = append(allowed, strings.Split(any, "|")...)
	}
	for _, any := range must {
		each := strings.Split(any, "|")
		allowed = append(allowed, each...)
		if !slices.ContainsFunc(each, func(name string) bool { return rose[name] > 0 }) {
			problems = append(problems, fmt.Sprintf("%s did not rise; what did: %v", any, rose))
		}
	}
	for name, n := range rose {
		if isDrop(name) && !slices.Contains(allowed, name) && !strings.HasSuffix(name, "Rate") {
			problems = append(problems, fmt.Sprintf("%s rose by %d, want %v", name, n, must))
		}
	}
	return problems
}

// attack runs a row, and fails if it harmed a node or was not counted under the
// right reason.
func (g *siege) attack(do func(), must, may []string) {
	g.Helper()
	var unlike []string
	despiteStalls(func() bool { // a stall adds timeouts to the counters, but excuses no harm
		before := g.look()
		do()
		g.processed()
		// A stream that was opened and closed may still wait to be accepted.
		final := func(problem string) bool { return !strings.Contains(problem, "did not rise") }
		unlike = g.unlike(before.counts, must, may)
		for end := time.Now().Add(patience); len(unlike) > 0 && !slices.ContainsFunc(unlike, final) && time.Now().Before(end); {
			pause(time.Millisecond)
			unlike = g.unlike(before.counts, must, may)
		}
		for _, problem := range g.harm(before) {
			g.Error(problem)
		}
		return len(unlike) == 0
	})
	for _, problem := range unlike {
		g.Error(problem)
	}
}

// within runs a row as a test of its own.
func (g *siege) within(name string, row func()) {
	outer := g.T
	defer func() { g.T = outer }()
	outer.Run(name, func(t *testing.T) {
		g.T = t
		row()
	})
}

// well fails unless the cluster works: all probes are answered, and the victim
// accepts a new member.
func (g *siege) well() {
	g.Helper()
	acked := make([]uint64, len(g.nodes))
	for i, node := range g.nodes {
		acked[i] = node.Stats().Protocol.Answered
	}
	for i, node := range g.nodes {
		g.eventually("a probe is acked", func() bool { return node.Stats().Protocol.Answered > acked[i] })
	}
	cfg := swim.Config{Name: "late", Bind: "127.0.0.1:0"}
	g.configure(&cfg)
	g.join(start(g.T, cfg))
	for _, node := range g.nodes {
		// After a stall, a node lists a newcomer as failed until it responds.
		g.eventually("the newcomer is alive", func() bool { m, _ := node.Member("late"); return m.State == swim.Alive })
		s := node.Stats()
		if suspects := s.Suspect > 0 || s.Protocol.Suspicions > 0; suspects && !g.overloaded() || s.Failed+s.Left > 0 || s.Drops.Panics > 0 {
			g.Errorf("%s: %+v", node.Local().Name, s)
		}
	}
}

package broadcast_test

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/broadcast"
	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/sim"
)

// ledger checks the contract of package broadcast in a simulated cluster: each
// process delivers the broadcasts of each other one once and in order, or tells
// the number of those that it missed.
type ledger struct {
	t *testing.T
	*sim.Sim
	met    map[[2]process]time.Duration // when a process first had the other one as a member
	frozen map[*sim.Node]bool
	births map[string][]uint64         // the epochs in which the lives of a node began
	said   map[process][]time.Duration // the times of the broadcasts of a process
	heard  map[[2]process]*account     // by listener and origin
	worst  time.Duration               // until a broadcast was delivered, of those sent at from or later
	from   time.Duration
	missed int
}

// process is one life of a node.
type process struct {
	name string
	life int
}

// account counts the broadcasts of an origin that a process has delivered.
type account struct {
	first, last int // numbers; 0 at the beginning
	missed      int // since last
}

func processOf(n *sim.Node) process { return process{n.Name, n.Life()} }

func newLedger(t *testing.T, seed uint64) *ledger {
	l := &ledger{
		t: t, Sim: sim.New(seed), met: map[[2]process]time.Duration{}, births: map[string][]uint64{}, frozen: map[*sim.Node]bool{},
		said: map[process][]time.Duration{}, heard: map[[2]process]*account{},
	}
	l.Broadcasts = broadcast.DefaultLimits()
	l.Net.StreamTime = sim.StreamTime
	l.OnBroadcast = l.note
	l.OnEvent = func(n *sim.Node, e *step.Event) {
		if e.Kind == step.Changed && protocol.Live(e.After.State) {
			key := [2]process{processOf(n), {e.After.Name, l.lifeOf(e.After.Name, e.After.Epoch)}}
			if _, ok := l.met[key]; !ok {
				l.met[key] = l.Now()
			}
		}
	}
	return l
}

// start starts a process and lets it join.
func (l *ledger) start(name string) *sim.Node {
	n := l.Start(name)
	l.births[name] = append(l.births[name], n.M.Local().Epoch)
	l.join(n, n.Life())
	return n
}

// join tries one node after the other until it knows most of them.
func (l *ledger) join(n *sim.Node, life int) {
	if n.Life() != life || !n.Up() || n.M.Len() > len(l.Nodes())/2 {
		return
	}
	for {
		if seed := l.Nodes()[l.Rand().IntN(len(l.Nodes()))]; seed != n {
			l.Join(n, seed.Name)
			break
		}
	}
	l.At(l.Now()+time.Second, func() { l.join(n, life) })
}

func (l *ledger) cluster(size int) {
	for i := range size {
		l.start(fmt.Sprint("n", i))
	}
	l.Run(l.Now() + 15*time.Second)
}

func (l *ledger) say(n *sim.Node, bytes int) {
	l.t.Helper()
	p := processOf(n)
	l.said[p] = append(l.said[p], l.Now())
	text := fmt.Appendf(nil, "%s %d %d ", p.name, p.life, len(l.said[p]))
	if result := l.Broadcast(n, "chat", "", append(text, make([]byte, bytes)...)); result != broadcast.Queued {
		l.t.Fatalf("at %v the broadcast of %s: result %d", l.Now(), n.Name, result)
	}
}

func (l *ledger) note(n *sim.Node, d *broadcast.Delivery) {
	if d.Missed > 0 {
		l.missed += d.Missed
		// An origin's process is known by its epoch, and the latest one is told.
		a := l.account(n, process{d.From.Name, l.lifeOf(d.From.Name, d.From.Epoch)})
		a.missed += d.Missed
		return
	}
	words := strings.SplitN(string(d.Payload[:min(len(d.Payload), 100)]), " ", 4) // name, life, number, and any bytes
	if len(words) < 4 || words[0] != d.From.Name {
		l.t.Fatalf("%s delivers %.40q from %s", n.Name, d.Payload, d.From.Name)
	}
	from := process{name: words[0]}
	from.life, _ = strconv.Atoi(words[1])
	number, _ := strconv.Atoi(words[2])
	a := l.account(n, from)
	if a.first == 0 {
		a.first = number - a.missed
	} else if number != a.last+a.missed+1 {
		l.t.Errorf("at %v %s delivers number %d of %v after %d, and told %d missed", l.Now(), n.Name, number, from, a.last, a.missed)
	}
	a.last, a.missed = number, 0
	if said := l.said[from][number-1]; said >= l.from {
		l.worst = max(l.worst, l.Now()-said)
	}
}

func (l *ledger) lifeOf(name string, epoch uint64) int {
	life := 0
	for _, birth := range l.births[name] {
		if birth <= epoch {
			life++
		}
	}
	return life
}

func (l *ledger) account(n *sim.Node, from process) *account {
	key := [2]process{processOf(n), from}
	if l.heard[key] == nil {
		l.heard[key] = new(account)
	}
	return l.heard[key]
}

// grace is the time after which two processes that have met hear each other.
const grace = time.Second

// settled reports whether each process that runs has got all broadcasts of the
// others that run, or was told of those that are missing.
func (l *ledger) settled() bool { return l.open(func(string, ...any) {}) == 0 }

// open counts the pairs of processes of which one lacks broadcasts of the other
// and was not told.
func (l *ledger) open(report func(string, ...any)) (open int) {
	for _, n := range l.Nodes() {
		for _, origin := range l.Nodes() {
			from := processOf(origin)
			said := l.said[from]
			if !n.Up() || !origin.Up() || n == origin || len(said) == 0 {
				continue
			}
			since := max(l.met[[2]process{processOf(n), from}], l.met[[2]process{from, processOf(n)}]) + grace
			a := l.account(n, from)
			switch {
			case a.first == 0 && a.missed == 0 && said[len(said)-1] < since:
			case a.last+a.missed < len(said) && (a.first > 0 || said[len(said)-a.missed-1] >= since):
				report("%s has %d of %v, was told %d missed, and %d were sent", n.Name, a.last, from, a.missed, len(said))
				open++
			case a.first > 1 && said[a.first-2] >= since:
				report("%s begins with number %d of %v, but number %d was sent at %v, %v after they met",
					n.Name, a.first, from, a.first-1, said[a.first-2], said[a.first-2]-since+grace)
				open++
			}
		}
	}
	return open
}

// reunited reports whether all processes that run have each other as members.
// One that was declared failed repeatedly is kept out for minutes.
func (l *ledger) reunited() bool {
	for _, n := range l.Nodes() {
		for _, other := range l.Nodes() {
			if member, _ := n.M.Member(other.Name); n.Up() && other.Up() && (!protocol.Live(member.State) || member.Epoch != other.M.Local().Epoch) {
				return false
			}
		}
	}
	return true
}

// await fails unless all is delivered or told within a time.
func (l *ledger) await(limit time.Duration) {
	l.t.Helper()
	for end := l.Now() + limit; !l.settled(); l.Run(l.Now() + 20*time.Millisecond) {
		if l.Now() >= end {
			l.open(l.t.Errorf)
			return
		}
	}
}

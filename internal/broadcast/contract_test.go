package broadcast_test

import (
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/broadcast"
	"github.com/swim-go/swim/internal/protocol"
	"github.com/swim-go/swim/internal/sim"
	"github.com/swim-go/swim/internal/test/testenv"
)

// contract has a test for each row of the table in doc.go.
var contract = []struct {
	promise string
	test    func(t *testing.T)
}{
	{"once, in order", testOnceInOrder},
	{"joining", testJoining},
	{"restarting", testRestarting},
	{"gaps", testGaps},
	{"last words", testLastWords},
	{"bounded", testBounded},
	{"cheap", testCheap},
}

func TestContract(t *testing.T) {
	testenv.Long(t)
	text, err := os.ReadFile("doc.go")
	if err != nil {
		t.Fatal(err)
	}
	_, table, _ := strings.Cut(string(text), "# The contract")
	table, _, _ = strings.Cut(table, "# The life")
	var promises []string
	for _, row := range regexp.MustCompile(`(?m)^//\t(\S.*?)  `).FindAllStringSubmatch(table, -1) {
		promises = append(promises, row[1])
	}
	if len(promises) != len(contract) {
		t.Fatalf("the table has the rows %q, and there are %d tests", promises, len(contract))
	}
	for i, row := range contract {
		if row.promise != promises[i] {
			t.Errorf("row %d is %q, and its test %q", i, promises[i], row.promise)
		}
		t.Run(row.promise, row.test)
	}
}

func testOnceInOrder(t *testing.T) {
	for _, translated := range []bool{false, true} {
		for _, loss := range []float64{0, 0.3} {
			l := newLedger(t, 1)
			l.cluster(12)
			l.Net.Translated, l.Net.Loss = translated, loss
			for i := range 240 {
				bytes := 200
				if i%40 == 0 {
					bytes = 5000
				}
				l.say(l.Nodes()[i%12], bytes)
				l.Run(l.Now() + 10*time.Millisecond)
			}
			l.await(15 * time.Second)
			if l.missed > 0 {
				t.Errorf("translated %v, loss %v: %d missed", translated, loss, l.missed)
			}
		}
	}
}

func testJoining(t *testing.T) {
	joins, slow := testenv.Rounds(40, 400), 0
	for seed := range joins {
		l := newLedger(t, uint64(seed))
		l.cluster(5)
		l.say(l.Node("n0"), 10)
		l.Run(l.Now() + time.Minute)
		late := l.Start("late")
		l.births["late"] = append(l.births["late"], late.M.Local().Epoch)
		l.say(late, 10)
		l.Run(l.Now() + time.Duration(seed%2)*11*time.Second)
		l.Join(late, "n1")
		l.Run(l.Now() + time.Second)
		l.from, l.worst = l.Now(), 0
		for _, n := range l.Nodes() {
			l.say(n, 10)
		}
		l.await(time.Second)
		if l.missed > 0 {
			t.Errorf("seed %d: %d missed", seed, l.missed)
		}
		if l.worst > 100*time.Millisecond {
			slow++
		}
	}
	// One of a thousand pushed broadcasts misses a member, and a comparison
	// repairs that. If all wait for one, something else is wrong.
	if slow > joins/10 {
		t.Errorf("after %d of %d joins, the next broadcasts take more than 100 ms", slow, joins)
	}
}

func testRestarting(t *testing.T) {
	l := newLedger(t, 3)
	l.cluster(5)
	for range 10 {
		l.say(l.Node("n0"), 10)
		l.say(l.Node("n1"), 10)
		l.Run(l.Now() + 50*time.Millisecond)
	}
	l.Run(l.Now() + time.Second)
	n := l.Node("n3")
	l.Crash(n)
	l.start("n3")
	l.Run(l.Now() + 5*time.Second)
	if got := n.B.Stats(); got.Delivered != 0 || got.Missed != 0 {
		t.Errorf("the new process delivers %d old broadcasts, and misses %d", got.Delivered, got.Missed)
	}
	l.say(l.Node("n0"), 10)
	l.await(time.Second)
}

func testGaps(t *testing.T) {
	for name, cut := range map[string]func(l *ledger, n *sim.Node) (heal func()){
		"paused":      func(l *ledger, n *sim.Node) func() { l.Freeze(n); return func() { l.Release(n) } },
		"partitioned": func(l *ledger, n *sim.Node) func() { l.Net.Partition([]string{n.Name}); return l.Net.Heal },
	} {
		l := newLedger(t, 4)
		l.SocketBytes = 0 // or it would get some of them from its socket
		l.cluster(5)
		l.say(l.Node("n0"), 10)
		l.Run(l.Now() + time.Second)
		n := l.Node("n4")
		heal := cut(l, n)
		for range 20 {
			l.say(l.Node("n0"), 10)
			l.say(l.Node("n1"), 10) // it has sent nothing before
			l.Run(l.Now() + 10*time.Millisecond)
		}
		l.Run(l.Now() + 25*time.Second)
		heal()
		if !l.RunUntil(l.Now()+time.Minute, func() bool { return n.M.Len() == 5 && !n.M.Isolated() }) {
			t.Fatalf("%s: it does not return", name)
		}
		l.await(5 * time.Second)
		if got := n.B.Stats(); got.Missed != 40 || l.missed != 40 {
			t.Errorf("%s: told of %d missed broadcasts, the counter has %d, want 40", name, l.missed, got.Missed)
		}
	}
}

func testLastWords(t *testing.T) {
	for _, bytes := range []int{10, 50_000} {
		for seed := range uint64(10) {
			l := newLedger(t, seed)
			l.cluster(8)
			l.Net.Loss = 0.1
			leaver := l.Node("n5")
			l.say(leaver, bytes)
			l.RunUntil(l.Now()+time.Second, func() bool { return leaver.B.Settled(l.Now()) })
			l.Leave(leaver)
			l.Run(l.Now() + time.Millisecond)
			l.Crash(leaver)
			heard := func() (n int) {
				for _, other := range l.Nodes() {
					n += l.account(other, processOf(leaver)).last
				}
				return n
			}
			if !l.RunUntil(l.Now()+9*time.Second, func() bool { return heard() == 7 }) {
				t.Errorf("seed %d: %d of 7 have the last %d bytes", seed, heard(), bytes)
			}
		}
	}
}

func testBounded(t *testing.T) {
	l := newLedger(t, 5)
	l.Broadcasts = broadcast.Limits{QueueBytes: 1 << 14, KeepBytes: 1 << 16, PayloadBytes: 1 << 20, Origins: 6}
	l.cluster(12)
	for round := range 3 {
		for _, n := range l.Nodes() {
			l.say(n, 100)
			l.Run(l.Now() + 5*time.Second)
			for _, n := range l.Nodes() {
				if got := n.B.Stats(); got.KeptBytes > 1<<16 || got.QueueBytes > 1<<14 {
					t.Fatalf("round %d: %+v", round, got)
				}
			}
		}
	}
	l.await(time.Second) // and the ledger notices repeated ones
	if l.missed > 0 {
		t.Errorf("%d missed", l.missed)
	}
	l.quiet()
}

func testCheap(t *testing.T) {
	l := newLedger(t, 6)
	l.cluster(8)
	l.quiet()
	l.say(l.Node("n0"), 10)
	l.Run(l.Now() + 15*time.Second)
	l.quiet()
}

// quiet fails if a message about broadcasts is sent within a minute.
func (l *ledger) quiet() {
	l.t.Helper()
	count := func() (n uint64) {
		for _, node := range l.Nodes() {
			for _, kind := range []uint8{protocol.Broadcast, protocol.Fetch, protocol.Fetched} {
				n += node.Sent.ByKind[kind]
			}
		}
		return n
	}
	before := count()
	l.Run(l.Now() + time.Minute)
	if n := count() - before; n > 0 {
		l.t.Errorf("%d messages in a quiet minute", n)
	}
}

package sim

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/broadcast"
	"github.com/swim-go/swim/internal/test/testenv"
)

// audience checks that each node receives each broadcast once, and in the order of its
// origin.
type audience struct {
	t    *testing.T
	s    *Sim
	sent map[string]int            // by origin
	got  map[string]map[string]int // by receiver and origin: the number of broadcasts, which is the last one
	at   map[string]time.Duration  // the time of sending, by text
	late time.Duration             // the longest delay
	sum  time.Duration
	n    int

	ignored string // a text that is not a number
}

// talking returns a cluster whose nodes can broadcast.
func talking(seed uint64) *Sim {
	s := New(seed)
	s.Broadcasts = broadcast.DefaultLimits()
	return s
}

func listen(t *testing.T, s *Sim) *audience {
	a := &audience{t: t, s: s, sent: map[string]int{}, got: map[string]map[string]int{}, at: map[string]time.Duration{}}
	s.OnBroadcast = a.hear
	return a
}

// say broadcasts the next number of a node, padded to a length.
func (a *audience) say(n *Node, channel string, bytes int) {
	a.t.Helper()
	a.sent[n.Name]++
	text := fmt.Sprintf("%s %d ", n.Name, a.sent[n.Name])
	a.at[text] = a.s.Now()
	payload := make([]byte, max(bytes, len(text)))
	copy(payload, text)
	if result := a.s.Broadcast(n, channel, "", payload); result != broadcast.Queued {
		a.t.Fatalf("%v: %s cannot broadcast: %d", a.s.Now(), n.Name, result)
	}
}

func (a *audience) hear(n *Node, e *broadcast.Delivery) {
	if e.Missed > 0 || a.ignored != "" && string(e.Payload) == a.ignored {
		return
	}
	origin, rest, _ := strings.Cut(string(e.Payload), " ")
	digits, _, _ := strings.Cut(rest, " ")
	number, _ := strconv.Atoi(digits)
	heard := a.got[n.Name]
	if heard == nil {
		heard = map[string]int{}
		a.got[n.Name] = heard
	}
	if origin != e.From.Name || number != heard[origin]+1 {
		a.t.Errorf("%v: %s hears number %d of %s by %s, and had %d", a.s.Now(), n.Name, number, origin, e.From.Name, heard[origin])
	}
	heard[origin] = number
	took := a.s.Now() - a.at[string(e.Payload[:len(origin)+len(digits)+2])]
	a.late = max(a.late, took)
	a.sum += took
	a.n++
}

// missing counts the broadcasts that a running node has not received.
func (a *audience) missing() (n int) {
	for _, listener := range a.s.nodes {
		for origin, sent := range a.sent {
			if listener.up && origin != listener.Name {
				n += sent - a.got[listener.Name][origin]
			}
		}
	}
	return n
}

func broadcastTotals(s *Sim) (t broadcast.Stats) {
	for _, n := range s.nodes {
		b := n.B.Stats()
		t.Sent += b.Sent
		t.Received += b.Received
		t.Duplicates += b.Duplicates
		t.Delivered += b.Delivered
		t.Missed += b.Missed
		t.Passed += b.Passed
		t.Shed += b.Shed
		t.Compared += b.Compared
		t.Repaired += b.Repaired
		t.Fetched += b.Fetched
		t.FetchesFailed += b.FetchesFailed
		t.Refused += b.Refused
		t.Replaced += b.Replaced
		t.Waiting += b.Waiting
		t.Held += b.Held
		t.KeptBytes = max(t.KeptBytes, b.KeptBytes)
	}
	return t
}

// chatter makes random nodes broadcast at a rate.
func chatter(a *audience, perSecond int, from, until time.Duration, bytes int) {
	gap := time.Second / time.Duration(perSecond)
	for at := from; at < until; at += gap {
		a.s.At(at, func() {
			n := a.s.nodes[a.s.rng.IntN(len(a.s.nodes))]
			if n.up && !n.leaving {
				a.say(n, "chat", bytes)
			}
		})
	}
}

// 64 nodes send 200 broadcasts a second for five seconds, on a network that loses a tenth of
// the packets and duplicates a tenth. Each node receives each one once, in order.
func TestBroadcastsReachAllOnce(t *testing.T) {
	testenv.Exhaustive(t)
	for seed := range uint64(testenv.Rounds(1, 2)) {
		s := talking(seed)
		cluster(s, 64)
		s.Run(15 * time.Second)
		a := listen(t, s)
		s.Net.Loss, s.Net.Duplicate = 0.1, 0.1
		var most broadcast.Stats
		sent := s.nodes[5].Sent
		chatter(a, 200, s.Now(), s.Now()+5*time.Second, 200)
		for range 50 {
			s.Run(s.Now() + 100*time.Millisecond)
			if b := broadcastTotals(s); b.Waiting > most.Waiting {
				most = b
			}
		}
		during := s.nodes[5].Sent
		if !s.RunUntil(s.Now()+6*time.Second, every(s, 50*time.Millisecond, func() bool { return a.missing() == 0 })) {
			t.Errorf("seed %d: %d are missing", seed, a.missing())
		}
		total := broadcastTotals(s)
		t.Logf("seed %d: worst %v, mean %v, most waiting per node %d; a node sends %d packets/s, %d KB/s; %+v", seed, a.late, a.sum/time.Duration(a.n),
			most.Waiting/64, (during.Packets-sent.Packets)/5, (during.PacketBytes-sent.PacketBytes)/5000, total)
		if a.n != 1000*63 || total.Missed != 0 || total.Shed != 0 {
			t.Errorf("seed %d: %d delivered, want %d; %+v", seed, a.n, 1000*63, total)
		}
		s.Run(s.Now() + 30*time.Second)
		if total = broadcastTotals(s); total.KeptBytes != 0 || total.Waiting != 0 || total.Held != 0 {
			t.Errorf("seed %d: kept when all is over: %+v", seed, total)
		}
		if s.nodes[0].M.Len() != 64 {
			t.Errorf("%d members", s.nodes[0].M.Len())
		}
	}
}

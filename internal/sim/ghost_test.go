package sim

import (
	"fmt"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/core/step"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/wire"
)

// TestNoGhosts: a node was cut off or paused for so long that all others have forgotten
// the members that went meanwhile. When it returns, it does not bring them back.
func TestNoGhosts(t *testing.T) {
	testenv.Exhaustive(t)
	for _, away := range []string{"cut off", "paused", "paused unnoticed"} {
		for _, size := range []int{4, 9, 30} {
			t.Run(fmt.Sprintf("%s of %d", away, size), func(t *testing.T) {
				for seed := range uint64(testenv.Rounds(2, 4)) {
					returnLate(t, seed, size, away)
				}
			})
		}
	}
}

func returnLate(t *testing.T, seed uint64, size int, away string) {
	s := New(seed)
	s.Params.ForgetAfter = 3 * time.Minute
	s.Unnoticed = away == "paused unnoticed"
	s.Net.Streams = seed%2 == 0
	cluster(s, size)
	s.Run(5 * time.Minute)
	n := s.Node("n1")
	if away == "cut off" {
		s.Net.Partition([]string{"n1"})
	} else {
		s.Freeze(n)
	}
	s.Run(s.Now() + time.Duration(seed+1)*500*time.Millisecond)
	gone := map[string]bool{"n2": true, "n3": size > 4, "n5": size > 6}
	for name := range gone {
		switch {
		case !gone[name]:
		case name == "n2":
			s.Crash(s.Node(name))
		default:
			left := s.Node(name)
			s.Leave(left)
			s.At(s.Now()+5*time.Second, func() { s.Crash(left) })
		}
	}
	s.Run(s.Now() + 10*time.Minute)
	s.OnEvent = func(by *Node, e *step.Event) {
		if e.Kind == step.Changed && gone[e.After.Name] && (by != n || e.After.State == wire.Alive) {
			t.Errorf("seed %d: %s says %s is %v", seed, by.Name, e.After.Name, e.After.State)
		}
	}
	s.Net.Heal()
	if away != "cut off" {
		s.Release(n)
	}
	back := s.Now()
	// The one that returns still lists those who went, as gone.
	live := func() (wrong string) {
		for _, a := range s.Nodes() {
			for _, b := range s.Nodes() {
				if m, _ := a.M.Member(b.Name); a.Up() && (m.State == wire.Alive) != b.Up() {
					return fmt.Sprintf("%s believes that %s is %v", a.Name, b.Name, m.State)
				}
			}
		}
		return ""
	}
	// It probes each of 30 members once in half a minute.
	if !s.RunUntil(back+time.Minute, func() bool { return live() == "" }) {
		t.Errorf("seed %d: a minute later %s", seed, live())
	}
	s.Run(back + 3*time.Minute)
}

// TestLongPartitionHeals: two halves that have forgotten each other meet again. All
// members are old and unknown to the others, and each has to say that it is alive.
func TestLongPartitionHeals(t *testing.T) {
	testenv.Exhaustive(t)
	for _, streams := range []bool{true, false} {
		for _, size := range []int{6, 40, 100} {
			s := New(uint64(size))
			s.Params.ForgetAfter = 3 * time.Minute
			s.Net.Streams = streams
			cluster(s, size)
			s.Run(10 * time.Second)
			half := make([]string, size/2)
			for i := range half {
				half[i] = fmt.Sprint("n", i)
			}
			s.Net.Partition(half)
			s.Run(5 * time.Minute)
			s.Net.Heal()
			s.Join(s.Node("n0"), fmt.Sprint("n", size-1))
			began := s.Now()
			if s.Node("n0").M.Len() != size/2 {
				t.Fatalf("n0 knows %d members, want %d", s.Node("n0").M.Len(), size/2)
			}
			for Disagreement(s) != "" && s.Now() < began+15*time.Second {
				s.Run(s.Now() + 500*time.Millisecond)
			}
			if problem := Disagreement(s); problem != "" {
				t.Errorf("streams %v, %d members, after 15 s: %.300s", streams, size, problem)
			}
		}
	}
}

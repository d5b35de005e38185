package cluster_test

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/security"
	"github.com/swim-go/swim/transport"
)

// A link that is cut in one direction hides behind relays: both members stay
// alive. The two ends, and no others, have to say that it is degraded.
func TestOneWayLinkIsDegraded(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		nodes := n.cluster("a", "b", "c", "d")
		n.pass(time.Minute)
		for _, node := range nodes {
			for _, p := range node.Peers() {
				if p.Degraded || p.Direct != p.Probed || p.Probed != 8 || time.Since(p.Measured) > 10*time.Second {
					t.Errorf("%s: %+v", node.Local().Name, p)
				}
			}
		}
		n.Cut([]string{"a"}, []string{"b"})
		cut := time.Now().Add(time.Millisecond) // an ack of b may be on its way
		n.pass(time.Minute)
		for _, node := range nodes {
			own, degraded := node.Local().Name, 0
			for _, p := range node.Peers() {
				isCut := own == "a" && p.Name == "b" || own == "b" && p.Name == "a"
				if p.State != swim.Alive || p.Degraded != isCut || isCut && (p.Direct != 0 || p.Measured.After(cut)) {
					t.Errorf("%s: %+v", own, p)
				}
				if isCut {
					degraded++
				}
			}
			if s := node.Stats(); s.DegradedLinks != degraded || s.Failed > 0 || degraded > 0 && s.Protocol.AnsweredByRelay+s.Protocol.AnsweredByStream == 0 {
				t.Errorf("%s: %d degraded links, want %d; %+v", own, s.DegradedLinks, degraded, s.Protocol)
			}
		}
		// The old failures say nothing about a link that works again,
		// nor about the next process with that name.
		n.Heal()
		n.pass(time.Minute)
		for _, node := range nodes {
			if s := node.Stats(); s.DegradedLinks != 0 {
				t.Errorf("%s: %d degraded links after the repair", node.Local().Name, s.DegradedLinks)
			}
		}
	})
}

// A degraded link ends with the member.
func TestFailedMembersHaveNoLink(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		nodes := n.cluster("a", "b", "c")
		n.Cut([]string{"a"}, []string{"b"})
		n.eventually("the link is degraded", func() bool { return nodes[0].Stats().DegradedLinks == 1 })
		_ = nodes[1].Close()
		n.waitState(nodes[0], "b", swim.Failed)
		if p, _ := nodes[0].Peer("b"); p.Degraded || p.Probed != 0 || !p.Measured.IsZero() || nodes[0].Stats().DegradedLinks != 0 {
			t.Errorf("%+v, %d degraded links", p, nodes[0].Stats().DegradedLinks)
		}
		// Nor does the next process with its name inherit one.
		n.Heal()
		n.join(n.start("b"), "c")
		n.waitState(nodes[0], "b", swim.Alive)
		if p, _ := nodes[0].Peer("b"); p.Degraded || p.Probed > 1 {
			t.Errorf("%+v", p)
		}
	})
}

// A node that was cut off itself does not blame its links afterwards.
func TestIsolationDegradesNoLink(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		a := n.cluster("a", "b", "c")[0]
		n.Isolate("a")
		n.pass(20 * time.Second)
		if s := a.Stats(); !s.Isolated || s.DegradedLinks != 2 {
			t.Fatalf("isolated: %v, with %d degraded links", s.Isolated, s.DegradedLinks)
		}
		n.Heal()
		n.eventually("packets arrive again", func() bool { return !a.Stats().Isolated })
		if s := a.Stats(); s.DegradedLinks != 0 {
			t.Errorf("%d degraded links after the isolation", s.DegradedLinks)
		}
	})
}

func TestProbeTimes(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		n.SetFaults(transport.Faults{MinDelay: 700 * time.Microsecond, MaxDelay: 700 * time.Microsecond})
		node := n.cluster("a", "b")[0]
		n.pass(time.Minute)
		s, total := node.Stats(), uint64(0)
		for _, count := range s.ProbeTimes {
			total += count
		}
		direct := s.Protocol.Answered - s.Protocol.AnsweredByRelay - s.Protocol.AnsweredByStream
		if s.ProbeTimes[3] < 50 || s.ProbeTimes[3] != total || total != direct || s.ProbeTime != time.Duration(total)*1400*time.Microsecond {
			t.Errorf("%v in %v, want only responses of 1 to 2 ms, and %d", s.ProbeTimes, s.ProbeTime, direct)
		}
	})
}

func TestPing(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		nodes := n.cluster("a", "b", "c")
		a := nodes[0]
		n.SetFaults(transport.Faults{MinDelay: 3 * time.Millisecond, MaxDelay: 3 * time.Millisecond})
		if took, err := a.Ping(t.Context(), "b"); took != 6*time.Millisecond || err != nil {
			t.Errorf("%v, %v", took, err)
		}
		if took, err := a.Ping(t.Context(), "a"); took != 0 || err != nil {
			t.Errorf("itself: %v, %v", took, err)
		}
		if _, err := a.Ping(t.Context(), "x"); !errors.Is(err, swim.ErrUnknownMember) {
			t.Errorf("an unknown member: %v", err)
		}
		// A relay reaches b, and the ping does not ask one. It raises
		// no suspicion either.
		n.Cut([]string{"a"}, []string{"b"})
		before, began := a.Stats().Protocol, time.Now()
		errs := make(chan error)
		for range 40 { // more than can be under way
			go func() {
				_, err := a.Ping(t.Context(), "b")
				errs <- err
			}()
		}
		for range 40 {
			if err := <-errs; err == nil {
				t.Error("a ping over a cut link was answered")
			}
		}
		if _, err := a.Ping(t.Context(), "b"); !errors.Is(err, swim.ErrUnconfirmed) {
			t.Error(err)
		}
		if after := a.Stats().Protocol; after.Suspicions != before.Suspicions || time.Since(began) > 3*time.Second {
			t.Errorf("%+v after %v", after, time.Since(began))
		}
		_ = a.Close()
		if _, err := a.Ping(t.Context(), "c"); !errors.Is(err, swim.ErrClosed) {
			t.Errorf("after Close: %v", err)
		}
	})
}

// Two halves of equal size know equally many members. Only View tells them
// apart.
func TestViewTellsHalvesApart(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		nodes := n.cluster("a", "b", "c", "d")
		views := func() (list [4]uint64) {
			for i, node := range nodes {
				list[i] = node.Stats().View
			}
			return list
		}
		n.eventually("one view", func() bool { v := views(); return v[0] == v[1] && v[1] == v[2] && v[2] == v[3] })
		n.Partition([]string{"a", "b"}, []string{"c", "d"})
		n.eventually("two views", func() bool {
			v := views()
			return v[0] == v[1] && v[2] == v[3] && v[0] != v[2] && len(nodes[0].Members()) == 2 && len(nodes[2].Members()) == 2
		})
	})
}

// The counters say that a key is wrong, and Refusals which node has it.
func TestRefusalsNameTheSource(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		sealed := func(cfg *swim.Config) {
			cfg.Sealer = security.NewSealer(security.NewKeyring(security.GenerateKey()))
		}
		a, x := n.start("a", sealed), n.start("x", sealed)
		if err := x.Join(t.Context(), "a"); err == nil {
			t.Fatal("a node with another key has joined")
		}
		n.pass(time.Second)
		refusals := a.Refusals()
		if len(refusals) == 0 || refusals[0].From != "x" || refusals[0].Reason != "UnknownKey" || refusals[0].Count == 0 || time.Since(refusals[0].Last) > 20*time.Second {
			t.Errorf("%+v", refusals)
		}
	})
}

// Forged addresses push out old sources and take no memory.
func TestRefusalsAreBounded(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		a := n.start("a")
		for i := range 100 {
			m := n.listen(fmt.Sprint("x", i))
			for range i + 1 {
				if err := m.WritePacket([]byte("no message"), "a"); err != nil {
					t.Fatal(err)
				}
			}
			n.pass(time.Millisecond * 2)
		}
		refusals := a.Refusals()
		if len(refusals) != 32 || refusals[0].Count != 100 || refusals[0].From != "x99" || refusals[31].Count != 69 {
			t.Errorf("%d: %+v", len(refusals), refusals)
		}
	})
}

func TestNearestMembers(t *testing.T) {
	bubble(t, func(t *testing.T, n network) {
		nodes := n.cluster("a", "b", "c", "d")
		n.SetFaults(transport.Faults{MinDelay: time.Millisecond, MaxDelay: time.Millisecond})
		n.pass(time.Minute)
		n.Cut([]string{"a"}, []string{"b"})
		n.eventually("the link is bad", func() bool { p, _ := nodes[0].Peer("b"); return p.Degraded })
		if got := nodes[0].Near(); len(got) != 3 || got[2] != "b" {
			t.Errorf("the nearest are %v, want b last of three", got)
		}
		if got := nodes[0].Near("b", "x", "c", "a"); !slices.Equal(got, []string{"a", "c", "b", "x"}) {
			t.Errorf("the nearest are %v", got)
		}
	})
}

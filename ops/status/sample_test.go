package status

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
)

func numbered(i int) string { return fmt.Sprintf("n%04d", i) }

// peersOf returns the peers of member self among n.
func peersOf(self, n int) (all []Peer) {
	for i := range n {
		if i != self {
			all = append(all, Peer{Name: numbered(i), State: swim.Alive})
		}
	}
	return all
}

func TestSampleHasAFixedSize(t *testing.T) {
	for n, want := range map[int][2]int{1: {0, 0}, 65: {64, 64}, 66: {65, 8}, 300: {128, 8}, 1000: {128, 8}} {
		if targets, long := toPing(peersOf(0, n), numbered(0), shortSample); [2]int{len(targets), len(long)} != want {
			t.Errorf("among %d, %d get a ping and %d a long one; want %d", n, len(targets), len(long), want)
		}
	}
}

func TestSamplesCoverAllLinksAndFormARing(t *testing.T) {
	const size = maxPeers/2 + 1
	const n = 2*size + 1
	links := make(map[[2]string]bool)
	for i := range n {
		self := numbered(i)
		targets, long := toPing(peersOf(i, n), self, size)
		for _, p := range targets {
			links[[2]string{min(self, p.Name), max(self, p.Name)}] = true
		}
		if !slices.ContainsFunc(targets, func(p *Peer) bool { return p.Name == numbered((i+1)%n) && long[p] }) {
			t.Errorf("%s sends the next member no long ping", self)
		}
	}
	if len(links) != n*(n-1)/2 {
		t.Errorf("%d links among %d members are tested", len(links), n)
	}
}

// Racks have 50 members with similar names here.
func TestSampleLeavesTheRack(t *testing.T) {
	_, long := toPing(peersOf(0, 1000), numbered(0), shortSample)
	if !slices.ContainsFunc(slices.Collect(maps.Keys(long)), func(p *Peer) bool { return p.Name > numbered(250) }) {
		t.Error("only the next racks get long pings")
	}
}

func TestMissedProbesExtendTheSample(t *testing.T) {
	all := peersOf(0, 1000)
	for i := range all {
		all[i].Direct, all[i].Probed = 7, 8
	}
	missed, bad := &all[900], &all[901]
	missed.Direct, bad.Direct, bad.Degraded = 6, 0, true
	targets, _ := toPing(all, numbered(0), shortSample)
	if len(targets) != shortSample+1+maxDoubted || targets[0] != bad || !slices.Contains(targets, missed) {
		t.Errorf("%d are pinged, first %s", len(targets), targets[0].Name)
	}
}

func TestBadHostIsJudgedByItsSample(t *testing.T) {
	r := crowd(4 * shortSample)
	r.pinged = true
	for _, v := range r.Views[1 : 1+shortSample] {
		v.Peers = []Peer{{Name: r.By, State: swim.Alive, Degraded: true}}
	}
	if found := diagnose(r); len(found) != 1 || found[0].Kind != "HOST" {
		t.Errorf("%d findings, first %v", len(found), found[0])
	}
}

// Each member of the two groups has a third of its tested links cut.
func TestCutBetweenGroupsIsNoBadHost(t *testing.T) {
	const group = 70
	r, number := crowd(200), make(map[string]int)
	for i, m := range r.Members {
		number[m.Name] = i
	}
	r.pinged = true
	for i, v := range r.Views {
		var peers []Peer
		for _, m := range r.Members {
			if m.Name != v.Name {
				peers = append(peers, Peer{Name: m.Name, State: swim.Alive})
			}
		}
		pinged, _ := toPing(peers, v.Name, shortSample)
		for _, p := range pinged {
			if i/group+number[p.Name]/group == 1 {
				p.Degraded, p.Probed = true, 3
			}
		}
		v.addPeers(peers)
	}
	found := diagnose(r)
	for _, f := range found {
		if f.Kind != "LINK" {
			t.Fatalf("%s: %s", f.Kind, f.Text)
		}
	}
	if len(found) == 0 {
		t.Error("no finding")
	}
}

func TestLargeSite(t *testing.T) {
	testenv.Slow(t)
	const n = maxPeers + 6
	addr := func(i int) string { return fmt.Sprintf("10.0.0.%d:7946", i+1) }
	withSite(t, "UDP", 0, func(s *site) {
		for i := range n {
			s.start(numbered(i), func(c *setup) { c.addr = addr(i) })
		}
		time.Sleep(20 * time.Second)
		asker := s.agents[numbered(0)]
		bytes := func() (sent, received uint64) {
			for _, a := range s.agents {
				stats := a.Stats()
				sent += stats.PacketBytesOut + stats.StreamBytesOut
			}
			stats := asker.Stats()
			return sent / n, (stats.PacketBytesIn + stats.StreamBytesIn) / n
		}
		report := func() {
			s.Helper()
			if r, err := asker.status.ask(s.Context(), viewRequest{}, askTime); err != nil || len(r.Views) != n || len(r.Silent) > 0 {
				s.Fatalf("%d views, %v are silent, %v", len(r.Views), r.Silent, err)
			}
			time.Sleep(time.Second) // for the copies
		}
		_, before := bytes()
		report()
		sent, received := bytes()
		if received-before > 1500 {
			s.Errorf("a report brings %d bytes from each member", received-before)
		}
		lines := s.doctor(numbered(0))
		if after, _ := bytes(); len(lines) > 0 || after-sent > 40_000 {
			s.Errorf("each member sends %d bytes; the findings are %q", after-sent, lines)
		}

		for _, c := range []struct {
			drops func(from, to string, bytes int) bool
			want  string
		}{
			{func(_, to string, bytes int) bool { return to == addr(9) && bytes > 1200 }, "MTU long packets between n0009 and …1200 bytes pass"},
			// Only the ring is sure to test the first of these paths.
			{func(from, to string, bytes int) bool {
				return from == addr(9) && (to == addr(10) || to == addr(7) || to == addr(8)) && bytes > 1200
			}, "MTU long packets between n0009 and each of n0007, n0008 and n0010 "},
			{func(from, to string, _ int) bool { return from == addr(40) && to == addr(0) }, "LINK n0000 and n0040 "},
		} {
			s.drop(c.drops)
			if lines := s.doctor(numbered(0)); !says(c.want)(lines) {
				s.Errorf("the findings are %q, want %q", lines, c.want)
			}
		}
		report() // one view needs a relay

		// So many are silent that all are asked again.
		s.drop(func(from, to string, _ int) bool { return from != addr(1) && to == addr(0) })
		if r, err := asker.status.ask(s.Context(), viewRequest{}, askTime); err != nil || len(r.Views)+len(r.Silent) != n {
			s.Errorf("%d views and %d silent members, %v", len(r.Views), len(r.Silent), err)
		}
	})
}

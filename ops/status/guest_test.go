package status

import (
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/guest"
	"github.com/swim-go/swim/internal/node"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/interop"
	"github.com/swim-go/swim/transport"
)

// guests is a cluster on the wire of memberlist, in virtual time. Member i is
// named n<i>.
type guests struct {
	*testing.T
	network  *transport.MemoryNetwork
	nodes    []*swim.Node
	statuses []*Status // of the first ones; the others are mute
}

func guestAddr(i int) string { return fmt.Sprintf("10.0.0.%d:7946", i) }

func withGuests(t *testing.T, answering, mute int, test func(*guests)) {
	testenv.Virtual(t, func(t *testing.T) {
		g := &guests{T: t, network: transport.NewMemoryNetwork(1)}
		for i := range answering + mute {
			sockets, err := g.network.Listen(guestAddr(i))
			g.check(err)
			wire, err := interop.Listen(interop.Config{Sockets: sockets})
			g.check(err)
			n, err := swim.Start(swim.Config{Name: fmt.Sprint("n", i), Transport: wire, Logger: slog.New(slog.DiscardHandler)})
			g.check(err)
			defer n.Close()
			if g.nodes = append(g.nodes, n); i < answering {
				g.statuses = append(g.statuses, New(n, nil, Options{}))
			}
			if i > 0 {
				g.check(n.Join(t.Context(), guestAddr(0)))
			}
		}
		time.Sleep(time.Minute)
		test(g)
	})
}

func (g *guests) check(err error) {
	g.Helper()
	if err != nil {
		g.Fatal(err)
	}
}

// want examines the cluster at n0, and compares the summary and the findings
// with their beginnings. Notes have a *.
func (g *guests) want(want ...string) {
	g.Helper()
	r, err := g.statuses[0].Examine(g.Context(), 3*time.Second)
	g.check(err)
	got := []string{r.Summary}
	for _, f := range r.Findings {
		got = append(got, map[bool]string{true: "*"}[f.Note]+f.Kind+" "+f.Text)
		if strings.Contains(f.Next, "swim join") || strings.Contains(f.Next, "package") {
			g.Errorf("a program of memberlist cannot %q", f.Next)
		}
	}
	if !slices.EqualFunc(got, want, strings.HasPrefix) {
		g.Errorf("got %q, want %q", got, want)
	}
}

func (g *guests) cut(a, b int) { g.network.Cut([]string{guestAddr(a)}, []string{guestAddr(b)}) }

func TestGuestsAgreeAndMuteOnesAreNoProblem(t *testing.T) {
	withGuests(t, 3, 2, func(g *guests) {
		began := time.Now()
		g.want("3 members answered, and all see the same cluster", "*MUTE n3 and n4")
		if took := time.Since(began); took > 0 {
			g.Errorf("mute members were awaited for %v", took)
		}
		if pong, err := g.statuses[0].pingFrom(g.Context(), "n1", "n4"); err != nil || pong.Error != "" {
			g.Errorf("n1 pings n4: %v, %v", pong, err)
		}
		if _, err := g.statuses[0].pingFrom(g.Context(), "n4", "n1"); err == nil || !strings.Contains(err.Error(), "n4: the member does not answer") {
			g.Errorf("n4 pings n1: %v", err)
		}
	})
}

func TestGuestsNameTheMemberOrTheLink(t *testing.T) {
	for name, c := range map[string]struct {
		answering int
		cuts      [][2]int
		want      []string
	}{
		"the link to a member that answers": {3, [][2]int{{0, 1}}, []string{"2 members", "LINK n0 and n1", "*MUTE"}},
		"the link to a mute member":         {3, [][2]int{{0, 4}}, []string{"3 members", "LINK n0 and n4", "*MUTE"}},
		"two links are no firewall":         {2, [][2]int{{0, 3}, {1, 4}}, []string{"2 members", "LINK n0 and n3", "LINK n1 and n4", "*MUTE"}},
		"a member that answers":             {3, [][2]int{{1, 0}, {1, 2}, {1, 3}, {1, 4}}, []string{"2 members", "SILENT n1 is listed as live", "*MUTE"}},
	} {
		t.Run(name, func(t *testing.T) {
			withGuests(t, c.answering, 5-c.answering, func(g *guests) {
				for _, cut := range c.cuts {
					g.cut(cut[0], cut[1])
				}
				g.want(c.want...)
			})
		})
	}
}

// No question goes to a process of memberlist, so only pings show its state.
func TestAStoppedMuteMemberIsSilent(t *testing.T) {
	wantFindings(t, "stopped", func(r *Report) {
		for a := range 4 {
			r.cut(a, 4)
		}
		r.Protocol, r.Views, r.Mute = guestProtocol, r.Views[:3], []string{"dan", "eva"}
		r.applyPings()
	}, "SILENT eva", "*MUTE dan cannot")
}

func TestDeclinedQuestions(t *testing.T) {
	declines := func(err error) func(*Report) {
		return func(r *Report) {
			r.Protocol, r.Views, r.declined = guestProtocol, r.Views[:4], make(map[string]error)
			r.addAnswer("eva", nil, err)
		}
	}
	wantFindings(t, "busy", declines(guest.ErrBusy), "*BUSY too many questions arrive at eva")
	wantFindings(t, "unknown", declines(guest.ErrUnknown), "VIEWS ada is not among the live members known to eva")
}

func TestGuestsAnswerAtALimitedRate(t *testing.T) {
	withGuests(t, 2, 0, func(g *guests) {
		for question, most := range map[string]int{`{"wait":1000000000}`: 150, `{"wait":1000000000,"ping":true}`: 7} {
			results, answered := make(chan error), 0
			for range 2 * most {
				go func() {
					_, err := g.statuses[1].answerGuest([]byte(question))
					results <- err
				}()
			}
			for range 2 * most {
				if <-results == nil {
					answered++
				}
			}
			if answered != most {
				g.Errorf("%d of %d questions %s were answered, want %d", answered, 2*most, question, most)
			}
			time.Sleep(2 * time.Second)
		}
		for range 20 { // one operator is only slowed down
			g.want("2 members answered, and all see the same cluster")
		}
	})
}

func TestAPausedGuestSaysSoForAMinute(t *testing.T) {
	withGuests(t, 3, 0, func(g *guests) {
		for range 8 {
			resume, _ := node.Of(g.nodes[1]).Pause()
			time.Sleep(2500 * time.Millisecond)
			resume()
			time.Sleep(3 * time.Second)
		}
		g.want("3 members", "STALLED n1")
		time.Sleep(70 * time.Second)
		g.want("3 members")
	})
}

// Members that do not respond hold their places for the whole wait.
func TestQuestionsUnderWayAreBounded(t *testing.T) {
	withGuests(t, 4, 0, func(g *guests) {
		g.statuses[0].guest.asking = make(chan struct{}, 1)
		g.cut(0, 1)
		g.cut(0, 2)
		began := time.Now()
		r, err := g.statuses[0].Report(g.Context())
		g.check(err)
		if took := time.Since(began); len(r.Views) != 2 || !slices.Equal(r.Silent, []string{"n1", "n2"}) || took < 2*askTime {
			g.Errorf("after %v: %s; silent are %v", took, r.Summary, r.Silent)
		}
	})
}

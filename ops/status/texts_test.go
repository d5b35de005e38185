package status

import (
	"encoding/json"
	"errors"
	"net/http/httptest"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/node"
)

func TestMuteMembersAreNotShownAsBroken(t *testing.T) {
	r := healthy()
	r.Views, r.Silent, r.Mute = r.Views[:3], []string{"dan"}, []string{"eva"}
	cells := newMatrix(r).Cells
	if mute, silent := cells[4*5], cells[3*5]; mute.Class != "mute" || mute.Title != "eva cannot report its view" || silent.Title != "dan did not answer" {
		t.Errorf("the mute member is %v, and the silent one %v", mute, silent)
	}
	if got := r.summarize(); got != "3 members answered, and all see the same cluster; 1 more cannot report its view" {
		t.Error(got)
	}
	wantFindings(t, "one", func(r *Report) { r.Mute = []string{"eva"} }, "*MUTE eva cannot report its view")
	wantFindings(t, "two", func(r *Report) { r.Mute = []string{"dan", "eva"} }, "*MUTE dan and eva cannot report their views")
}

func TestAFailureNamesItsReporter(t *testing.T) {
	wantFindings(t, "hearsay", func(r *Report) {
		r.fail(1, time.Minute, hearsay)
		r.Members[1].By = "eva"
	}, "FAILED bob failed 1 min ago: reported by eva")
}

func TestASuspectWithAClosedPortIsNotSilent(t *testing.T) {
	wantFindings(t, "killed", func(r *Report) {
		r.Silent, r.Members[1].State, r.Members[1].Reason = []string{"bob"}, swim.Suspect, "its port refuses connections"
	}, "SUSPECT bob is suspected: its port refuses connections")
}

func TestMetadataOfAGuestThatIsNoTagsIsAnError(t *testing.T) {
	withGuests(t, 1, 0, func(g *guests) {
		for meta, isTags := range map[string]bool{"": true, "b=1&a=2": true, "v1": false, `{"http":80}`: false, "v1&a=2": false} {
			g.check(g.nodes[0].SetMeta(meta))
			w := httptest.NewRecorder()
			g.statuses[0].Control().ServeHTTP(w, httptest.NewRequest("POST", "/v1/tags", strings.NewReader("{}")))
			if strings.Contains(w.Body.String(), "not in the form of tags") == isTags {
				t.Errorf("%q: %s", meta, w.Body)
			}
		}
	})
}

func TestSeedsWithOneErrorShareIt(t *testing.T) {
	withSite(t, "UDP", 2, func(s *site) {
		s.start("x", func(c *setup) { wrongKey(c); c.Seeds = []string{addrOf("a"), addrOf("b"), addrOf("y")} })
		time.Sleep(5 * time.Second)
		lines := s.doctor("x")
		if !says(`ALONE x…; likewise "10.0.0.…seed "10.0.0.25:7946"…refused`)(lines) || strings.Count(lines[0], "different keys") != 1 {
			s.Error(lines)
		}
	})
	if got := oneLine(errors.New(strings.Repeat("certificate ", 100))); !strings.HasSuffix(got, " certificate …") {
		t.Error(got)
	}
}

func TestNoAnswersAreNoAgreement(t *testing.T) {
	if got := (&Report{By: "ada"}).summarize(); got != "no member answered in time, not even ada itself" {
		t.Error(got)
	}
}

// The path passes 1172 bytes, and then nothing while its size is measured.
func TestLostPingsGiveNoSize(t *testing.T) {
	withSite(t, "UDP", 2, func(s *site) {
		_, most := node.Of(s.agents["a"].Node).PacketSizes()
		var overloaded atomic.Bool
		s.drop(func(_, _ string, bytes int) bool {
			if bytes > 512 && bytes < most {
				overloaded.Store(true)
			}
			return bytes > 1172 || overloaded.Load()
		})
		if got := s.agents["a"].status.measurePath(s.Context(), &Peer{Name: "b"}); got != 0 || !overloaded.Load() {
			s.Errorf("%d bytes pass; the search has begun: %v", got, overloaded.Load())
		}
	})
}

func TestEachDifferentSettingHasItsValues(t *testing.T) {
	wantFindings(t, "two fields", func(r *Report) {
		r.Views[3].Timing = swim.Timing{SuspicionMult: 2, PauseGrace: -1}
		r.Views[4].Timing.SuspicionMult = 3
	}, "SETTINGS Timing.SuspicionMult is 2 on dan, 3 on eva, but 0 on the other 3 members; Timing.PauseGrace is off on dan, but 0s on the other 4 members")
	wantFindings(t, "all differ", func(r *Report) {
		for i, v := range r.Views {
			v.Timing.SuspicionMult = i + 1
		}
	}, "SETTINGS Timing.SuspicionMult is 2 on bob, 3 on cora, 4 on dan, different again on eva, but 1 on ada")
}

// The view of such a member has the PauseGrace of the member that asks.
func TestNoValueIsClaimedForAnEarlierVersion(t *testing.T) {
	wantFindings(t, "three earlier members", func(r *Report) {
		for i, v := range r.Views {
			v.Timing.PauseGrace = time.Minute
			if i == 1 {
				v.Timing.PauseGrace = time.Second
			}
			answer, _ := json.Marshal(v)
			if i > 1 {
				answer = regexp.MustCompile(`,"PauseGrace":\d+`).ReplaceAll(answer, nil)
			}
			if err := r.readView(v.Name, v, answer); err != nil {
				t.Fatal(err)
			}
		}
	}, "SETTINGS Timing.PauseGrace is 1s on bob, but 1m0s on ada")
}

func TestPausesLeadToPauseGrace(t *testing.T) {
	r := healthy()
	r.Views[3].Stalled = 0.3
	r.fail(1, time.Minute, "its process is paused or hangs")
	found := diagnose(r)
	if len(found) != 2 || !strings.Contains(found[0].Next, "Timing.PauseGrace") || !strings.Contains(found[1].Next, "Timing.PauseGrace") {
		t.Error(found)
	}
}

func TestAgentKeepsTheNamesOfMembers(t *testing.T) {
	r := healthy()
	r.inFlags = strings.NewReplacer("bob", "-bob").Replace
	r.fail(1, time.Minute, "its process has ended")
	if found := diagnose(r); len(found) != 1 || !strings.HasPrefix(found[0].Text, "bob failed") || !strings.HasSuffix(found[0].Next, "dismiss bob") {
		t.Error(found)
	}
}

func TestLockedOutAgentIsToldToReload(t *testing.T) {
	r := healthy()
	r.inFlags, r.Views = strings.Clone, r.Views[:1]
	for _, m := range r.Members[1:] {
		r.Views[0].Refusals = append(r.Views[0].Refusals, swim.Refusal{From: m.Addr, Reason: "UnknownKey"})
	}
	if found := diagnose(r); len(found) == 0 || !strings.HasSuffix(found[0].Next, "; then: swim keys reload") {
		t.Error(found)
	}
}

// agentWords matches flags, and commands that the socket of Listen refuses.
var agentWords = regexp.MustCompile(`[ (]-[a-z]|swim (join|dismiss|reload|keys)`)

// wantGoNames fails if the finding of a program has advice for an agent.
func wantGoNames(t interface{ Errorf(string, ...any) }, f Finding) {
	if agentWords.MatchString(f.Text + " " + f.Next) {
		t.Errorf("a program is told: %s; %s", f.Text, f.Next)
	}
}

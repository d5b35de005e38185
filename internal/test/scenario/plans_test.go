package scenario

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/swim-go/swim/internal/test/testenv"
)

// storedPlan matches a paragraph of a file in testdata: a comment, a title, and
// the plan with one step in each line. A "slow" or "exhaustive" plan is left to
// those tiers of testenv.
var storedPlan = regexp.MustCompile(`^(?:#.*\n)+(?:(slow |exhaustive |)plan (.+)\n((?s).+))?$`)

func TestPlans(t *testing.T) {
	testenv.Long(t)
	files, _ := filepath.Glob("testdata/*.txt")
	if len(files) == 0 {
		t.Fatal("testdata has no plans")
	}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for paragraph := range strings.SplitSeq(strings.TrimSpace(strings.ReplaceAll(string(text), "\r", "")), "\n\n") {
			if m := storedPlan.FindStringSubmatch(paragraph + "\n"); m == nil {
				t.Errorf("%s: want a comment, a line \"plan NAME\" and a plan:\n%s", file, paragraph)
			} else if m[2] != "" {
				t.Run(m[2], func(t *testing.T) { runStored(t, m[1], m[3]) })
			}
		}
	}
}

func runStored(t *testing.T, tier, lines string) {
	switch tier {
	case "slow ":
		testenv.Slow(t)
	case "exhaustive ":
		testenv.Exhaustive(t)
	}
	for _, text := range testenv.Sample(expand(strings.ReplaceAll(strings.TrimSpace(lines), "\n", "; "))) {
		p, err := parse(text)
		if err != nil {
			t.Fatal(err)
		}
		for _, s := range p.steps {
			if lacks := s.lacks(); lacks != "" {
				t.Fatalf("the step %q does nothing; add %s", s, lacks)
			}
		}
		p.seed += testenv.Seed(t)
		for _, b := range broken(t, p, options{}) {
			t.Errorf("%v\nreplay: go test ./internal/test/scenario -run TestRandom -v -plan '%v'", b, p)
		}
	}
}

// lacks returns a field without which a step has no effect, or "". parse accepts
// such a step, since shrinking makes them.
func (s step) lacks() string {
	ofLinks := slices.Contains(linkKinds, s.kind)
	switch {
	case len(s.a) == 0 && s.kind != rotate:
		return "a"
	case len(s.b) == 0 && (ofLinks || s.kind == send || s.kind == join):
		return "b"
	case s.lasts == 0 && (ofLinks || s.kind == pause || s.kind == slow):
		return "for"
	}
	return ""
}

func TestStepsWithoutEffectAreFound(t *testing.T) {
	for text, want := range map[string]string{"kill": "a", "pause a=1": "for", "cut a=0 for=1s": "b", "rotate": "", "kill a=0": ""} {
		if s, err := parseStep(strings.Fields("1s "+text), 2); err != nil || s.lacks() != want {
			t.Errorf("%s lacks %q, want %q; %v", text, s.lacks(), want, err)
		}
	}
}

var choiceGroup = regexp.MustCompile(`\{(\w+:)?([^{}]*)\}`)

// expand returns a plan for each combination of choices such as {3|5}. Groups
// with the same label, such as {n:3|5} and {n:2|4}, advance together.
func expand(text string) (all []string) {
	first := choiceGroup.FindStringSubmatch(text)
	if first == nil {
		return []string{text}
	}
	for i, choice := range strings.Split(first[2], "|") {
		rest := choiceGroup.ReplaceAllStringFunc(strings.Replace(text, first[0], choice, 1), func(group string) string {
			if m := choiceGroup.FindStringSubmatch(group); m[1] != "" && m[1] == first[1] {
				return strings.Split(m[2], "|")[i]
			}
			return group
		})
		all = append(all, expand(rest)...)
	}
	return all
}

func TestChoicesAreExpanded(t *testing.T) {
	if got, want := strings.Join(expand("{n:1|2}{a|}{n:3|4}"), " "), "1a3 13 2a4 24"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

// Each quantity has a known value in one run, and each form of a check fails
// when it should.
func TestExpectations(t *testing.T) {
	const story = "nodes=4; 0s broadcast a=1; 1s kill a=3; 1s leave a=2; 2s no-route a=0 b=1 for=5s; 2s join a=0 b=1; "
	for _, c := range testenv.Sample([]struct {
		steps string
		met   bool
	}{
		{"2s expect a=0 alive=1 failed/has_ended=1 failed/paused=0 left=1 known=3 on-failed=1 on-joined=0 events>=2 heard+missed=1 " +
			"false-failures=0 missed-leaves=0 majority=0; 2s expect a=0 b=2 failed=0 heard=0 on-left; 2s await a=0-1 for=1s agreed; " +
			"2s await a=0 for=1m open=0 errors=1 unconfirmed=0; 2s await a=1 for=1m false-failures ready=0 Stats.Isolated", true},
		{"0s expect a=0 alive<=2", false},
		{"0s expect a=0 alive>=4", false},
		{"0s expect a=0 for=2s alive=3", false},
		{"0s expect a=0-2 agreed", false},
		{"0s await a=0 for=1m failed", false}, // the clock stands still before the kill
		{"0s expect a=0 for=2s +alive=3", false},
		{"0s expect a=0 for=6s +Stats.Drops.WriteErrors=0", false},
	}) {
		p, err := parse(story + c.steps)
		if err != nil {
			t.Fatal(err)
		}
		if h := execute(t, p, options{}); (h.unmet == "") != c.met {
			t.Errorf("%s: unmet is %q", c.steps, h.unmet)
		}
	}
}

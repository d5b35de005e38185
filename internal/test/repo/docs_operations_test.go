package repo_test

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/swim-go/swim"
)

const operationsGuide = "docs/operations.md"

// No document names a counter that does not exist. TestCountersPage in
// ops/metrics keeps the list of all of them complete.
func TestDocsCountersExist(t *testing.T) {
	documents, err := filepath.Glob("docs/*.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range append(documents, "README.md", "ARCHITECTURE.md", "SECURITY.md") {
		for _, problem := range unknownCounters(readDocument(t, name)) {
			t.Errorf("%s: %s", name, problem)
		}
	}
}

// The operations guide has a row for each alert of the tested rules, with the
// metrics, the threshold and the duration of that rule.
func TestGuideAlertsAreRules(t *testing.T) {
	rules := readDocument(t, "ops/deploy/prometheus/swim.rules.yml")
	rule := regexp.MustCompile(`- alert: (\w+)\n +expr: (.+) ([<>=]+ [\d.]+)\n(?: +for: (\w+)\n)?`)
	row := regexp.MustCompile("(?m)^\\| `(Swim\\w+)` \\| (.+?) \\| `(.+?)` \\| (\\w+) \\|")
	want, got := alertsIn(rules, rule), alertsIn(readDocument(t, operationsGuide), row)
	if n := strings.Count(rules, "- alert:"); n == 0 || len(want) != n {
		t.Fatalf("parsed %d of %d rules", len(want), n)
	}
	for name, a := range want {
		if got[name] != a {
			t.Errorf("%s: the guide has %+v, and the rules have %+v", name, got[name], a)
		}
	}
	for name := range got {
		if _, ok := want[name]; !ok {
			t.Errorf("no rule defines %s", name)
		}
	}
}

// alert is what the guide and the rules both say about an alert.
type alert struct{ metrics, threshold, duration string }

// alertsIn returns the alerts of a text by name. The groups of pattern are the
// name, a text with the metrics, the threshold and the duration.
func alertsIn(text string, pattern *regexp.Regexp) map[string]alert {
	metric := regexp.MustCompile(`\bswim_\w+`)
	alerts := make(map[string]alert)
	for _, m := range pattern.FindAllStringSubmatch(text, -1) {
		metrics := slices.Compact(metric.FindAllString(m[2], -1))
		alerts[m[1]] = alert{strings.Join(metrics, " "), m[3], cmp.Or(m[4], "0s")}
	}
	return alerts
}

// Operators search the guide for the texts of warnings and of Event.Reason.
func TestGuideQuotesTheCode(t *testing.T) {
	var code strings.Builder
	nodeSource := regexp.MustCompile(`^internal/(node|pathsize|directory)/`)
	walk(t, os.DirFS("."), ".go", func(file string) {
		if nodeSource.MatchString(file) && !strings.HasSuffix(file, "_test.go") {
			code.WriteString(readDocument(t, file))
		}
	})
	firstCell := regexp.MustCompile("(?m)^\\| `([^`]+ [^`]+)` \\|")
	quotes := firstCell.FindAllStringSubmatch(readDocument(t, operationsGuide), -1)
	if len(quotes) < 10 {
		t.Errorf("only %d texts found", len(quotes))
	}
	for _, quote := range quotes {
		if !strings.Contains(code.String(), `"`+quote[1]) {
			t.Errorf("no text in the code begins with %q", quote[1])
		}
	}
}

func TestDocsCountersCatch(t *testing.T) {
	for _, bad := range []string{"`Stats.Dropped`", "`Stats().Sleeps`", "`Stats.Drops.Oversize`", "`Drops.Probes`", "`Protocol.Oversized > 1`", "`Node.Stats().Broadcasts.Alive`"} {
		if len(unknownCounters("see "+bad)) != 1 {
			t.Errorf("%s passes", bad)
		}
	}
	for _, good := range []string{"`Stats.Isolated`", "`Stats().Drops`", "`Stats.Drops.Oversized`", "`Node.Stats`", "`TCP.Stats`", "`Broadcasts.Missed`"} {
		if problems := unknownCounters(good); len(problems) > 0 {
			t.Error(problems)
		}
	}
}

func readDocument(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// counter is a field of Stats, or of a struct in it.
type counter struct{ of, field string }

// countersOf returns the exported fields of a struct and of the structs in it.
func countersOf(of reflect.Type, name string) (all []counter) {
	for _, f := range reflect.VisibleFields(of) {
		if !f.IsExported() {
			continue
		}
		all = append(all, counter{name, f.Name})
		if f.Type.Kind() == reflect.Struct && f.Type != reflect.TypeFor[swim.Queue]() {
			all = append(all, countersOf(f.Type, f.Name)...)
		}
	}
	return all
}

// counterPath matches a counter in the text: Stats.Isolated, Drops.Late,
// Stats.Drops.Late or Node.Stats().Drops.
var (
	counterPath = regexp.MustCompile(`\b(?:Stats(?:\(\))?\.)?(?:(Drops|Protocol|Broadcasts)\.)?([A-Z]\w*)`)
	inCode      = regexp.MustCompile("`[^`\n]+`")
)

// unknownCounters returns a problem for each counter in the code spans of a
// document that does not exist.
func unknownCounters(text string) (problems []string) {
	counters := countersOf(reflect.TypeFor[swim.Stats](), "Stats")
	for _, code := range inCode.FindAllString(text, -1) {
		for _, m := range counterPath.FindAllStringSubmatch(code, -1) {
			of, field := m[1], m[2]
			if of == "" {
				of = "Stats"
			}
			if !strings.Contains(m[0], ".") {
				continue // a single name can be anything
			}
			if !slices.Contains(counters, counter{of, field}) {
				problems = append(problems, fmt.Sprintf("%s does not exist", m[0]))
			}
		}
	}
	return problems
}

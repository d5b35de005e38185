package metrics

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
)

// The alerts and the dashboard use metrics and labels that exist.
func TestExpressionsNameMetrics(t *testing.T) {
	labels := make(map[string]string) // of each metric
	for s := range All(swim.Stats{Inbox: swim.Queue{Cap: 1}}) {
		labels[s.Name] = "job instance"
		for _, l := range s.Labels {
			labels[s.Name] += " " + l.Name
		}
		if s.Type == Histogram {
			labels[s.Name+"_bucket"] = "job instance le"
		}
	}
	expressions := append(fromRules(t), fromDashboard(t)...)
	if len(expressions) < 20 {
		t.Fatalf("only %d expressions found", len(expressions))
	}
	name, selector := regexp.MustCompile(`\bswim_\w+`), regexp.MustCompile(`(swim_\w+)\{([^}]*)\}`)
	for _, e := range expressions {
		for _, metric := range name.FindAllString(e, -1) {
			if labels[metric] == "" {
				t.Errorf("%s does not exist: %s", metric, e)
			}
		}
		for _, m := range selector.FindAllStringSubmatch(e, -1) {
			for matcher := range strings.SplitSeq(m[2], ",") {
				label := strings.TrimSpace(regexp.MustCompile(`[=!~].*`).ReplaceAllString(matcher, ""))
				if !strings.Contains(" "+labels[m[1]]+" ", " "+label+" ") {
					t.Errorf("%s has no label %s: %s", m[1], label, e)
				}
			}
		}
	}
}

// The labels that expressions group by and the values that they select exist.
// Prometheus would accept a wrong one, and return nothing or a single group.
func TestExpressionsNameLabelsAndValues(t *testing.T) {
	text := string(appendText(nil, swim.Stats{Inbox: swim.Queue{Cap: 1}}))
	grouping, matcher := regexp.MustCompile(`(?:by|without) \(([^)]*)\)`), regexp.MustCompile(`(\w+)=~?"([^"]*)"`)
	checked := 0
	for _, e := range append(fromRules(t), fromDashboard(t)...) {
		var wanted []string
		for _, m := range grouping.FindAllStringSubmatch(e, -1) {
			for label := range strings.SplitSeq(m[1], ",") {
				wanted = append(wanted, strings.TrimSpace(label)+`="`)
			}
		}
		for _, m := range matcher.FindAllStringSubmatch(e, -1) {
			for value := range strings.SplitSeq(m[2], "|") {
				wanted = append(wanted, m[1]+`="`+value+`"`)
			}
		}
		metric := regexp.MustCompile(`swim_\w+`).FindString(e)
		for _, want := range wanted {
			if strings.HasPrefix(want, "job=") || strings.HasPrefix(want, "instance=") { // from the scrape
				continue
			}
			if checked++; !regexp.MustCompile(`(?m)^` + metric + `\{(.*,)?` + regexp.QuoteMeta(want)).MatchString(text) {
				t.Errorf("%s has no %s: %s", metric, want, e)
			}
		}
	}
	if checked < 10 {
		t.Errorf("only %d labels found", checked)
	}
}

func fromRules(t *testing.T) (expressions []string) {
	text, err := os.ReadFile("../deploy/prometheus/swim.rules.yml")
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range regexp.MustCompile(`(?m)^ +expr: (.*)$`).FindAllStringSubmatch(string(text), -1) {
		expressions = append(expressions, m[1])
	}
	return expressions
}

func fromDashboard(t *testing.T) (expressions []string) {
	text, err := os.ReadFile("../deploy/grafana/swim.json")
	if err != nil {
		t.Fatal(err)
	}
	var dashboard struct {
		Panels []struct{ Targets []struct{ Expr string } }
	}
	if err := json.Unmarshal(text, &dashboard); err != nil {
		t.Fatal(err)
	}
	for _, p := range dashboard.Panels {
		for _, target := range p.Targets {
			expressions = append(expressions, target.Expr)
		}
	}
	return expressions
}

// Prometheus's own tool reads all expressions, and each alert fires in its case
// alone.
func TestAlerts(t *testing.T) {
	testenv.Exhaustive(t)
	promtool, err := exec.LookPath("promtool")
	if err != nil {
		t.Skip("no promtool")
	}
	if out, err := exec.Command(promtool, "test", "rules", "../deploy/prometheus/swim.test.yml", "../deploy/prometheus/versions.test.yml").CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
	rules := "groups:\n- name: dashboard\n  rules:\n"
	for _, e := range fromDashboard(t) {
		e = strings.ReplaceAll(strings.ReplaceAll(e, "$__rate_interval", "5m"), "'", "''")
		rules += "  - {record: 'a:b', expr: '" + e + "'}\n"
	}
	file := filepath.Join(t.TempDir(), "rules.yml")
	if err := os.WriteFile(file, []byte(rules), 0o600); err != nil {
		t.Fatal(err)
	}
	if out, err := exec.Command(promtool, "check", "rules", "--lint=none", file).CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}

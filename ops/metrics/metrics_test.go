package metrics

import (
	"fmt"
	"net/http/httptest"
	"os/exec"
	"reflect"
	"regexp"
	"strings"
	"testing"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/swimtest"
)

// Each field of Stats is in a metric, so the two never drift apart. A field
// counts as exported if its value changes the metrics.
func TestEachFieldOfStatsHasAMetric(t *testing.T) {
	empty := string(appendText(nil, swim.Stats{}))
	fields := 0
	var walk func(path string, stats *swim.Stats, v reflect.Value)
	walk = func(path string, stats *swim.Stats, v reflect.Value) {
		if v.Kind() == reflect.Struct {
			for i := range v.NumField() {
				walk(path+"."+v.Type().Field(i).Name, stats, v.Field(i))
			}
			return
		}
		fields++
		switch {
		case v.CanInt():
			v.SetInt(1 << 30)
		case v.CanUint():
			v.SetUint(1 << 30)
		case v.Kind() == reflect.Bool:
			v.SetBool(true)
		case v.Kind() == reflect.Array:
			v.Index(0).SetUint(1)
		case v.Type() == reflect.TypeFor[map[swim.EventKind]uint64]():
			v.Set(reflect.ValueOf(map[swim.EventKind]uint64{swim.EventFailed: 1}))
		default:
			t.Errorf("%s has type %s; teach this test to fill it", path, v.Type())
		}
		if string(appendText(nil, *stats)) == empty {
			t.Errorf("%s is in no metric; add it to the table", path)
		}
		v.SetZero()
	}
	var stats swim.Stats
	walk("Stats", &stats, reflect.ValueOf(&stats).Elem())
	if fields < 100 {
		t.Errorf("only %d fields found", fields)
	}
}

// The text is in the format of Prometheus: one head for each metric, no sample
// twice, and names that say their unit.
func TestTextFormat(t *testing.T) {
	stats := swim.Stats{Alive: 3, View: 1<<63 | 5}
	stats.ProbeTimes[0], stats.ProbeTimes[1], stats.ProbeTimes[13] = 2, 3, 1
	text := string(appendText(nil, stats))
	for _, want := range []string{
		"# TYPE swim_members gauge\nswim_members{state=\"alive\"} 3\n",
		"swim_view_digest 2.147483653e+09\n",
		"swim_probe_duration_seconds_bucket{le=\"0.00025\"} 2\nswim_probe_duration_seconds_bucket{le=\"0.0005\"} 5\n",
		"swim_probe_duration_seconds_bucket{le=\"1.024\"} 5\nswim_probe_duration_seconds_bucket{le=\"+Inf\"} 6\n",
		"swim_probe_duration_seconds_count 6\n", "swim_dropped_total{reason=\"unknown_key\"} 0\n",
		"swim_member_changes_total{kind=\"declared_failed\"} 0\n",
	} {
		if !strings.Contains(text, want) {
			t.Errorf("no %q", want)
		}
	}
	if strings.Contains(text, "queue_capacity{") {
		t.Error("a queue without a capacity has one")
	}
	seen := make(map[string]bool)
	line := regexp.MustCompile(`^(# HELP swim_\w+ [^\n]+\.|# TYPE swim_\w+ (gauge|counter|histogram)|swim_\w+(\{[^{}]+\})? [0-9.e+-]+)\n$`)
	for l := range strings.Lines(text) {
		key, _, _ := strings.Cut(l, "} ")
		if !line.MatchString(l) || seen[key] {
			t.Errorf("wrong, or twice: %q", l)
		}
		seen[key] = true
		if name, isCounter := strings.CutSuffix(l, " counter\n"); isCounter != strings.HasSuffix(name, "_total") && strings.HasPrefix(l, "# TYPE") {
			t.Errorf("a counter ends in _total, and nothing else does: %q", l)
		}
	}
	if got := string(appendText(nil, swim.Stats{})); !strings.Contains(got, `wire="1"`) {
		t.Error("no version of the packets")
	}
}

func TestHandler(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		node := swimtest.NewCluster(t, 3, nil).Nodes[0]
		response := httptest.NewRecorder()
		Handler(node).ServeHTTP(response, httptest.NewRequest("GET", "/metrics", nil))
		if body := response.Body.String(); !strings.Contains(body, `swim_members{state="alive"} 3`) || !strings.HasPrefix(response.Header().Get("Content-Type"), "text/plain; version=0.0.4") {
			t.Errorf("%v\n%s", response.Header(), body)
		}
	})
}

// Prometheus's own tool has nothing to complain about.
func TestPromtoolAccepts(t *testing.T) {
	promtool, err := exec.LookPath("promtool")
	if err != nil {
		t.Skip("no promtool")
	}
	cmd := exec.Command(promtool, "check", "metrics")
	cmd.Stdin = strings.NewReader(string(appendText(nil, swim.Stats{})))
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}

func ExampleAll() {
	for s := range All(swim.Stats{Alive: 3, Isolated: true}) {
		if s.Value > 0 && s.Name != "swim_build_info" {
			fmt.Println(s.Name, s.Labels, s.Value)
		}
	}
	// Output:
	// swim_members [{state alive}] 3
	// swim_isolated [] 1
}

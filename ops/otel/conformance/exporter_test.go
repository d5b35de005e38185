// Package conformance tests ops/otel with OpenTelemetry's Prometheus exporter.
// It is a module of its own: a requirement of ops/otel, even one for a test,
// would set minimum versions for its users.
package conformance

import (
	"log/slog"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	exporter "go.opentelemetry.io/otel/exporters/prometheus"
	"go.opentelemetry.io/otel/metric"
	sdk "go.opentelemetry.io/otel/sdk/metric"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/ops/metrics"
	"github.com/swim-go/swim/ops/otel"
	"github.com/swim-go/swim/transport"
)

const deployed = "../../deploy/"

// The exporter has each series of ops/metrics, with the same labels and value.
func TestSeriesAreThoseOfPackageMetrics(t *testing.T) {
	direct, exported := scrapes(t)
	got := make(map[string]string)
	for _, s := range exported {
		got[s.key()] = s.value
	}
	for _, s := range direct {
		if value := got[s.key()]; value != s.value {
			t.Errorf("%s = %q, want %s", s.key(), value, s.value)
		}
		delete(got, s.key())
	}
	if len(direct) < 150 {
		t.Errorf("only %d series found", len(direct))
	}
	extra := []string{"swim_probe_duration_count_total{}", "swim_probe_duration_seconds_total{}"}
	if rest := slices.Sorted(maps.Keys(got)); !slices.Equal(rest, extra) {
		t.Errorf("the exporter adds %v, want %v", rest, extra)
	}
}

func TestAlertsAndDashboardFindTheirMetrics(t *testing.T) {
	_, exported := scrapes(t)
	for _, file := range []string{"prometheus/swim.rules.yml", "grafana/swim.json"} {
		names := regexp.MustCompile(`\bswim_\w+`).FindAllString(read(t, file), -1)
		if len(names) < 10 {
			t.Errorf("%s: only %d names found", file, len(names))
		}
		for _, name := range names {
			if !slices.ContainsFunc(exported, func(s series) bool { return s.name == name }) {
				t.Errorf("%s: the exporter has no %s", file, name)
			}
		}
	}
}

// An operator between two metrics matches by all their labels, and Prometheus
// renames a job or instance that a target brings along.
func TestAddedLabelsAreTheSameEverywhere(t *testing.T) {
	_, exported := scrapes(t)
	for _, s := range exported {
		if len(s.scope) == 0 || !slices.Equal(s.scope, exported[0].scope) {
			t.Errorf("%s has the scope %v, want %v", s.key(), s.scope, exported[0].scope)
		}
		for _, l := range s.labels {
			if strings.HasPrefix(l, "job=") || strings.HasPrefix(l, "instance=") {
				t.Errorf("%s has %s", s.name, l)
			}
		}
	}
}

// The tests of the alerts pass with the exporter's names and labels as input.
// The help text identifies a metric even if the exporter has renamed it.
func TestAlertsFire(t *testing.T) {
	promtool, err := exec.LookPath("promtool")
	if err != nil {
		t.Skip("no promtool")
	}
	direct, exported := scrapes(t)
	var replacements []string
	for _, d := range direct {
		if i := slices.IndexFunc(exported, func(e series) bool { return e.help == d.help }); i >= 0 {
			e := exported[i]
			replacements = append(replacements, "'"+d.name+"{", "'"+e.name+"{"+strings.Join(e.scope, ",")+",")
		}
	}
	asExported, folder := strings.NewReplacer(replacements...), t.TempDir()
	tests := []string{"swim.test.yml", "versions.test.yml"}
	for _, file := range append(tests, "swim.rules.yml") {
		text := asExported.Replace(read(t, "prometheus/"+file))
		if inputs, changed := strings.Count(text, "{series:"), strings.Count(text, "otel_scope_name"); inputs != changed {
			t.Errorf("%s: %d of %d input series are the exporter's", file, changed, inputs)
		}
		if err := os.WriteFile(filepath.Join(folder, file), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	cmd := exec.CommandContext(t.Context(), promtool, append([]string{"test", "rules"}, tests...)...)
	cmd.Dir = folder
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}

// scrapes returns the metrics of one node, from ops/metrics and from the
// exporter. The node has had a peer for a minute, and is closed.
func scrapes(t *testing.T) (direct, exported []series) {
	testenv.Virtual(t, func(t *testing.T) {
		network := transport.NewMemoryNetwork(1)
		peer := start(t, network, "a")
		node := start(t, network, "b", peer.Local().Addr)
		<-time.After(time.Minute)
		_ = node.Close()
		if node.Stats().Protocol.Answered == 0 {
			t.Fatal("no probe was answered, so the histogram is empty")
		}

		registry := prometheus.NewRegistry()
		reader, err := exporter.New(exporter.WithRegisterer(registry))
		if err != nil {
			t.Fatal(err)
		}
		meter := sdk.NewMeterProvider(sdk.WithReader(reader)).Meter("github.com/swim-go/swim", metric.WithInstrumentationVersion("v1.2.3"))
		if _, err := otel.Register(meter, node); err != nil {
			t.Fatal(err)
		}
		direct = scrape(t, metrics.Handler(node))
		exported = scrape(t, promhttp.HandlerFor(registry, promhttp.HandlerOpts{}))
	})
	if t.Failed() {
		t.FailNow()
	}
	return direct, exported
}

func start(t *testing.T, network *transport.MemoryNetwork, name string, seeds ...string) *swim.Node {
	m, err := network.Listen(name)
	if err != nil {
		t.Fatal(err)
	}
	node, err := swim.Start(swim.Config{Name: name, Transport: m, Seeds: seeds, Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = node.Close() })
	return node
}

// series is a line of the text format of Prometheus.
type series struct {
	name, help, value string
	labels, scope     []string // as name="value", sorted; scope has those of otel_scope
}

func (s series) key() string { return s.name + "{" + strings.Join(s.labels, ",") + "}" }

var (
	sample = regexp.MustCompile(`^(swim\w+)(\{.*\})? (\S+)\n$`)
	label  = regexp.MustCompile(`\w+="[^"]*"`)
)

func scrape(t *testing.T, h http.Handler) (all []series) {
	w := httptest.NewRecorder()
	if h.ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/metrics", nil)); w.Code != http.StatusOK {
		t.Fatalf("status %d: %s", w.Code, w.Body)
	}
	help := ""
	for line := range strings.Lines(w.Body.String()) {
		if rest, ok := strings.CutPrefix(line, "# HELP "); ok {
			_, help, _ = strings.Cut(rest, " ")
		}
		m := sample.FindStringSubmatch(line)
		if m == nil {
			continue
		}
		s := series{name: m[1], help: help, value: m[3]}
		for _, l := range slices.Sorted(slices.Values(label.FindAllString(m[2], -1))) {
			if strings.HasPrefix(l, "otel_scope_") {
				s.scope = append(s.scope, l)
			} else {
				s.labels = append(s.labels, l)
			}
		}
		all = append(all, s)
	}
	return all
}

func read(t *testing.T, file string) string {
	text, err := os.ReadFile(deployed + file)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

package prom

import (
	"bufio"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	"github.com/prometheus/client_golang/prometheus/testutil"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/ops/metrics"
	"github.com/swim-go/swim/transport"
)

// The collector has the same metrics as the handler of ops/metrics, and the
// registry, which checks descriptions and duplicates, accepts them.
func TestCollectorHasTheMetricsOfTheHandler(t *testing.T) {
	m, err := transport.NewMemoryNetwork(1).Listen("a")
	if err != nil {
		t.Fatal(err)
	}
	node, err := swim.Start(swim.Config{Name: "a", Transport: m})
	if err != nil {
		t.Fatal(err)
	}
	_ = node.Close() // so that nothing changes between the two requests
	registry := prometheus.NewPedanticRegistry()
	registry.MustRegister(New(node))
	own, theirs := httptest.NewRecorder(), httptest.NewRecorder()
	metrics.Handler(node).ServeHTTP(own, httptest.NewRequest("GET", "/", nil))
	promhttp.HandlerFor(registry, promhttp.HandlerOpts{}).ServeHTTP(theirs, httptest.NewRequest("GET", "/", nil))
	if got, want := lines(theirs.Body.String()), lines(own.Body.String()); !slices.Equal(got, want) || len(want) < 200 {
		t.Errorf("the collector has %d lines, and the handler %d:\n%s\n\n%s", len(got), len(want), strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
	if problems, err := testutil.GatherAndLint(registry); err != nil || len(problems) > 0 {
		t.Errorf("%v, %v", problems, err)
	}
}

// lines returns the sorted lines of a text with the labels of each sorted.
func lines(text string) (all []string) {
	for in := bufio.NewScanner(strings.NewReader(text)); in.Scan(); {
		line := in.Text()
		if before, rest, ok := strings.Cut(line, "{"); ok {
			labels, value, _ := strings.Cut(rest, "}")
			parts := strings.Split(labels, ",")
			slices.Sort(parts)
			line = before + "{" + strings.Join(parts, ",") + "}" + value
		}
		all = append(all, line)
	}
	slices.Sort(all)
	return all
}

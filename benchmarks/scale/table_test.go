package main

import (
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/swim-go/swim/benchmarks/internal/report"
)

func TestCensusFindsMistakes(t *testing.T) {
	var c census
	for range 3 {
		c.add()
	}
	all := func(live bool, nodes, members []int) {
		for _, node := range nodes {
			for _, member := range members {
				c.report(node, nodeName(member), live)
			}
		}
	}
	want := func(when string, agrees bool, suspicions, failures int) {
		t.Helper()
		if s, f := c.takeMistakes(); c.agrees() != agrees || s != suspicions || f != failures {
			t.Errorf("%s: agrees %v, %d suspicions, %d failures", when, c.agrees(), s, f)
		}
	}
	want("at the start", false, 0, 0)
	all(true, []int{0, 1, 2}, []int{0, 1, 2})
	want("after the joins", true, 0, 0)

	c.split([]int{2})
	c.suspect(0, nodeName(2))
	all(false, []int{0, 1}, []int{2})
	want("while one side lists the other", false, 0, 0)
	all(false, []int{2}, []int{0, 1})
	want("in the partition", true, 0, 0)

	c.suspect(0, nodeName(1))
	all(false, []int{0}, []int{1})
	want("after a false failure", false, 1, 1)
	c.end(1)
	want("after that member has ended", true, 0, 0)
	c.unite()
	want("after the cut", false, 0, 0)
}

func TestEachExperimentAgreesAfterEachEvent(t *testing.T) {
	for _, c := range columns(func(string) bool { return true }, leastNodes) {
		rows := c.measure(t, &report.Options{Seed: 1, Quick: true}, 5*time.Second, func(string) {})
		if want := pick(c.experiment == ofStorm, 5, 6*5+4); len(rows) != want {
			t.Errorf("%v: %d rows, want %d", c, len(rows), want)
		}
		for _, row := range rows {
			wrong := row.Metric == agreedMetric && row.Value < 0 || row.Metric == bytesMetric && row.Value <= 0
			if wrong || row.Metric == failuresMetric && row.Value > 0 && c.experiment != ofMemberlist {
				t.Errorf("%+v", row)
			}
		}
	}
}

func TestColumns(t *testing.T) {
	simulated := func(experiment string) bool { return experiment == ofSimulator }
	for most, want := range map[int][]column{
		50: {{ofSimulator, 50}}, 1000: {{ofSimulator, 1000}}, 5000: {{ofSimulator, 1000}, {ofSimulator, 5000}},
	} {
		if got := columns(simulated, most); !slices.Equal(got, want) {
			t.Errorf("up to %d nodes: %v, want %v", most, got, want)
		}
	}
}

func TestPageShowsTheSavedTable(t *testing.T) {
	file, err := os.Open("../results/scale.jsonl")
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	var rows []report.Row
	for row, err := range report.Rows(file) {
		if err != nil {
			t.Fatal(err)
		}
		if slices.Contains(experiments, row.Experiment) {
			rows = append(rows, row)
		}
	}
	page, err := os.ReadFile("../../docs/performance.md")
	if err != nil {
		t.Fatal(err)
	}
	if table := markdown(rows); len(rows) == 0 || !strings.Contains(string(page), table) {
		t.Errorf("docs/performance.md differs from results/scale.jsonl; its tables have to be:\n%s", table)
	}
}

package main

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/swim-go/swim/benchmarks/internal/harness"
	"github.com/swim-go/swim/benchmarks/internal/report"
	"github.com/swim-go/swim/internal/test/scenario"
)

// A worker is this test's process.
func TestMain(m *testing.M) {
	if harness.Role() == workerRole {
		serve()
		return
	}
	os.Exit(m.Run())
}

func TestRun(t *testing.T) {
	cases := []scenario.Case{
		{How: scenario.Left, Network: scenario.Sound, Members: 3, Gone: 1, Seed: 1},
		{How: scenario.Moved, Network: scenario.Sound, Members: 2, Gone: 1, Seed: 1},
		{How: scenario.Killed, Network: scenario.Sound, Members: -1, Gone: 1, Seed: 1}, // ends its worker
		{How: scenario.Left, Network: scenario.Lossy, Members: 5, Gone: 2, Seed: 1},
	}
	results, err := run(nil, cases)
	if err != nil {
		t.Fatal(err)
	}
	for i, c := range cases {
		problems := results[i].Problems
		if c.Members > 0 && (len(problems) > 0 || results[i].Join == 0) {
			t.Errorf("%v: %+v", c, results[i])
		}
		if c.Members < 0 && (len(problems) != 1 || !strings.Contains(problems[0], "without a result")) {
			t.Errorf("a worker that ended: %q", problems)
		}
	}
}

func TestShow(t *testing.T) {
	cases := []scenario.Case{
		{How: scenario.Killed, Network: scenario.Sound, Members: 10, Gone: 1, Seed: 1},
		{How: scenario.Killed, Network: scenario.Sound, Members: 10, Gone: 5, Seed: 1},
		{How: scenario.Killed, Network: scenario.Sound, Members: 32, Gone: 1, Seed: 1},
		{How: scenario.Killed, Network: scenario.Sound, Members: 32, Gone: 16, Seed: 1},
	}
	results := []scenario.Result{
		{Agreed: 3 * time.Second},
		{Agreed: 5 * time.Second},
		{Agreed: 4 * time.Second},
		{Agreed: 30 * time.Second, Problems: []string{"a ghost"}},
	}
	var out strings.Builder
	if show(report.To(&out, new(report.Options)), cases, results) {
		t.Error("a problem passes")
	}
	row := ""
	for line := range strings.Lines(out.String()) {
		if fields := strings.Fields(line); len(fields) > 1 && fields[0] == "killed" {
			row = strings.Join(fields, " ")
		}
	}
	if row != "killed sound 5.0" {
		t.Errorf("the row is %q: want the slowest of the first cell, and the second one empty", row)
	}
	if !strings.Contains(out.String(), "killed/sound/32/16/1: a ghost") {
		t.Errorf("the problem is missing:\n%s", &out)
	}
}

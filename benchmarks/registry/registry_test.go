package main

import (
	"maps"
	"testing"
	"testing/synctest"

	"github.com/swim-go/swim/benchmarks/internal/report"
	"github.com/swim-go/swim/registry"
)

func TestColdStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		figures := make(map[string]float64)
		b := &bench{Options: &report.Options{Quick: true}}
		err := coldStart(b, 8, inMemory(1), func(metric string, value float64, _, _ string) { figures[metric] = value })
		if err != nil || figures["until all have all entries"] <= 0 || figures["false failures"] != 0 ||
			figures["fetches for each copy"] < 1 || figures["bytes sent for each byte copied"] < 0.9 {
			t.Errorf("figures %v, error %v", figures, err)
		}
	})
}

// The latency of the network is the least that a change can take.
func TestChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		figures := make(map[string]float64)
		b := &bench{Options: &report.Options{Quick: true}}
		err := changes(b, 4, inMemory(1), func(metric string, value float64, _, _ string) { figures[metric] = value })
		if median := figures["visible on all members, median"]; err != nil || median < 0.001 || median > 1 || figures["changes"] < 999 {
			t.Errorf("figures %v, error %v", figures, err)
		}
	})
}

// Each figure relies on this check of the copies.
func TestCheckFindsDifferences(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(2, 3, registry.Options{})
		defer c.close()
		if err := c.startAndCopy(inMemory(1)); err != nil {
			t.Fatal(err)
		}
		published := c[1].table
		for name, change := range map[string]func(map[string]string){
			"equal":         func(map[string]string) {},
			"missing entry": func(table map[string]string) { table["new"] = "value" },
			"surplus entry": func(table map[string]string) { delete(table, "node-001/0000") },
			"other value":   func(table map[string]string) { table["node-001/0000"] = "value" },
		} {
			c[1].table = maps.Clone(published)
			change(c[1].table)
			if err := c[0].check(c); (err == nil) != (name == "equal") {
				t.Errorf("%s: error %v", name, err)
			}
		}
	})
}

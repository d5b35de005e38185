package main

import (
	"fmt"
	"math"
	"slices"
	"strings"
)

// tables are the generated tables of the pages in docs, by the name in their
// marks.
var tables = map[string]table{
	"presets":  {"tuning", presetTable},
	"networks": {"tuning", networkTable},
	"zones":    {"tuning", zoneTable},
	"accuracy": {"papers", accuracyTable},
	"sizes":    {"sizes", sizeTable},
}

const (
	crashMedian = "a crash is known to all, median"
	changeMean  = "a change reaches all, mean"
)

func presetTable(s *sheet) {
	s.add("timing", "messages/s", "bytes/s", "vanished host, s", "99th percentile")
	for _, r := range []recipe{lan, fast, thrifty} {
		figures := s.figures("recipes", "LAN: "+r.name,
			"messages of a member", "bytes of a member", crashMedian, "a crash is known to all, 99 %")
		s.add(slices.Insert(figures, 0, r.name)...)
	}
}

func networkTable(s *sheet) {
	s.add("conditions", "timing", "bytes/s", "vanished host, s", "false failures")
	for _, c := range []struct {
		circumstance, label string
		recipes             []recipe
	}{
		{"WAN", "20–150 ms one way, 1% loss", []recipe{lan, wan, fast}},
		{"lossy", "20% loss", []recipe{lan, insisted}},
		{"throttled", "running 20 of every 100 ms", []recipe{lan, fast}},
		{"slow", "16 members pause 3 of every 5 s", []recipe{lan}},
	} {
		for _, r := range c.recipes {
			figures := s.figures("recipes", c.circumstance+": "+r.name, "bytes of a member", crashMedian, "false verdicts")
			s.add(slices.Insert(figures, 0, c.label, r.name)...)
			c.label = ""
		}
	}
}

func zoneTable(s *sheet) {
	s.add("selector", "bytes/s across zones", "change known to all, s")
	for _, name := range []string{"RoundRobin", "Zoned, Thinning=4"} {
		figures := s.figures("zones", "selector."+name+", n=128", "bytes that cross zones, of a member", changeMean)
		s.add(slices.Insert(figures, 0, name)...)
	}
}

// sizeTable shows E20 of the command papers.
func sizeTable(s *sheet) {
	s.add("members", "idle messages/s", "idle bytes/s", "a change is known to all, ms", "a vanished host is known to all, s")
	for _, n := range []int{128, 1000, 5000, 10_000, 20_000} {
		setting := fmt.Sprint("n=", n)
		bytes := s.value("E20", setting, "bytes per member in packets") + s.value("E20", setting, "bytes per member in streams")
		s.add(round(float64(n)), round(s.value("E20", setting, "packets per member")), round(bytes),
			round(1000*s.value("E20", setting, "an update reaches all")), round(s.value("E20", setting, "a crash is known to all")))
	}
}

// accuracyTable shows E7, E8 and E9 of the command papers. Only E7 has runs
// with a cost for each message.
func accuracyTable(s *sheet) {
	s.add("protocol", "runs", "false failures", "by unstalled members", "messages/s", "bytes/s",
		"stalls declared failed", "known to all, s")
	for _, variant := range []string{"", ", recv=200µs"} {
		// All protocols have the same runs, and SWIM has false failures in them.
		runs := math.Round(s.value("E7", "SWIM"+variant, "FP") / s.value("E7", "SWIM"+variant, "FP per run"))
		for _, name := range []string{"SWIM", "Lifeguard", "ours"} {
			rest := slices.Repeat([]string{"–"}, 4)
			if variant == "" {
				rest = slices.Concat(
					s.figures("E9", name, "messages per member", "bytes per member"),
					s.figures("E8", name, "stalled members detected", "full detection, median"))
			}
			label := strings.Replace(name, "ours", "swim", 1) + variant
			s.add(slices.Concat([]string{label, round(runs)}, s.figures("E7", name+variant, "FP", "FP-"), rest)...)
		}
	}
}

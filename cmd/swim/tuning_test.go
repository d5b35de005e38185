package main

import (
	"fmt"
	"io"
	"log/slog"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/protocol"
)

// defaultsInHelp returns the default of each flag in "swim agent -h".
func defaultsInHelp(t *testing.T) map[string]string {
	var help strings.Builder
	run(t.Context(), []string{"agent", "-h"}, io.Discard, &help)
	defaults := make(map[string]string)
	for _, entry := range strings.Split(help.String(), "\n  -")[1:] {
		name := strings.Fields(entry)[0]
		_, text, _ := strings.Cut(entry, " (default ")
		if defaults[name] = strings.TrimSuffix(strings.TrimSpace(text), ")"); text == "" {
			t.Errorf("the help has no default for -%s", name)
		}
	}
	return defaults
}

// The flags are the keys of the configuration file, so the page lists them all.
func TestPageHasEachFlagWithItsDefault(t *testing.T) {
	page, err := os.ReadFile("../../docs/agent.md")
	if err != nil {
		t.Fatal(err)
	}
	_, section, _ := strings.Cut(string(page), "\n## Flags\n")
	section, _, _ = strings.Cut(section, "\n## ")
	help := defaultsInHelp(t)
	for _, row := range regexp.MustCompile(`(?m)^\| -(\w.*)\|\r?$`).FindAllStringSubmatch(strings.ReplaceAll(section, "`", ""), -1) {
		cells := strings.Split(row[1], "|") // flag, meaning, default, and perhaps wan and fast
		name, text := strings.TrimSpace(cells[0]), strings.TrimSpace(cells[2])
		for i, cell := range cells[3:] {
			if cell = strings.TrimSpace(cell); cell != "" {
				text += fmt.Sprintf("; %s with -preset %s", cell, []string{"wan", "fast"}[i])
			}
		}
		if text != help[name] {
			t.Errorf("-%s: the page has %q, and the help %q", name, text, help[name])
		}
		delete(help, name)
	}
	if len(help) > 0 {
		t.Errorf("the page lacks %v", slices.Sorted(maps.Keys(help)))
	}
}

// The defaults in the help are the values that a node runs with.
func TestHelpHasTheDefaultsOfTheLibrary(t *testing.T) {
	help := defaultsInHelp(t)
	for _, preset := range []string{"local", "lan", "wan", "fast"} {
		_, cfg, err := configure(t, "-bind 127.0.0.1:0 -preset "+preset, "")
		if err != nil {
			t.Fatal(err)
		}
		cfg.Logger = slog.New(slog.DiscardHandler)
		node, err := swim.Start(cfg)
		if err != nil {
			t.Fatal(err)
		}
		_ = node.Close()
		running := swim.Config{Timing: node.Timing(), Limits: swim.Limits(protocol.DefaultLimits())}
		for _, tuning := range tunings {
			text, _, _ := strings.Cut(help[tuning.flag], ";")
			if own := regexp.MustCompile(`(\S+) with -preset ` + preset).FindStringSubmatch(help[tuning.flag]); own != nil {
				text = own[1]
			}
			o, _, err := configure(t, "-preset "+preset+" -"+tuning.flag+"="+text, "")
			if got, want := tuning.in(&o.tuned), tuning.in(&running); err != nil || !got.Equal(want) {
				t.Errorf("-preset %s: the help has -%s %s, and the node %v: %v", preset, tuning.flag, text, want, err)
			}
		}
	}
}

package main

import (
	"flag"
	"io"
	"net/http"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/test/testenv"
)

func TestHelpOfEachCommand(t *testing.T) {
	for _, command := range commands {
		var out, problems, dashed strings.Builder
		status := run(t.Context(), []string{"help", command.name}, &out, &problems)
		run(t.Context(), []string{command.name, "-h"}, &dashed, &dashed)
		if got := out.String(); status != 0 || problems.Len() > 0 || !strings.HasPrefix(got, "usage: swim "+command.name+" ") ||
			!strings.Contains(got, "-timeout time") || strings.Contains(got, "panic") || got != dashed.String() {
			t.Errorf("swim help %s: exit %d:\n%s%s", command.name, status, got, &problems)
		}
	}
	expect(t, "help status", 0, `use swim doctor`)
}

func TestTyposGetASuggestion(t *testing.T) {
	for line, want := range map[string]string{
		"help memebrs":    `did you mean members\?`,
		"doc":             `did you mean doctor\?`,
		"Status":          `did you mean status\?`,
		"info -json":      `did you mean status\?`,
		"members -wach":   `did you mean -watch\?`,
		"agent -join a":   `did you mean -seeds\?`,
		"broadcast c -v2": `put -- before`,
		"help xyz":        `"xyz"; see swim help`,
	} {
		expect(t, line, exitUsage, want)
	}
}

func TestNoFlagSaysOnlyParseError(t *testing.T) {
	for _, command := range commands {
		c, _ := commands.newCall(&command, io.Discard, io.Discard)
		c.flags.VisitAll(func(f *flag.Flag) {
			if err := f.Value.Set("?"); err != nil && err.Error() == "parse error" && f.Name != "json" {
				expect(t, command.name+" -"+f.Name+"=?", exitUsage, `-`+f.Name+`: write .*(such as|true or false)`)
			}
		})
	}
	expect(t, "doctor -wait 5", exitUsage, `with a unit, such as`)
}

func TestDays(t *testing.T) {
	for text, want := range map[string]time.Duration{
		"1d": 24 * time.Hour, "0.5d": 12 * time.Hour, "2d1h30m": 49*time.Hour + 30*time.Minute, "-1d1h": -25 * time.Hour, "90s": 90 * time.Second,
		"d": 0, "1day": 0, "1d5": 0, "NaNd": 0, "999999d": 0,
	} {
		flags := flag.NewFlagSet("", flag.ContinueOnError)
		got := flags.Duration("since", 0, "")
		explainValues(flags)
		if err := flags.Set("since", text); *got != want || (err != nil) != (want == 0) {
			t.Errorf("%s is %s, want %s: %v", text, got, want, err)
		}
	}
}

func TestVersion(t *testing.T) {
	defer func() { buildVersion, buildCommit = "", "" }()
	buildVersion, buildCommit = "v1.2.3", "1a2b"
	for _, line := range []string{"version", "-version", "--version"} {
		expect(t, line+" -socket /no/socket", 0, `^swim v1.2.3, commit 1a2b.*`+runtime.GOOS+`.*\n$`)
	}
	testenv.Virtual(t, func(t *testing.T) {
		serveCommands(t, agentWith("v9"))
		expect(t, "version", 0, `\nagent v9 runs v9, v9\n$`)
		expect(t, "version -json", 0, `^\{"version":"v1.2.3","commit":"1a2b".*"agent":\{"name":"v9","version":"v9"`)
	})
	testenv.Virtual(t, func(t *testing.T) {
		serveCommands(t, http.HandlerFunc(func(http.ResponseWriter, *http.Request) { <-t.Context().Done() }))
		began := time.Now()
		if expect(t, "version", 0, `^swim v1.2.3.*\n.*did not answer`); time.Since(began) > 2*time.Second {
			t.Errorf("it waits %s for a stopped agent", time.Since(began))
		}
	})
}

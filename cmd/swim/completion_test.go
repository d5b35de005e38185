package main

import (
	"encoding/json"
	"flag"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/test/testenv"
)

func serveNames(t *testing.T, names ...string) {
	var members []map[string]string
	for _, name := range names {
		members = append(members, map[string]string{"name": name})
	}
	serveCommands(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _ = json.NewEncoder(w).Encode(members) }))
}

func TestCandidates(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		serveNames(t, "ada", "bob:7946", "-json", "c,d", "e\u202e")
		for line, want := range map[string]string{
			"mem":                       "words members",
			"help do":                   "words doctor",
			"keys r":                    "words rotate reload",
			"keys -timeout 1s -json st": "words status",
			"keys rotate ":              "words",
			"completion ":               "words bash zsh fish",
			"members -w":                "words -watch",
			"members --w":               "words --watch",
			"members -state alive,f":    "words alive,failed",
			"members -format ":          "words text json",
			"events -kind=co":           "words -kind=conflict",
			"sim -preset ":              "words lan wan fast",
			"agent -preset ":            "words local lan wan fast",
			"agent -log ":               "words text json",
			"agent -seeds ":             "words",
			"agent -key-file ":          "files",
			"ping ":                     "words ada bob:7946 c,d",
			"ping ada ":                 "words",
			"ping -- -":                 "words",
			"rtt ada 'b":                "words bob:7946",
			"query ":                    "words",
			"query -to ada,":            "words ada,ada ada,bob:7946",
			"nothing ":                  "words",
		} {
			var out strings.Builder
			run(t.Context(), append([]string{"__complete", "zsh"}, strings.Split(line, " ")...), &out, &out)
			if got := strings.Join(strings.Fields(out.String()), " "); got != want {
				t.Errorf("swim %s: %s, want %s", line, got, want)
			}
		}
	})
}

// Bash replaces only the end of a word that has a colon or a quote.
func TestCandidatesForBash(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		serveNames(t, "bob:7946", "a b", "a$(b)")
		for _, c := range []struct{ line, end, want string }{
			{"swim ping bob:7", "7", "7946\n"},
			{"swim ping a", "a", "a\\ b\na\\$\\(b\\)\n"},
			{`swim ping a\ `, `a\ `, "a\\ b\n"},
			{`swim ping "a`, "a", "a b\n"},
			{"swim members -state=al", "al", "alive\n"},
		} {
			var out strings.Builder
			if run(t.Context(), []string{"__complete", "bash", c.line, c.end}, &out, &out); out.String() != "words\n"+c.want {
				t.Errorf("%s: %q, want %q", c.line, &out, c.want)
			}
		}
	})
}

// codeNames would create a file if a shell evaluated them.
var codeNames = []string{"$(touch x)", "`touch x`", "(touch x)", "a; touch x", "a'; touch x; '", `a"; touch x; "`, ">x", "*", "~", `b\`, "Zürich:1"}

// TestCompletionProcess is the program swim for the shells.
func TestCompletionProcess(t *testing.T) {
	if os.Getenv("SWIM_TEST_COMPLETION") == "" {
		t.Skip("only TestCompletionInShells runs it")
	}
	glanceTime = time.Minute
	serveNames(t, codeNames...)
	os.Exit(run(t.Context(), flag.Args(), os.Stdout, os.Stderr))
}

func TestCompletionInShells(t *testing.T) {
	// Each prints the arguments that the candidates for "swim ping " become.
	// Without a terminal zsh has no compadd, which quotes its arguments.
	for shell, args := range map[string][]string{
		"bash": {"--norc", "-c", `source <(swim completion bash); COMP_WORDS=(swim ping "") COMP_CWORD=2 COMP_LINE="swim ping " COMP_POINT=10
			_swim swim "" ping; eval "printf '%s\n' ${COMPREPLY[*]}"`},
		"zsh":  {"-f", "-c", `compdef() { }; compadd() { shift; print -rl -- "$@" }; source <(swim completion zsh); words=(swim ping "") CURRENT=3; _swim`},
		"fish": {"--no-config", "-c", `swim completion fish | source; complete -C "swim ping "`},
	} {
		t.Run(shell, func(t *testing.T) {
			program, err := os.Executable()
			if _, missing := exec.LookPath(shell); err != nil || missing != nil || runtime.GOOS == "windows" {
				t.Skip("no such shell")
			}
			folder := t.TempDir()
			wrapper := "#!/bin/sh\nexec \"$SWIM_TEST_COMPLETION\" -test.run='^TestCompletionProcess$' -- \"$@\"\n"
			if err := os.WriteFile(filepath.Join(folder, "swim"), []byte(wrapper), 0o700); err != nil {
				t.Fatal(err)
			}
			cmd := exec.CommandContext(t.Context(), shell, args...)
			cmd.Dir, cmd.Env = folder, []string{
				"PATH=" + folder + ":" + os.Getenv("PATH"), "HOME=" + folder, "LC_ALL=C.UTF-8",
				"SWIM_TEST_COMPLETION=" + program, "GORACE=atexit_sleep_ms=0",
			}
			out, err := cmd.Output()
			got := strings.Split(strings.TrimSpace(string(out)), "\n")
			if slices.Sort(got); err != nil || !slices.Equal(got, slices.Sorted(slices.Values(codeNames))) || fileExists(filepath.Join(folder, "x")) {
				t.Errorf("%q, %v; or a name was evaluated", got, err)
			}
		})
	}
}

// Package examples has one folder for each thing to learn about swim. Each is a
// program that runs with one command. The tests of this package run them all
// and compare their output.
package examples

import (
	"bytes"
	"context"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/test/testenv"
)

// buildFlags leaves out symbols, since linking takes most of the time.
var buildFlags = []string{"-ldflags=-s -w"}

// replacements change constants that suit a production host and not a test: a
// fixed port, a path in /etc, or a load that starves the other examples. The
// test builds copies with these changes.
var replacements = map[string][][2]string{
	"encrypted": {
		{`const keyFile = "/etc/app/cluster.keys"`, `var keyFile = os.Getenv("KEYS")`},
		{`":7946"`, `"127.0.0.1:0"`},
		// The test must not send the signal before the program handles it.
		{`signal.Notify(hangup, syscall.SIGHUP)`, `signal.Notify(hangup, syscall.SIGHUP); log.Print("ready")`},
	},
	"replicas": {{`firstKeys = 200_000`, `firstKeys = 10_000`}},
	"service": {
		{`":7946"`, `"127.0.0.1:0"`},
		{`":8080"`, `os.Getenv("HTTP")`},
	},
}

// sample is the example that go test runs at any level of effort.
const sample = "quickstart"

// notOnWindows lists the examples that need features which Windows lacks.
var notOnWindows = map[string]string{
	"customtransport": "Unix datagram sockets",
	"encrypted":       "SIGHUP",
	"replicas":        "SIGSTOP",
	"service":         "SIGTERM",
}

// TestExamples builds all examples, then runs them at the same time, since they
// mostly wait, and compares the output of each with its output.txt, in which *
// stands for any text within a line.
func TestExamples(t *testing.T) {
	testenv.Long(t)
	programs := build(t)
	ctx := untilDeadline(t)
	outputs := make(map[string]<-chan output)
	for name, program := range programs {
		if notOnWindows[name] == "" || runtime.GOOS != "windows" {
			outputs[name] = run(ctx, name, program)
		}
	}
	for name, ch := range outputs {
		t.Run(name, func(t *testing.T) {
			want, err := os.ReadFile(filepath.Join(name, "output.txt"))
			if err != nil {
				t.Fatal(err)
			}
			out := <-ch
			if problem := differ(out.text, string(want)); problem != "" || out.err != nil {
				t.Errorf("%s\nerror: %v\noutput:\n%s", problem, out.err, out.text)
			}
		})
	}
}

// untilDeadline returns a context that ends shortly before go test gives up, so
// that an example which hangs is reported with its output. There is no other
// limit: how long an example takes depends on the machine.
func untilDeadline(t *testing.T) context.Context {
	deadline, ok := t.Deadline()
	if !ok {
		return t.Context()
	}
	ctx, cancel := context.WithDeadline(t.Context(), deadline.Add(-time.Until(deadline)/10))
	t.Cleanup(cancel)
	return ctx
}

// build builds the examples and returns their paths by name.
func build(t *testing.T) map[string]string {
	t.Helper()
	dir := t.TempDir()
	programs := make(map[string]string)
	for _, name := range names(t) {
		programs[name] = filepath.Join(dir, name)
		if runtime.GOOS == "windows" {
			programs[name] += ".exe"
		}
	}
	programs = testenv.SampleByName(sample, programs)
	var packages []string
	for name := range programs {
		packages = append(packages, "./"+name)
	}
	goBuild(t, dir, sources(t), packages)
	return programs
}

// sources returns the code of all examples by path, with the replacements.
func sources(t *testing.T) map[string]string {
	t.Helper()
	paths, err := filepath.Glob("*/*.go")
	if err != nil {
		t.Fatal(err)
	}
	code := make(map[string]string)
	for _, path := range paths {
		if !strings.HasSuffix(path, "_test.go") {
			code[path] = read(t, path)
		}
	}
	for name, changes := range replacements {
		path := filepath.Join(name, "main.go")
		for _, c := range changes {
			if n := strings.Count(code[path], c[0]); n != 1 {
				t.Fatalf("%s has %s %d times, want once", path, c[0], n)
			}
			code[path] = strings.Replace(code[path], c[0], c[1], 1)
		}
	}
	return code
}

// goBuild builds packages into dir, with code in place of the files at its paths.
func goBuild(t *testing.T, dir string, code map[string]string, packages []string) {
	t.Helper()
	replace := make(map[string]string)
	for path, text := range code {
		source, err := filepath.Abs(path)
		if err != nil {
			t.Fatal(err)
		}
		replace[source] = filepath.Join(dir, strings.ReplaceAll(path, string(filepath.Separator), "_"))
		if err := os.WriteFile(replace[source], []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	data, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		t.Fatal(err)
	}
	overlay := filepath.Join(dir, "overlay.json")
	if err := os.WriteFile(overlay, data, 0o600); err != nil {
		t.Fatal(err)
	}
	args := append([]string{"build", "-o", dir + string(filepath.Separator), "-overlay", overlay}, buildFlags...)
	if out, err := exec.CommandContext(t.Context(), "go", append(args, packages...)...).CombinedOutput(); err != nil {
		t.Fatalf("go %v: %v\n%s", args, err, out)
	}
}

// names returns the names of all examples that are programs.
func names(t *testing.T) (names []string) {
	t.Helper()
	sources, err := filepath.Glob("*/main.go")
	if err != nil || len(sources) == 0 {
		t.Fatal("no examples found", err)
	}
	for _, source := range sources {
		names = append(names, filepath.Dir(source))
	}
	return names
}

type output struct {
	text string
	err  error
}

// run runs an example with its driver or, if it has none, without arguments.
func run(ctx context.Context, name, program string) <-chan output {
	drive := drivers[name]
	if drive == nil {
		drive = func(ctx context.Context, program string) (string, error) {
			cmd := exec.CommandContext(ctx, program)
			var stdout bytes.Buffer // without warnings, which a slow machine can cause
			cmd.Stdout, cmd.Stderr = &stdout, os.Stderr
			err := cmd.Run()
			return stdout.String(), err
		}
	}
	ch := make(chan output, 1)
	go func() {
		text, err := drive(ctx, program)
		ch <- output{text, err}
	}()
	return ch
}

// differ returns the first difference between a text and a pattern, or "".
func differ(text, pattern string) string {
	got, want := lines(text), lines(pattern)
	for i := range max(len(got), len(want)) {
		switch {
		case i >= len(got):
			return "missing: " + want[i]
		case i >= len(want):
			return "not expected: " + got[i]
		case !matches(got[i], want[i]):
			return "got:  " + got[i] + "\nwant: " + want[i]
		}
	}
	return ""
}

func matches(line, pattern string) bool {
	re := strings.ReplaceAll(regexp.QuoteMeta(pattern), `\*`, ".*")
	return regexp.MustCompile("^" + re + "$").MatchString(line)
}

// lines splits a text into lines, without blanks at their ends and empty lines
// at the end.
func lines(text string) []string {
	split := strings.Split(strings.TrimRight(text, "\r\n \t"), "\n")
	for i := range split {
		split[i] = strings.TrimRight(split[i], "\r \t")
	}
	return split
}

func TestDiffer(t *testing.T) {
	for _, c := range []struct {
		text, pattern string
		same          bool
	}{
		{"a 12 ms b\n", "a * ms b\n", true},
		{"a\nb  \n\n", "a\nb", true},
		{"a (x)", "a (*)", true},
		{"a", "b", false},
		{"ab", "a", false},
		{"a\nb", "a", false},
		{"a", "a\nb", false},
		{"a\nb", "*b", false},
		{"axb", "a.b", false},
		{"", "a", false},
	} {
		if problem := differ(c.text, c.pattern); (problem == "") != c.same {
			t.Errorf("differ(%q, %q) = %q", c.text, c.pattern, problem)
		}
	}
}

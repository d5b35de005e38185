package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// fakeTrace has three seeds of two inputs. Only the second input of the seeds 1
// and 2 depends on the function %s of the core.
const fakeTrace = `package sim

import ("flag"; "fmt"; "os"; "testing")

var sums, steps, seed = flag.String("sums", "", ""), flag.String("steps", "", ""), flag.Int("seed", 0, "")

func TestTrace(t *testing.T) {
	n := %s()
	switch {
	case n == 0:
		t.Skip()
	case *sums != "":
		os.WriteFile(*sums, fmt.Appendf(nil, "seed 0: 2 inputs, a\nseed 1: 2 inputs, %%x\nseed 2: 2 inputs, %%x\n", n, n), 0o600)
	case *seed == 1:
		os.WriteFile(*steps, fmt.Appendf(nil, "input 1: a\n\tNew\n\ninput 2: %%x\n\tTick\n\tsends %%d\n\n", n, n), 0o600)
	}
}
`

type repository struct {
	t   *testing.T
	dir string
}

func newRepository(t *testing.T) repository {
	r := repository{t, t.TempDir()}
	r.git("init")
	return r
}

func (r repository) git(args ...string) string {
	r.t.Helper()
	env := []string{"GIT_CONFIG_GLOBAL=" + os.DevNull}
	out, err := command(r.t.Context(), r.dir, env, append([]string{"git", "-c", "user.name=test", "-c", "user.email=test@example.com"}, args...)...)
	if err != nil {
		r.t.Fatal(err)
	}
	return out
}

func (r repository) write(path, text string) {
	r.t.Helper()
	path = filepath.Join(r.dir, path)
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o600)); err != nil {
		r.t.Fatal(err)
	}
}

func (r repository) commit(tag string) {
	r.git("add", "--all")
	r.git("commit", "--message", tag)
	r.git("tag", tag)
}

// want runs the command. It fails unless that has the exit status and prints
// the texts, and leaves the repository and the temporary folder as they were.
func (r repository) want(args string, status int, texts ...string) {
	r.t.Helper()
	temp := r.t.TempDir()
	r.t.Setenv("TMPDIR", temp)
	before := r.git("status", "--porcelain", "--branch", "--ignored")
	var out strings.Builder
	got := 0
	if err := run(r.t.Context(), r.dir, strings.Fields(args), &out); errors.Is(err, errDiffers) {
		got = 1
	} else if err != nil {
		got = 2
		fmt.Fprint(&out, err)
	}
	if got != status || strings.HasPrefix(out.String(), "identical outputs of internal/core:") != (status == 0) {
		r.t.Errorf("trace %s: status %d, want %d:\n%s", args, got, status, &out)
	}
	for _, text := range texts {
		if !strings.Contains(out.String(), text) {
			r.t.Errorf("trace %s does not print %q:\n%s", args, text, &out)
		}
	}
	if after := r.git("status", "--porcelain", "--branch", "--ignored"); after != before {
		r.t.Errorf("trace %s changed the repository from\n%s\nto\n%s", args, before, after)
	}
	if left, _ := os.ReadDir(temp); len(left) > 0 {
		r.t.Errorf("trace %s left %v behind", args, left)
	}
}

func TestComparesVersions(t *testing.T) {
	r := newRepository(t)
	core := func(name, body string) {
		r.write("internal/sim/core.go", fmt.Sprintf("package sim\nfunc %s() int { %s }\n", name, body))
	}
	r.write("go.mod", "module example.com/fake\n")
	core("first", "return 1")
	r.commit("untraced")
	r.write("internal/sim/trace_test.go", fmt.Sprintf(fakeTrace, "first"))
	r.commit("traced")
	core("first", "return")
	r.commit("broken")
	core("first", "return 0")
	r.commit("skipped")
	core("first", `panic("at once")`)
	r.commit("panics")
	core("second", "return 1")
	r.write("internal/sim/trace_test.go", fmt.Sprintf(fakeTrace, "second"))
	r.commit("renamed")
	core("second", "return 2")

	r.want("untraced traced", 0, "3 seeds, 6 inputs")
	r.want("traced renamed", 0)
	r.want("traced", 1, "2 of 3 seeds", "its own trace", "input 2: 1\n\tTick\n!\tsends 1\n", "!\tsends 2\n", "./trace -seed 1 ")
	r.want("skipped skipped", 2, "ran no seed")
	r.want("traced panics", 2, "panic: at once")
	r.want("traced broken", 2, "do not compile", "core.go:2")
	r.want("traced untraced", 2, "name the later commit second")
	r.want("untraced renamed", 2, "a commit between them", "undefined: second")
	r.want("missing", 2, `"missing" is not a commit`)
	for _, args := range []string{"", "-h", "a b c", "-seeds 0 traced", "-seed x traced", "-seed 1 -seeds 2 traced"} {
		r.want(args, 2, usage)
	}
}

func TestComparesAcrossASplit(t *testing.T) {
	r := newRepository(t)
	r.write("go.mod", "module example.com/fake\n")
	r.write("internal/sim/sim.go", "package sim\n")
	r.write("internal/core/core.go", "package core\nfunc N() int { return 1 }\n")
	r.commit("whole")
	r.write("internal/core/part/part.go", "package part\nfunc N() int { return 2 }\n")
	trace := strings.Replace(fakeTrace, `"os";`, `"os"; "example.com/fake/internal/core/part";`, 1)
	r.write("internal/sim/trace_test.go", fmt.Sprintf(trace, "part.N"))
	r.commit("split")

	r.want("whole split", 1, "!\tsends 1\n", "!\tsends 2\n")
	r.want("split split", 0)
}

// TestFindsChangeOfTheCore uses the real trace, in a copy of the working tree.
func TestFindsChangeOfTheCore(t *testing.T) {
	if os.Getenv("SWIM_TESTS") != "all" {
		t.Skip("compiles the simulator twice; runs with SWIM_TESTS=all")
	}
	r := newRepository(t)
	for _, path := range []string{"go.mod", "go.sum"} {
		text, err := os.ReadFile(filepath.Join("../..", path))
		if err != nil {
			t.Fatal(err)
		}
		r.write(path, string(text))
	}
	for _, dir := range []string{"codec", "disseminator", "internal", "selector", "wire"} {
		if err := os.CopyFS(filepath.Join(r.dir, dir), os.DirFS(filepath.Join("../..", dir))); err != nil {
			t.Fatal(err)
		}
	}
	r.commit("before")
	const path, timeout = "internal/core/params/params.go", "500 * time.Millisecond"
	text, err := os.ReadFile(filepath.Join(r.dir, path))
	if err != nil || !strings.Contains(string(text), timeout) {
		t.Fatalf("%s has no %q to change: %v", path, timeout, err)
	}
	r.write(path, strings.ReplaceAll(string(text), timeout, timeout+" + 1"))
	r.want("-seeds 2 before", 1, "2 of 2 seeds", "!\tstate Deadline=")
}

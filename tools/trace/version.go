package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// traceFiles matches the source of the trace.
const traceFiles = "internal/sim/trace*_test.go"

// version is a commit or the working tree.
type version struct {
	commit string // abbreviated, or empty for the working tree
	source string // the folder with its files
	temp   string // the folder for all that is written
	// ownTrace reports that the trace of NEW does not compile in this version.
	ownTrace bool
}

func (v *version) String() string {
	if v.commit == "" {
		return "the working tree"
	}
	return v.commit
}

// checkOut copies the files of a revision to the new folder temp. An empty
// revision is the working tree, which is used in place.
func checkOut(ctx context.Context, root, revision, temp string) (*version, error) {
	if err := os.Mkdir(temp, 0o700); err != nil || revision == "" {
		return &version{source: root, temp: temp}, err
	}
	commit, err := command(ctx, root, nil, "git", "rev-parse", "--verify", "--short", "--end-of-options", revision+"^{commit}")
	if err != nil {
		return nil, fmt.Errorf("%q is not a commit of %s; use a hash, branch or tag, such as HEAD~1, and fetch it if the clone is shallow", revision, root)
	}
	v := &version{commit: commit, source: filepath.Join(temp, "source"), temp: temp}
	// A separate index leaves that of the repository alone.
	env := []string{"GIT_INDEX_FILE=" + filepath.Join(temp, "index")}
	if _, err = command(ctx, root, env, "git", "read-tree", commit); err == nil {
		_, err = command(ctx, root, env, "git", "checkout-index", "--all", "--prefix="+filepath.ToSlash(v.source)+"/")
	}
	if err != nil {
		return nil, fmt.Errorf("cannot copy the files of %v: %w", v, err)
	}
	return v, nil
}

// build compiles the traces. The older version gets that of the newer one if
// possible, so that a change of the trace itself is not a difference.
func build(ctx context.Context, older, newer *version) error {
	if len(newer.traceFiles()) == 0 {
		return fmt.Errorf("%v has no trace (%s); NEW must have one, so name the later commit second", newer, traceFiles)
	}
	overlay, err := older.overlay(newer)
	if err != nil {
		return err
	}
	if err := newer.compile(ctx); err != nil {
		return err
	}
	err = older.compile(ctx, "-overlay", overlay)
	switch {
	case err == nil:
		return nil
	case len(older.traceFiles()) == 0:
		return fmt.Errorf("%v has no trace, and that of %v does not fit; compare each with a commit between them that has one\n%w", older, newer, err)
	}
	older.ownTrace = true
	return older.compile(ctx)
}

// traceFiles returns the paths of the trace, relative to the source.
func (v *version) traceFiles() []string {
	paths, _ := fs.Glob(os.DirFS(v.source), traceFiles) // the pattern is valid
	return paths
}

// overlay writes the file for go build -overlay that replaces the trace of v by
// that of other, and returns its path.
func (v *version) overlay(other *version) (string, error) {
	replace := make(map[string]string)
	for _, path := range v.traceFiles() {
		replace[path] = ""
	}
	for _, path := range other.traceFiles() {
		text, err := os.ReadFile(filepath.Join(other.source, path))
		if err != nil {
			return "", err
		}
		replace[path] = filepath.Join(v.temp, filepath.Base(path))
		if err := os.WriteFile(replace[path], v.adaptImports(text), 0o600); err != nil {
			return "", err
		}
	}
	data, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		return "", err
	}
	path := filepath.Join(v.temp, "overlay.json")
	return path, os.WriteFile(path, data, 0o600)
}

// partImport matches the import of a package below internal/core.
var partImport = regexp.MustCompile(`"([^"\s]+/internal/core)/(\w+)"`)

// adaptImports makes a file import package core in place of each part that v
// lacks. So the trace compiles in a version from before that part was split off.
func (v *version) adaptImports(text []byte) []byte {
	return partImport.ReplaceAllFunc(text, func(spec []byte) []byte {
		part := string(partImport.FindSubmatch(spec)[2])
		if _, err := os.Stat(filepath.Join(v.source, "internal", "core", part)); err == nil {
			return spec
		}
		return partImport.ReplaceAll(spec, []byte(`$2 "$1"`))
	})
}

// program returns the path of the compiled trace. Windows needs the suffix.
func (v *version) program() string { return filepath.Join(v.temp, "sim.exe") }

func (v *version) compile(ctx context.Context, flags ...string) error {
	args := slices.Concat([]string{"go", "test", "-c", "-vet=off", "-o", v.program()}, flags, []string{"./internal/sim"})
	if _, err := command(ctx, v.source, []string{"GOWORK=off", "GOTMPDIR=" + v.temp}, args...); err != nil {
		return fmt.Errorf("the tests of internal/sim do not compile in %v; correct them or choose another commit: %w", v, err)
	}
	return nil
}

// trace runs the trace for some seeds and returns the path of its output, which
// is "sums" or "steps".
func (v *version) trace(ctx context.Context, output string, seeds ...string) (string, error) {
	path := filepath.Join(v.temp, output)
	args := append([]string{v.program(), "-test.run=^TestTrace$", "-" + output + "=" + path}, seeds...)
	if _, err := command(ctx, v.temp, nil, args...); err != nil {
		return "", fmt.Errorf("the trace of %v failed: %w", v, err)
	}
	return path, nil
}

// command runs a program in dir, with additions to the environment, and returns
// its standard output. An error contains all output.
func command(ctx context.Context, dir string, env []string, args ...string) (string, error) {
	var stderr strings.Builder
	c := exec.CommandContext(ctx, args[0], args[1:]...)
	c.Dir, c.Stderr = dir, &stderr
	c.Env = append(c.Environ(), env...)
	out, err := c.Output()
	if err != nil {
		return "", fmt.Errorf("%w\n%s", err, strings.TrimSpace(string(out)+stderr.String()))
	}
	return strings.TrimSpace(string(out)), nil
}

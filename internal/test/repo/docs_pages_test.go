package repo_test

import (
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// Comments, messages and scripts refer to pages that exist.
func TestCodeNamesPagesThatExist(t *testing.T) {
	fsys := os.DirFS(".")
	for _, ending := range []string{".go", ".sh", ".py", ".yaml", ".yml", ".service"} {
		walk(t, fsys, ending, func(file string) {
			for _, name := range page.FindAllString(contents(t, fsys, file), -1) {
				if _, err := fs.Stat(fsys, name); err != nil {
					t.Errorf("%s: %s does not exist", file, name)
				}
			}
		})
	}
}

// The README leads to each page.
func TestReadmeListsAllPages(t *testing.T) {
	fsys := os.DirFS(".")
	for _, file := range documents(t, fsys, "docs/*.md") {
		if !strings.Contains(contents(t, fsys, "README.md"), "]("+file+")") {
			t.Errorf("README.md has no link to %s", file)
		}
	}
}

// The README only repeats figures, so it cannot keep one that was measured again.
func TestReadmeRepeatsItsFigures(t *testing.T) {
	fsys := os.DirFS(".")
	_, section, _ := strings.Cut(contents(t, fsys, "README.md"), "<!-- detection: end -->")
	section, _, _ = strings.Cut(section, "\n## ")
	measured := figure.FindAllString(contents(t, fsys, "docs/performance.md"), -1)
	figures := figure.FindAllString(section, -1)
	for _, f := range figures {
		if !slices.Contains(measured, f) {
			t.Errorf("README.md has %q, but docs/performance.md does not", f)
		}
	}
	if len(figures) == 0 {
		t.Error("README.md has no figures below its table")
	}
}

var (
	figure = regexp.MustCompile(`\d+(?:[.,]\d+)*(?: [µm]?s\b)?`)
	page   = regexp.MustCompile(`\bdocs/[\w-]+\.md\b`)
)

// The tests that SECURITY.md and the lists of attacks name exist.
func TestNamedTestsExist(t *testing.T) {
	fsys := os.DirFS(".")
	var defined strings.Builder
	walk(t, fsys, "_test.go", func(file string) { defined.WriteString(contents(t, fsys, file)) })
	named := 0
	for _, file := range documents(t, fsys, "SECURITY.md", "internal/test/cluster/hostile_*_test.go") {
		for _, name := range regexp.MustCompile(`\bTest[A-Z]\w+`).FindAllString(contents(t, fsys, file), -1) {
			if named++; !strings.Contains(defined.String(), "\nfunc "+name) {
				t.Errorf("%s names %s, which does not exist", file, name)
			}
		}
	}
	if named < 15 {
		t.Errorf("%d names found", named)
	}
}

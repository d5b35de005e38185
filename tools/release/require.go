package main

import (
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/mod/module"
)

// require sets the version of the root module in all modules that require it.
// Their replace lines keep the go command from fetching that version.
func require(root, commit string) error {
	version, err := versionOf(root, commit)
	if err != nil {
		return err
	}
	files, err := moduleFiles(root)
	if err != nil {
		return err
	}
	// All edits come first: tidy would restore a higher version that another
	// nested module still requires.
	var edit, tidy [][]string
	for _, m := range files {
		if m.requires == "" {
			continue
		}
		edit = append(edit, []string{"go", "mod", "edit", "-require=" + rootModule + "@" + version, filepath.Join(m.dir, m.name)})
		if m.name == "go.mod" { // the alternatives also serve testdata, which tidy ignores
			tidy = append(tidy, []string{"go", "-C", m.dir, "mod", "tidy"})
		}
	}
	if err := (shell{dir: root}).script(append(edit, tidy...)); err != nil {
		return err
	}
	fmt.Printf("%d files require %s %s\n", len(edit), rootModule, version)
	fmt.Println("Put them in a new commit. Do not amend, rebase or squash the required one.")
	return nil
}

// versionOf returns the pseudo-version of a commit. It has to be an ancestor of
// HEAD, because other commits may never be published.
func versionOf(root, commit string) (string, error) {
	repo := shell{dir: root}
	out, err := repo.run("git", "log", "-1", "--no-show-signature", "--format=%H %cI", "--end-of-options", commit+"^{commit}", "--")
	if err != nil {
		return "", fmt.Errorf("%s is not a commit of this clone: %w", commit, err)
	}
	hash, date, _ := strings.Cut(out, " ")
	if _, err := repo.run("git", "merge-base", "--is-ancestor", hash, "HEAD"); err != nil {
		return "", fmt.Errorf("commit %s is not an ancestor of HEAD; it was rebased, or is not merged yet", commit)
	}
	at, err := time.Parse(time.RFC3339, date)
	if err != nil {
		return "", err
	}
	return module.PseudoVersion("v0", "", at, hash[:12]), nil
}

// checkRequirement fails unless version names an ancestor of HEAD.
func checkRequirement(root, version string) error {
	commit, err := module.PseudoVersionRev(version)
	if err != nil {
		return fmt.Errorf("%s is not the pseudo-version of a commit", version)
	}
	_, err = versionOf(root, commit)
	return err
}

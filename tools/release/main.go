// Command release keeps the modules of this repository installable and
// compatible. It needs git and a complete clone. From the root:
//
//	go -C tools run ./release require [COMMIT]
//	go -C tools run ./release install
//	go -C tools run ./release api
//
// Require makes the nested modules require the root module at COMMIT, by
// default HEAD. Install builds each importable module as a user gets it. Api
// compares the working tree with each release in .ci/baseline: those modules,
// the commands and flags of swim, the agent's routes, JSON fields and metrics,
// and the stored files that tests open.
//
// A module is importable if its top folder holds a package other than main. Its
// replace line to the root has no effect for users, who get the version of its
// require line: the pseudo-version of an ancestor of HEAD. Install fetches
// nothing of swim from the network, and takes the replace line for memberlist
// from docs/migration.md.
package main

import (
	"bytes"
	"errors"
	"fmt"
	"go/build"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/mod/modfile"
	"golang.org/x/tools/go/packages"
)

const rootModule = "github.com/swim-go/swim"

func main() {
	if err := run(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "release:", err)
		os.Exit(1)
	}
}

func run(args []string) error {
	root, err := shell{}.run("git", "rev-parse", "--show-toplevel")
	if err != nil {
		return err
	}
	temp, err := os.MkdirTemp("", "release")
	if err != nil {
		return err
	}
	defer os.RemoveAll(temp)
	switch {
	case len(args) == 1 && args[0] == "require":
		return require(root, "HEAD")
	case len(args) == 2 && args[0] == "require":
		return require(root, args[1])
	case len(args) == 1 && args[0] == "install":
		return install(root, temp)
	case len(args) == 1 && args[0] == "api":
		return compareAPI(root, temp)
	}
	return errors.New("usage: go -C tools run ./release require [COMMIT] | install | api")
}

// shell runs programs in a folder, with additions to the environment.
type shell struct {
	dir string
	env []string
}

// run returns the standard output of a program.
func (s shell) run(args ...string) (string, error) {
	var stderr bytes.Buffer
	c := exec.Command(args[0], args[1:]...)
	c.Dir, c.Stderr = s.dir, &stderr
	c.Env = slices.Concat(c.Environ(), []string{"GOWORK=off"}, s.env)
	out, err := c.Output()
	if err != nil {
		lines := slices.DeleteFunc(strings.Split(strings.TrimSpace(stderr.String()), "\n"), func(line string) bool {
			return strings.HasPrefix(line, "go: downloading ")
		})
		return "", fmt.Errorf("%s: %w\n%s", strings.Join(args, " "), err, strings.Join(lines, "\n"))
	}
	return strings.TrimSpace(string(out)), nil
}

// script runs programs until one fails.
func (s shell) script(commands [][]string) error {
	for _, args := range commands {
		if _, err := s.run(args...); err != nil {
			return err
		}
	}
	return nil
}

// load returns the packages with these import paths, unless one has an error.
func (s shell) load(mode packages.LoadMode, paths []string) ([]*packages.Package, error) {
	env := slices.Concat(os.Environ(), []string{"GOWORK=off"}, s.env)
	loaded, err := packages.Load(&packages.Config{Mode: mode, Dir: s.dir, Env: env}, paths...)
	for _, pkg := range loaded {
		if len(pkg.Errors) > 0 {
			return nil, pkg.Errors[0]
		}
	}
	return loaded, err
}

// moduleFile is a go.mod, or an alternative to it for the flag -modfile.
type moduleFile struct {
	dir, name string // dir is relative to the root
	path      string // the module path
	requires  string // the version of the root module, or ""
	// importable reports whether the module is meant for users: its top
	// folder holds a package other than main.
	importable bool
}

// moduleFiles returns the module files below root.
func moduleFiles(root string) (files []moduleFile, err error) {
	err = fs.WalkDir(os.DirFS(root), ".", func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && name != "." && (d.Name() == "testdata" || strings.ContainsAny(d.Name()[:1], "._")):
			return fs.SkipDir
		case d.IsDir() || filepath.Ext(name) != ".mod":
			return nil
		}
		m, err := readModuleFile(root, name)
		files = append(files, m)
		return err
	})
	return files, err
}

func readModuleFile(root, name string) (moduleFile, error) {
	data, err := os.ReadFile(filepath.Join(root, name))
	if err != nil {
		return moduleFile{}, err
	}
	file, err := modfile.Parse(name, data, nil)
	if err != nil {
		return moduleFile{}, err
	}
	m := moduleFile{dir: filepath.Dir(name), name: filepath.Base(name), path: modfile.ModulePath(data)}
	for _, r := range file.Require {
		if r.Mod.Path == rootModule {
			m.requires = r.Mod.Version
		}
	}
	top, err := build.ImportDir(filepath.Join(root, m.dir), 0)
	if _, empty := errors.AsType[*build.NoGoError](err); empty {
		return m, nil
	}
	m.importable = m.name == "go.mod" && len(top.GoFiles) > 0 && !top.IsCommand()
	return m, err
}

func importableModules(root string) ([]moduleFile, error) {
	files, err := moduleFiles(root)
	return slices.DeleteFunc(files, func(m moduleFile) bool { return !m.importable }), err
}

package main

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/exp/apidiff"
	"golang.org/x/tools/go/packages"
)

// compareAPI fails if the working tree breaks a program or a script that was
// written against one of the releases in .ci/baseline.
func compareAPI(root, temp string) error {
	data, err := os.ReadFile(filepath.Join(root, ".ci", "baseline"))
	if err != nil {
		return err
	}
	releases := strings.Fields(string(data))
	if len(releases) == 0 {
		return errors.New(".ci/baseline is empty; write the commit of each release on a line")
	}
	c := comparison{root: root, temp: temp}
	if c.present, err = c.surfaceOf(root, portable); err != nil {
		return err
	}
	failures := []error{checkStored(root)}
	for _, release := range releases {
		breaks, err := c.breaksSince(release)
		switch {
		case err != nil:
			return fmt.Errorf("comparison with %.7s: %w", release, err)
		case len(breaks) > 0:
			failures = append(failures, fmt.Errorf("breaking changes since %.7s; see Compatibility in CONTRIBUTING.md\n%s",
				release, strings.Join(breaks, "\n")))
		default:
			fmt.Printf("no breaking changes since %.7s\n", release)
		}
	}
	return errors.Join(failures...)
}

// comparison compares the working tree in root with releases.
type comparison struct {
	root, temp string
	present    surface
}

// surface is what the users of a version can rely on.
type surface struct {
	modules  map[string]*apidiff.Module // by module path
	commands []string
	served   []string
	objects  []object
}

func (c comparison) surfaceOf(tree, flags string) (s surface, err error) {
	dir, err := os.MkdirTemp(c.temp, "surface")
	if err != nil {
		return s, err
	}
	modules, err := importableModules(tree)
	if err != nil {
		return s, err
	}
	s.modules = make(map[string]*apidiff.Module)
	for _, m := range modules {
		if s.modules[m.path], err = exported(shell{filepath.Join(tree, m.dir), []string{flags}}, m.path); err != nil {
			return s, err
		}
	}
	top, program := shell{tree, []string{flags}}, filepath.Join(dir, "swim")
	if s.commands, err = commandLines(top, program); err != nil {
		return s, err
	}
	if s.objects, err = jsonObjects(top); err != nil {
		return s, err
	}
	var optional []string
	if tree != c.root { // the working tree shows all that it has
		for _, o := range s.objects {
			optional = append(optional, o.optional...)
		}
	}
	routes, err := routesIn(tree)
	if err != nil {
		return s, err
	}
	s.served, err = served(program, routes, optional)
	return s, err
}

// exported returns the public packages of a module. A folder with only tests
// has none: no program can import it.
func exported(module shell, path string) (*apidiff.Module, error) {
	list, err := module.run("go", "list", "-f", "{{if or .GoFiles .CgoFiles}}{{.ImportPath}}{{end}}", "./...")
	if err != nil {
		return nil, err
	}
	public := slices.DeleteFunc(strings.Fields(list), func(pkg string) bool { return strings.Contains(pkg+"/", "/internal/") })
	loaded, err := module.load(packages.NeedName|packages.NeedTypes, public)
	api := &apidiff.Module{Path: path}
	for _, pkg := range loaded {
		api.Packages = append(api.Packages, pkg.Types)
	}
	return api, err
}

func (c comparison) breaksSince(release string) (breaks []string, err error) {
	repo, archive := shell{dir: c.root}, filepath.Join(c.temp, "old.tar")
	if err := repo.script([][]string{
		{"git", "archive", "--prefix=" + release + "/", "-o", archive, release},
		{"tar", "-xf", archive, "-C", c.temp},
	}); err != nil {
		return nil, err
	}
	old, err := c.surfaceOf(filepath.Join(c.temp, release), unoptimised)
	if err != nil {
		return nil, err
	}
	lost := slices.Concat(missing(old.commands, c.present.commands), missing(old.served, c.present.served),
		lostFields(old.objects, c.present.objects))
	for _, path := range slices.Sorted(maps.Keys(old.modules)) {
		if c.present.modules[path] == nil {
			lost = append(lost, "module "+path)
			continue
		}
		for _, change := range apidiff.ModuleChanges(old.modules[path], c.present.modules[path]).Changes {
			if !change.Compatible {
				breaks = append(breaks, "- "+change.Message+" (module "+path+")")
			}
		}
	}
	for _, line := range lost {
		breaks = append(breaks, "- "+line+": removed")
	}
	fmt.Printf("%.7s: compared %d modules, %d commands and flags, %d JSON objects, and %d routes, responses and metrics\n",
		release, len(old.modules), len(old.commands), len(old.objects), len(old.served))
	return breaks, nil
}

// checkStored fails if a stored file differs from the commit that added it. Tests
// open these files, which proves nothing if they were edited. They may move.
func checkStored(root string) error {
	const files, configurations = "*testdata/stored/*", "*testdata/agent-*.json"
	repo := shell{dir: root}
	additions := func(options ...string) (string, error) {
		log := []string{"git", "log", "--no-show-signature", "--diff-merges=first-parent", "--diff-filter=A"}
		return repo.run(slices.Concat(log, options, []string{"--", files, configurations})...)
	}
	commits, err := additions("--format=%H", "--no-patch")
	failures := []error{err}
	for commit := range strings.FieldsSeq(commits) {
		added, err := additions("--format=", "--name-only", "-1", commit)
		failures = append(failures, err)
		edited, err := repo.run("git", "diff", "--name-only", "--find-renames=100%", "--diff-filter=DM", commit, "--", files, configurations)
		failures = append(failures, err)
		for name := range strings.Lines(edited) {
			if name = strings.TrimSpace(name); slices.Contains(strings.Split(added, "\n"), name) {
				failures = append(failures, fmt.Errorf("stored file %s: changed since %.7s; restore it, and add a new file", name, commit))
			}
		}
	}
	return errors.Join(failures...)
}

// missing returns the lines of before that after lacks.
func missing(before, after []string) []string {
	return slices.DeleteFunc(slices.Clone(before), func(line string) bool { return slices.Contains(after, line) })
}

var (
	commandHelp = regexp.MustCompile(`(?m)^  ([a-z][\w-]*)(?: ([a-z][\w|-]*))?`)
	flagHelp    = regexp.MustCompile(`(?m)^  (-[\w.-]+)( \S)?`)
)

// commandLines builds cmd/swim of a tree and returns the forms that its help
// lists, such as "swim keys rotate" and "swim keys -timeout VALUE".
func commandLines(tree shell, program string) (lines []string, err error) {
	if _, err := tree.run("go", "build", "-o", program, "./cmd/swim"); err != nil {
		return nil, err
	}
	help, err := shell{}.run(program, "help")
	if err != nil {
		return nil, err
	}
	for _, c := range commandHelp.FindAllStringSubmatch(help, -1) {
		name := "swim " + c[1]
		lines = append(lines, name)
		for sub := range strings.FieldsFuncSeq(c[2], func(r rune) bool { return r == '|' }) {
			lines = append(lines, name+" "+sub)
		}
		flags, err := exec.Command(program, c[1], "-h").CombinedOutput()
		if err != nil {
			return nil, fmt.Errorf("%s -h: %w\n%s", name, err, flags)
		}
		for _, f := range flagHelp.FindAllStringSubmatch(string(flags), -1) {
			line := name + " " + f[1]
			if f[2] != "" {
				line += " VALUE"
			}
			lines = append(lines, line)
		}
	}
	if len(lines) == 0 {
		return nil, fmt.Errorf("found no commands in the output of swim help:\n%s", help)
	}
	return lines, nil
}

package main

import (
	"fmt"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// portable lets builds in temporary folders share the build cache.
var portable = "GOFLAGS=" + os.Getenv("GOFLAGS") + " -trimpath -buildvcs=false -modcacherw"

// unoptimised halves the time to compile another version of swim, which shares
// no package with the working tree. The command benchmarks/upgrade has the same
// flags, and so finds the releases in the build cache.
var unoptimised = portable + " '-gcflags=" + rootModule + "/...=-N -l -dwarf=false'"

const remedy = "if the requirement is at fault, commit the root module and run: go -C tools run ./release require"

// install builds a program with each importable module of the working tree,
// first from a git repository without tags and then from module zips.
func install(root, temp string) error {
	modules, err := importableModules(root)
	if err != nil {
		return err
	}
	for _, m := range modules {
		if m.requires == "" {
			continue
		}
		if err := checkRequirement(root, m.requires); err != nil {
			return fmt.Errorf("%s: %w\n%s", filepath.Join(m.dir, m.name), err, remedy)
		}
	}
	sources, err := publish(root, temp)
	if err != nil {
		return err
	}
	for _, s := range sources {
		for _, m := range modules {
			if err := buildAsUser(root, m, shell{filepath.Join(temp, "programs", s.name, m.dir, "user"), s.env}); err != nil {
				return fmt.Errorf("%s does not install from %s: %w\n%s", m.path, s.name, err, remedy)
			}
			fmt.Printf("%s installs from %s\n", m.path, s.name)
		}
	}
	return nil
}

// source is an environment in which the go command finds the working tree.
type source struct {
	name string
	env  []string
}

// publish commits the working tree to a repository in temp. The second source
// serves the zips that the go command has made from the first, as a proxy does.
// Each has its own module cache, so that these versions stay out of the real one.
func publish(root, temp string) ([]source, error) {
	repo := filepath.Join(temp, "repo.git")
	git := shell{root, []string{"GIT_DIR=" + repo, "GIT_WORK_TREE=" + root, "GIT_INDEX_FILE=" + filepath.Join(repo, "index")}}
	if _, err := (shell{dir: temp, env: []string{"GIT_DIR=" + repo}}).run("git", "init", "--bare"); err != nil {
		return nil, err
	}
	if err := git.script([][]string{
		{"git", "fetch", "--no-tags", root, "HEAD"},
		{"git", "reset", "FETCH_HEAD"},
		{"git", "add", "--all"},
		{
			"git", "-c", "user.name=release", "-c", "user.email=release@example.org", "-c", "core.hooksPath=" + os.DevNull,
			"commit", "--allow-empty", "--no-gpg-sign", "--message=Working tree",
		},
	}); err != nil {
		return nil, err
	}
	out, err := shell{dir: temp}.run("go", "env", "GOMODCACHE", "GOPROXY")
	if err != nil {
		return nil, err
	}
	cache, proxy, _ := strings.Cut(out, "\n")
	gitCache := filepath.Join(temp, "git")
	common := []string{unoptimised, "GOSUMDB=off", "GIT_ALLOW_PROTOCOL=file"}
	return []source{
		{"git", slices.Concat(common, []string{
			"GOMODCACHE=" + gitCache, "GOPROXY=file://" + cache + "/cache/download," + proxy, "GONOPROXY=" + path.Dir(rootModule),
			"GIT_CONFIG_COUNT=1", "GIT_CONFIG_KEY_0=url.file://" + repo + ".insteadOf", "GIT_CONFIG_VALUE_0=https://" + rootModule,
		})},
		{"zip", slices.Concat(common, []string{
			"GOMODCACHE=" + filepath.Join(temp, "zip"), "GOPROXY=file://" + gitCache + "/cache/download", "GONOPROXY=none",
		})},
	}, nil
}

// buildAsUser builds all packages of m as the dependency of a new module, in
// which the replace lines of m have no effect.
func buildAsUser(root string, m moduleFile, user shell) error {
	imported, line, err := instructions(root, m)
	if err != nil {
		return err
	}
	if err := writeFiles(user.dir, map[string]string{
		"go.mod":  "module example.org/user\n\n" + line + "\n",
		"main.go": fmt.Sprintf("package main\n\nimport _ %q\n\nfunc main() {}\n", imported),
	}); err != nil {
		return err
	}
	compile := []string{"go", "list", "-mod=mod", "-export", imported + "/..."} // go build would link each example
	if err := user.script([][]string{{"go", "mod", "tidy"}, compile, {"go", "build", "."}}); err != nil {
		return err
	}
	if m.requires == "" {
		return nil
	}
	// The go command silently upgrades a module that lacks an imported package.
	used, err := user.run("go", "list", "-m", "-f", "{{.Version}}", rootModule)
	if err == nil && used != m.requires {
		err = fmt.Errorf("it needs a newer version of %s than %s", rootModule, m.requires)
	}
	return err
}

// instructions returns the import path and the lines of go.mod by which a
// program uses m. A replace line comes from the migration guide, as written.
func instructions(root string, m moduleFile) (imported, lines string, err error) {
	guide, err := os.ReadFile(filepath.Join(root, "docs", "migration.md"))
	if err != nil {
		return "", "", err
	}
	replace := regexp.MustCompile(`(?m)^replace (\S+) => ` + regexp.QuoteMeta(m.path) + ` \S+`)
	if found := replace.FindStringSubmatch(string(guide)); found != nil {
		return found[1], "require " + found[1] + " v0.0.0\n" + found[0], nil
	}
	return m.path, "require " + m.path + " latest", nil
}

func writeFiles(dir string, files map[string]string) error {
	for name, text := range files {
		name = filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
			return err
		}
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			return err
		}
	}
	return nil
}

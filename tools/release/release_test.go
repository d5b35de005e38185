package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// miniature has the layout of this repository, without dependencies.
var miniature = map[string]string{
	"go.mod":            "module " + rootModule + "\ngo 1.26.0\n",
	"swim.go":           "package swim\nfunc Start() {}\nfunc Stop() {}\n",
	"docs/migration.md": "replace example.org/other => " + rootModule + "/nested latest\n",
	"nested/go.mod":     "module " + rootModule + "/nested\ngo 1.26.0\nrequire " + rootModule + " v0.1.0\nreplace " + rootModule + " => ../\n",
	"nested/nested.go":  "package nested\nimport swim \"" + rootModule + "\"\nfunc New() { swim.Start() }\n",
	"cmd/swim/main.go": `package main
import "os"
func main() {
	if os.Args[1] == "help" {
		os.Stdout.WriteString("usage:\n  keys status|rotate  manage\n  leave  end\n")
	} else {
		os.Stderr.WriteString("  -json\n  -socket path\n")
	}
}`,
}

type repository struct {
	*testing.T
	root string
}

func newRepository(t *testing.T) repository {
	t.Setenv("GOPROXY", "off")
	t.Setenv("GIT_CONFIG_GLOBAL", os.DevNull)
	r := repository{t, t.TempDir()}
	r.ok(writeFiles(r.root, miniature))
	r.git("init")
	r.commit()
	r.git("checkout", "--detach")
	r.ok(writeFiles(r.root, map[string]string{".ci/baseline": r.git("rev-parse", "HEAD")}))
	return r
}

func (r repository) git(args ...string) string {
	r.Helper()
	out, err := shell{dir: r.root}.run(append([]string{"git", "-c", "user.name=test", "-c", "user.email=test@example.org"}, args...)...)
	r.ok(err)
	return out
}

func (r repository) commit() {
	r.git("add", "--all")
	r.git("commit", "--message=Change")
}

func (r repository) edit(name string, oldnew ...string) {
	r.Helper()
	data, err := os.ReadFile(filepath.Join(r.root, name))
	r.ok(err)
	r.ok(writeFiles(r.root, map[string]string{name: strings.NewReplacer(oldnew...).Replace(string(data))}))
}

func (r repository) ok(err error) {
	r.Helper()
	if err != nil {
		r.Fatal(err)
	}
}

func (r repository) fails(err error, parts ...string) {
	r.Helper()
	for _, part := range parts {
		if err == nil || !strings.Contains(err.Error(), part) {
			r.Errorf("got %v, want an error with %q", err, part)
		}
	}
}

func TestRequirementIsAnAncestor(t *testing.T) {
	r := newRepository(t)
	r.fails(install(r.root, t.TempDir()), "v0.1.0 is not the pseudo-version")
	r.fails(require(r.root, "missing"), "not a commit")
	r.ok(require(r.root, "HEAD"))
	r.git("commit", "--amend", "--message=Amended")
	r.fails(install(r.root, t.TempDir()), "not an ancestor")
}

func TestInstallUsesTheRequiredVersion(t *testing.T) {
	r := newRepository(t)
	r.ok(require(r.root, "HEAD"))
	r.edit("swim.go", "Start", "Begin")
	r.edit("nested/nested.go", "Start", "Begin")
	r.fails(install(r.root, t.TempDir()), "undefined: swim.Begin")

	r.ok(writeFiles(r.root, map[string]string{"extra/extra.go": "package extra\nfunc Begin() {}\n"}))
	r.edit("nested/nested.go", rootModule, rootModule+"/extra")
	r.fails(install(r.root, t.TempDir()), "nested does not install")

	r.commit()
	r.ok(require(r.root, "HEAD"))
	r.ok(install(r.root, t.TempDir()))

	r.edit("docs/migration.md", "latest", "v0.1.0")
	r.fails(install(r.root, t.TempDir()), "unknown revision")
}

func TestAPIMayOnlyGrow(t *testing.T) {
	_, err := shell{}.run("go", "tool", "-n", "apidiff") // may download, so before the proxy is turned off
	r := newRepository(t)
	r.ok(err)
	r.edit("swim.go", "func Stop", "func Added() {}\nfunc Stop")
	r.edit("cmd/swim/main.go", "-json", `-added\n  -json`)
	r.ok(compareAPI(r.root, t.TempDir()))

	r.edit("swim.go", "Stop", "stop")
	r.edit("nested/nested.go", "New()", "New(int)")
	r.edit("cmd/swim/main.go", "leave", "quit", "|rotate", "", "-socket", "-sock", "-json", "-json style")
	r.fails(compareAPI(r.root, t.TempDir()), "Stop: removed", "New: changed",
		"leave: removed", "keys rotate: removed", "keys -socket VALUE: removed", "keys -json: removed")
}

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
	"docs/docs_test.go": "package docs\n",
	"tags/tags.go":      "package tags\n",
	"internal/a/a.go":   "package a\n",
	"docs/migration.md": "replace example.org/other => " + rootModule + "/nested latest\n",
	"nested/go.mod":     "module " + rootModule + "/nested\ngo 1.26.0\nrequire " + rootModule + " v0.1.0\nreplace " + rootModule + " => ../\n",
	"nested/nested.go":  "package nested\nimport swim \"" + rootModule + "\"\nfunc New() { swim.Start() }\n",
	"cmd/swim/main.go": `package main
import ("fmt"; "net"; "net/http"; "os")
type counters struct{ Sent int }
type info struct {
	Name string "json:\"name\""
	Epoch int "json:\"epoch,string\""
	Rare []counters "json:\"rare,omitempty\""
}
type ping struct{ To string "json:\"name\"" }
func respond(kind, body string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) { w.Header().Set("Content-Type", kind); fmt.Fprint(w, body) }
}
func main() {
	switch os.Args[1] {
	case "help":
		os.Stdout.WriteString("usage:\n  keys status|rotate  manage\n  leave  end\n")
	case "agent":
		public, private := http.NewServeMux(), http.NewServeMux()
		private.Handle("/", public)
		private.Handle("POST /v1/ping", respond("application/json", "{}"))
		public.Handle("GET /livez", respond("text/plain", "ok"))
		public.Handle("GET /v1/members", respond("application/json", "[{\"addr\":1}]"))
		public.Handle("GET /metrics", respond("text/plain", "# TYPE up gauge\nup 1\n# TYPE drops counter\ndrops{why=\"late\"} 1\n"))
		page, _ := net.Listen("tcp", "127.0.0.1:0")
		socket, _ := net.Listen("unix", os.Args[7])
		fmt.Fprintf(os.Stderr, "{\"msg\":\"serving the status page\",\"addr\":%q}\n", page.Addr())
		go http.Serve(page, public)
		http.Serve(socket, private)
	default:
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
	r := newRepository(t)
	r.edit("swim.go", "func Stop", "func Added() {}\nfunc Stop")
	r.edit("cmd/swim/main.go", "-json", `-added\n  -json`, "type info", "type renamed", "Sent int", "Sent, Lost uint64", "{why", `{more=\"x\",why`)
	r.git("rm", "docs/docs_test.go", "internal/a/a.go") // no program can import these
	r.ok(compareAPI(r.root, t.TempDir()))

	r.commit()
	r.ok(writeFiles(r.root, map[string]string{".ci/baseline": r.git("rev-parse", "HEAD~", "HEAD")}))
	r.ok(writeFiles(r.root, map[string]string{"testdata/stored/keys.txt": "key"})) // after its release
	r.commit()
	r.edit("swim.go", "Stop", "stop", "Added", "added")
	r.git("mv", "tags/tags.go", "tags/tags_test.go")
	r.edit("nested/nested.go", "New()", "New(int)")
	r.edit("testdata/stored/keys.txt", "key", "other")
	r.edit("cmd/swim/main.go", "leave", "quit", "|rotate", "", "-socket", "-sock", "-json", "-json style", "-added", "-other",
		"Sent, ", "", "epoch,string", "epoch", `To string "json:\"name`, `To string "json:\"to`,
		"POST /v1/ping", "PUT /v1/ping", `public.Handle("GET /livez`, `private.Handle("GET /livez`, `[{\"addr\":1}]`, `{\"addr\":1}`,
		"TYPE up", "TYPE alive", "late", "slow")
	r.fails(compareAPI(r.root, t.TempDir()), "Stop: removed", "swim/tags: removed", "New: changed", "keys.txt: changed",
		"leave: removed", "keys rotate: removed", "keys -socket VALUE: removed", "keys -json: removed",
		"Added: removed", "keys -added: removed", // only the second release has these
		"main.info: .rare[].Sent integer", "main.renamed: .epoch string", "main.ping: .name string",
		"POST /v1/ping at -socket", "GET /livez at -http", "response to GET /v1/members: [].addr",
		"metric up gauge", `metric drops{why="late"}`)
}

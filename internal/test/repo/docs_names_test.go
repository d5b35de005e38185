package repo_test

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path"
	"reflect"
	"regexp"
	"strings"
	"testing"

	"github.com/swim-go/swim"
)

// Names of the API in code spans, such as `Config.Bind`, exist.
func TestDocsNamesExist(t *testing.T) {
	problems, found := nameProblems(t, os.DirFS("."))
	report(t, problems)
	if found < 100 {
		t.Errorf("only %d names found", found)
	}
}

// These are the packages, by folder, and the types whose names are checked.
var (
	namedPackages = map[string]string{
		"swim": ".", "wire": "wire", "transport": "transport", "codec": "codec", "selector": "selector",
		"disseminator": "disseminator", "security": "security", "seeds": "seeds", "tags": "tags", "ring": "ring", "query": "query",
		"registry": "registry", "swimtest": "swimtest", "metrics": "ops/metrics", "status": "ops/status",
	}
	namedTypes = map[string]reflect.Type{
		"Config": reflect.TypeFor[swim.Config](), "Timing": reflect.TypeFor[swim.Timing](), "Limits": reflect.TypeFor[swim.Limits](),
		"Node": reflect.TypeFor[*swim.Node](), "Member": reflect.TypeFor[swim.Member](), "Event": reflect.TypeFor[swim.Event](),
		"Peer": reflect.TypeFor[swim.Peer](),
	}
	codeName = regexp.MustCompile(`(?:^|[^\w./])([A-Za-z]+)\.([A-Z]\w*)`)
)

func nameProblems(t *testing.T, fsys fs.FS) (problems []string, found int) {
	t.Helper()
	exported := make(map[string]bool)
	for name, dir := range namedPackages {
		for _, symbol := range exports(t, fsys, dir) {
			exported[name+"."+symbol] = true
		}
	}
	for _, file := range documents(t, fsys, codeDocs...) {
		for number, line := range prose(contents(t, fsys, file)) {
			for _, span := range codeSpan.FindAllString(line, -1) {
				for _, m := range codeName.FindAllStringSubmatch(strings.Trim(span, "`"), -1) {
					exists, ours := false, true
					if typ, ok := namedTypes[m[1]]; ok {
						exists = has(typ, m[2])
					} else if _, ours = namedPackages[m[1]]; ours {
						exists = exported[m[1]+"."+m[2]]
					}
					if !ours {
						continue
					}
					if found++; !exists {
						problems = append(problems, fmt.Sprintf("%s:%d: %s.%s does not exist", file, number, m[1], m[2]))
					}
				}
			}
		}
	}
	return problems, found
}

func has(t reflect.Type, name string) bool {
	if _, ok := t.MethodByName(name); ok {
		return true
	}
	if t.Kind() == reflect.Pointer {
		return false
	}
	_, ok := t.FieldByName(name)
	return ok
}

// exports returns the names that a package declares, except methods.
func exports(t *testing.T, fsys fs.FS, dir string) (names []string) {
	t.Helper()
	files, err := fs.Glob(fsys, path.Join(dir, "*.go"))
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range files {
		if strings.HasSuffix(file, "_test.go") {
			continue
		}
		parsed, err := parser.ParseFile(token.NewFileSet(), file, contents(t, fsys, file), parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for _, decl := range parsed.Decls {
			switch d := decl.(type) {
			case *ast.FuncDecl:
				if d.Recv == nil {
					names = append(names, d.Name.Name)
				}
			case *ast.GenDecl:
				for _, spec := range d.Specs {
					switch s := spec.(type) {
					case *ast.TypeSpec:
						names = append(names, s.Name.Name)
					case *ast.ValueSpec:
						for _, n := range s.Names {
							names = append(names, n.Name)
						}
					}
				}
			}
		}
	}
	return names
}

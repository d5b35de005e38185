package repo_test

import (
	"go/ast"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
)

// sources holds a package of this module with its types.
type sources struct {
	types.Info
	pkg    *types.Package
	decls  []ast.Decl
	bodies map[types.Object]*ast.FuncDecl // also of other packages that were parsed
	fset   *token.FileSet

	t        *testing.T
	dir      string
	extra    *ast.File
	packages map[string]*types.Package
}

// load returns the package in dir, with extra as a further part of the named
// file.
func load(t *testing.T, dir, file, extra string) *sources {
	s := &sources{t: t, dir: dir, fset: token.NewFileSet(), packages: map[string]*types.Package{}, bodies: map[types.Object]*ast.FuncDecl{}}
	s.Types, s.Selections = map[ast.Expr]types.TypeAndValue{}, map[*ast.SelectorExpr]*types.Selection{}
	s.Defs, s.Uses = map[*ast.Ident]types.Object{}, map[*ast.Ident]types.Object{}
	s.extra = s.parse("extra/"+file, "package "+strings.TrimPrefix(dir, "internal/")+"\n"+extra)
	s.pkg, _ = s.Import(module + "/" + dir)
	return s
}

// exportFiles returns lines with a package and the file that has its types.
var exportFiles = sync.OnceValues(func() ([]byte, error) {
	return exec.Command("go", "list", "-export", "-deps", "-f", "{{.ImportPath}} {{.Export}}", module+"/internal/core").Output()
})

// compiled imports packages without parsing them.
var compiled = importer.ForCompiler(token.NewFileSet(), "gc", func(path string) (io.ReadCloser, error) {
	list, err := exportFiles()
	if err != nil {
		return nil, err
	}
	for line := range strings.Lines(string(list)) {
		if file, ok := strings.CutPrefix(line, path+" "); ok {
			return os.Open(strings.TrimSpace(file))
		}
	}
	return nil, os.ErrNotExist
})

// Import parses the packages of this module, since the rules follow calls into them.
func (s *sources) Import(path string) (*types.Package, error) {
	dir, ours := strings.CutPrefix(path, module+"/")
	if !ours {
		return compiled.Import(path)
	}
	if pkg := s.packages[path]; pkg != nil {
		return pkg, nil
	}
	var files []*ast.File
	names, _ := filepath.Glob(filepath.Join(dir, "*.go"))
	for _, name := range names {
		if !strings.HasSuffix(name, "_test.go") {
			files = append(files, s.parse(name, nil))
		}
	}
	if dir == s.dir {
		files = append(files, s.extra)
	}
	pkg, err := (&types.Config{Importer: s}).Check(path, s.fset, files, &s.Info)
	if err != nil {
		s.t.Fatal(err)
	}
	for _, file := range files {
		for _, decl := range file.Decls {
			if fn, ok := decl.(*ast.FuncDecl); ok {
				s.bodies[s.Defs[fn.Name]] = fn
			}
		}
		if dir == s.dir {
			s.decls = append(s.decls, file.Decls...)
		}
	}
	s.packages[path] = pkg
	return pkg, nil
}

func (s *sources) parse(name string, text any) *ast.File {
	file, err := parser.ParseFile(s.fset, name, text, parser.SkipObjectResolution)
	if err != nil {
		s.t.Fatal(err)
	}
	return file
}

// receiverOf returns the type that a function is a method or the constructor
// of.
func (s *sources) receiverOf(fn *ast.FuncDecl) string {
	switch {
	case fn == nil:
	case fn.Recv != nil:
		return typeName(s.TypeOf(fn.Recv.List[0].Type))
	case strings.HasPrefix(strings.ToLower(fn.Name.Name), "new") && fn.Type.Results != nil:
		return typeName(s.TypeOf(fn.Type.Results.List[0].Type))
	}
	return ""
}

func typeName(t types.Type) string {
	if p, ok := types.Unalias(t).(*types.Pointer); ok {
		t = p.Elem()
	}
	if named, ok := types.Unalias(t).(*types.Named); ok {
		return named.Obj().Name()
	}
	return ""
}

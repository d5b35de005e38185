package node

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"maps"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/swim-go/swim/internal/broadcast"
	"github.com/swim-go/swim/internal/core"
	"github.com/swim-go/swim/internal/watch"
)

// ofTheLoop are the types that only the goroutine with the turn may use, and
// those that lead to them.
var ofTheLoop = []reflect.Type{
	reflect.TypeFor[Node](),
	reflect.TypeFor[core.Machine](),
	reflect.TypeFor[broadcast.Machine](),
	reflect.TypeFor[watch.Machine](),
	reflect.TypeFor[clock](),
	reflect.TypeFor[waiter](),
}

// The goroutines of the port do not have the turn, so its fields must not lead
// to the state of the loop, however indirectly.
func TestPortCannotReachTheLoop(t *testing.T) {
	if path := pathToLoop(reflect.TypeFor[port](), map[reflect.Type]bool{}); path != "" {
		t.Errorf("port%s", path)
	}
	if n := reflect.TypeFor[handler]().NumMethod(); n > 10 {
		t.Errorf("handler has %d methods; move the work to one side instead", n)
	}
}

func TestPathToLoopCatches(t *testing.T) {
	for _, bad := range []any{
		struct{ n *Node }{},
		struct{ m map[string][]*core.Machine }{},
		struct{ m chan *broadcast.Machine }{},
		struct{ w watches }{},
		struct{ f func() *watch.Machine }{},
		struct{ i interface{ node() *Node } }{},
		struct{ c Config }{},
	} {
		if pathToLoop(reflect.TypeOf(bad), map[reflect.Type]bool{}) == "" {
			t.Errorf("%T passes", bad)
		}
	}
}

// pathToLoop returns the way from t to a type of the loop, or "" if there is
// none.
func pathToLoop(t reflect.Type, seen map[reflect.Type]bool) string {
	if slices.Contains(ofTheLoop, t) {
		return " is " + t.String()
	}
	if seen[t] {
		return ""
	}
	seen[t] = true
	next := make(map[string]reflect.Type)
	switch t.Kind() {
	case reflect.Map:
		next["[key]"], next["[]"] = t.Key(), t.Elem()
	case reflect.Pointer, reflect.Slice, reflect.Array, reflect.Chan:
		next[""] = t.Elem()
	case reflect.Struct:
		for i := range t.NumField() {
			next["."+t.Field(i).Name] = t.Field(i).Type
		}
	case reflect.Interface:
		for i := range t.NumMethod() {
			next["."+t.Method(i).Name] = t.Method(i).Type
		}
	case reflect.Func:
		for i := range t.NumIn() {
			next[fmt.Sprintf("(argument %d)", i)] = t.In(i)
		}
		for i := range t.NumOut() {
			next[fmt.Sprintf("(result %d)", i)] = t.Out(i)
		}
	}
	for _, step := range slices.Sorted(maps.Keys(next)) {
		if path := pathToLoop(next[step], seen); path != "" {
			return step + path
		}
	}
	return ""
}

// The port is no package, so the compiler does not guard its border. Its
// methods must not get a Node or a Machine as an argument or by a type
// assertion, and other code must not use its fields.
func TestPortKeepsItsBorder(t *testing.T) {
	files, err := filepath.Glob("*.go")
	if err != nil {
		t.Fatal(err)
	}
	fset, methods := token.NewFileSet(), 0
	for _, name := range files {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(fset, name, nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		for _, decl := range file.Decls {
			f, ok := decl.(*ast.FuncDecl)
			inPort := ok && f.Recv != nil && types.ExprString(f.Recv.List[0].Type) == "*port"
			if inPort {
				methods++
			}
			for n := range ast.Preorder(decl) {
				if inPort && namesLoop(n) || !inPort && isPortField(n) {
					t.Errorf("%v: %s crosses the border of the port", fset.Position(n.Pos()), types.ExprString(n.(ast.Expr)))
				}
			}
		}
	}
	if methods == 0 {
		t.Error("the port has no methods; the rule guards nothing")
	}
}

func namesLoop(n ast.Node) bool {
	id, ok := n.(*ast.Ident)
	return ok && (id.Name == "Node" || id.Name == "Machine")
}

// isPortField reports whether n has the form x.port.field.
func isPortField(n ast.Node) bool {
	s, ok := n.(*ast.SelectorExpr)
	if !ok || !strings.HasSuffix(types.ExprString(s.X), ".port") {
		return false
	}
	_, isField := reflect.TypeFor[port]().FieldByName(s.Sel.Name)
	return isField
}

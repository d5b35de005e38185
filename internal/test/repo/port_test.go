package repo_test

import (
	"fmt"
	"go/ast"
	"go/types"
	"slices"
	"strings"
	"testing"
)

// ofTheLoop are the types that only the goroutine with the turn may use, and
// those that lead to them.
var ofTheLoop = []string{"Node", "Machine", "watches", "clock", "waiter", "waiters"}

// The port is no package, so the compiler does not guard its border.
// TestPortCannotReachTheLoop in internal/node checks the types of its fields.
func TestPortKeepsItsBorder(t *testing.T) {
	for _, problem := range checkPort(t, "") {
		t.Error(problem)
	}
}

func TestPortRulesCatch(t *testing.T) {
	bugs := map[string]string{
		"func nodeOf(p *port) *Node { return p.handler.(*Node) }":       "nodeOf uses the field handler",
		"func (p *port) sneak() int { return nodeOf(p).machine.Len() }": "sneak runs in the port and uses a Machine",
		"func (n *Node) poke() { p := n.port; p.outbox.slowUntil = 0 }": "poke uses the field outbox",
		"func (n *Node) peek() { _ = n.port.log }":                      "peek uses the field log",

		"func (p *port) call() { helper(p.handler) }; func helper(h any) { _ = h.(*Node) }": "helper runs in the port and uses a Node",
		"func (p *port) widen() { p.handler.(interface{ tick() }).tick() }":                 "widen asserts the type of the handler",
	}
	var extra strings.Builder
	for bug := range bugs {
		fmt.Fprintln(&extra, bug)
	}
	got := strings.Join(checkPort(t, extra.String()), "\n")
	for bug, want := range bugs {
		if !strings.Contains(got, want) {
			t.Errorf("%s: got %q, want %q", bug, got, want)
		}
	}
}

// checkPort returns the violations of three rules in internal/node, with extra
// as a further part of port.go: only the port uses its fields, the code that it
// runs has no value of the loop, and its handler stays an interface.
func checkPort(t *testing.T, extra string) (problems []string) {
	src := load(t, "internal/node", "port.go", extra)
	inPort := src.reachedFrom("port")
	if len(inPort) == 0 {
		t.Fatal("the port has no methods; the rules guard nothing")
	}
	for _, decl := range src.decls {
		fn, _ := decl.(*ast.FuncDecl)
		name := "a declaration"
		if fn != nil {
			name = fn.Name.Name
		}
		for n := range ast.Preorder(decl) {
			report := func(format string, args ...any) {
				problems = append(problems, fmt.Sprintf("%v: %s %s", src.fset.Position(n.Pos()), name, fmt.Sprintf(format, args...)))
			}
			switch n := n.(type) {
			case *ast.SelectorExpr:
				field := src.Selections[n]
				if field != nil && field.Kind() == types.FieldVal && typeName(field.Recv()) == "port" && src.receiverOf(fn) != "port" {
					report("uses the field %s of the port; give the port a method", n.Sel)
				}
			case *ast.TypeAssertExpr:
				if typeName(src.TypeOf(n.X)) == "handler" {
					report("asserts the type of the handler; give the handler a method")
				}
			}
			if e, ok := n.(ast.Expr); ok && inPort[fn] && slices.Contains(ofTheLoop, typeName(src.TypeOf(e))) {
				report("runs in the port and uses a %s; call the handler", typeName(src.TypeOf(e)))
			}
		}
	}
	return problems
}

// reachedFrom returns the methods of a type, and all functions that they use
// other than through an interface.
func (s *sources) reachedFrom(receiver string) map[*ast.FuncDecl]bool {
	reached := make(map[*ast.FuncDecl]bool)
	var visit func(*ast.FuncDecl)
	visit = func(fn *ast.FuncDecl) {
		if fn == nil || reached[fn] {
			return
		}
		reached[fn] = true
		for n := range ast.Preorder(fn) {
			id, _ := n.(*ast.Ident)
			if callee, ok := s.Uses[id].(*types.Func); ok {
				visit(s.bodies[callee.Origin()])
			}
		}
	}
	for _, fn := range s.bodies {
		if s.receiverOf(fn) == receiver {
			visit(fn)
		}
	}
	return reached
}

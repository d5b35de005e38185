package node

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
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
// to the state of the loop, however indirectly. TestPortKeepsItsBorder in
// internal/test/repo checks its code.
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

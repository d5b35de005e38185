package unwrap

import (
	"io"
	"reflect"
	"strings"
	"sync"
	"testing"
)

type (
	layer interface{ Work() }
	Layer = layer
	fact  interface{ Fact() string }

	base struct{ fact string }

	overriding struct{ layer }
	named      struct{ next layer }
	telling    struct {
		layer
		inner any
	}
	two struct {
		layer
		*base
	}
	locked struct {
		sync.Mutex
		base
	}
)

func (*base) Work()             {}
func (b *base) Fact() string    { return b.fact }
func (overriding) Fact() string { return "outer" }
func (named) Work()             {}
func (t *telling) Unwrap() any  { return t.inner }
func (two) Work()               {}

func TestWrappers(t *testing.T) {
	b := &base{"inner"}
	cycle := &telling{layer: b}
	cycle.inner = cycle
	ring := new(named)
	ring.next = ring
	for name, test := range map[string]struct {
		layer layer
		fact  string
		holds bool
	}{
		"bare":                {b, "inner", true},
		"nil":                 {nil, "", false},
		"exported field":      {struct{ Layer }{b}, "inner", true},
		"unexported field":    {struct{ layer }{b}, "inner", true},
		"pointer":             {&struct{ layer }{b}, "inner", true},
		"struct by value":     {struct{ layer }{&locked{base: *b}}, "inner", true},
		"three deep":          {struct{ layer }{&struct{ Layer }{struct{ layer }{b}}}, "inner", true},
		"the outermost wins":  {struct{ layer }{overriding{b}}, "outer", true},
		"nil interface":       {struct{ layer }{}, "", false},
		"nil pointer":         {struct{ layer }{(*base)(nil)}, "", false},
		"named field":         {named{b}, "", true},
		"named fields, mixed": {struct{ layer }{named{struct{ layer }{named{b}}}}, "", true},
		"Unwrap":              {&telling{inner: b}, "inner", true},
		"Unwrap comes first":  {&telling{b, &base{"told"}}, "told", true},
		"Unwrap of nil":       {&telling{layer: b}, "", false},
		"Unwrap of no layer":  {&telling{b, 1}, "", false},
		"cycle":               {cycle, "", false},
		"cycle of fields":     {ring, "", false},
	} {
		got := ""
		if f, ok := Find[fact](test.layer); ok {
			got = f.Fact()
		}
		if holds := Holds[fact](test.layer); got != test.fact || holds != test.holds {
			t.Errorf("%s: found %q and Holds = %v, want %q and %v", name, got, holds, test.fact, test.holds)
		}
	}
}

// Neither of two embedded layers is the wrapped one.
func TestTwoEmbeddedLayers(t *testing.T) {
	var l layer = two{overriding{}, new(base)}
	if _, found := Find[overriding](l); found || !Holds[overriding](l) {
		t.Errorf("found = %v, Holds = %v, want false and true", found, Holds[overriding](l))
	}
}

type (
	quick                    struct{}
	promoted                 struct{ *quick }
	promotedCopy             struct{ quick }
	ownByValue               struct{ *quick }
	ownByPointer             struct{ quick }
	generic[T any]           struct{}
	genericOwn[T any]        struct{ *quick }
	genericOwnPointer[T any] struct{ *quick }
	genericPromoted[T any]   struct{ *quick }
)

func (*quick) Quick() bool                { return true } // short enough to be inlined
func (ownByValue) Quick() bool            { return true }
func (*ownByPointer) Quick() bool         { return true }
func (generic[T]) Quick() bool            { return true }
func (genericOwn[T]) Quick() bool         { return true }
func (*genericOwnPointer[T]) Quick() bool { return true }

func TestDeclares(t *testing.T) {
	type Quicker interface{ Quick() bool }
	for _, test := range []struct {
		layer any
		want  bool
	}{
		{new(quick), true},
		{ownByValue{quick: nil}, true},
		{new(ownByValue), true},
		{&ownByPointer{quick: quick{}}, true},
		{generic[int]{}, true},
		{genericOwn[int]{quick: nil}, true},
		{&genericOwnPointer[*base]{quick: nil}, true},
		{genericPromoted[int]{}, false},
		{new(genericPromoted[int]), false},
		{new(base), false},
		{promoted{}, false},
		{new(promoted), false},
		{new(promotedCopy), false},
		{struct{ *quick }{}, false},
		{struct{ ownByValue }{}, false},
		{struct{ Quicker }{}, false},
	} {
		got := Declares(test.layer, func(t reflect.Type) (reflect.Method, bool) { return t.MethodByName("Quick") })
		if got != test.want {
			t.Errorf("%T: got %v", test.layer, got)
		}
	}
}

func TestGenerated(t *testing.T) {
	for typ, want := range map[reflect.Type]bool{
		reflect.TypeFor[*strings.Reader]():           false,
		reflect.TypeFor[struct{ *strings.Reader }](): true,
		reflect.TypeFor[struct{ io.Reader }]():       true,
	} {
		if m, _ := typ.MethodByName("Read"); Generated(m) != want {
			t.Errorf("Read of %v: generated is %v, want %v", typ, !want, want)
		}
	}
}

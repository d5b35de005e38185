package main

import (
	"cmp"
	"fmt"
	"go/ast"
	"go/types"
	"reflect"
	"slices"
	"strings"

	"golang.org/x/tools/go/packages"
)

// object is a struct that the agent reads or writes as JSON. It is taken from
// the source, because most responses of a healthy agent omit some fields.
type object struct {
	name     string   // of the type, with that of its package; "" for a literal
	fields   []string // with their paths and types, as in ".member.name string"
	optional []string // the names of the fields that are omitted if empty
}

// jsonObjects returns the structs with JSON tags in cmd/swim of a tree, and in
// the packages of the module that it imports.
func jsonObjects(tree shell) (objects []object, err error) {
	paths, err := tree.run("go", "list", "-deps", "-f", "{{if and .Module .Module.Main}}{{.ImportPath}}{{end}}", "./cmd/swim")
	if err != nil {
		return nil, err
	}
	loaded, err := tree.load(packages.LoadSyntax, strings.Fields(paths))
	for _, pkg := range loaded {
		for _, file := range pkg.Syntax {
			objects = append(objects, objectsIn(pkg, file)...)
		}
	}
	return objects, err
}

func objectsIn(pkg *packages.Package, file *ast.File) (objects []object) {
	names := make(map[ast.Expr]string)
	for node := range ast.Preorder(file) {
		switch node := node.(type) {
		case *ast.TypeSpec:
			names[node.Type] = pkg.Name + "." + node.Name.Name
		case *ast.StructType:
			if s := structOf(pkg.TypesInfo.TypeOf(node)); isJSON(s) {
				o := object{name: names[node]}
				o.addFields("", s, nil)
				objects = append(objects, o)
			}
		}
	}
	return objects
}

// structOf returns the struct that t is or points to, or nil.
func structOf(t types.Type) *types.Struct {
	if pointer, ok := t.Underlying().(*types.Pointer); ok {
		t = pointer.Elem()
	}
	s, _ := t.Underlying().(*types.Struct)
	return s
}

// isJSON reports whether s has a JSON tag, or only embeds structs that have one.
func isJSON(s *types.Struct) bool {
	if s == nil || s.NumFields() == 0 {
		return false
	}
	embeds := true
	for i := range s.NumFields() {
		if reflect.StructTag(s.Tag(i)).Get("json") != "" {
			return true
		}
		inner, _ := s.Field(i).Type().Underlying().(*types.Struct)
		embeds = embeds && s.Field(i).Embedded() && isJSON(inner)
	}
	return embeds
}

// addFields adds the fields of s, which lies within the structs in outer.
func (o *object) addFields(path string, s *types.Struct, outer []*types.Struct) {
	if slices.Contains(outer, s) {
		return
	}
	outer = append(outer, s)
	for i := range s.NumFields() {
		field := s.Field(i)
		tagged, options, _ := strings.Cut(reflect.StructTag(s.Tag(i)).Get("json"), ",")
		name := cmp.Or(tagged, field.Name())
		if strings.Contains(options, "omit") {
			o.optional = append(o.optional, name)
		}
		switch inner := structOf(field.Type()); {
		case tagged == "" && field.Embedded() && inner != nil:
			o.addFields(path, inner, outer)
		case tagged == "-" || !field.Exported():
		case strings.Contains(options, "string"):
			o.addValue(path+"."+name, types.Typ[types.String], outer)
		default:
			o.addValue(path+"."+name, field.Type(), outer)
		}
	}
}

func (o *object) addValue(path string, t types.Type, outer []*types.Struct) {
	if method, _, _ := types.LookupFieldOrMethod(t, true, nil, "MarshalText"); method != nil {
		t = types.Typ[types.String]
	}
	switch t := t.Underlying().(type) {
	case *types.Struct:
		o.addFields(path, t, outer)
	case *types.Pointer:
		o.addValue(path, t.Elem(), outer)
	case *types.Map:
		o.addValue(path+".*", t.Elem(), outer)
	case interface{ Elem() types.Type }:
		o.addValue(path+"[]", t.Elem(), outer)
	case *types.Basic:
		kind := t.Name()
		if t.Info()&types.IsInteger != 0 {
			kind = "integer"
		}
		o.fields = append(o.fields, path+" "+kind)
	default:
		o.fields = append(o.fields, path)
	}
}

// lostFields returns the fields of the objects before that their successors
// lack. The successor has the same name. Since private types may be renamed, it
// is otherwise the object that lacks the fewest fields.
func lostFields(before, after []object) (lost []string) {
	for _, old := range before {
		successors := slices.DeleteFunc(slices.Clone(after), func(o object) bool { return o.name != old.name })
		if len(successors) == 0 || old.name == "" {
			successors = after
		}
		fewest := old.fields
		for _, o := range successors {
			if lacking := missing(old.fields, o.fields); len(lacking) < len(fewest) {
				fewest = lacking
			}
		}
		for _, field := range fewest {
			lost = append(lost, fmt.Sprintf("JSON of %s: %s", cmp.Or(old.name, "a struct literal"), field))
		}
	}
	return lost
}

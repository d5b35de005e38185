package main

import (
	"fmt"
	"go/importer"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"strings"
	"testing"
)

// Programs are compiled with either package, so all that is exported there has to
// have the same type here.
func TestTheInterfaceIsWhole(t *testing.T) {
	list := exec.CommandContext(t.Context(), "go", "list", "-modfile=memberlist.mod", "-export", "-deps",
		"-f", "{{if .Export}}{{.ImportPath}}={{.Export}}{{end}}", theirPath, ourPath)
	list.Stderr = os.Stderr
	out, err := list.Output()
	if err != nil {
		t.Fatal(err)
	}
	exports := make(map[string]string)
	for line := range strings.Lines(string(out)) {
		path, file, _ := strings.Cut(strings.TrimSpace(line), "=")
		exports[path] = file
	}
	packages := importer.ForCompiler(token.NewFileSet(), "gc", func(path string) (io.ReadCloser, error) { return os.Open(exports[path]) })
	theirs, ours := describe(t, packages, theirPath), describe(t, packages, ourPath)
	if len(theirs) < 100 {
		t.Errorf("only %d names were found", len(theirs))
	}
	for name, text := range theirs {
		if ours[name] != text {
			t.Errorf("%s is\n%s, want\n%s", name, ours[name], text)
		}
	}
	for name := range ours {
		if theirs[name] == "" && name != "Memberlist.StatusHandler" { // programs reach it by a type assertion
			t.Errorf("%s is exported, and is not there", name)
		}
	}
}

// The helpers that need no network have the same results.
func TestBothReturnTheSame(t *testing.T) {
	if out, err := command(".", "go", "test", "-modfile="+original.modfile, "./testdata/pairs"); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}

// The rules run in virtual time, so the speed of the machine does not matter. But
// the original's gossip can miss a member by chance, and has no seed.
func TestRules(t *testing.T) {
	const tries = 3
	for range tries {
		err := rules(options{runs: 1})
		if err == nil {
			return
		}
		t.Log(err)
	}
	t.Fail()
}

// describe returns the types of the exported names of a package, and those of
// their fields and methods.
func describe(t *testing.T, packages types.Importer, path string) map[string]string {
	p, err := packages.Import(path)
	if err != nil {
		t.Fatal(err)
	}
	qualify := func(other *types.Package) string {
		if other == p {
			return ""
		}
		return other.Path()
	}
	names := make(map[string]string)
	for _, name := range p.Scope().Names() {
		o := p.Scope().Lookup(name)
		if !o.Exported() {
			continue
		}
		names[name] = types.TypeString(o.Type(), qualify)
		if c, ok := o.(*types.Const); ok {
			names[name] += " = " + c.Val().String()
		}
		if _, ok := o.(*types.TypeName); !ok {
			continue
		}
		if s, ok := o.Type().Underlying().(*types.Struct); ok {
			for f := range s.Fields() {
				if f.Exported() {
					names[name+"."+f.Name()] = types.TypeString(types.Unalias(f.Type()), qualify)
				}
			}
		} else {
			names[name] += " " + types.TypeString(o.Type().Underlying(), qualify)
		}
		methods := types.NewMethodSet(types.NewPointer(o.Type()))
		for m := range methods.Methods() {
			if m.Obj().Exported() {
				names[name+"."+m.Obj().Name()] = fmt.Sprint(types.TypeString(m.Type(), qualify))
			}
		}
	}
	return names
}

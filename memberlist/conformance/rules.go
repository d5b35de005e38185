package main

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
)

const (
	rootModule = "github.com/swim-go/swim"
	theirPath  = "github.com/hashicorp/memberlist"
	ourPath    = rootModule + "/memberlist"
	eitherPath = ourPath + "/conformance/testdata/either"
)

// rules runs the tests of the module memberlist over the original, which shows
// that they state its behaviour, and over clusters of both.
func rules(o options) error {
	dir, err := os.MkdirTemp("", "conformance")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	for _, over := range []struct{ title, path, first string }{
		{"all members run memberlist", theirPath, ""},
		{"a, c, ... run memberlist, the others swim", eitherPath, "a"},
		{"b, d, ... run memberlist, the others swim", eitherPath, "b"},
	} {
		files, err := copyRules(dir, over.path)
		if err != nil {
			return err
		}
		args := []string{"test", "-modfile=" + original.modfile, "-v", "-vet=off", "-count=" + strconv.Itoa(o.runs)}
		if over.path == eitherPath {
			args = append(args, "-skip=TestKeysRotate") // a Keyring belongs to one implementation
		}
		test := exec.Command("go", append(args, files...)...)
		test.Env = append(os.Environ(), "ORIGINAL="+over.first)
		out, err := test.CombinedOutput()
		if err != nil {
			return fmt.Errorf("%s: %w\n%s", over.title, err, out)
		}
		fmt.Printf("%s: %d tests passed %d times\n", over.title, len(begun.FindAll(out, -1))/max(o.runs, 1), o.runs)
	}
	return nil
}

// copyRules copies the tests into a package that imports their names from path.
func copyRules(dir, path string) (copies []string, err error) {
	names := []string{"harness_test.go", "join_test.go", "lifecycle_test.go", "message_test.go", "size_test.go"}
	if path == theirPath { // a mixed cluster copies each Node and Config
		names = append(names, "shared_test.go")
	}
	for _, name := range names {
		text, err := os.ReadFile(filepath.Join("..", name))
		if err != nil {
			return nil, err
		}
		text = bytes.Replace(text, []byte("package memberlist"), fmt.Appendf(nil, "package rules; import . %q", path), 1)
		file := filepath.Join(dir, name)
		if err := os.WriteFile(file, text, 0o600); err != nil {
			return nil, err
		}
		copies = append(copies, file)
	}
	return copies, nil
}

// callbacks runs testdata/program over both implementations, and compares the
// calls of the delegates that it prints.
func callbacks(options) error {
	var outputs []string
	for _, i := range both {
		out, err := command(".", "go", "run", "-modfile="+i.modfile, "./testdata/program")
		if err != nil {
			return err
		}
		outputs = append(outputs, out)
	}
	if outputs[0] != outputs[1] {
		return fmt.Errorf("the program prints over %s:\n%s\nbut over %s:\n%s", both[0].name, outputs[0], both[1].name, outputs[1])
	}
	fmt.Printf("the program prints the same %d lines over both\n", strings.Count(outputs[0], "\n"))
	return nil
}

// jam runs testdata/jam, which gets the arguments.
func jam(o options) error {
	args := []string{"test", "-modfile=" + original.modfile, "-v", "-count=1", "-timeout=0", "./testdata/jam", "-args"}
	if o.n > 0 {
		args = append(args, fmt.Sprint("-n=", o.n))
	}
	if o.trials > 0 {
		args = append(args, fmt.Sprint("-trials=", o.trials))
	}
	if o.watch > 0 {
		args = append(args, fmt.Sprint("-watch=", o.watch))
	}
	test := exec.Command("go", append(args, o.arguments...)...)
	test.Stdout, test.Stderr = os.Stdout, os.Stderr
	return test.Run()
}

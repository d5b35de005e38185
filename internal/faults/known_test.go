package faults

import (
	"flag"
	"fmt"
	"os"
	"slices"
	"testing"
)

// known are the tests that fail until the library is corrected. Delete the lines
// of those that pass: the test fails until that is done.
var known = []string{}

// tried are the names of the tests that ran.
var tried = make(map[string]bool)

// A name in known that is not that of a test would stay there for ever.
func TestMain(m *testing.M) {
	code := m.Run()
	if len(tried) > 0 && !testing.Short() && flag.Lookup("test.run").Value.String() == "" && flag.Lookup("test.skip").Value.String() == "" && *only == "" {
		for _, name := range known {
			if !tried[name] {
				fmt.Printf("known_test.go lists %s, and there is no such test\n", name)
				code = 1
			}
		}
	}
	os.Exit(code)
}

// attempt is a test that may be known to fail.
type attempt struct {
	*testing.T
	failures []string
}

// Errorf notes a failure.
func (a *attempt) Errorf(format string, args ...any) {
	a.failures = append(a.failures, fmt.Sprintf(format, args...))
}

// attempts is how often a test that is known to fail may pass in a row. Some fail
// with most seeds only.
const attempts = 5

// try runs a test, and expects it to fail if its name is in known.
func try(t *testing.T, test func(a *attempt)) {
	t.Helper()
	tried[t.Name()] = true
	expected := slices.Contains(known, t.Name())
	for i := range attempts {
		a := &attempt{T: t}
		end := repeatable(fmt.Sprint(t.Name(), i))
		test(a)
		end()
		switch {
		case len(a.failures) > 0 && expected:
			t.Logf("known to fail: %s", a.failures[0])
			return
		case !expected:
			for _, failure := range a.failures {
				t.Error(failure)
			}
			return
		}
	}
	t.Errorf("%s passes now: take it off the list in known_test.go", t.Name())
}

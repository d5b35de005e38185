// Package repo_test checks the repository as a whole: the imports, the owners of
// state, the stored files of releases, and the documentation.
package repo_test

import (
	"os"
	"testing"
)

const module = "github.com/swim-go/swim"

// All paths in these tests start at the root of the repository.
func TestMain(m *testing.M) {
	if err := os.Chdir("../../.."); err != nil {
		panic(err)
	}
	os.Exit(m.Run())
}

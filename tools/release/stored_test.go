package main

import (
	"os"
	"path/filepath"
	"testing"
)

func TestStoredFileKeepsItsFirstContent(t *testing.T) {
	root := t.TempDir()
	git := func(args ...string) {
		t.Helper()
		settings := []string{"git", "-c", "user.name=test", "-c", "user.email=test@example.com", "-c", "commit.gpgsign=false"}
		if _, err := (shell{dir: root}).run(append(settings, args...)...); err != nil {
			t.Fatal(err)
		}
	}
	store := func(name, text string) {
		t.Helper()
		dir := filepath.Join(root, "testdata", "stored")
		if err := os.MkdirAll(dir, 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
		git("add", ".")
	}
	git("init")
	store("a", "first")
	git("commit", "-m", "Add a")
	store("a", "edited")
	store("b", "second")
	git("commit", "-m", "Edit a, add b")
	if checkStored(root) == nil {
		t.Error("an edited file passes")
	}
	store("a", "first")
	git("commit", "-m", "Restore a")
	if err := checkStored(root); err != nil {
		t.Fatalf("a restored file fails: %v", err)
	}

	git("checkout", "-b", "side")
	git("commit", "--allow-empty", "-m", "Diverge")
	git("checkout", "-")
	git("merge", "--no-ff", "--no-commit", "side")
	store("c", "third")
	git("commit", "-m", "Merge, add c")
	store("c", "edited")
	if checkStored(root) == nil {
		t.Error("an edited file passes if a merge added it")
	}
}

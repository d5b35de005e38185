package files

import (
	"errors"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"
)

func check(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// The part that a killed process has left is removed, and no file of the user.
func TestWriteReplacesTheFile(t *testing.T) {
	dir, past := t.TempDir(), time.Now().Add(-time.Hour)
	path := filepath.Join(dir, "file")
	for _, other := range []string{path + ".tmp", filepath.Join(dir, tempPrefix("file")+"1")} {
		check(t, os.WriteFile(other, []byte("other"), 0o400), os.Chtimes(other, past, past))
	}
	for _, content := range []string{"first", "second"} {
		check(t, Write(path, []byte(content)))
		wantFile(t, path, content)
	}
	wantFile(t, path+".tmp", "other")
	if left, err := os.ReadDir(dir); err != nil || len(left) != 2 {
		t.Errorf("%v, %v", left, err)
	}
}

func TestWritersShareAFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "file")
	var writers sync.WaitGroup
	for range 16 {
		writers.Go(func() {
			if err := Write(path, []byte("whole")); err != nil {
				t.Error(err)
			}
			wantFile(t, path, "whole")
		})
	}
	writers.Wait()
}

func TestSetAsideKeepsEachFileOnce(t *testing.T) {
	path := filepath.Join(t.TempDir(), "file")
	for _, number := range []string{"1", "2"} {
		check(t, Write(path, []byte(number)))
		for range 2 {
			if aside, err := SetAside(path); err != nil || aside != path+".saved-"+number {
				t.Errorf("%s, %v", aside, err)
			}
		}
	}
	wantFile(t, path+".saved-1", "1")
}

// A symbolic link stays, and what it leads to is replaced: also through several
// links, through the links of a directory, and if there is no file yet.
func TestWriteFollowsLinks(t *testing.T) {
	dir := t.TempDir()
	for _, sub := range []string{"real/inner", "target"} {
		if err := os.MkdirAll(filepath.Join(dir, sub), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	link := func(to, name string) string {
		t.Helper()
		path := filepath.Join(dir, name)
		if err := os.Symlink(to, path); err != nil {
			t.Skipf("this system has no symbolic links: %v", err)
		}
		return path
	}
	link("real/inner", "alias")
	file := filepath.Join(dir, "target", "file")
	links := []string{
		link(file, "absolute"), link("target/file", "relative"), link("relative", "again"),
		link("../../target/file", "real/inner/up"),
	}
	links[3] = filepath.Join(dir, "alias", "up") // its ".." is that of real/inner
	for i, path := range links {
		content := string(rune('a' + i))
		if err := Write(path, []byte(content)); err != nil {
			t.Fatal(err)
		}
		wantFile(t, file, content)
		if info, err := os.Lstat(path); err != nil || info.Mode()&os.ModeSymlink == 0 {
			t.Errorf("%s is no link any more: %v, %v", path, info, err)
		}
	}
	if err := Write(link("loop", "loop"), nil); err == nil {
		t.Error("a link to itself was written")
	}
}

func wantFile(t *testing.T, path, content string) {
	t.Helper()
	got, err := os.ReadFile(path)
	if err != nil || string(got) != content {
		t.Errorf("%s has %q, %v; want %q", path, got, err, content)
	}
	if info, err := os.Stat(path); err == nil && info.Mode().Perm()&0o077 != 0 {
		t.Errorf("others may read it: %v", info.Mode())
	}
}

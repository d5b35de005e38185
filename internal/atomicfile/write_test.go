package atomicfile

import (
	"os"
	"path/filepath"
	"testing"
)

func TestWriteReplacesTheFile(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "file")
	for _, content := range []string{"first", "second"} {
		if err := os.WriteFile(path+".tmp", []byte("left behind"), 0o400); err != nil {
			t.Fatal(err)
		}
		if err := Write(path, []byte(content)); err != nil {
			t.Fatal(err)
		}
		wantFile(t, path, content)
	}
	if left, err := os.ReadDir(dir); err != nil || len(left) != 1 {
		t.Errorf("%v, %v", left, err)
	}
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

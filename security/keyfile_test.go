package security

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/swim-go/swim/internal/files"
)

func keyFile(t testing.TB, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "keys")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestLoadKeyring(t *testing.T) {
	one, two := keyOf(1), keyOf(2)
	path := keyFile(t, "# rotated every month\n\n"+one.Secret()+"\r\n\t "+two.Secret()+"  # the one before\n#\n")
	ring, err := LoadKeyring(path)
	if err != nil || !slices.Equal(ring.Keys(), []string{one.ID(), two.ID()}) {
		t.Fatalf("%v, %v", ring, err)
	}
	if err := os.Chmod(path, 0o400); err != nil {
		t.Fatal(err)
	}
	if _, err := LoadKeyring(path); err != nil {
		t.Errorf("mode 0400: %v", err)
	}
}

func TestReload(t *testing.T) {
	one, two := keyOf(1), keyOf(2)
	ring := ringOf(t, one)
	path := keyFile(t, two.Secret()+"\n"+one.Secret())
	if err := ring.Reload(path); err != nil || ring.Keys()[0] != two.ID() || len(ring.Keys()) != 2 {
		t.Errorf("%v, %v", ring.Keys(), err)
	}
	if err := os.WriteFile(path, []byte("nonsense"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := ring.Reload(path); err == nil || ring.Keys()[0] != two.ID() || len(ring.Keys()) != 2 {
		t.Errorf("after a bad file: %v, %v", ring.Keys(), err)
	}
}

func TestBadKeyFiles(t *testing.T) {
	good := keyOf(1).Secret()
	var many strings.Builder
	for n := byte(1); n <= maxKeys+1; n++ {
		many.WriteString(keyOf(n).Secret() + "\n")
	}
	for name, test := range map[string]struct{ text, want string }{
		"empty":           {"", "has no key"},
		"comments":        {"# nothing\n", "has no key"},
		"a slip":          {"\n" + good + "\n" + good[:40], ":3:"},
		"two on a line":   {good + " " + good, ":1:"},
		"one twice":       {good + "\n\n" + good + "\n", ":3:"},
		"too many":        {many.String(), ":17:"},
		"a large file":    {strings.Repeat("#", maxKeyFileBytes+1), "more than"},
		"another program": {"\x7fELF\x02\x01\x01\x00\x00", ":1:"},
	} {
		path := keyFile(t, test.text)
		ring, err := LoadKeyring(path)
		if err == nil || ring != nil {
			t.Errorf("%s: %v, %v", name, ring, err)
			continue
		}
		if !strings.Contains(err.Error(), path) || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%s: %v; want the file and %q", name, err, test.want)
		}
		if strings.Contains(err.Error(), good[:12]) {
			t.Errorf("%s: the error shows a key: %v", name, err)
		}
	}
	if _, err := LoadKeyring(filepath.Join(t.TempDir(), "none")); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("a missing file: %v", err)
	}
}

func TestKeyFileModes(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("modes say nothing there")
	}
	for _, mode := range []fs.FileMode{0o604, 0o620, 0o602, 0o660, 0o644, 0o666, 0o777} {
		path := keyFile(t, keyOf(1).Secret())
		if err := os.Chmod(path, mode); err != nil {
			t.Fatal(err)
		}
		if _, err := LoadKeyring(path); err == nil || !strings.Contains(err.Error(), "chmod 600") {
			t.Errorf("mode %#o: %v", mode, err)
		}
	}
	for _, mode := range []fs.FileMode{0o400, 0o440, 0o600, 0o640} { // 440 and 640: as Kubernetes mounts secrets
		path := keyFile(t, keyOf(1).Secret())
		if err := os.Chmod(path, mode); err != nil {
			t.Fatal(err)
		}
		if _, err := LoadKeyring(path); err != nil {
			t.Errorf("mode %#o: %v", mode, err)
		}
	}
	dir := t.TempDir()
	if err := os.Chmod(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	if _, err := LoadKeyring(dir); err == nil || !strings.Contains(err.Error(), "not a regular file") {
		t.Errorf("a directory: %v", err)
	}
	link := filepath.Join(t.TempDir(), "link") // as secrets are mounted
	if err := os.Symlink(keyFile(t, keyOf(1).Secret()), link); err != nil {
		t.Fatal(err)
	}
	if _, err := LoadKeyring(link); err != nil {
		t.Errorf("a link to a good file: %v", err)
	}
}

func TestModesSayNothingOnWindows(t *testing.T) {
	path := t.TempDir() + "/keys"
	if err := os.WriteFile(path, nil, 0o666); err != nil {
		t.Fatal(err)
	}
	if err := os.Chmod(path, 0o666); err != nil {
		t.Fatal(err)
	}
	info, err := os.Stat(path)
	if err != nil {
		t.Fatal(err)
	}
	if err := checkKeyFile(path, info, "windows"); err != nil {
		t.Errorf("windows: %v", err)
	}
	if err := checkKeyFile(path, info, "linux"); err == nil {
		t.Error("linux: want an error")
	}
}

func FuzzKeyFile(f *testing.F) {
	key := GenerateKey().Secret()
	f.Add(key + "\n# comment\n" + GenerateKey().Secret() + " # another\r\n")
	f.Add(key + "\n" + key)
	f.Add("\n\n#\n")
	f.Fuzz(func(t *testing.T, text string) {
		keys, err := parseKeys(files.File{Text: text})
		if err != nil {
			if err == nil || keys != nil {
				t.Fatalf("%v, %v", keys, err)
			}
			return
		}
		ring := NewKeyring(keys[0], keys[1:]...)
		if err := ring.check(); err != nil {
			t.Fatalf("a file that reads and is no keyring: %v", err)
		}
		layout, err := readLayout(files.File{Text: text})
		if err != nil {
			t.Fatal(err)
		}
		if reread, err := parseKeys(files.File{Text: string(layout.format(keys))}); err != nil || !slices.Equal(reread, keys) {
			t.Fatalf("written again it reads as %v, %v", reread, err)
		}
	})
}

func TestSave(t *testing.T) {
	one, two := keyOf(1), keyOf(2)
	path := keyFile(t, "what was there before")
	if err := os.Chmod(path, 0o644); err != nil {
		t.Fatal(err)
	}
	for _, ring := range []*Keyring{ringOf(t, one, two), ringOf(t, two)} {
		change(t, ring.Save(path))
		saved, err := LoadKeyring(path) // which checks the mode, too
		if err != nil || !slices.Equal(saved.Keys(), ring.Keys()) {
			t.Errorf("%v, %v; want %v", saved, err, ring.Keys())
		}
	}
	if kept, err := os.ReadFile(path + ".saved-1"); string(kept) != "what was there before" {
		t.Errorf("the other file is lost: %q, %v", kept, err)
	}
	if err := new(Keyring).Save(path); err == nil {
		t.Error("an empty keyring is saved")
	}
	if saved, err := LoadKeyring(path); err != nil || saved.Keys()[0] != two.ID() {
		t.Errorf("after a Save that failed: %v, %v", saved, err)
	}
	if err := ringOf(t).Save(filepath.Join(t.TempDir(), "none", "keys")); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("in a missing directory: %v", err)
	}
}

// withKeys replaces $1 by the first key, and @1 by its ID.
var withKeys = strings.NewReplacer(
	"$1", keyOf(1).Secret(), "$2", keyOf(2).Secret(), "$3", keyOf(3).Secret(), "@1", keyOf(1).ID(), "@2", keyOf(2).ID(), "@3", keyOf(3).ID(),
).Replace

func TestKeyFilesAsPeopleSaveThem(t *testing.T) {
	for _, text := range []string{"\ufeff$1\r\n$2", "# caf\xe9\r$1 # one\r$2\r", "\"$1\"\n'$2'\n", "[\n  \"$1\",\n  \"$2\"\n]"} {
		if ring, err := LoadKeyring(keyFile(t, withKeys(text))); err != nil || strings.Join(ring.Keys(), " ") != withKeys("@1 @2") {
			t.Errorf("%q: %v, %v", text, ring, err)
		}
	}
}

func TestSaveKeepsComments(t *testing.T) {
	for before, want := range map[string]string{
		"$1 # @1\n":  "$2 # @2\n$3 # @3\n",
		"# none yet": "# none yet\n$2 # @2\n$3 # @3\n",
		`["$1"]`:     "[\n  \"$2\",\n  \"$3\"\n]\n",
		"# prod\n\n$1 # May\n# next\n$3 # June\n# end": "# prod\n\n$2 # @2\n# next\n$3 # June\n# removed key @1 # May\n# end\n",
	} {
		path := keyFile(t, withKeys(before))
		for range 2 {
			change(t, ringOf(t, keyOf(2), keyOf(3)).Save(path))
			if got, err := os.ReadFile(path); string(got) != withKeys(want) {
				t.Errorf("%q became %q, %v", before, got, err)
			}
		}
	}
}

func TestSaveWritesNoFileThatIsTooLarge(t *testing.T) {
	path := keyFile(t, withKeys("$1\n")+strings.Repeat("#", maxKeyFileBytes-50))
	if ringOf(t, keyOf(1), keyOf(2)).Save(path) == nil {
		t.Error("no error")
	}
	if _, err := LoadKeyring(path); err != nil {
		t.Error(err)
	}
}

func TestErrorsShowNoKey(t *testing.T) {
	ring, text := ringOf(t, keyOf(1)), GenerateKey().Secret()
	for _, err := range []error{ring.Reload(text), ring.Use(text), ring.Remove(text), ring.Save(text + "/keys")} {
		if err == nil || strings.Contains(err.Error(), text[10:30]) {
			t.Error(err)
		}
	}
}

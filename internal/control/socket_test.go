package control

import (
	"net"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
)

func fileExists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// The socket of a killed agent is replaced, and that of a running one is not.
// No other user can open it.
func TestSocket(t *testing.T) {
	folder, err := os.MkdirTemp("", "swim")
	if err != nil {
		t.Fatal(err)
	}
	defer os.RemoveAll(folder)
	path := filepath.Join(folder, "s")
	first, err := Listen(path)
	if err != nil {
		t.Fatal(err)
	}
	if info, err := os.Stat(path); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("%v, %v", info, err)
	}
	if _, err := Listen(path); err == nil || !strings.Contains(err.Error(), "another agent answers") {
		t.Errorf("beside a running agent: %v", err)
	}
	_ = first.(*socket).Listener.Close() // its file stays, as after a kill
	second, err := Listen(path)
	if err != nil {
		t.Fatal(err)
	}
	if conn, err := net.Dial("unix", path); err != nil {
		t.Error(err)
	} else {
		_ = conn.Close()
	}
	_ = second.Close()
	if fileExists(path) {
		t.Error("the file of a closed socket stays")
	}
	if err := os.WriteFile(path, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := Listen(path); err == nil || !fileExists(path) {
		t.Errorf("replaces a file that is no socket: %v", err)
	}
}

func TestSocketLeavesOtherFiles(t *testing.T) {
	t.Chdir(t.TempDir())
	other, err := net.ListenPacket("unixgram", "log")
	if err != nil {
		t.Skip(err)
	}
	defer other.Close()
	if _, err := Listen("log"); err == nil {
		t.Error("replaces the socket of another program")
	}
	own, err := Listen("s")
	if err != nil {
		t.Fatal(err)
	}
	if err := os.Rename("log", "s"); err != nil {
		t.Fatal(err)
	}
	if _ = own.Close(); !fileExists("s") {
		t.Error("removes a file that has replaced its socket")
	}
}

func TestBadPathsLeaveNothing(t *testing.T) {
	t.Chdir(t.TempDir())
	for path, want := range map[string]string{
		strings.Repeat("s", 120): "too long", "@s": "abstract", "missing/s": "no socket", ".": "is no socket",
	} {
		_, err := Listen(path)
		if err == nil || !strings.Contains(err.Error(), want) || !strings.HasSuffix(err.Error(), "choose another socket") {
			t.Errorf("Listen(%q) = %v, want %q and the remedy", path, err, want)
		}
	}
	if left, _ := os.ReadDir("."); len(left) > 0 {
		t.Errorf("the folder has %v", left)
	}
}

func TestLongestPath(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("the temporary path has to fit too")
	}
	t.Chdir(t.TempDir())
	folder := strings.Repeat("f", 105)
	_ = os.Mkdir(folder, 0o700)
	l, err := Listen(folder + "/s")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	if _, err := Listen(folder + "/s"); err == nil || !strings.Contains(err.Error(), "another agent answers") {
		t.Error(err)
	}
}

//go:build unix

package snapshot

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"
)

// To open a pipe would block the start for ever.
func TestSnapshotIsNoPipe(t *testing.T) {
	path := filepath.Join(t.TempDir(), "pipe")
	if err := syscall.Mkfifo(path, 0o600); err != nil {
		t.Skipf("this system makes no pipes: %v", err)
	}
	read := make(chan error, 1)
	go func() {
		_, err := readPast(path)
		read <- err
	}()
	select {
	case err := <-read:
		if !errors.Is(err, errNoSnapshot) {
			t.Errorf("%v", err)
		}
	case <-time.After(10 * time.Second):
		t.Error("it waits for who writes to it")
	}
}

// A new log is empty at the start, as a file that waits for a snapshot is.
func TestSnapshotIsNotTheLog(t *testing.T) {
	if path := os.Getenv("SWIM_LOG"); path != "" {
		if _, err := readPast(path); !errors.Is(err, errNoSnapshot) {
			t.Error(err)
		}
		return
	}
	log, err := os.Create(filepath.Join(t.TempDir(), "log"))
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	test := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
	test.Env, test.Stderr = append(os.Environ(), "SWIM_LOG="+log.Name()), log
	if out, err := test.Output(); err != nil {
		t.Errorf("%v: %s", err, out)
	}
}

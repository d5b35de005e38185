package files

import (
	"bytes"
	"encoding/hex"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

func TestWriteKeepsTheAccess(t *testing.T) {
	for mode, want := range map[uint32]uint32{0o600: 0o600, 0o400: 0o400, 0o640: 0o640, 0o440: 0o440, 0o660: 0o640, 0o644: 0o600} {
		path := filepath.Join(t.TempDir(), "file")
		check(t, Write(path, nil))
		_ = os.Chown(path, 1234, 5678) // if this user may
		var before, after syscall.Stat_t
		check(t, syscall.Chmod(path, mode), syscall.Stat(path, &before), Write(path, nil), syscall.Stat(path, &after))
		if after.Mode&0o777 != want || after.Uid != before.Uid || after.Gid != before.Gid {
			t.Errorf("%o of %d:%d became %o of %d:%d", mode, before.Uid, before.Gid, after.Mode, after.Uid, after.Gid)
		}
	}
}

func TestWriteKeepsTheACL(t *testing.T) {
	// user::rw- user:0:r-- group::--- mask::r-- other::---
	acl, _ := hex.DecodeString("02000000" + "01000600ffffffff" + "0200040000000000" + "04000000ffffffff" + "10000400ffffffff" + "20000000ffffffff")
	path := filepath.Join(t.TempDir(), "file")
	check(t, Write(path, nil))
	if err := syscall.Setxattr(path, aclAttribute, acl, 0); err != nil {
		t.Skipf("this file system has no ACLs: %v", err)
	}
	check(t, Write(path, nil))
	got := make([]byte, len(acl))
	if _, err := syscall.Getxattr(path, aclAttribute, got); err != nil || !bytes.Equal(got, acl) {
		t.Errorf("%x, %v", got, err)
	}
}

func TestOnlyRegularFilesAreReplaced(t *testing.T) {
	path := filepath.Join(t.TempDir(), "pipe")
	check(t, syscall.Mkfifo(path, 0o600))
	if _, err := SetAside(path); err == nil || Write(path, nil) == nil {
		t.Error("no error")
	}
	if info, err := os.Stat(path); err != nil || info.Mode().Type() != fs.ModeNamedPipe {
		t.Errorf("%v, %v", info, err)
	}
}

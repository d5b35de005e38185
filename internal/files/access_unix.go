//go:build unix

package files

import (
	"fmt"
	"io/fs"
	"os"
	"syscall"
)

// keepAccess gives a new file the owner, group and mode of the one at path. The
// content is secret, so a mode that is open to all becomes 600, and the group
// does not keep the right to write.
func keepAccess(file *os.File, path string, old fs.FileInfo) error {
	mode := old.Mode().Perm() &^ 0o020
	if mode&0o007 != 0 {
		mode = 0o600
	}
	shared, owner := mode&0o070 != 0, old.Sys().(*syscall.Stat_t)
	if err := file.Chown(-1, int(owner.Gid)); err != nil && owner.Gid == 0 {
		mode, shared = mode&0o700, false // as "chown user" leaves it; root needs no group
	} else if err != nil && shared {
		return fmt.Errorf("the group %d would lose its access to %s: %w; add this user to it, or use chmod 600", owner.Gid, path, err)
	}
	if shared {
		if err := keepACL(file.Name(), path); err != nil {
			return err
		}
	}
	if err := file.Chmod(mode); err != nil && shared { // some file systems have no modes
		return err
	}
	_ = file.Chown(int(owner.Uid), -1) // only root can give a file away
	return nil
}

// Package atomicfile replaces files in one step.
package atomicfile

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
)

// Write replaces the file at path with one that has the given content and that
// only its owner may read. If the machine stops at any time, the old or the new
// file is there, complete: the content is on the disk before the file gets its
// name, and the name is on the disk before Write returns. If path is a symbolic
// link, the file that it leads to is replaced, and not the link.
func Write(path string, data []byte) error {
	path, err := follow(path)
	if err != nil {
		return err
	}
	temp := path + ".tmp"
	// One that was left behind may have any owner and mode.
	if err := os.Remove(temp); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	file, err := os.OpenFile(temp, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	_, err = file.Write(data)
	if err = errors.Join(err, file.Sync(), file.Close()); err == nil {
		err = os.Rename(temp, path)
	}
	if err != nil {
		_ = os.Remove(temp)
		return err
	}
	dir, _ := filepath.Split(path) // not filepath.Dir, for the same reason as in follow
	return syncDir(dir + ".")
}

// maxLinks is the maximum number of symbolic links to follow, as on Linux.
const maxLinks = 40

// follow returns the path that a symbolic link leads to. There may be no file
// yet, so filepath.EvalSymlinks does not do.
func follow(path string) (string, error) {
	for range maxLinks {
		target, err := os.Readlink(path)
		if err != nil { // it is not a link
			return path, nil
		}
		if !filepath.IsAbs(target) {
			// Not filepath.Join: it removes "..", and with it a
			// directory that may be a link too.
			dir, _ := filepath.Split(path)
			target = dir + target
		}
		path = target
	}
	return "", &fs.PathError{Op: "write", Path: path, Err: errors.New("too many symbolic links")}
}

// syncDir writes the names in a directory to the disk. Windows cannot do that
// and does not need it.
func syncDir(path string) error {
	if runtime.GOOS == "windows" {
		return nil
	}
	dir, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(dir.Sync(), dir.Close())
}

package files

import (
	"cmp"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"time"

	"github.com/swim-go/swim/internal/files/secret"
)

// Write replaces the regular file at path, or creates one that only its owner may
// read. If the machine stops at any time, the old or the new file is there,
// complete: the content is on the disk before the file gets its name, and the name
// is on the disk before Write returns. If path is a symbolic link, the file that
// it leads to is replaced, and not the link.
func Write(path string, data []byte) error {
	path, old, err := find(path)
	if err != nil {
		return err
	}
	dir, name := filepath.Split(path) // not filepath.Dir, for the same reason as in follow
	dir = cmp.Or(dir, ".")
	// The name is random, because several processes may share a key file.
	file, err := os.CreateTemp(dir, tempPrefix(name)+"*")
	if err != nil {
		return &fs.PathError{Op: "create a file beside", Path: secret.HidePath(path), Err: errors.Unwrap(err)}
	}
	removeLeftovers(dir, name, file)
	if _, err = file.Write(data); err == nil && old != nil {
		err = keepAccess(file, path, old)
	}
	if err = errors.Join(err, file.Sync(), file.Close()); err == nil {
		err = os.Rename(file.Name(), path)
	}
	if err != nil {
		_ = os.Remove(file.Name())
		return err
	}
	return syncDir(dir)
}

// tempPrefix begins the temporary names of a file. No user would choose it.
func tempPrefix(name string) string {
	return fmt.Sprintf(".swim-partial-%08x-", crc32.ChecksumIEEE([]byte(name)))
}

// leftoverAge is the age from which a temporary file is that of a killed process.
const leftoverAge = time.Minute

// removeLeftovers removes old temporary files, which may hold keys. The new one
// tells the time of the file system.
func removeLeftovers(dir, name string, latest *os.File) {
	now, err := latest.Stat()
	if err != nil {
		return
	}
	entries, _ := os.ReadDir(dir)
	prefix := tempPrefix(name)
	for _, e := range entries {
		if !strings.HasPrefix(e.Name(), prefix) {
			continue
		}
		if info, err := e.Info(); err == nil && now.ModTime().Sub(info.ModTime()) > leftoverAge {
			_ = os.Remove(dir + string(filepath.Separator) + e.Name())
		}
	}
}

// maxAside is the maximum number of files that are set aside for one path.
const maxAside = 100

// SetAside gives the regular file at path an unused name beside it, and returns
// that. The caller replaces the file afterwards.
func SetAside(path string) (string, error) {
	path, old, err := find(path)
	if err != nil {
		return "", err
	}
	for i := range maxAside {
		aside := fmt.Sprint(path, ".saved-", i+1)
		switch taken, err := os.Lstat(aside); {
		case err == nil && os.SameFile(old, taken): // the last Write has failed
			return aside, nil
		case err == nil:
			continue
		}
		// With a link, the file stays for Write to keep its access. But
		// not all file systems have links.
		if err = os.Link(path, aside); err != nil && !errors.Is(err, fs.ErrExist) {
			err = os.Rename(path, aside)
		}
		return aside, err
	}
	return "", fmt.Errorf("there are %d files %s.saved-*; remove some", maxAside, path)
}

// find returns the place of a file, and the file unless there is none.
func find(path string) (string, fs.FileInfo, error) {
	info, err := os.Stat(path)
	switch {
	case err != nil && !errors.Is(err, fs.ErrNotExist):
		return "", nil, err
	case err == nil && !info.Mode().IsRegular():
		return "", nil, fmt.Errorf("%s is not a regular file", path)
	}
	path, err = follow(path)
	return path, info, err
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

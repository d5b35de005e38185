package security

import (
	"errors"
	"fmt"
	"os"
	"runtime"
	"strings"

	"github.com/swim-go/swim/internal/files"
)

// maxKeyFileBytes is the maximum size of a key file: enough for maxKeys keys,
// each with a comment.
const maxKeyFileBytes = 16 << 10

// LoadKeyring reads a key file: one key on each line, the primary first, or a
// JSON list of them. Quotes around a key and text after a # are ignored. The file
// may have up to 16 KiB of UTF-8 or UTF-16. Its group may read it, as Kubernetes
// mounts secrets; other users must not.
func LoadKeyring(path string) (*Keyring, error) {
	k := new(Keyring)
	if err := k.Reload(path); err != nil {
		return nil, err
	}
	return k, nil
}

// Reload replaces the keys with those of a key file. On an error nothing
// changes.
func (k *Keyring) Reload(path string) error {
	file, err := files.Read(path, maxKeyFileBytes, func(info os.FileInfo) error { return checkKeyFile(path, info, runtime.GOOS) })
	if err != nil {
		return fmt.Errorf("swim: key file: %w", err)
	}
	keys, err := parseKeys(file)
	if err != nil {
		return fmt.Errorf("swim: key file %w", err)
	}
	return k.Replace(keys[0], keys[1:]...)
}

// checkKeyFile returns an error if a file cannot hold keys safely. Windows does
// not have such modes.
func checkKeyFile(path string, info os.FileInfo, system string) error {
	const forbidden = 0o027 // writing by the group, and anything by others
	if mode := info.Mode(); mode.IsRegular() && system != "windows" && mode.Perm()&forbidden != 0 {
		return fmt.Errorf("%s has mode %#o, so other users can read or change it; use chmod 600 or 640", path, mode.Perm())
	}
	return checkRegular(path, info)
}

func checkRegular(path string, info os.FileInfo) error {
	if !info.Mode().IsRegular() {
		return fmt.Errorf("%s is not a regular file", path)
	}
	return nil
}

// parseKeys returns the keys of a file. An error names the file and the line, and
// does not show any text of the file.
func parseKeys(file files.File) ([]Key, error) {
	items, err := file.List()
	if err != nil {
		return nil, err
	}
	var keys []Key
	lines := make(map[Key]int)
	for _, item := range items {
		if item.Value == "" && !item.Quoted {
			continue
		}
		key, err := ParseKey(item.Value)
		switch {
		case err != nil && item.HasSeveral():
			return nil, file.Errorf(item.Line, "%w", files.ErrSeveral)
		case err != nil:
			return nil, file.Errorf(item.Line, "%s", strings.TrimPrefix(err.Error(), "swim: "))
		case lines[key] != 0:
			return nil, file.Errorf(item.Line, "the key is also on line %d; remove one", lines[key])
		case len(keys) == maxKeys:
			return nil, file.Errorf(item.Line, "more than %d keys; remove old ones", maxKeys)
		}
		lines[key] = item.Line
		keys = append(keys, key)
	}
	if len(keys) == 0 {
		return nil, errors.New(file.Name + " has no key; write one on each line, the primary first")
	}
	return keys, nil
}

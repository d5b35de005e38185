//go:build !unix

package atomicfile

import (
	"io/fs"
	"os"
)

// keepAccess does nothing: a new file has the permissions of its folder.
func keepAccess(*os.File, string, fs.FileInfo) error { return nil }

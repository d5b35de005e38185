//go:build !unix

package files

import (
	"io/fs"
	"os"
)

// keepAccess does nothing: a new file has the permissions of its folder.
func keepAccess(*os.File, string, fs.FileInfo) error { return nil }

package files

import (
	"errors"
	"io/fs"
	"syscall"
)

const (
	aclAttribute = "system.posix_acl_access"
	// maxACLBytes is the maximum size of an extended attribute.
	maxACLBytes = 64 << 10
)

// keepACL copies the access control list of a file. With one, the group's bits of
// the mode only limit its entries: without it, they would let the group in.
func keepACL(to, from string) error {
	acl := make([]byte, maxACLBytes)
	n, err := syscall.Getxattr(from, aclAttribute, acl)
	if errors.Is(err, syscall.ENODATA) || errors.Is(err, errors.ErrUnsupported) {
		_ = syscall.Removexattr(to, aclAttribute) // one that it has inherited
		return nil
	}
	if err == nil {
		err = syscall.Setxattr(to, aclAttribute, acl[:n], 0)
	}
	if err != nil {
		return &fs.PathError{Op: "copy the ACL of", Path: from, Err: err}
	}
	return nil
}

//go:build unix && !linux

package atomicfile

func keepACL(_, _ string) error { return nil }

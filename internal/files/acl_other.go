//go:build unix && !linux

package files

func keepACL(_, _ string) error { return nil }

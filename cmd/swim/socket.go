package main

import (
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"sync"
	"syscall"

	"github.com/swim-go/swim/internal/sockerr"
)

// listenSocket listens on a Unix socket that only the user of this process can
// open. It replaces the socket of an agent that was killed, and fails if one
// answers there.
func listenSocket(path string) (net.Listener, error) {
	conn, err := net.Dial("unix", path)
	if err == nil {
		_ = conn.Close()
		return nil, fmt.Errorf("swim: another agent answers at %s; stop it, or choose another socket with -socket", path)
	}
	switch info, missing := os.Lstat(path); {
	case missing != nil:
	case info.Mode()&os.ModeSocket == 0:
		return nil, fmt.Errorf("swim: %s exists and is no socket; choose another one with -socket", path)
	case sockerr.Of(err) != sockerr.Refused: // only that shows that its process has ended
		return nil, fmt.Errorf("swim: another agent may run here, or another program: %w; choose another socket with -socket", err)
	default:
		_ = os.Remove(path) // otherwise Rename says why not
	}
	// The socket gets its place when it has its mode: before that, others
	// could open it.
	private, err := os.MkdirTemp(filepath.Dir(path), ".swim")
	if err != nil {
		return nil, fmt.Errorf("swim: no socket: %w; choose another place with -socket", err)
	}
	defer func() { _ = os.RemoveAll(private) }()
	first := filepath.Join(private, "s")
	l, err := net.Listen("unix", first)
	if errors.Is(err, syscall.EINVAL) {
		err = fmt.Errorf("%w: the path may be too long", err)
	}
	var file os.FileInfo
	if err == nil {
		err = errors.Join(os.Chmod(first, 0o600), os.Rename(first, path))
	}
	if err == nil {
		file, err = os.Lstat(path)
	}
	if err != nil {
		return nil, fmt.Errorf("swim: no socket: %w; choose another place with -socket", err)
	}
	return &socket{Listener: l, path: path, file: file}, nil
}

// socket removes its file when it is closed, unless another has taken its place.
type socket struct {
	net.Listener
	path    string
	file    os.FileInfo
	removed sync.Once // later, the file may be that of the next agent
}

func (s *socket) Addr() net.Addr { return &net.UnixAddr{Name: s.path, Net: "unix"} }

func (s *socket) Close() error {
	s.removed.Do(func() {
		if now, err := os.Lstat(s.path); err == nil && os.SameFile(now, s.file) {
			_ = os.Remove(s.path)
		}
	})
	return s.Listener.Close()
}

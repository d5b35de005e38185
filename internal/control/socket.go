package control

import (
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"syscall"

	"github.com/swim-go/swim/internal/net/sockerr"
)

// Listen listens on a Unix socket that only the user of this process can open.
// On Windows, the permissions of its folder decide that. It replaces the socket
// of a process that was killed, and fails if one answers there.
//
// Each error ends with "choose another socket", so the caller can add how.
func Listen(path string) (net.Listener, error) {
	if err := vacate(path); err != nil {
		return nil, err
	}
	s, err := create(path)
	if err != nil {
		return nil, fmt.Errorf("swim: no socket: %w; choose another socket", explain(err))
	}
	return s, nil
}

// vacate removes a socket without a process. It returns an error if the path
// cannot be used.
func vacate(path string) error {
	if strings.HasPrefix(path, "@") {
		return fmt.Errorf("swim: %s is an abstract socket, which any user could open; choose another socket", path)
	}
	conn, err := net.Dial("unix", path)
	if err == nil {
		_ = conn.Close()
		return fmt.Errorf("swim: another agent answers at %s; stop it, or choose another socket", path)
	}
	switch info, missing := os.Lstat(path); {
	case errors.Is(err, syscall.EINVAL): // Rename would accept the path, and no client
		return fmt.Errorf("swim: the path %s is too long for a socket; choose another socket", path)
	case missing != nil:
	case info.Mode()&os.ModeSocket == 0:
		return fmt.Errorf("swim: %s exists and is no socket; choose another socket", path)
	case sockerr.Of(err) != sockerr.Refused: // only that shows that its process has ended
		return fmt.Errorf("swim: another agent may run here, or another program: %w; choose another socket", err)
	default:
		_ = os.Remove(path) // otherwise Rename says why not
	}
	return nil
}

// create moves a new socket to its place when it has its mode. Before that,
// others could open it.
func create(path string) (*socket, error) {
	private, err := os.MkdirTemp(filepath.Dir(path), ".")
	if err != nil {
		return nil, err
	}
	defer func() { _ = os.RemoveAll(private) }()
	first := filepath.Join(private, "s")
	s := &socket{path: path}
	if s.Listener, err = listenUnix(first); err != nil {
		return nil, err
	}
	if err = os.Chmod(first, 0o600); err == nil {
		err = os.Rename(first, path)
	}
	if err == nil {
		s.file, err = os.Lstat(path)
	}
	if err != nil {
		_ = s.Listener.Close()
		return nil, err
	}
	return s, nil
}

// listenUnix listens at a temporary path, which may be longer than the final one.
// Linux has a short name for any open folder.
func listenUnix(path string) (*net.UnixListener, error) {
	l, err := net.ListenUnix("unix", &net.UnixAddr{Name: path})
	if errors.Is(err, syscall.EINVAL) && runtime.GOOS == "linux" {
		var folder *os.File
		if folder, err = os.Open(filepath.Dir(path)); err != nil {
			return nil, err
		}
		defer func() { _ = folder.Close() }()
		l, err = net.ListenUnix("unix", &net.UnixAddr{Name: fmt.Sprintf("/proc/self/fd/%d/%s", folder.Fd(), filepath.Base(path))})
	}
	if err == nil {
		l.SetUnlinkOnClose(false) // by then, the name may be that of another file
	}
	return l, err
}

func explain(err error) error {
	if errors.Is(err, syscall.EINVAL) {
		return fmt.Errorf("%w: the path may be too long", err)
	}
	return err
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

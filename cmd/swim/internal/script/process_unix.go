//go:build unix

package script

import (
	"os"
	"os/exec"
	"syscall"
)

// isolate gives cmd a session, and so a process group. With a group alone, a
// prompt on the agent's terminal would stop it.
func isolate(cmd *exec.Cmd) { cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true} }

func terminate(p *os.Process) { _ = syscall.Kill(-p.Pid, syscall.SIGTERM) }

// groupRuns reports whether the group of p still has a process.
func groupRuns(p *os.Process) bool { return syscall.Kill(-p.Pid, 0) != syscall.ESRCH }

func kill(p *os.Process) { _ = syscall.Kill(-p.Pid, syscall.SIGKILL) }

// readNow reads from a pipe without waiting. It returns 0 if the pipe is empty.
func readNow(pipe *os.File, buf []byte) (n int) {
	if raw, err := pipe.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) { n, _ = syscall.Read(int(fd), buf) })
	}
	return max(n, 0)
}

package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"
	"unsafe"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
)

// processVariable makes the test binary run as the command.
const processVariable = "SWIM_TEST_PROCESS"

// TestProcess is the process that newProcess prepares.
func TestProcess(t *testing.T) {
	if os.Getenv(processVariable) == "" {
		t.Skip("other tests run it")
	}
	os.Args = os.Args[2:] // "--" takes the place of the program's name
	main()
}

// process is the command in a process and a folder of its own.
type process struct {
	*exec.Cmd
	t     *testing.T
	ended chan struct{}
}

func newProcess(t *testing.T, args ...string) *process {
	testenv.Long(t)
	folder, err := os.MkdirTemp("", "swim") // t.TempDir can be too long for a socket
	succeed(t, err)
	t.Cleanup(func() { _ = os.RemoveAll(folder) })
	self, err := os.Executable()
	succeed(t, err)
	cmd := exec.Command(self, append([]string{"-test.run=^TestProcess$", "--"}, args...)...)
	cmd.Dir = folder
	cmd.Env = append(os.Environ(), processVariable+"=1", "SWIM_SOCKET="+filepath.Join(folder, "s"), "NOTIFY_SOCKET=", "GORACE=atexit_sleep_ms=0")
	return &process{cmd, t, make(chan struct{})}
}

func newAgentProcess(t *testing.T, flags ...string) *process {
	return newProcess(t, append([]string{"agent", "-name", "agent", "-bind", "127.0.0.1:0"}, flags...)...)
}

func succeed(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// inShell makes a shell start the process, as "$@" in script.
func (p *process) inShell(script string) {
	p.Path, p.Args = "/bin/sh", append([]string{"sh", "-c", script, "sh"}, p.Args...)
}

func (p *process) start() {
	p.SysProcAttr = cmp.Or(p.SysProcAttr, new(syscall.SysProcAttr))
	p.SysProcAttr.Pdeathsig = syscall.SIGKILL // a test that times out runs no clean-up
	succeed(p.t, p.Start())
	go func() { _ = p.Wait(); close(p.ended) }()
	p.t.Cleanup(func() { _ = p.Process.Kill(); <-p.ended })
}

func (p *process) await(what string, holds func() bool) {
	p.t.Helper()
	for deadline := time.Now().Add(time.Minute); !holds(); time.Sleep(5 * time.Millisecond) {
		if time.Now().After(deadline) {
			p.t.Fatalf("timeout: %s", what)
		}
	}
}

// awaitEnd returns how the process ended.
func (p *process) awaitEnd() string {
	p.t.Helper()
	select {
	case <-p.ended:
	case <-time.After(time.Minute):
		p.t.Fatal("the process still runs")
	}
	return p.ProcessState.String()
}

// ask runs a command against the agent, and reports whether it succeeded.
func (p *process) ask(args ...string) bool {
	p.t.Helper()
	select {
	case <-p.ended:
		p.t.Fatalf("the agent ended: %v", p.ProcessState)
	default:
	}
	return run(p.t.Context(), append(args, "-socket", filepath.Join(p.Dir, "s")), io.Discard, io.Discard) == 0
}

func (p *process) awaitStart() {
	p.t.Helper()
	p.await("the agent responds", func() bool { return p.ask("members") })
}

// pipe returns a pipe that blocks, as that of a shell does.
func (p *process) pipe() (r, w *os.File) {
	var fds [2]int
	succeed(p.t, syscall.Pipe2(fds[:], syscall.O_CLOEXEC))
	r, w = os.NewFile(uintptr(fds[0]), "r"), os.NewFile(uintptr(fds[1]), "w")
	p.t.Cleanup(func() { _, _ = r.Close(), w.Close() })
	return r, w
}

// fullPipe returns a pipe that is full of empty lines.
func (p *process) fullPipe() (r, w *os.File) {
	r, w = p.pipe()
	succeed(p.t, syscall.SetNonblock(int(w.Fd()), true))
	var err error
	for err == nil {
		_, err = w.WriteString(strings.Repeat("\n", 4096))
	}
	if !errors.Is(err, syscall.EAGAIN) {
		p.t.Fatal(err)
	}
	succeed(p.t, syscall.SetNonblock(int(w.Fd()), false))
	return r, w
}

func (p *process) brokenPipe() *os.File {
	r, w := p.pipe()
	succeed(p.t, r.Close())
	return w
}

func (p *process) open(path string, flag int) *os.File {
	f, err := os.OpenFile(path, flag|syscall.O_NOCTTY, 0o600)
	succeed(p.t, err)
	p.t.Cleanup(func() { _ = f.Close() })
	return f
}

func (p *process) ioctl(f *os.File, request uintptr, arg unsafe.Pointer) {
	if _, _, errno := syscall.Syscall(syscall.SYS_IOCTL, f.Fd(), request, uintptr(arg)); errno != 0 {
		p.t.Fatal(errno)
	}
}

// terminal gives the process a controlling terminal, and returns its other end.
func (p *process) terminal() *os.File {
	if !fileExists("/dev/ptmx") {
		p.t.Skip("no terminals")
	}
	master := p.open("/dev/ptmx", os.O_RDWR)
	var locked, number uint32
	p.ioctl(master, syscall.TIOCSPTLCK, unsafe.Pointer(&locked))
	p.ioctl(master, syscall.TIOCGPTN, unsafe.Pointer(&number))
	tty := p.open(fmt.Sprint("/dev/pts/", number), os.O_RDWR)
	p.Stdin, p.Stdout, p.Stderr = tty, tty, tty
	p.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: true}
	return master
}

// collect reads r in the background.
func collect(r io.Reader) *testenv.Log {
	out := new(testenv.Log)
	go func() { _, _ = io.Copy(out, r) }()
	return out
}

// outputFaults prepare a process. Some return a step for the running agent.
var outputFaults = map[string]func(p *process) (later func()){
	"no reader": func(p *process) func() { p.Stderr = p.brokenPipe(); return nil },
	"reader goes away": func(p *process) func() {
		r, w := p.pipe()
		p.Stderr = w
		return func() { succeed(p.t, r.Close()) }
	},
	"full pipe":       func(p *process) func() { _, p.Stderr = p.fullPipe(); return nil },
	"closed":          func(p *process) func() { p.inShell(`exec "$@" <&- >&- 2>&-`); return nil },
	"read-only":       func(p *process) func() { p.Stderr = p.open(os.DevNull, os.O_RDONLY); return nil },
	"full disk":       func(p *process) func() { p.Stderr = p.open("/dev/full", os.O_WRONLY); return nil },
	"file size limit": func(p *process) func() { p.inShell(`ulimit -f 0; exec "$@" 2>log`); return nil },
	"stopped terminal": func(p *process) func() {
		_, err := p.terminal().WriteString("\x13") // Ctrl-S
		succeed(p.t, err)
		return nil
	},
	"terminal hangs up": func(p *process) func() {
		master := p.terminal()
		return func() { succeed(p.t, master.Close()) }
	},
	"NOTIFY_SOCKET is not read": func(p *process) func() {
		p.notifySocket(true)
		return nil
	},
}

// notifySocket gives the process a NOTIFY_SOCKET, which may be full.
func (p *process) notifySocket(full bool) net.Conn {
	addr := &net.UnixAddr{Name: filepath.Join(p.Dir, "n"), Net: "unixgram"}
	l, err := net.ListenUnixgram("unixgram", addr)
	succeed(p.t, err)
	p.t.Cleanup(func() { _ = l.Close() })
	p.Env = append(p.Env, "NOTIFY_SOCKET="+addr.Name)
	for full {
		// A new socket each time, or its own buffer would be the limit.
		fd, err := syscall.Socket(syscall.AF_UNIX, syscall.SOCK_DGRAM|syscall.SOCK_NONBLOCK|syscall.SOCK_CLOEXEC, 0)
		succeed(p.t, err)
		full = syscall.Sendto(fd, []byte("\n"), 0, &syscall.SockaddrUnix{Name: addr.Name}) == nil
		succeed(p.t, syscall.Close(fd))
	}
	return l
}

// In each state of its output, the agent starts, reloads, responds and leaves.
func TestAgentOutlivesItsOutput(t *testing.T) {
	for name, fault := range testenv.SampleByName("no reader", outputFaults) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			peer, err := swim.Start(swim.Config{Name: "peer", Bind: "127.0.0.1:0", Logger: slog.New(slog.DiscardHandler)})
			succeed(t, err)
			defer peer.Close()
			seen := func() swim.Member { m, _ := peer.Member("agent"); return m }
			p := newAgentProcess(t, "-seeds", peer.Local().Addr, "-config", "config")
			configure := func(text string) { // by a rename, since a hangup reloads at any time
				succeed(t, os.WriteFile(filepath.Join(p.Dir, "new"), []byte(text), 0o600))
				succeed(t, os.Rename(filepath.Join(p.Dir, "new"), filepath.Join(p.Dir, "config")))
			}
			configure("{}")
			later := fault(p)
			p.start()
			p.awaitStart()
			p.await("the agent joins", func() bool { return p.ask("ping", "-n", "1", "peer") && seen().State == swim.Alive })
			if later != nil {
				later()
			}
			for _, tag := range []string{"n=1", "n=2"} { // the second follows the record of the first
				configure(`{"tag": ["` + tag + `"]}`)
				succeed(t, p.Process.Signal(syscall.SIGHUP))
				p.await("the agent reloads", func() bool { return p.ask("members") && seen().Meta == tag })
			}
			succeed(t, p.Process.Signal(syscall.SIGTERM))
			if end := p.awaitEnd(); end != "exit status 0" {
				t.Fatal(end)
			}
			p.await("the peer sees the departure", func() bool { return seen().State == swim.Left })
		})
	}
}

func TestAgentWritesFromTheBackground(t *testing.T) {
	t.Parallel()
	p := newAgentProcess(t)
	screen := collect(p.terminal())
	p.inShell(`stty tostop; set -m; "$@" & echo "pid $!."; read line`)
	p.start()
	pid := regexp.MustCompile(`pid (\d+)\.`)
	p.await("the shell starts the agent", func() bool { return pid.MatchString(screen.String()) })
	id, _ := strconv.Atoi(pid.FindStringSubmatch(screen.String())[1])
	if agent, err := os.FindProcess(id); err == nil {
		defer agent.Kill()
	}
	p.await("the log is shown", func() bool { return p.ask("members") && strings.Contains(screen.String(), "agent started") })
}

// An output that works again gets the records of the meantime.
func TestLogResumes(t *testing.T) {
	testenv.Slow(t)
	for name, fault := range map[string]func(p *process) (repair func() io.Reader){
		"FIFO gets a new reader": func(p *process) func() io.Reader {
			path := filepath.Join(p.Dir, "fifo")
			succeed(p.t, syscall.Mkfifo(path, 0o600))
			first := p.open(path, os.O_RDWR)
			p.Stderr = p.open(path, os.O_WRONLY)
			succeed(p.t, first.Close())
			return func() io.Reader { return p.open(path, os.O_RDONLY) }
		},
		"pipe does not block": func(p *process) func() io.Reader {
			r, w := p.fullPipe()
			succeed(p.t, syscall.SetNonblock(int(w.Fd()), true))
			p.Stderr = w
			return func() io.Reader { return r }
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := newAgentProcess(t)
			repair := fault(p)
			p.start()
			p.awaitStart()
			log := collect(repair())
			p.await("the log resumes", func() bool { return strings.Contains(log.String(), "agent started") })
		})
	}
}

// A busy systemd gets the messages later, and the last one before the exit.
func TestSystemdMissesNothing(t *testing.T) {
	t.Parallel()
	p := newAgentProcess(t)
	socket := p.notifySocket(true)
	p.start()
	p.awaitStart()
	messages := collect(socket)
	p.await("READY=1", func() bool { return strings.Contains(messages.String(), "READY=1") })
	succeed(t, p.Process.Signal(syscall.SIGTERM))
	p.await("STOPPING=1", func() bool { return strings.HasSuffix(messages.String(), "STOPPING=1") })
}

func TestLastRecordsAreWritten(t *testing.T) {
	t.Parallel()
	p, log := newAgentProcess(t), new(testenv.Log)
	p.Stderr = log
	p.start()
	p.awaitStart()
	succeed(t, p.Process.Signal(syscall.SIGTERM))
	if end := p.awaitEnd(); end != "exit status 0" || !strings.Contains(log.String(), "node closed") {
		t.Errorf("%s: %s", end, log)
	}
}

// An agent that cannot start prints its error after its log. If it cannot
// print, it ends with the same status.
func TestFailedStartEnds(t *testing.T) {
	log := new(testenv.Log)
	for name, to := range testenv.SampleByName("read", map[string]func(p *process) io.Writer{
		"read":      func(*process) io.Writer { return log },
		"no reader": func(p *process) io.Writer { return p.brokenPipe() },
		"full pipe": func(p *process) io.Writer { _, w := p.fullPipe(); return w },
		"full pipe, -json": func(p *process) io.Writer {
			p.Args = append(p.Args, "-json")
			_, w := p.fullPipe()
			return w
		},
	}) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := newAgentProcess(t, "-key-file", "", "-socket", "/dev/null/s")
			p.Stdout = to(p)
			p.Stderr = p.Stdout
			p.start()
			if end := p.awaitEnd(); end != "exit status 1" {
				t.Error(end)
			}
			if name == "read" && !regexp.MustCompile(`-key-file is empty.*\nswim: .*-socket`).MatchString(log.String()) {
				t.Error(log)
			}
		})
	}
}

// Pipelines rely on SIGPIPE, in the agent's programs too.
func TestOthersKeepSIGPIPE(t *testing.T) {
	t.Parallel()
	p := newProcess(t, "keys", "generate")
	p.Stdout = p.brokenPipe()
	p.start()
	if end := p.awaitEnd(); end != "signal: broken pipe" {
		t.Errorf("keys generate: %s", end)
	}

	// In a fork of another test, the file would be open for writing and could
	// not be run. So the shell writes it.
	p = newAgentProcess(t, "-on-event", "./program")
	p.Env = append(p.Env, "PROGRAM=#!/bin/sh\nsh -c 'kill -PIPE $$'; echo $? >>status; cat >/dev/null")
	p.inShell(`echo "$PROGRAM" >program; chmod +x program; exec "$@"`)
	p.start()
	var status []byte
	p.await("the program runs", func() bool { status, _ = os.ReadFile(filepath.Join(p.Dir, "status")); return len(status) > 0 })
	if want := fmt.Sprintln(128 + int(syscall.SIGPIPE)); string(status) != want {
		t.Errorf("a shell that got SIGPIPE ended with status %q, want %q", status, want)
	}
}

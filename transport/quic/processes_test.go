//go:build unix

package quic

import (
	"bufio"
	"context"
	"crypto/x509"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/exec"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/swim-go/swim"
)

// workerVariable has the name, the address, the seed and the authority of a test
// binary that runs a node.
const workerVariable = "SWIM_QUIC_WORKER"

func TestMain(m *testing.M) {
	if spec := os.Getenv(workerVariable); spec != "" {
		work(spec)
		return
	}
	os.Exit(m.Run())
}

// work prints the events of a node, and leaves when its input ends.
func work(spec string) {
	var name, bind, seed string
	var key, own []byte
	must(fmt.Sscanf(spec, "%q %q %q %x %x", &name, &bind, &seed, &key, &own))
	a := authority{must(x509.ParseECPrivateKey(key)), must(x509.ParseCertificate(own))}
	tr := must(Listen(Config{Bind: bind, TLS: a.config(name)}))
	fmt.Println("listens", tr.Addr())
	node := must(swim.Start(swim.Config{
		Name: name, Transport: tr, Logger: slog.New(slog.DiscardHandler),
		Delegate: swim.DelegateFuncs{Event: func(e swim.Event) { fmt.Println(e.Kind, e.Member.Name) }},
	}))
	ctx := context.Background()
	if seed != "" {
		must(0, node.Join(ctx, seed))
	}
	must(io.Copy(io.Discard, os.Stdin))
	must(0, node.Leave(ctx))
	must(0, node.Close())
}

type process struct {
	*exec.Cmd
	name, addr string
	input      io.Closer

	mu     sync.Mutex
	events map[string]string // by member, such as "joined failed"
}

func startProcess(t *testing.T, name, bind, seed string) *process {
	p := &process{Cmd: exec.Command(must(os.Executable())), name: name, events: make(map[string]string)}
	p.Env = append(os.Environ(), fmt.Sprintf("%s=%q %q %q %x %x", workerVariable, name, bind, seed,
		must(x509.MarshalECPrivateKey(trusted.key)), trusted.own.Raw))
	p.input, p.Stderr = must(p.StdinPipe()), os.Stderr
	lines := bufio.NewScanner(must(p.StdoutPipe()))
	must(0, p.Start())
	t.Cleanup(p.kill)
	if !lines.Scan() {
		t.Fatalf("%s does not listen", name)
	}
	p.addr = strings.TrimPrefix(lines.Text(), "listens ")
	go func() {
		for lines.Scan() {
			if kind, member, _ := strings.Cut(lines.Text(), " "); kind == "joined" || kind == "failed" || kind == "left" {
				p.mu.Lock()
				p.events[member] = strings.TrimSpace(p.events[member] + " " + kind)
				p.mu.Unlock()
			}
		}
	}()
	return p
}

func (p *process) kill() { _, _ = p.Process.Kill(), p.Wait() }

func (p *process) saw(member string) string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.events[member]
}

// wantEvents waits until each observer has seen exactly those events of a member.
func wantEvents(t *testing.T, observers []*process, member, want string) {
	t.Helper()
	for _, p := range observers {
		if p.name == member {
			continue
		}
		await(t, fmt.Sprintf("%s sees of %s: %s", p.name, member, want), func() bool {
			got := p.saw(member)
			if !strings.HasPrefix(want, got) {
				t.Fatalf("%s has seen of %s: %s; want: %s", p.name, member, got, want)
			}
			return got == want
		})
	}
}

func TestFiveProcesses(t *testing.T) {
	if testing.Short() {
		t.Skip("it takes seconds")
	}
	t.Parallel()
	all := []*process{startProcess(t, "a", "127.0.0.1:0", "")}
	for _, name := range []string{"b", "c", "d", "e"} {
		all = append(all, startProcess(t, name, "127.0.0.1:0", all[0].addr))
	}
	for _, p := range all {
		wantEvents(t, all, p.name, "joined")
	}
	paused, leaving, killed := all[2], all[3], all[4]

	pause := time.Second // a stall of the machine adds to it
	if hunting() {
		pause = 4500 * time.Millisecond // a silent member fails sooner without PauseGrace
	}
	must(0, paused.Process.Signal(syscall.SIGSTOP))
	<-time.After(pause)
	must(0, paused.Process.Signal(syscall.SIGCONT))

	killed.kill()
	wantEvents(t, all[:4], killed.name, "joined failed")

	// It returns, and is replaced at once: the others have dead connections.
	stay := all[:3]
	again := startProcess(t, killed.name, killed.addr, all[0].addr)
	wantEvents(t, all[:4], killed.name, "joined failed joined")
	again.kill()
	again = startProcess(t, "f", killed.addr, all[0].addr)
	wantEvents(t, all[:4], killed.name, "joined failed joined failed")

	_ = leaving.input.Close()
	wantEvents(t, stay, leaving.name, "joined left")
	if err := leaving.Wait(); err != nil {
		t.Errorf("the process that left: %v", err)
	}
	running := append(stay[:3:3], again)
	for _, p := range running {
		wantEvents(t, running, p.name, "joined")
	}
}

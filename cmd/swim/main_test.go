package main

import (
	"bytes"
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/effort"
	"github.com/swim-go/swim/security"
)

// output is what a command has printed. Tests read it while the command runs.
type output struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (o *output) Write(p []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.text.Write(p)
}

func (o *output) String() string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.text.String()
}

// startAgent starts an agent and returns its socket. It leaves when the test
// ends.
func startAgent(t *testing.T, name string, flags ...string) (socket string) {
	t.Helper()
	folder, err := os.MkdirTemp("", "swim") // t.TempDir can be too long for a socket
	if err != nil {
		t.Fatal(err)
	}
	socket = filepath.Join(folder, "s")
	ctx, cancel := context.WithCancel(context.Background())
	ended, problems := make(chan int, 1), new(output)
	go func() {
		args := append([]string{"agent", "-socket", socket, "-name", name, "-bind", "127.0.0.1:0"}, flags...)
		ended <- run(ctx, args, problems, problems)
	}()
	t.Cleanup(func() {
		cancel()
		if status := <-ended; status != 0 {
			t.Errorf("agent %s ends with %d: %s", name, status, problems)
		}
		_ = os.RemoveAll(folder)
	})
	for range 500 {
		if status, _ := runAt(t, socket, "members"); status == 0 {
			return socket
		}
		time.Sleep(10 * time.Millisecond)
	}
	t.Fatalf("agent %s does not answer: %s", name, problems)
	return ""
}

// runAt runs a command at an agent.
func runAt(t *testing.T, socket string, args ...string) (status int, out string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	text := new(output)
	status = run(ctx, append(args, "-socket", socket), text, text)
	return status, text.String()
}

// Each command does what its line in the help says.
func TestCommands(t *testing.T) {
	effort.Long(t)
	keys := filepath.Join(t.TempDir(), "keys")
	if err := os.WriteFile(keys, []byte(security.GenerateKey().Secret()), 0o600); err != nil {
		t.Fatal(err)
	}
	others := filepath.Join(t.TempDir(), "keys") // each member saves its own
	if text, err := os.ReadFile(keys); err != nil || os.WriteFile(others, text, 0o600) != nil {
		t.Fatal(err)
	}
	a := startAgent(t, "ada", "-tag", "role=db", "-key-file", keys)
	b := startAgent(t, "bob", "-key-file", others)
	_, addr := runAt(t, a, "members", "-format", "{{.Addr}}")
	for _, c := range []struct {
		line   string
		status int
		want   string // a regular expression
	}{
		{"join " + strings.TrimSpace(addr), 0, `^$`},
		{"join 127.0.0.1:1", 1, `no seed accepted`},
		{"members", 0, `(?s)NAME.*ada +alive.*role=db.*bob +alive`},
		{"members -tag role=db -format {{.Name}}", 0, `^ada\n$`},
		{"members -name b* -state alive -json", 0, `^\[\{"name":"bob".*\}\]\n$`},
		{"ping -n 2 ada", 0, `^(ada answered after [\d.]+ ms\n){2}$`},
		{"ping eva", 1, `"eva"`},
		{"tags -set zone=eu -set role=web", 0, `^role=web\nzone=eu\n$`},
		{"tags -delete role -json", 0, `^\{"zone":"eu"\}\n$`},
		{"query swim/status {} -to ada", 0, `^ada: \{\n  "name": "ada"`},
		{"query nothing", 1, `no function for this question`},
		{"broadcast news hello", 0, `^$`},
		{"doctor", 0, `^2 members answered, and all see the same cluster\n$`},
		{"status", 0, `(?s)^bob at 127.*members  2 alive.*health   good\nkeys     \w{8}; requires sealed messages\ncluster  2 members answered`},
		{"rtt ada bob", 0, `^ada measured [\d.]+ ms to bob`},
		{"rtt eva", 1, `has not measured`},
		{"keys rotate", 0, `^add     (\w{8})  2 members\nuse     \w{8}  2 members\nremove  \w{8}  2 members\n$`},
		{"keys status", 0, `^\w{8}: ada, bob\n$`},
		{"keys reload", 0, `^reload `},
		{"leave", 0, `^$`},
		{"members -json", 0, `"state":"left"`},
	} {
		if strings.HasPrefix(c.line, "rtt ada") {
			awaitProbe(t, b)
		}
		status, out := runAt(t, b, strings.Fields(c.line)...)
		if status != c.status || !regexp.MustCompile(c.want).MatchString(out) {
			t.Errorf("swim %s: exit %d, want %d and %s:\n%s", c.line, status, c.status, c.want, out)
		}
	}
}

// awaitProbe waits until a member has measured a round trip.
func awaitProbe(t *testing.T, socket string) {
	t.Helper()
	for range 100 {
		if status, out := runAt(t, socket, "rtt", "ada", "bob"); status == 0 && !strings.Contains(out, " 0.00 ms") {
			return
		}
		time.Sleep(200 * time.Millisecond)
	}
}

func TestEvents(t *testing.T) {
	effort.Long(t)
	socket := startAgent(t, "ada")
	ctx, cancel := context.WithCancel(t.Context())
	out, ended := new(output), make(chan int)
	go func() { ended <- run(ctx, []string{"events", "-json", "-socket", socket}, out, out) }()
	for range 500 {
		if strings.Contains(out.String(), "\n") {
			break
		}
		time.Sleep(10 * time.Millisecond)
	}
	cancel()
	if status := <-ended; status != 0 {
		t.Errorf("exit %d: %s", status, out)
	}
	var event struct {
		Kind   string
		Member struct{ Name string }
	}
	if err := json.Unmarshal([]byte(out.String()), &event); err != nil || event.Kind != "joined" || event.Member.Name != "ada" {
		t.Errorf("%s: %v", out, err)
	}
}

// Scripts tell "no" from "wrong use" and "no agent" by the exit status.
func TestExitStatus(t *testing.T) {
	missing := filepath.Join(t.TempDir(), "none")
	for line, want := range map[string]int{
		"":                             0,
		"help":                         0,
		"members -h":                   0,
		"nothing":                      exitUsage,
		"members -nothing":             exitUsage,
		"ping":                         exitUsage,
		"join":                         exitUsage,
		"keys lose":                    exitUsage,
		"agent -preset mars":           exitUsage,
		"sim -n 1":                     exitUsage,
		"members":                      exitNoAgent,
		"doctor -json":                 exitNoAgent,
		"leave":                        exitNoAgent,
		"keys generate":                0,
		"sim -n 10 -runs 1 -loss 0.01": 0,
	} {
		args := strings.Fields(line)
		if len(args) > 0 && args[0] != "help" && args[0] != "nothing" {
			args = append(args, "-socket", missing)
		}
		out := new(output)
		if got := run(t.Context(), args, out, out); got != want {
			t.Errorf("swim %s: exit %d, want %d: %s", line, got, want, out)
		}
		if strings.Contains(line, "-json") && !json.Valid([]byte(out.String())) {
			t.Errorf("swim %s: no JSON: %s", line, out)
		}
	}
}

// What a member announces cannot change what the terminal shows.
func TestOutputHasNoControlCharacters(t *testing.T) {
	out := new(output)
	c := &call{out: out}
	c.printf("%s\n", "a\x1b[2Jb\u009b1m\r")
	c.printTable([]string{"a\x1b[2J\tb"})
	if got := out.String(); strings.ContainsAny(got, "\x1b\u009b\r") || !strings.HasPrefix(got, "a\ufffd[2Jb") {
		t.Errorf("%q", got)
	}
}

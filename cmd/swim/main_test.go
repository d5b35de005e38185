package main

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/security"
)

// A real agent serves its socket, and ends when it has left. It is alone, so
// nothing depends on the speed of the machine.
func TestAgent(t *testing.T) {
	folder, err := os.MkdirTemp("", "swim") // t.TempDir can be too long for a socket
	if err != nil {
		t.Fatal(err)
	}
	defer os.RemoveAll(folder)
	socket, keys := filepath.Join(folder, "s"), filepath.Join(folder, "keys")
	t.Setenv("SWIM_SOCKET", socket)
	key := security.GenerateKey()
	if err := security.NewKeyring(key).Save(keys); err != nil {
		t.Fatal(err)
	}
	ended, out := make(chan int, 1), new(testenv.Log)
	go func() {
		ended <- run(t.Context(), []string{"agent", "-name", "ada", "-bind", "127.0.0.1:0", "-tag", "role=db", "-key-file", keys}, out, out)
	}()
	for !fileExists(socket) {
		select {
		case status := <-ended:
			t.Fatalf("exit %d: %s", status, out)
		case <-time.After(10 * time.Millisecond):
		}
	}
	expect(t, "members", 0, `ada +alive.*role=db`)
	expect(t, "keys reload", 0, key.ID())
	expect(t, "leave", 0, `^$`)
	select {
	case status := <-ended:
		if status != 0 || fileExists(socket) {
			t.Errorf("exit %d, or the socket stays: %s", status, out)
		}
	case <-time.After(time.Minute):
		t.Error("the agent still runs")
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
		out := new(testenv.Log)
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
	out := new(testenv.Log)
	c := &call{out: out}
	c.printf("%s\n", "a\x1b[2Jb\u009b1m\r")
	c.printTable([]string{"a\x1b[2J\tb"})
	if got := out.String(); strings.ContainsAny(got, "\x1b\u009b\r") || !strings.HasPrefix(got, "a\ufffd[2Jb") {
		t.Errorf("%q", got)
	}
}

func TestJSONHasNoControlCharacters(t *testing.T) {
	const text = "\x7f\u009b\u202e"
	out := new(testenv.Log)
	c := &call{out: out, problems: out, json: true}
	_ = c.print(text)
	c.warn(text)
	c.report(usageError{text}, out)
	log, flush := newLogTo(out, "json", nil)
	log.Info("joined", "name", text)
	if flush(); strings.ContainsAny(out.String(), text) || strings.Count(out.String(), `\u007f\u009b\u202e`) < 3 {
		t.Errorf("%q", out)
	}
}

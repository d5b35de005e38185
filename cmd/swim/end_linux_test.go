package main

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/swim-go/swim/internal/test/testenv"
)

// However an agent is told to leave, its own departure reaches a handler and the
// program for events once. The handler can still use the socket.
func TestOwnDepartureIsPassedOn(t *testing.T) {
	t.Parallel()
	const swim = processVariable + `=1 "$SELF" -test.run='^TestProcess$' -- `
	for name, leave := range map[string]func(p *process){
		"SIGTERM": func(p *process) { succeed(p.t, p.Process.Signal(syscall.SIGTERM)) },
		"command": func(p *process) {
			if p.ask("leave"); fileExists(filepath.Join(p.Dir, "s")) {
				p.t.Error("the next agent cannot start yet")
			}
		},
		"script": func(p *process) { p.ask("broadcast", "stop", "") },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := newAgentProcess(t, "-on-event", "./program", "-handler", "broadcast:stop="+swim+"leave",
				"-handler", `left=sleep 0.2; echo "$SWIM_MEMBER" $(test -S "$SWIM_SOCKET" && echo socket) >>handled`)
			p.Env = append(p.Env, "SELF="+p.Path, "PROGRAM=#!/bin/sh\nexec cat >>events")
			p.inShell(`echo "$PROGRAM" >program; chmod +x program; exec "$@"`)
			log := new(testenv.Log)
			p.Stderr = log
			p.start()
			read := func(name string) string { text, _ := os.ReadFile(filepath.Join(p.Dir, name)); return string(text) }
			p.awaitStart()
			p.await("the program reads", func() bool { return read("events") != "" })
			leave(p)
			end := p.awaitEnd()
			if end != "exit status 0" || read("handled") != "agent socket\n" || strings.Count(read("events"), `"kind":"left"`) != 1 ||
				fileExists(filepath.Join(p.Dir, "s")) || strings.Contains(log.String(), "handler failed") {
				t.Errorf("%s\nhandled: %s\nevents: %s\n%s", end, read("handled"), read("events"), log)
			}
		})
	}
}

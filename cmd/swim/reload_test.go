package main

import (
	"log/slog"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/swim-go/swim/internal/control"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/security"
)

// startAgent starts an agent without its sockets on the loopback interface, with
// the arguments of configure. The command reload reaches it.
func startAgent(t *testing.T, line, content string) (*agent, *testenv.Log) {
	t.Helper()
	o, _, err := configure(t, "-bind 127.0.0.1:0 "+line, content)
	if err != nil {
		t.Fatal(err)
	}
	a, log := &agent{options: o}, new(testenv.Log)
	a.log = slog.New(slog.NewTextHandler(log, &slog.HandlerOptions{Level: &a.level}))
	cfg, _ := o.config(a.log)
	if o.keyFile != "" {
		if a.keys, err = security.LoadKeyring(o.keyFile); err != nil {
			t.Fatal(err)
		}
	}
	a.post = newPost(a.log, "", "")
	a.post.scripts.Set(o.scripts, o.handlerTimeout)
	cfg.Delegate = a.post.queries.Delegate()
	if a.node, err = a.startNode(cfg); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(a.post.close)
	mux := new(control.Mux)
	control.Handle(mux, "POST /v1/reload", a.serveReload)
	serveCommands(t, mux)
	return a, log
}

func TestReload(t *testing.T) {
	t.Chdir(t.TempDir())
	first, second := security.GenerateKey(), security.GenerateKey()
	writeFile(t, "keys", first.Secret())
	a, log := startAgent(t, "-key-file keys -name ada -tag zone=", `{"tag": "role=db", "probe-interval": "1s"}`)
	state := func() string {
		return a.keys.Keys()[0] + " " + a.node.Local().Meta + " " + a.level.Level().String()
	}
	before := state()
	const good = `{"tag": ["role=web", "zone=eu"], "log-level": "debug", "name": "bob", "probe-interval": "1000ms"`
	for _, bad := range []struct{ keys, rest, want string }{
		{second.Secret(), `,`, "not valid JSON"},
		{second.Secret(), `, "nothing": 1}`, "no flag"},
		{second.Secret(), `, "preset": "mars"}`, "-preset"},
		{second.Secret(), `, "packet-bytes": 1}`, "-packet-bytes"},
		{second.Secret(), `, "packet-bytes": 9000, "tags": {"a": "` + strings.Repeat("a", 1000) + `"}}`, "-tag: metadata"},
		{second.Secret(), `, "handler": "jioned=true"}`, "-handler.*unknown filter"},
		{"short", `}`, "key file"},
	} {
		writeFile(t, "keys", bad.keys)
		writeFile(t, "f", good+bad.rest)
		if expect(t, "reload", exitNo, bad.want+".*nothing was changed"); state() != before {
			t.Errorf("%.40s: %s", bad.rest, state())
		}
	}
	writeFile(t, "keys", second.Secret())
	writeFile(t, "f", good+`, "seeds": "127.0.0.1:1", "suspicion-mult": 2, "handler-timeout": "1s", "handler": "query:q=true"}`)
	expect(t, "reload", 0, "^applied: keys, tags, log level, handlers\nneeds a restart: -seeds, -suspicion-mult\nwarning: -tag zone")
	expect(t, "reload -json", 0, `"restart":\["-seeds","-suspicion-mult"\]`)
	if state() != second.ID()+" role=web DEBUG" || strings.Count(log.String(), `need a restart" flags="-seeds -suspicion-mult"`) != 2 {
		t.Errorf("%s\n%s", state(), log)
	}
	if a.post.scripts.Answerer("q") == nil {
		t.Error("the new handler is missing")
	}
	writeFile(t, "f", `{}`)
	expect(t, "reload -json", 0, `"restart":\["-probe-interval"\]`)
	if state() != second.ID()+"  INFO" || a.post.scripts.Answerer("q") != nil {
		t.Error(state())
	}
}

// The file has a new path for the keys, and the old one is gone.
func TestReloadWithMovedKeys(t *testing.T) {
	t.Chdir(t.TempDir())
	writeFile(t, "old", security.GenerateKey().Secret())
	a, _ := startAgent(t, "", `{"key-file": "old"}`)
	writeFile(t, "f", `{"key-file": "new"}`)
	if err := os.Rename("old", "new"); err != nil {
		t.Fatal(err)
	}
	var reloads sync.WaitGroup
	for range 4 {
		reloads.Go(func() {
			if r, err := a.reload(); err != nil || slices.Contains(r.Applied, "keys") || !slices.Equal(r.Restart, []string{"-key-file"}) {
				t.Errorf("%+v, %v", r, err)
			}
		})
	}
	reloads.Wait()
}

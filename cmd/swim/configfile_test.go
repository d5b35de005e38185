package main

import (
	"flag"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/files"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/security"
)

// An agent of commit de911cb runs with this file. Do not change it.
func TestStoredConfig(t *testing.T) {
	f := flag.NewFlagSet("", flag.ContinueOnError)
	socket, asJSON, timeout := f.String("socket", "", ""), f.Bool("json", false, ""), f.Duration("timeout", 0, "")
	o := newOptions(f)
	o.file = "testdata/agent-de911cb.json"
	want := &options{
		file: o.file, preset: "wan", name: "zürich<1>", cluster: "7", bind: "127.0.0.1:0", advertise: "127.0.0.2",
		seeds: list{"127.0.0.3:7946", "dns:localhost,file:seeds.txt"}, minMembers: 2, tags: pairs{"role": "db", "query": "a=b"},
		keyFile: "keyring.txt", snapshot: "snapshot.txt", http: "127.0.0.1:0", log: "json", onEvent: "cat",
		transport: "udp", handlerTimeout: 30 * time.Second,
	}
	err := o.load(nil)
	if o.sources = (sources{}); err != nil || !reflect.DeepEqual(o, want) || *socket != "agent.sock" || !*asJSON || *timeout != 5*time.Second {
		t.Errorf("%+v, %v", o, err)
	}
}

// An agent of commit 44ff5e1 runs with this file. Do not change it.
func TestStoredConfigOfTheSecondRelease(t *testing.T) {
	o, _, err := configure(t, "-config testdata/agent-44ff5e1.json", "")
	want := &options{
		file: o.file, preset: "fast", name: "ada", cluster: "2.10", bind: "127.0.0.1:0",
		seeds: list{"127.0.0.3", "127.0.0.4"}, tags: pairs{"role": "db", "zone": "a"},
		transport: "tls", tlsCert: "ada.crt", tlsKey: "ada.key", tlsCA: "ca.crt", log: "text", logLevel: slog.LevelWarn,
		handlers: list{"failed,left=cat", "query:echo=cat"}, handlerTimeout: time.Minute,
		tuned: swim.Config{
			Timing: swim.Timing{ProbeInterval: 2 * time.Second, PauseGrace: -1, SuspicionMult: 3, DisableCrashDetection: true},
			Limits: swim.Limits{Members: 1000, MemberRate: -1},
		},
	}
	if o.sources, o.scripts = (sources{}), nil; err != nil || !reflect.DeepEqual(o, want) {
		t.Errorf("%+v, %v", o, err)
	}
}

// An agent of commit 1cfeb92d runs with this file. Do not change it.
func TestStoredConfigOfTheThirdRelease(t *testing.T) {
	f := flag.NewFlagSet("", flag.ContinueOnError)
	socket := f.String("socket", "", "")
	o := newOptions(f)
	o.file = "testdata/agent-1cfeb92d.json"
	want := &options{
		file: o.file, preset: "local", name: "ada", cluster: "stored", bind: "127.74.0.1:7946",
		seeds: list{"127.74.0.2"}, minMembers: 1, tags: pairs{"role": "db", "zone": "zürich"},
		keyFile: "keyring.txt", snapshot: "snapshot.txt", transport: "udp", log: "json",
		http: "127.74.0.1:7980", httpHosts: hosts{"localhost", "127.74.0.1"},
		handlers: list{"query:version=printf v1"}, handlerTimeout: 5 * time.Second,
		tuned: swim.Config{Timing: swim.Timing{PauseGrace: 10 * time.Second, SuspicionMult: 2}},
	}
	err := o.load(nil)
	o.sources, o.scripts = sources{}, nil
	if err != nil || !reflect.DeepEqual(o, want) || *socket != "ada.sock" {
		t.Errorf("%+v, %v", o, err)
	}
}

func TestConfigAsPeopleSaveIt(t *testing.T) {
	path := filepath.Join(t.TempDir(), "f")
	for text, want := range map[string]string{
		"\ufeff{\"name\": \"ada\"}\r\n":       "name:ada <nil>",
		`{"tags": {"role": "db"}}`:            "tag:role=db <nil>",
		"{\n\"tags\": {\"port\": 1}}":         `f:2: tags: the value of the tag "port" is not a string`,
		"{\r\"name\": \"ada\",\r}":            "f:2: line 2 is not valid JSON: it has a trailing comma",
		"{\n\n\"name\": {}}":                  "f:3: name: the value is a list, an object",
		strings.Repeat(" ", maxConfigBytes+1): "limit of 1048576 bytes",
	} {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		got := ""
		settings, err := newOptions(flag.NewFlagSet("", flag.ContinueOnError)).readConfig(path)
		for _, s := range settings {
			got += s.name + ":" + s.value
		}
		if got = fmt.Sprint(got, " ", err); !strings.Contains(got, want) {
			t.Errorf("%.40q: %s, want %s", text, got, want)
		}
	}
}

func TestMisplacedKeyIsNotPrinted(t *testing.T) {
	key := security.GenerateKey().Secret()
	for _, place := range []string{
		"-key-file", "-config", "-seeds", "-on-event", "-min-members", "-preset", "-log", "-bind", "-http",
		"-transport", "-log-level", "-packet-bytes", "-probe-timeout", "--",
	} {
		out := new(testenv.Log)
		status := run(t.Context(), []string{"agent", "-bind", "127.0.0.1:0", "-socket", filepath.Join(t.TempDir(), "s"), place, key}, out, out)
		if status == 0 || strings.Contains(out.String(), key[10:30]) || !strings.Contains(out.String(), "looks like a key") {
			t.Errorf("%s: exit %d: %s", place, status, out)
		}
	}
}

// Go writes a nil slice as null.
func TestNullSeedsAreNone(t *testing.T) {
	if settings, err := settingsOf(files.Field{Name: "seeds", Value: []byte("null")}); err != nil || len(settings) > 0 {
		t.Errorf("%v, %v", settings, err)
	}
}

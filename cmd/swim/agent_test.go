package main

import (
	"flag"
	"io"
	"log/slog"
	"maps"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
)

// The command line wins over the file, and tags of both count.
func TestConfigFile(t *testing.T) {
	file := filepath.Join(t.TempDir(), "agent.json")
	write := func(text string) {
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write(`{"preset": "wan", "name": "from file", "min-members": 3, "tag": ["role=db", "zone=eu"], "seeds": ["a:1", "dns:b,file:/c"]}`)
	load := func(args ...string) (*options, error) {
		f := flag.NewFlagSet("", flag.ContinueOnError)
		f.SetOutput(io.Discard)
		o := newOptions(f)
		if err := f.Parse(append(args, "-config", file)); err != nil {
			t.Fatal(err)
		}
		return o, o.load(f.Args())
	}
	o, err := load("-name", "ada", "-tag", "role=web")
	if err != nil {
		t.Fatal(err)
	}
	cfg, err := o.config(slog.New(slog.DiscardHandler))
	if err != nil || cfg.Name != "ada" || cfg.Bind != ":7946" || cfg.Timing != swim.WAN() || cfg.MinMembers != 3 ||
		cfg.Meta != "role=web&zone=eu" || strings.Join(cfg.Seeds, " ") != "a:1 b" || cfg.Discover == nil {
		t.Errorf("%+v, %v", cfg, err)
	}
	write(`{"tag": ["role=db", "disk=ssd"]}`)
	if next, err := o.reread(); err != nil || !maps.Equal(next.tags, map[string]string{"role": "web", "disk": "ssd"}) {
		t.Errorf("%v, %v", next, err)
	}
	for _, bad := range []string{`{`, `{"nothing": 1}`, `{"tag": "role"}`, `{"name": null}`, `{"name": ["a", "b"]}`, `{"min-members": "many"}`} {
		write(bad)
		if _, err := load(); err == nil || !strings.Contains(err.Error(), file) {
			t.Errorf("%s: %v", bad, err)
		}
	}
}

func TestSeedsFlag(t *testing.T) {
	for _, test := range []struct {
		text, seeds   string
		discover, lan bool
	}{
		{"a:1, dns:b ,[::1]:2", "a:1 b [::1]:2", false, false},
		{"lan", "", true, true},
		{"lan,a:1", "a:1", true, true},
		{"lan:7946", "lan:7946", false, false}, // a host with that name
		{"srv:_swim._udp.example", "", true, false},
		{"file:/seeds", "", true, false},
	} {
		o := &options{preset: "local", log: "text", transport: "udp", seeds: list{test.text}}
		cfg, err := o.config(nil)
		if err != nil || strings.Join(cfg.Seeds, " ") != test.seeds || (cfg.Discover != nil) != test.discover || o.lan != test.lan {
			t.Errorf("%s: %q, %v, %v, %v", test.text, cfg.Seeds, cfg.Discover != nil, o.lan, err)
		}
	}
	o := &options{preset: "local", log: "text", transport: "udp", seeds: list{"lan,file:/seeds"}}
	if _, err := o.config(nil); err == nil {
		t.Error("two ways to discover seeds")
	}
}

// systemd learns that the agent is ready and works.
func TestManager(t *testing.T) {
	path := filepath.Join(t.TempDir(), "n")
	l, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: path, Net: "unixgram"})
	if err != nil {
		t.Skip(err)
	}
	defer l.Close()
	t.Setenv("NOTIFY_SOCKET", path)
	t.Setenv("WATCHDOG_USEC", "4000000")
	s := findSystemd()
	s.send("READY=1")
	buf := make([]byte, 100)
	if n, err := l.Read(buf); err != nil || string(buf[:n]) != "READY=1" || s.interval() != 2*time.Second {
		t.Errorf("%q, %v, %v", buf[:n], err, s.interval())
	}
	systemd{}.send("without systemd, nothing happens")
}

// A program reads all events, and is started again when it stops reading.
func TestHook(t *testing.T) {
	testenv.Long(t)
	folder := t.TempDir()
	program, out := filepath.Join(folder, "program"), filepath.Join(folder, "out")
	if err := os.WriteFile(program, []byte("#!/bin/sh\nread line; echo \"$line\" >>"+out+"\ngrep -q bob "+out+" || exec sleep 60 <&- >&- 2>&-\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	h, done := newHook(program, slog.New(slog.DiscardHandler)), make(chan struct{})
	h.restartPause, h.exitTime = time.Millisecond, 50*time.Millisecond
	defer h.wait() // or the program would outlive a failed test
	defer close(done)
	go h.run(done)
	for _, name := range []string{"ada", "bob"} {
		for i := 0; ; i++ {
			h.note(swim.Event{Kind: swim.EventFailed, Member: swim.Member{Name: name, State: swim.Failed}}) // the program may have just ended
			if text, _ := os.ReadFile(out); strings.Contains(string(text), `"name":"`+name+`"`) {
				break
			}
			if i == 5000 {
				t.Fatalf("%s is missing", name)
			}
			time.Sleep(10 * time.Millisecond)
		}
	}
}

// Containers and macOS have neither /run/swim nor $XDG_RUNTIME_DIR.
func TestDefaultSocket(t *testing.T) {
	home := t.TempDir()
	for name, value := range map[string]string{"SWIM_SOCKET": "", "XDG_RUNTIME_DIR": "", "HOME": home} {
		t.Setenv(name, value)
	}
	if got := socketPath("", func(string) bool { return false }); filepath.Dir(got) != home {
		t.Error(got)
	}
}

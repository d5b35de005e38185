package main

import (
	"flag"
	"fmt"
	"io"
	"log/slog"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/swim-go/swim"
)

func writeFile(t *testing.T, path, text string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

// configure reads a command line, and the file f with the given content unless
// that is empty. The test has to run in a folder of its own.
func configure(t *testing.T, line, content string) (o *options, cfg swim.Config, err error) {
	t.Helper()
	f := flag.NewFlagSet("", flag.ContinueOnError)
	f.SetOutput(io.Discard)
	f.String("socket", "", "")
	f.Bool("json", false, "")
	f.Duration("timeout", time.Second, "")
	o, args := newOptions(f), strings.Fields(line)
	if content != "" {
		writeFile(t, "f", content)
		args = append([]string{"-config", "f"}, args...)
	}
	if err = f.Parse(args); err == nil {
		err = o.load(f.Args())
	}
	if err == nil {
		cfg, err = o.config(slog.New(slog.DiscardHandler))
	}
	return o, cfg, err
}

func TestSettingsAreTakenAsWritten(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, c := range []struct{ line, file, want, warning string }{
		{"", `{"name": 7}`, "Name:7 ", "no string"},
		{"", `{"name": 1000001}`, "Name:1000001 ", `agents of the first release read 1000001 as "1.000001e+06"`},
		{"", `{"name": 9223372036854775808}`, "Name:9223372036854775808 ", "no string"},
		{"", `{"name": 1e3}`, "Name:1e3 ", `"1000" to keep their value; see CHANGELOG.md`},
		{"", `{"name": 1e999}`, "Name:1e999 ", "no string"},
		{"", `{"cluster": 1.10}`, "Cluster:1.10 ", `as "1.1"`},
		{"", `{"cluster": true}`, "Cluster:true ", "no string"},
		{"", `{"name": "007\ufffd\ud83d\ude00"}`, "Name:007\ufffd😀 ", ""},
		{"", `{"min-members": "3"}`, "MinMembers:3 ", ""},
		{"", `{"min-members": 1e3}`, "MinMembers:1000 ", ""},
		{"", `{"min-members": 0}`, "MinMembers:0 ", ""},
		{"-min-members 010", "", "MinMembers:10 ", ""},
		{"-min-members 0x10", "", "MinMembers:16 ", ""},
		{"", `{"stream-bytes": 33554432}`, "StreamBytes:33554432 ", ""},
		{"", `{"outage-grace": "11s"}`, "OutageGrace:11s", ""},
		{"", `{"pause-grace": -1, "disable-crash-detection": true}`, "DisableCrashDetection:true PauseGrace:-1ns", ""},
		{"-disable-crash-detection=false", `{"disable-crash-detection": true}`, "DisableCrashDetection:false", ""},
		{"-probe-timeout 2s -preset wan", "", fmt.Sprintf("ProbeInterval:%v ProbeTimeout:2s", swim.WAN().ProbeInterval), ""},
		{"-name a -name b", "", "Name:b ", "-name a setting is given twice"},
		{"-tag a=1,b=2", "", "Meta:a=1", "looks like several"},
		{"-handler left=./missing", "", "Name: ", "a handler cannot run"},
		{"-name a -name a", "", "Name:a ", ""},
		{"", `{"name": "a", "name": "b"}`, "Name:b ", "twice"},
		{"", `{"name": null, "name": "b"}`, "Name:b ", ""},
		{"-tag a=1 -tag a=2", "", "Meta:a=2 ", "-tag a a setting is given twice"},
		{"", `{"tags": {"a": "1", "a": "2"}}`, "Meta:a=2 ", "twice"},
		{"", `{"tag": "a=1", "tag": "b=2", "tags": {"c": "3"}}`, "Meta:a=1&b=2&c=3 ", ""},
		{"-tag a=", `{"tag": ["a=1", "b=2"]}`, "Meta:b=2 ", "a tag is empty"},
		{"-tag a=b=", "", "Meta:a=b%3D ", ""},
		{"-tag a=\xfc", "", "Meta:a=%FC ", "not UTF-8"},
		{"-seeds a -seeds b,c", "", "Seeds:[a b c]", ""},
		{"", `{"seeds": "a", "seeds": ["b"]}`, "Seeds:[a b]", ""},
		{"-seeds a", `{"seeds": "b"}`, "Seeds:[a]", ""},
		{"-seeds a,dns:", "", "Seeds:[a ]", "-seeds a setting is empty"},
		{"-cluster=", `{"cluster": "prod"}`, "Cluster: ", "-cluster a setting is empty"},
		{"-config=", "", "", "nothing is encrypted"},
		{"-http-hosts a", "", "", "no effect without -http"},
		{"", `{"key-file": ""}`, "", "nothing is encrypted"},
		{"-snapshot s", `{"snapshot": false}`, "Snapshot:s ", ""},
		{"", `{"snapshot": false}`, "Snapshot:false ", "remove the field"},
		{"", `{"seeds": ["a", true]}`, "Seeds:[a true]", "is no switch"},
		{"", `{"config": "other", "name": "a"}`, "Name:a ", "cannot include"},
		{"", `{"config": false}`, "", "cannot include"},
		{"-name -a", "", "Name:-a ", ""},
		{"", `{"config": "./f", "socket": "s", "json": false}`, "", ""},
		{"", `{"timeout": "5s"}`, "", "-timeout a setting has no effect"},
		{"", `{"json": true}`, "", "use -log json"},
		{"-handler left=d", `{"handler": ["joined=x,y", "failed=z"]}`, `["joined=x,y" "failed=z" "left=d"]`, ""},
		{"-bind 127.0.0.2", "", "Bind:127.0.0.2:7946 ", ""},
		{"-bind ::1 -preset lan", "", "Bind:[::1]:7946 ", ""},
		{"-bind [::]", "", "Bind:[::]:7946 ", ""},
		{"-bind localhost", "", "Bind:localhost:7946 ", ""},
		{"-bind {{GetPrivateIP}}", "", "Bind:{{GetPrivateIP}} ", ""},
	} {
		o, cfg, err := configure(t, c.line, c.file)
		got, warnings := fmt.Sprintf("%+v %q", cfg, []string(o.handlers)), fmt.Sprint(o.warnings)
		if err != nil || !strings.Contains(got, c.want) || !strings.Contains(warnings, c.warning) || c.warning == "" && o.warnings != nil {
			t.Errorf("%s %s: %v\n%s\n%s\nwant %s and the warning %q", c.line, c.file, err, got, warnings, c.want, c.warning)
		}
	}
}

func TestSettingsAreRefused(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, c := range []struct{ line, file, want string }{
		{"", `{"key-file": null}`, "null"},
		{"", `{"tags": {"a": null}}`, "not a string"},
		{"", `{"name": 007}`, "begins with 0"},
		{"", "{\"name\": \"\xfc\"}", "encoding"},
		{"", `{"name": "a\ud800"}`, "half of a character"},
		{"", `{"tags": {"\udc00": "a"}}`, "half of a character"},
		{"", `{"min-members": 1.5}`, "whole number"},
		{"", `{"min-members": true}`, "whole number"},
		{"", `{"min-members": 9223372036854775808}`, "out of range"},
		{"", `{"probe-interval": 5}`, "such as 500ms"},
		{"-min-members -1", "", "-min-members: -1 is negative"},
		{"-indirect-probes 0", "", "-1 for off"},
		{"-pause-grace 0s", "", "-1 for off"},
		{"-gossip-interval -200ms", "", "more than 0"},
		{"-member-rate -5", "", "more than 0"},
		{"-handler-timeout -1", "", "cannot be turned off"},
		{"-packet-bytes 100", "", "swim: -packet-bytes: 100 is out of range; use 256 to 65507\n"},
		{"-probe-timeout 2s", "", "-probe-timeout: 2s is not shorter than -probe-interval (1s); make it shorter\n"},
		{"-log-level info+2", "", "one of debug"},
		{"-disable-crash-detection false", "", "-disable-crash-detection=false"},
		{"-seeds a b", "", "commas between seeds"},
		{"-seeds a;b", "", `-seeds: "a;b" looks like several seeds; put commas between them`},
		{"-snapshot -key-file=k", "", "-snapshot has no value"},
		{"-bind 7946", "", `-bind: "7946"`},
		{"", `{"http-hosts": []}`, "the list is empty"},
		{"-http-hosts=", "", "unset variable"},
		{"-http-hosts *.example.com", "", "is no host"},
		{"-http-hosts http://a", "", "is no host"},
		{"", "\n", "the file is empty"},
		{"", "```json\n{}\n```", "Markdown"},
		{"-http 8080", "", "127.0.0.1:7980"},
		{"", `{"handlers": ["left=true"]}`, "did you mean handler?"},
		{"", `{"start_join": ["a"]}`, "did you mean seeds?"},
		{"", `{"key_file": "k"}`, "did you mean key-file?"},
		{"", `{"tags": {"port": 80}}`, `the tag "port"`},
		{"-transport=", "", "not one of"},
		{"-tls-cert c -tls-key k -tls-ca a", "", "set -transport tls"},
		{"-tls-ca=", "", "set -transport tls"},
		{"-transport tcp", `{"transport": "tls", "tls-key": "k"}`, "set -transport tls"},
		{"-transport tls -tls-cert c -tls-key k", "", "-tls-ca is missing"},
	} {
		if _, _, err := configure(t, c.line, c.file); !strings.Contains(fmt.Sprintln(err), c.want) {
			t.Errorf("%s %s: %v, want %s", c.line, c.file, err, c.want)
		}
	}
}

func TestEmptyValueReplacesNoKey(t *testing.T) {
	t.Chdir(t.TempDir())
	for line, file := range map[string]string{
		"-key-file=":                    `{"key-file": "k"}`,
		"-config=":                      `{"key-file": "k"}`,
		"-key-file k -key-file=":        "",
		"":                              `{"key-file": "k", "key-file": ""}`,
		"-tls-cert= -tls-key= -tls-ca=": `{"transport": "tls", "tls-cert": "c", "tls-key": "k", "tls-ca": "a"}`,
	} {
		started, _, err := configure(t, line, file)
		reloaded, errReload := started.reread()
		if err != nil || errReload != nil {
			t.Fatal(line, err, errReload)
		}
		for _, o := range []*options{started, reloaded} {
			if log := errorLog(o); o.keyFile+o.tlsKey != "k" || !strings.Contains(log, "is ignored") {
				t.Errorf("%s %s: the key is %q, and the log %q", line, file, o.keyFile+o.tlsKey, log)
			}
		}
	}
}

// errorLog returns the warnings that -log-level error shows.
func errorLog(o *options) string {
	var log strings.Builder
	o.logWarnings(slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelError})))
	return log.String()
}

func TestScriptsWithoutAKeyWarn(t *testing.T) {
	for line, want := range map[string]bool{
		"-name=": false, "-handler query=cat": true, "-on-event cat": true, "-handler left=cat -transport tcp": true,
		"-handler query=cat -key-file k": false, "-handler query=cat -transport tls": false,
	} {
		o, _, _ := configure(t, line, "")
		if o.reviewScripts(o); (errorLog(o) != "") != want {
			t.Errorf("%s: %q", line, errorLog(o))
		}
	}
}

func TestSourcesOfSeedsAddUp(t *testing.T) {
	t.Chdir(t.TempDir())
	writeFile(t, "a", "127.0.0.1:1")
	writeFile(t, "b", "127.0.0.1:2")
	_, cfg, err := configure(t, "-seeds file:a -seeds file:missing -seeds file:b -seeds c", "")
	if err != nil {
		t.Fatal(err)
	}
	if got, err := cfg.Discover(t.Context()); err == nil || !slices.Equal(got, []string{"127.0.0.1:1", "127.0.0.1:2"}) {
		t.Errorf("%q, %v", got, err)
	}
}

// Each field of Timing and Limits has a flag that sets it and no other.
func TestEachFieldHasAFlag(t *testing.T) {
	for _, group := range []reflect.Type{reflect.TypeFor[swim.Timing](), reflect.TypeFor[swim.Limits]()} {
		for field := range group.Fields() {
			name := strings.TrimPrefix(inFlags(group.Name()+"."+field.Name), "-")
			f := flag.NewFlagSet("", flag.ContinueOnError)
			o := newOptions(f)
			var got, want swim.Config
			value := map[reflect.Kind]string{reflect.Int: "1", reflect.Int64: "1ns", reflect.Bool: "true"}[field.Type.Kind()]
			err := f.Set(name, value)
			tune(&got, &o.tuned)
			if v := reflect.ValueOf(&want).Elem().FieldByName(group.Name()).FieldByName(field.Name); v.CanInt() {
				v.SetInt(1)
			} else {
				v.SetBool(true)
			}
			sameWords := strings.ReplaceAll(strings.TrimPrefix(name, "max-"), "-", "") == strings.ToLower(field.Name)
			if err != nil || !sameWords || !reflect.DeepEqual(got, want) {
				t.Errorf("%s.%s: -%s: %v, %+v", group.Name(), field.Name, name, err, got)
			}
		}
	}
}

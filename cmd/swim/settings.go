package main

import (
	"flag"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/swim-go/swim/internal/files/secret"
)

// setting is one value of a flag, as it was written.
type setting struct {
	name, value string
	line        int  // in the file, or 0 for the command line
	bare        bool // a number or boolean of JSON
}

// slot returns the name under which a later setting replaces s, or "" if the
// values of its flag add up.
func (s setting) slot() string {
	switch s.name {
	case "seeds", "handler", "http-hosts":
		return ""
	case "tag":
		key, _, _ := strings.Cut(s.value, "=")
		return "tag " + key
	}
	return s.name
}

// void reports whether s is an empty value that would turn security off. Such a
// value is usually an unset variable, so it replaces no other value. The
// configuration file counts, since it may name the key.
func (s setting) void() bool {
	return s.value == "" && slices.Contains([]string{"key-file", "tls-cert", "tls-key", "tls-ca", "config"}, s.name)
}

// sources has the origin of the options. A reload reads the file again, and
// keeps the command line.
type sources struct {
	values       map[string]flag.Value // of all flags, by name
	given, filed []setting             // on the command line, and in the file
	warnings     []warning
	runsSecured  bool // at a reload: the agent has started with a key or TLS
}

// warning is about a setting that may be a mistake. Earlier versions accepted
// it, so it is no error.
type warning struct {
	Flag    string `json:"flag"`
	Problem string `json:"problem"`
	Remedy  string `json:"remedy"`
	always  bool   // it concerns security, so no log level hides it
}

func (o *sources) warn(flag, problem, remedy string) {
	if w := (warning{"-" + secret.Hide(flag), problem, remedy, false}); !slices.Contains(o.warnings, w) && len(o.warnings) < maxWarnings {
		o.warnings = append(o.warnings, w)
	}
}

// warnAlways adds a warning that is logged at every level.
func (o *sources) warnAlways(flag, problem, remedy string) {
	if w := (warning{"-" + flag, problem, remedy, true}); !slices.Contains(o.warnings, w) {
		o.warnings = append(o.warnings, w)
	}
}

// maxWarnings is the maximum number of warnings about the settings.
const maxWarnings = 100

// record makes the flags of f note each of their values in o.given.
func (o *sources) record(f *flag.FlagSet) {
	explainValues(f) // it cannot see through a recorder
	o.values = make(map[string]flag.Value)
	f.VisitAll(func(f *flag.Flag) {
		o.values[f.Name], f.Value = f.Value, recorder{f.Value, f.Name, o}
		if slices.Contains([]string{"false", "0", "0s"}, f.DefValue) {
			f.DefValue = "" // the help omits only the zero value of a recorder
		}
	})
}

type recorder struct {
	value flag.Value
	name  string
	to    *sources
}

func (r recorder) Set(text string) error {
	s := setting{name: r.name, value: text}
	if r.to.given = append(r.to.given, s); s.void() {
		return nil
	}
	return r.value.Set(text)
}

func (r recorder) String() string {
	if r.value == nil {
		return ""
	}
	return r.value.String()
}

func (r recorder) IsBoolFlag() bool { return isSwitch(r.value) }

func isSwitch(value flag.Value) bool {
	b, ok := value.(interface{ IsBoolFlag() bool })
	return ok && b.IsBoolFlag()
}

// load checks the command line, whose arguments are args, and adds the file.
func (o *options) load(args []string) (err error) {
	for _, s := range o.given {
		// "-snapshot $UNSET -key-file=k" would run without the key.
		if name, _, _ := strings.Cut(strings.TrimLeft(s.value, "-"), "="); strings.HasPrefix(s.value, "-") && o.values[name] != nil {
			return usageError{fmt.Sprintf("-%s has no value: -%s follows it; look for an unset variable", s.name, name)}
		}
	}
	if len(args) > 0 {
		remedy := "put a value with spaces in quotes, and commas between seeds"
		if _, err := strconv.ParseBool(args[0]); err == nil {
			remedy = "write a switch with =, as in -disable-crash-detection=" + args[0]
		}
		return usageError{fmt.Sprintf("%q belongs to no flag; %s; usage: swim agent [flags]", secret.Hide(args[0]), remedy)}
	}
	if o.filed, err = o.readConfig(o.file); err != nil {
		return err
	}
	return o.merge()
}

// reread returns the options that the same command line would give now.
func (o *options) reread() (next *options, err error) {
	f := flag.NewFlagSet("", flag.ContinueOnError)
	f.String("socket", "", "")
	f.Bool("json", false, "")
	f.Duration("timeout", time.Second, "")
	next = newOptions(f)
	next.runsSecured = o.secured()
	for _, s := range o.given {
		_ = f.Set(s.name, s.value) // it was accepted at the start
	}
	if info, err := os.Stat(o.file); err == nil && !info.Mode().IsRegular() {
		next.filed = o.filed // a pipe can be read only once
	} else if next.filed, err = next.readConfig(o.file); err != nil {
		return nil, err
	}
	return next, next.merge()
}

// merge adds the settings of the file. Those of the command line win, but tags
// and handlers add up.
func (o *options) merge() error {
	won := make(map[string]bool)
	for _, s := range o.withoutReplaced(o.given) {
		won[s.name], won[s.slot()] = s.name != "tag" && s.name != "handler", s.slot() != ""
		o.review(s)
	}
	handlers := o.handlers // those of the file come first
	o.handlers = nil
	for _, s := range o.withoutReplaced(o.filed) {
		switch {
		case s.name == "config" && !sameFile(s.value, o.file):
			o.warn(s.name, "a file cannot include another one: the field is ignored", "copy the settings of the other file, and remove the field")
		case !won[s.name] && !won[s.slot()]:
			if err := o.setFromFile(s); err != nil {
				return configError(o.file, s.line, s.name, err)
			}
		}
	}
	o.handlers = append(o.handlers, handlers...)
	for _, s := range slices.Concat(o.given, o.filed) {
		switch {
		case !s.void():
		case !o.secured() && o.runsSecured:
			o.warnAlways(s.name, "-"+s.name+" is empty: after a restart, nothing is encrypted with a key", unset)
		case !o.secured():
			o.warnAlways(s.name, "-"+s.name+" is empty: nothing is encrypted with a key", unset)
		default:
			o.warnAlways(s.name, "an empty setting is ignored", unset)
		}
	}
	return nil
}

func (o *options) secured() bool { return o.keyFile != "" || o.transport == "tls" }

// unset is the remedy for an empty setting.
const unset = "look for an unset variable, or leave the flag out"

// reviewScripts warns if o has scripts, and the agent that runs with the given
// options authenticates no member. A reload can add scripts, but no key.
func (o *options) reviewScripts(running *options) {
	if (len(o.handlers) > 0 || running.onEvent != "") && !running.secured() {
		o.warnAlways("key-file", "scripts without a key: any user of this host, and any host that reaches the agent, can run its handlers",
			"start all agents with -key-file or -transport tls")
	}
}

func sameFile(a, b string) bool {
	x, errX := os.Stat(a)
	y, errY := os.Stat(b)
	return errX == nil && errY == nil && os.SameFile(x, y)
}

// withoutReplaced returns the settings that no later one replaces, and warns of
// the others. It skips void settings.
func (o *sources) withoutReplaced(all []setting) (kept []setting) {
	all = slices.DeleteFunc(slices.Clone(all), setting.void)
	last := make(map[string]int)
	for i, s := range all {
		last[s.slot()] = i
	}
	for i, s := range all {
		if s.slot() == "" || last[s.slot()] == i {
			kept = append(kept, s)
		} else if all[last[s.slot()]].value != s.value {
			o.warn(s.slot(), "a setting is given twice: the last value counts", "remove the other one")
		}
	}
	return kept
}

var severalTags = regexp.MustCompile(`=.*,\s*[\w.-]+=`)

// review warns if a setting is unlikely to mean what it does.
func (o *sources) review(s setting) {
	switch {
	case s.name == "tag" && s.value == strings.TrimPrefix(s.slot(), "tag ")+"=":
		o.warn(s.slot(), "a tag is empty: it is not announced", unset)
	case strings.TrimSpace(s.value) == "", s.name == "seeds" && slices.ContainsFunc(strings.Split(s.value, ","), isEmptySeed):
		o.warn(s.name, "a setting is empty", unset)
	case s.name == "tag" && severalTags.MatchString(s.value):
		o.warn(s.slot(), "a tag looks like several: its value has all after the first =", "give each tag on its own")
	case s.name == "timeout":
		o.warn(s.name, "a setting has no effect on the agent", "did you mean -probe-timeout or -handler-timeout?")
	case s.name == "json" && o.values["json"].String() == "true":
		o.warn(s.name, "a setting has no effect on the log", "use -log json; -json changes only the error that ends the agent")
	case !utf8.ValidString(s.value):
		o.warn(s.name, "a setting is not UTF-8: its bytes are used as they are", "check the encoding of the script or terminal")
	}
}

func isEmptySeed(seed string) bool {
	return slices.Contains([]string{"", "dns:", "srv:", "file:"}, strings.TrimSpace(seed))
}

// has reports whether a flag is on the command line or in the file.
func (o *sources) has(name string) bool {
	return slices.ContainsFunc(slices.Concat(o.given, o.filed), func(s setting) bool { return s.name == name })
}

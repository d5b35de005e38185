package main

import (
	"context"
	"log/slog"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/swim-go/swim"
)

// fieldFlags has the flags for the fields of swim.Config, besides tunings.
var fieldFlags = map[string]string{
	"Config.Name": "-name", "Config.Cluster": "-cluster", "Config.Bind": "-bind", "Config.Advertise": "-advertise",
	"Config.Meta": "-tag", "Config.Seeds": "-seeds", "Config.Discover": "-seeds", "Config.Snapshot": "-snapshot",
	"Config.MinMembers": "-min-members", "Config.Sealer": "-key-file", "Config.Transport": "-transport",
}

// phrases has the advice of the library that needs other words for an agent.
var phrases = map[string]string{
	"set Config.Sealer, or use TLS":                                 "set -key-file, or -transport tls",
	"no Sealer":                                                     "no -key-file",
	"the Sealer of one node":                                        "one node",
	"a Sealer rejects":                                              "an agent with -key-file rejects",
	"set the same Config.Sealer on both, with":                      "set -key-file on both, with",
	"with the same keys and the same stage":                         "with the same keys",
	", or increase KeyedSealer.SetMaxSkew":                          "",
	"use one from GenerateKey":                                      "use one from swim keys generate",
	"use transport.ListenTLS, or the sealer of":                     "use -transport tls, or a program with the sealer of",
	"together with Name and Token":                                  "together with -name",
	", or 0 for the default":                                        "",
	", or 0 for half of ProbeInterval":                              "",
	"split it, for example with strings.Fields(s)":                  "put commas between them",
	`split it, for example with strings.Split(s, ";")`:              "put commas between them",
	`split it, for example with strings.Split(s, ",")`:              "give each one on its own",
	"the previous call of Config.Discover":                          "the previous look-up of -seeds",
	"multicast; use Config.Seeds":                                   "multicast; give -seeds addresses",
	", or the address of its Transport,":                            ",",
	"same Transport":                                                "same -transport",
	"another Transport":                                             "another -transport",
	"use a TLS Transport":                                           "use -transport tls",
	"; if the Transport is your own, open its port for streams too": "",
	", and that ctx leaves enough time":                             ", and that -timeout leaves enough time",
	"its Name":                                                      "its -name",
	", and be accepted by TLSConfig.Identity there; " + `if all nodes share one certificate, that has to return "" for it`: "",
	". If all share one, set TLSConfig.Identity, or Identity of another transport, " + `to a function that returns ""`:     "",
}

// replacements returns the words of the library with those of the agent, and
// the former in a list, the longest first.
var replacements = sync.OnceValues(func() (map[string]string, []string) {
	words := maps.Clone(phrases)
	maps.Copy(words, fieldFlags)
	for _, t := range tunings {
		words["Config."+t.field], words[t.field] = "-"+t.flag, "-"+t.flag
		if _, name, _ := strings.Cut(t.field, "."); strings.ToLower(name[1:]) != name[1:] { // "Members" is a word too
			words[name] = "-" + t.flag
		}
	}
	return words, slices.SortedFunc(maps.Keys(words), func(a, b string) int { return len(b) - len(a) })
})

// inFlags returns a message of the library with the flags of the agent in place
// of Go names, and without the prefix "swim:" of each wrapped error. It leaves
// the values in the message alone: text in double quotes, and parts of longer
// words or paths.
func inFlags(text string) string {
	var out strings.Builder
	done := 0
	for at := 0; at < len(text); at++ {
		switch {
		case text[at] == '"':
			quoted, _ := strconv.QuotedPrefix(text[at:])
			at += max(len(quoted)-1, 0)
		case strings.HasPrefix(text[at:], ": swim: "):
			out.WriteString(text[done:at])
			done = at + len(": swim")
			at = done - 1
		case at == 0 || strings.IndexByte(" \n(", text[at-1]) >= 0 || strings.IndexByte(",;.", text[at]) >= 0:
			if word, flags := firstWord(text[at:]); word != "" {
				out.WriteString(text[done:at] + flags)
				done = at + len(word)
				at = done - 1
			}
		}
	}
	return withoutEchoes(out.String() + text[done:])
}

var flagInBrackets = regexp.MustCompile(` \((-[a-z-]+)\)`)

// withoutEchoes shortens "-name (-name)", which was advice for both agents and
// programs.
func withoutEchoes(text string) string {
	for _, m := range slices.Backward(flagInBrackets.FindAllStringSubmatchIndex(text, -1)) {
		if strings.Contains(text[:m[0]], text[m[2]:m[3]]) {
			text = text[:m[0]] + text[m[1]:]
		}
	}
	return text
}

// firstWord returns the words of the library with which text begins, or "", and
// those of the agent.
func firstWord(text string) (word, flags string) {
	words, longestFirst := replacements()
	for _, word := range longestFirst {
		if rest, ok := strings.CutPrefix(text, word); ok {
			if rest = strings.TrimLeft(rest, ".,;:)"); rest == "" || rest[0] == ' ' || rest[0] == '\n' {
				return word, words[word]
			}
		}
	}
	return "", ""
}

// withFlags returns an error of the library with the text of inFlags, or nil.
func withFlags(err error) error {
	if err == nil {
		return nil
	}
	return flagError{err}
}

type flagError struct{ err error }

func (e flagError) Error() string { return inFlags(e.err.Error()) }
func (e flagError) Unwrap() error { return e.err }

// flagLogger is the logger of the library in an agent. It applies inFlags to the
// message, the error and the remedy of a record. Other attributes have the text
// of members. Debug records are for developers, and stay as they are.
type flagLogger struct{ leveled }

// leveled is a logger that tells the node which records it can skip.
type leveled interface {
	swim.Logger
	Enabled(context.Context, slog.Level) bool
}

func (l flagLogger) Info(msg string, args ...any) { l.leveled.Info(inFlags(msg), argsInFlags(args)...) }

func (l flagLogger) Warn(msg string, args ...any) { l.leveled.Warn(inFlags(msg), argsInFlags(args)...) }

func (l flagLogger) Error(msg string, args ...any) {
	l.leveled.Error(inFlags(msg), argsInFlags(args)...)
}

func argsInFlags(args []any) []any {
	args = slices.Clone(args)
	for i := 1; i < len(args); i += 2 {
		if key, _ := args[i-1].(string); key != "error" && key != "remedy" {
			continue
		}
		switch value := args[i].(type) {
		case string:
			args[i] = inFlags(value)
		case error:
			args[i] = withFlags(value)
		}
	}
	return args
}

package main

import (
	"errors"
	"go/ast"
	"go/parser"
	"go/token"
	"log/slog"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/swim-go/swim/internal/test/testenv"
)

var (
	// goName matches a field, type, function or call in a message.
	goName = regexp.MustCompile(`\w\.[A-Z]\w*[a-z]|\b[A-Za-z][a-z]+[A-Z][a-z]|\w\(\)|\b(ctx|Sealer|Transport|Timing|Limits)\b|` +
		`\b(set|its|call|with|change) (Name|Bind|Advertise|Meta|Seeds|Cluster|Snapshot|Handle|Join|Start)\b`)
	// libraryOnly matches the messages that no agent prints: it does not use
	// the part of the library that they are about.
	libraryOnly = regexp.MustCompile(`Delegate|Codec|Admit|Merge|Token\b[^,]|Config\.Token|Grant\.|TCPConfig|Compress|runtime\.Goexit|` +
		`payloadBase64|call Handle there|ReadPacketIdentity|PeerIdentity|RemoteAddr|Listener|MaxAge|MutualTLS|TLS\.|TLS has no|net\.Pipe|%T|status\.New|` +
		`Key\.Secret|ParseKey|ed25519|NewSealer|security\.Any|Sealer is being introduced|Config\.Label|SecretKey|` +
		`call Node\.(Join|Dismiss)$|status\.Options\.Keys|call Keyring\.Use|` + // the status report has other advice for an agent
		`together with a Transport|the Transport (joins|has no streams|wait)|Transport wait in Close`)
)

// libraryMessages returns the constant texts in the packages that an agent uses.
func libraryMessages(t *testing.T) (texts []string) {
	for _, folder := range []string{".", "cmd/swim/internal/*", "internal/*", "internal/node/*", "ops/status", "query", "security", "seeds", "tags", "transport"} {
		files, _ := filepath.Glob(filepath.Join("../..", folder, "*.go"))
		for _, file := range files {
			if regexp.MustCompile(`_test|guest|wrappers|memory|internal.(sim|test|unwrap)`).MatchString(file) {
				continue
			}
			parsed, err := parser.ParseFile(token.NewFileSet(), file, nil, parser.SkipObjectResolution)
			if err != nil {
				t.Fatal(err)
			}
			ast.Inspect(parsed, func(n ast.Node) bool {
				text, ok := constantText(n)
				if ok && strings.Contains(text, " ") {
					texts = append(texts, text)
				}
				return !ok
			})
		}
	}
	return texts
}

func constantText(n ast.Node) (string, bool) {
	switch n := n.(type) {
	case *ast.BasicLit:
		text, err := strconv.Unquote(n.Value)
		return text, err == nil
	case *ast.BinaryExpr:
		x, okX := constantText(n.X)
		y, okY := constantText(n.Y)
		return x + y, okX && okY && n.Op == token.ADD
	}
	return "", false
}

// A message of the library with a Go name needs an entry in phrases, or in
// libraryOnly.
func TestNoAdviceInGo(t *testing.T) {
	texts := libraryMessages(t)
	for _, text := range texts {
		composed := text == "swim: Config." || strings.HasPrefix(text, "strings.Split") // TestSettingsAreRefused has them
		if got := inFlags(text); goName.MatchString(got) && !libraryOnly.MatchString(text) && !composed {
			t.Errorf("%s: in %s", goName.FindString(got), got)
		}
	}
	all := strings.Join(texts, "\n")
	for phrase := range phrases {
		composed := strings.HasPrefix(phrase, "split it")
		if !strings.Contains(all, phrase) && !composed {
			t.Errorf("the library no longer says %q", phrase)
		}
	}
}

func TestInFlags(t *testing.T) {
	for text, want := range map[string]string{
		"swim: Config.Timing.ProbeTimeout: a\nswim: Config.Limits.Streams: b": "swim: -probe-timeout: a\nswim: -max-streams: b",
		"exceeds Limits.StreamBytes (5), (Config.Bind).":                      "exceeds -stream-bytes (5), (-bind).",
		"values of Timing.SuspicionMult and ForgetAfter; most":                "values of -suspicion-mult and -forget-after; most",
		`"a b" looks so; split it, for example with strings.Fields(s)`:        `"a b" looks so; put commas between them`,
		"another -name (Config.Name), Config.Seeds (-seeds) or (-bind)":       "another -name, -seeds or (-bind)",
		`"a \" Config.Name b" has Config.Name`:                                `"a \" Config.Name b" has -name`,
		`swim: a: swim: swim: set Config.Bind, not ": swim: "`:                `swim: a: set -bind, not ": swim: "`,
		"open /etc/Config.Seeds: Config.Seeds.txt, Config.Names, Members":     "",
	} {
		if want == "" {
			want = text
		}
		if got := inFlags(text); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestLogNamesFlags(t *testing.T) {
	out := new(testenv.Log)
	flagLogger{slog.New(slog.NewTextHandler(out, nil))}.Warn("no Sealer: trusted", "name", "Config.Name", "remedy", "set Config.Sealer, or use TLS", "error", errors.New("set Config.Bind"))
	if want := `msg="no -key-file: trusted" name=Config.Name remedy="set -key-file, or -transport tls" error="set -bind"`; !strings.Contains(out.String(), want) {
		t.Error(out)
	}
	t.Chdir(t.TempDir())
	seed, _ := startAgent(t, "-cluster other", "")
	_, out = startAgent(t, "-seeds "+seed.node.Local().Addr, "")
	for end := time.Now().Add(time.Minute); !strings.Contains(out.String(), "this node has -cluster"); time.Sleep(10 * time.Millisecond) {
		if time.Now().After(end) || strings.Contains(out.String(), "Config.") {
			t.Fatal(out)
		}
	}
}

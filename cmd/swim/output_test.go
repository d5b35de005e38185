package main

import (
	"context"
	"encoding/json"
	"io"
	"net/http"
	"os"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/control"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/ops/status"
	"github.com/swim-go/swim/swimtest"
	"github.com/swim-go/swim/tags"
)

// agentWith is an agent that has text wherever a member can put some.
func agentWith(text string) http.Handler {
	member := swim.Member{Name: text, Addr: text, Meta: tags.Encode(map[string]string{text: text}), State: swim.Alive}
	peers := []control.Peer{{Member: member, Reason: text, By: text}, {Member: member}}
	peers[1].Meta = text
	view := &status.View{Name: text, Keys: []string{text}, Sealing: text, Version: text, Go: text}
	report := clusterReport{status.Report{
		Summary: text, Views: []*status.View{view}, Findings: []status.Finding{{Kind: "KIND", Text: text, Next: text}},
	}, peers}
	responses := map[string]any{
		"/v1/info": view, "/v1/members": peers, "/v1/cluster": report, "/v1/examine": report,
		"/v1/events": control.Change{Event: swim.Event{Kind: swim.EventFailed, Member: member, Reason: text, By: text}},
		"/v1/ping":   control.Pong{Error: text}, "/v1/tags": map[string]string{text: text},
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		response, ok := responses[r.URL.Path]
		if !ok {
			w.WriteHeader(http.StatusBadGateway)
			response = map[string]string{"error": text}
		}
		_ = json.NewEncoder(w).Encode(response)
	})
}

func TestNoTextForgesALine(t *testing.T) {
	for _, line := range []string{
		"status", "members", "events", "doctor", "ping -n 1 a", "rtt a", "tags", "keys status", "version", "join a",
		"members -format {{.Name}}{{.Addr}}{{.Meta}}{{.Reason}}{{.By}}{{.Tags}}",
	} {
		for _, separator := range []string{"\n", "\r", "\t", "\f", "\v", "\u0085", "\u2028", "\u2029", "\u202e", "\xff", "\x1b"} {
			testenv.Virtual(t, func(t *testing.T) {
				serveCommands(t, agentWith("x"+separator+"eva"))
				out := new(testenv.Log)
				run(t.Context(), strings.Fields(line), out, out)
				got := out.String()
				if !strings.Contains(got, "eva") || strings.Contains(got, "\neva") || !utf8.ValidString(got) ||
					strings.ContainsFunc(got, func(r rune) bool { return r != '\n' && !unicode.IsPrint(r) }) {
					t.Errorf("swim %s with %q: %q", line, separator, got)
				}
			})
		}
	}
}

func TestNoNameForgesAColumn(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		serveCommands(t, agentWith("eva  left"))
		expect(t, "members", 0, `\n"eva  left" +alive +\S+ +"eva  left" +- +"eva  left"="eva  left"\n`)
		expect(t, "events", 0, `failed +"eva  left" .*\(by "eva  left"\)`)
		expect(t, "status", 0, `^"eva  left" at "eva  left", up`)
	})
}

func TestTagsAreDecoded(t *testing.T) {
	bubble(t, func(t *testing.T, c *swimtest.Cluster) {
		expect(t, "tags -set city=Zürich", 0, `city=Zürich`)
		expect(t, "members -name bob", 0, ` city=Zürich role=bob\n$`)
		_ = c.Nodes[0].SetMeta("\xff\x80")
		time.Sleep(10 * time.Second)
		for _, line := range []string{"members -json", "members -format json", "events -json", "status -json", "doctor -json"} {
			expect(t, line, 0, `"meta":"city=Z%C3%BCrich.{1,300}"tags":\{"city":"Zürich","role":"bob"\}`)
			expect(t, line, 0, `"metaBase64":"/4A="`)
		}
		expect(t, "members -format text", 0, `^NAME.*\nada .* "\\xff\\x80"\n`)
		expect(t, "members -format x", 0, `^swim: -format has no \{\{.*\nx\nx\nx\n$`)
	})
}

func TestEndOfEventsIsReported(t *testing.T) {
	const event = `{"kind":"joined","member":{"name":"ada","state":"alive"},"missed":3}` + "\n"
	for _, broken := range []bool{false, true} {
		testenv.Virtual(t, func(t *testing.T) {
			serveCommands(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if r.URL.Path == "/v1/members" {
					_, _ = io.WriteString(w, "[]")
					return
				}
				_, _ = io.WriteString(w, event)
				if w.(http.Flusher).Flush(); broken {
					panic(http.ErrAbortHandler)
				}
			}))
			status, want := 0, `the agent has ended`
			if broken {
				status, want = exitNo, `ended early`
			}
			expect(t, "events -kind left", status, `(?s)missed up to 3 events.*`+want)
			expect(t, "events -json", status, `(?s)"missed":3.*`+want)
			expect(t, "members -watch", status, want)
		})
	}
}

type failingWriter struct{ err error }

func (f failingWriter) Write([]byte) (int, error) { return 0, f.err }

func TestOutputThatFails(t *testing.T) {
	bubble(t, func(t *testing.T, _ *swimtest.Cluster) {
		for _, line := range []string{"events", "events -json", "members -watch", "members -json", "keys generate", "help"} {
			for err, want := range map[error]int{syscall.EPIPE: 0, syscall.ENOSPC: exitNo} {
				ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
				problems := new(testenv.Log)
				got := run(ctx, strings.Fields(line), failingWriter{&os.PathError{Op: "write", Err: err}}, problems)
				if got != want || ctx.Err() != nil || (problems.String() == "") != (want == 0) {
					t.Errorf("swim %s with %v: exit %d, %v: %s", line, err, got, ctx.Err(), problems)
				}
				cancel()
			}
		}
	})
}

func TestClosedPipeIsNoticedWithoutAWrite(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("only on Linux")
	}
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	ctx, stop := (&call{sink: &sink{to: w}}).whileRead(t.Context())
	defer stop()
	_ = r.Close()
	select {
	case <-ctx.Done():
	case <-time.After(time.Minute):
		t.Error("the command would still run")
	}
}

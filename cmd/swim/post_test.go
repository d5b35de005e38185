package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/control"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/ops/status"
	"github.com/swim-go/swim/query"
	"github.com/swim-go/swim/swimtest"
)

// pair is an agent, at which commands run, and a program with the library.
type pair struct {
	t       *testing.T
	cluster *swimtest.Cluster
	post    *post
	lib     *swim.Node
	queries *query.Queries // of lib
	heard   chan string    // by lib
}

func inPair(t *testing.T, test func(*testing.T, *pair)) {
	testenv.Virtual(t, func(t *testing.T) {
		p := &pair{t: t, cluster: swimtest.NewCluster(t, 0, nil), post: newPost(slog.New(slog.DiscardHandler), "", ""), heard: make(chan string, 16)}
		p.queries = query.New(swim.DelegateFuncs{Broadcast: func(_ swim.Member, _ string, payload []byte) { p.heard <- string(payload) }})
		p.lib = p.cluster.Start(func(_ int, cfg *swim.Config) { cfg.Name, cfg.Delegate = "lib", p.queries.Delegate() })
		node := p.cluster.Start(func(_ int, cfg *swim.Config) { cfg.Name, cfg.Delegate = "agent", p.post.queries.Delegate() })
		a := &agent{node: node, post: p.post, status: status.New(node, p.post.queries, status.Options{})}
		serveCommands(t, a.control(nil))
		time.Sleep(10 * time.Second)
		test(t, p)
	})
}

// follow opens a stream of the socket.
func follow[T any](t *testing.T, path string) (next func() *T, stream io.Closer) {
	t.Helper()
	body, err := new(call).send(t.Context(), path, nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = body.Close() })
	lines := json.NewDecoder(body)
	return func() *T {
		t.Helper()
		defer time.AfterFunc(time.Minute, func() { _ = body.Close() }).Stop()
		line := new(T)
		if err := lines.Decode(line); err != nil {
			t.Fatalf("%s: %v", path, err)
		}
		return line
	}, body
}

// background starts a command line, and returns a function that waits for its
// exit status and output.
func background(t *testing.T, args ...string) func() (int, string) {
	out, ended := new(testenv.Log), make(chan int, 1)
	ctx, cancel := context.WithCancel(t.Context())
	go func() { ended <- run(ctx, args, out, out) }()
	synctest.Wait()
	return func() (int, string) {
		defer time.AfterFunc(time.Minute, cancel).Stop()
		return <-ended, out.String()
	}
}

func (p *pair) broadcast(channel, payload string) {
	if err := p.lib.Broadcast(p.t.Context(), channel, []byte(payload)); err != nil {
		p.t.Fatal(err)
	}
}

func (p *pair) answer(name, answer string, err error) {
	p.queries.Handle(name, func(context.Context, swim.Member, []byte) ([]byte, error) { return []byte(answer), err })
}

func setInput(t *testing.T, content string) {
	path := filepath.Join(t.TempDir(), "input")
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	before := os.Stdin
	os.Stdin, _ = os.Open(path)
	t.Cleanup(func() { _, os.Stdin = os.Stdin.Close(), before })
}

func allBytes() string {
	b := make([]byte, 256)
	for i := range b {
		b[i] = byte(i)
	}
	return string(b)
}

func TestPayloadsKeepTheirBytes(t *testing.T) {
	for _, payload := range []string{"\x1f\x8b\xff\x00", allBytes(), "", "Zürich\r\n", "\ufffd", strings.Repeat("\x00", 60_000)} {
		inPair(t, func(t *testing.T, p *pair) {
			listened := background(t, "listen", "-n", "2", "-raw")
			setInput(t, payload)
			expect(t, "broadcast c -", 0, `^$`)
			if got := <-p.heard; got != payload {
				t.Errorf("sent %.40q, received %.40q", payload, got)
			}
			p.broadcast("c", payload)
			if status, got := listened(); status != 0 || got != payload+payload {
				t.Errorf("listened to %.40q twice: exit %d, %.40q", payload, status, got)
			}
			p.queries.Handle("echo", func(_ context.Context, _ swim.Member, payload []byte) ([]byte, error) { return payload, nil })
			setInput(t, payload)
			if got := expect(t, "query echo - -to lib -raw", 0, ``); got != payload {
				t.Errorf("asked %.40q, and got %.40q back", payload, got)
			}
		})
	}
}

func TestOtherArgumentsAreText(t *testing.T) {
	inPair(t, func(t *testing.T, _ *pair) {
		for _, line := range []string{"broadcast c\xff x", "query q\xff", "tags -set a=\xff"} {
			expect(t, line, exitUsage, "not UTF-8")
		}
	})
}

func TestNoTextPassesForAnotherMember(t *testing.T) {
	inPair(t, func(t *testing.T, p *pair) {
		for _, text := range []string{
			"ok\nada: disk full", "ok\r\nada: disk full", "ok\rada: disk full", "ok\u0085ada: disk full", "ok\u2028ada: disk full",
			"ok\n\x1b[1Gada: disk full", "ok\vada: disk full", "ok\n\b\bada: disk full\xff",
		} {
			p.answer("q", text, nil)
			p.answer("e", "", errors.New(text))
			listened := background(t, "listen", "-n", "1")
			p.broadcast("c", text)
			_, heard := listened()
			for _, out := range []string{heard, expect(t, "query q -to lib", 0, ``), expect(t, "query e -to lib", 1, ``), expect(t, "query e -to lib -raw", 1, ``)} {
				if !regexp.MustCompile(`^[ -~]*lib: [ -~]*(\n  [ -~]*)*disk full[ -~]*\n$`).MatchString(out) {
					t.Errorf("%q is printed as %q", text, out)
				}
			}
		}
		other := query.New(nil)
		p.cluster.Start(func(_ int, cfg *swim.Config) { cfg.Name, cfg.Delegate = "ada: disk full", other.Delegate() })
		time.Sleep(10 * time.Second)
		expect(t, "query q", 1, `(?m)^"ada: disk full": `)
	})
}

func TestListen(t *testing.T) {
	inPair(t, func(t *testing.T, p *pair) {
		text, lines := background(t, "listen", "a", "b"), background(t, "listen", "-json", "-n", "1", "c")
		for _, channel := range []string{"a", "c", "b"} {
			p.broadcast(channel, "\xff")
			time.Sleep(time.Second)
		}
		expect(t, "query q", 1, "-handler") // it travels as a broadcast
		expect(t, "broadcast a own", 0, `^$`)
		p.post.missed(p.lib.Local(), 3)
		_ = p.post.node.Close()
		want := `^\S+  a from lib: "\\xff"\n\S+  b from lib: "\\xff"\n\S+  a from agent: own\n\S+  \(missed 3 broadcasts from lib: .*\)\nswim: the agent has ended\n$`
		if status, got := text(); status != exitNo || !regexp.MustCompile(want).MatchString(got) {
			t.Errorf("exit %d:\n%s", status, got)
		}
		if status, got := lines(); status != 0 || !strings.HasSuffix(got, `"from":"lib","channel":"c","payloadBase64":"/w=="}`+"\n") {
			t.Errorf("exit %d:\n%s", status, got)
		}
	})
}

// One reader gets all of 1,000 broadcasts a second. Another has stopped: it delays
// nobody, and is told what it has missed.
func TestReaderThatStops(t *testing.T) {
	inPair(t, func(t *testing.T, p *pair) {
		const count, size, limit = 1000, 100, 50_000
		p.post.feed.maxBytes = limit
		payload := func(i int) string { return fmt.Sprintf("%-*d", size, i) }
		reading, _ := follow[control.Received](t, "/v1/broadcasts")
		stopped, _ := follow[control.Received](t, "/v1/broadcasts")
		go func() {
			for i := range count {
				if p.broadcast("c", payload(i)); i%100 == 99 {
					time.Sleep(100 * time.Millisecond)
				}
			}
		}()
		for i := range count {
			if got := reading(); string(got.Bytes()) != payload(i) {
				t.Fatalf("broadcast %d is %.20q, or %d were missed", i, got.Bytes(), got.Missed)
			}
		}
		missed := 0
		for i := 0; i < count; {
			got := stopped()
			if got.From != "lib" || got.Channel != "c" || got.Missed == 0 && string(got.Bytes()) != payload(i) {
				t.Fatalf("broadcast %d is %+v", i, got)
			}
			i, missed = i+max(got.Missed, 1), missed+got.Missed
		}
		if kept := (count - missed - 1) * size; kept > limit || kept < limit-2*size { // one was being written
			t.Errorf("%d bytes were kept", kept)
		}
	})
}

func TestProgramAnswersThroughTheSocket(t *testing.T) {
	inPair(t, func(t *testing.T, p *pair) {
		next, stream := follow[control.Question](t, "/v1/questions?name=a&name=b")
		c := &call{timeout: time.Minute}
		// ask asks the agent, lets the program react, and returns the answer.
		ask := func(name string, react func(*control.Question)) (answer query.Answer) {
			answers := p.queries.Ask(t.Context(), name, []byte(allBytes()), query.To("agent"))
			if react != nil {
				q := next()
				if q.From != "lib" || q.Name != name || string(q.Bytes()) != allBytes() || q.Timeout < 14*time.Second {
					t.Errorf("%+v", q)
				}
				react(q)
			}
			for answer = range answers {
			}
			return answer
		}
		reply := func(r control.Reply, want string) func(*control.Question) {
			return func(q *control.Question) {
				r.ID = q.ID
				if err := c.do(t.Context(), "/v1/answer", r); !strings.Contains(fmt.Sprint(err), want) {
					t.Errorf("%v, want %s", err, want)
				}
			}
		}
		binary := control.Reply{Payload: control.NewPayload([]byte(allBytes()))}
		if a := ask("a", func(q *control.Question) {
			reply(control.Reply{Payload: control.NewPayload(make([]byte, maxAnswerBytes+1))}, "the maximum is")(q)
			reply(binary, "<nil>")(q)
			reply(binary, "it was answered")(q)
		}); a.Err != nil || string(a.Payload) != allBytes() {
			t.Errorf("%q, %v", a.Payload, a.Err)
		}
		for _, test := range []struct {
			react func(*control.Question)
			want  string
		}{
			{reply(control.Reply{Error: "disk full"}, "<nil>"), "disk full"},
			{func(q *control.Question) { time.Sleep(time.Minute); reply(binary, "time has passed")(q) }, "in time"},
			{func(*control.Question) { _ = stream.Close() }, "closed its connection"},
			{nil, "no function"},
		} {
			if a := ask("b", test.react); !strings.Contains(fmt.Sprint(a.Err), test.want) {
				t.Errorf("%v, want %s", a.Err, test.want)
			}
		}
		if len(p.post.desk.open)+len(p.post.desk.answerers) > 0 {
			t.Errorf("left: %+v", p.post.desk)
		}
	})
}

func TestStreamsThatAreRefused(t *testing.T) {
	inPair(t, func(t *testing.T, _ *pair) {
		follow[control.Question](t, "/v1/questions?name=taken")
		var last io.Closer
		for range maxReaders {
			_, last = follow[control.Received](t, "/v1/broadcasts")
		}
		many, long := "", strings.Repeat("a", control.MaxQueryNameBytes+1)
		for i := range maxAnswered {
			many += fmt.Sprint("&name=", i)
		}
		for path, want := range map[string]int{
			"/v1/questions":                      http.StatusBadRequest,
			"/v1/questions?name=":                http.StatusBadRequest,
			"/v1/questions?name=%ff":             http.StatusBadRequest,
			"/v1/questions?name=" + long:         http.StatusBadRequest,
			"/v1/questions?name=swim/status":     http.StatusBadRequest,
			"/v1/questions?name=free&name=taken": http.StatusConflict,
			"/v1/questions?" + many:              http.StatusTooManyRequests,
			"/v1/broadcasts?chanel=a":            http.StatusBadRequest,
			"/v1/broadcasts?channel=a;b":         http.StatusBadRequest,
			"/v1/broadcasts?channel=":            http.StatusBadRequest,
			"/v1/broadcasts":                     http.StatusTooManyRequests,
		} {
			response, err := new(call).connect().Get("http://agent" + path)
			if err != nil {
				t.Fatal(err)
			}
			if _ = response.Body.Close(); response.StatusCode != want {
				t.Errorf("%.40s: %s, want %d", path, response.Status, want)
			}
		}
		_ = last.Close()
		synctest.Wait()
		follow[control.Received](t, "/v1/broadcasts")
		follow[control.Question](t, "/v1/questions?name=free")
	})
}

// Indents grow with the square of the depth, so a member could fill the memory
// of the command with a short answer.
func TestDeepAnswerIsNotIndented(t *testing.T) {
	deep := `[1e999,` + strings.Repeat(`["]",`, 1000) + "1" + strings.Repeat("]", 1001)
	if got := pretty([]byte(deep)); string(got) != deep {
		t.Errorf("%d bytes became %d", len(deep), len(got))
	}
	if got := pretty([]byte("[" + strings.Repeat(`{"a":1e999},`, 100) + "1]")); !strings.HasPrefix(string(got), "[\n  {\n    \"a\": 1e999") {
		t.Errorf("%.40q", got)
	}
}

// The page has a line for each route and no others, and a request with an unknown
// field does nothing.
func TestPageHasEachRoute(t *testing.T) {
	find := func(pattern string, globs ...string) (routes []string) {
		for _, glob := range globs {
			paths, _ := filepath.Glob(glob)
			for _, path := range slices.DeleteFunc(paths, func(path string) bool { return strings.HasSuffix(path, "_test.go") }) {
				text, _ := os.ReadFile(path)
				for _, match := range regexp.MustCompile(pattern).FindAllStringSubmatch(string(text), -1) {
					routes = append(routes, match[1])
				}
			}
		}
		return slices.Compact(slices.Sorted(slices.Values(routes)))
	}
	const page = "../../docs/api.md"
	served := find(`"(?:GET|POST) (/[\w/]*\w)"`, "*.go", "../../ops/status/*.go")
	if listed := find(`(?m)^api '?([\w/]+)`, page); len(served) == 0 || !slices.Equal(listed, served) {
		t.Errorf("the page has\n%v\nand the socket\n%v", listed, served)
	}
	posted := find(`(?m)^api ([\w/]+) -d`, page)
	if want := find(`"POST (/[\w/]*\w)"`, "*.go", "../../ops/status/*.go"); !slices.Equal(posted, want) {
		t.Errorf("the page posts to\n%v\nand the socket takes\n%v", posted, want)
	}
	inPair(t, func(t *testing.T, _ *pair) {
		for _, path := range posted {
			_, err := new(call).send(t.Context(), path, map[string]bool{"dryRun": true})
			if !strings.Contains(fmt.Sprint(err), `unknown field "dryRun"`) {
				t.Errorf("%s: %v", path, err)
			}
		}
	})
}

// A reply that was accepted is the answer, also if its program ends at once.
func TestDeskKeepsAnAcceptedReply(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		d, largest := newDesk(), make([]byte, maxAnswerBytes)
		a, _ := d.register([]string{"q"})
		go func() {
			q := <-a.questions
			replies := d.take(q.ID) // as reply does, with a pause
			d.unregister(a)
			time.Sleep(time.Second)
			replies <- &control.Reply{Error: "the reply"}
		}()
		if _, err := d.find("q")(t.Context(), swim.Member{}, nil); fmt.Sprint(err) != "the reply" {
			t.Error(err)
		}
		d.open["id"] = make(chan *control.Reply, 1)
		if _, err := d.reply(t.Context(), &control.Reply{ID: "id", Payload: control.Payload{Base64: largest}}); err != nil {
			t.Error(err)
		}
	})
}

// Streams end with the node, after all that was received. A broadcast that was
// refused is not among that.
func TestStreamsEndWithTheNode(t *testing.T) {
	inPair(t, func(t *testing.T, p *pair) {
		_, questions := follow[control.Question](t, "/v1/questions?name=q")
		_, broadcasts := follow[control.Received](t, "/v1/broadcasts")
		expect(t, "broadcast "+strings.Repeat("c", 65)+" x", exitNo, "channel")
		synctest.Wait()
		r := p.post.feed.readers[0]
		p.post.feed.mu.Lock()
		r.gaps = append(r.gaps, new(control.Received)) // as if the end had overtaken its token
		p.post.feed.mu.Unlock()
		_ = p.post.node.Close()
		for want, stream := range []io.Closer{questions, broadcasts} {
			defer time.AfterFunc(time.Minute, func() { _ = stream.Close() }).Stop()
			if text, err := io.ReadAll(stream.(io.Reader)); err != nil || strings.Count(string(text), "\n") != want {
				t.Errorf("%v: %q, want %d lines", err, text, want)
			}
		}
	})
}

func TestBroadcastOfALoneAgentWarns(t *testing.T) {
	inPair(t, func(t *testing.T, p *pair) {
		_ = p.lib.Leave(t.Context())
		time.Sleep(time.Second)
		expect(t, "broadcast c x", 0, "reaches only itself")
	})
}

func TestListenEndsAtItsTimeout(t *testing.T) {
	inPair(t, func(t *testing.T, _ *pair) {
		began := time.Now()
		if expect(t, "listen -timeout 2s", 0, `^$`); time.Since(began) != 2*time.Second {
			t.Error(time.Since(began))
		}
	})
}

func TestTagsOfSeveralLinesAreQuoted(t *testing.T) {
	inPair(t, func(t *testing.T, _ *pair) {
		if status, got := background(t, "tags", "-set", "a=disk full", "-set", "b=1\nc=2")(); status != 0 || got != "a=disk full\nb=\"1\\nc=2\"\n" {
			t.Errorf("exit %d: %q", status, got)
		}
	})
}

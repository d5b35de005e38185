package main

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
)

// logged waits for a record, and returns the value of its attribute addr.
func (p *process) logged(record string) (addr string) {
	p.t.Helper()
	pattern, log := regexp.MustCompile(record+`(?:.* addr=(\S+))?.*\n`), p.Stderr.(*testenv.Log)
	p.await("the record "+record, func() bool { return pattern.MatchString(log.String()) })
	return pattern.FindStringSubmatch(log.String())[1]
}

// join starts the agent, and a node that joins it.
func (p *process) join(name string) *swim.Node {
	p.Stderr = new(testenv.Log)
	p.start()
	node, err := swim.Start(swim.Config{Name: name, Bind: "127.0.0.1:0", Logger: slog.New(slog.DiscardHandler)})
	succeed(p.t, err)
	p.t.Cleanup(func() { _ = node.Close() })
	addr := p.logged("agent started")
	p.await("the join", func() bool { return node.Join(p.t.Context(), addr) == nil })
	return node
}

func TestHandlerOfTheManualKeepsANameOnOneLine(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile("../../docs/agent.md")
	succeed(t, err)
	const name = `db-1 failed\n\033[2J%s`
	p := newAgentProcess(t, "-handler", regexp.MustCompile(`failed,left=.*gone.log`).FindString(string(page)))
	_ = p.join(name).Leave(t.Context())
	p.logged("scripts without a key")
	var got []byte
	p.await("the handler", func() bool { got, _ = os.ReadFile(filepath.Join(p.Dir, "gone.log")); return len(got) > 0 })
	if !strings.HasPrefix(string(got), name+" ") {
		t.Errorf("%q", got)
	}
}

// The key needs a restart, but the handler runs at once.
func TestReloadedScriptWithoutAKeyWarns(t *testing.T) {
	t.Parallel()
	p := newAgentProcess(t, "-config", "f", "-log-level", "error")
	writeFile(t, filepath.Join(p.Dir, "f"), `{}`)
	p.Stderr = new(testenv.Log)
	p.start()
	p.awaitStart()
	writeFile(t, filepath.Join(p.Dir, "f"), `{"key-file": "k", "handler": "query=cat"}`)
	p.ask("reload")
	p.logged("scripts without a key")
}

// yielding keeps the clients from delaying the probe within the test's process.
type yielding struct{ io.Writer }

func (y yielding) Write(p []byte) (int, error) {
	runtime.Gosched()
	return y.Writer.Write(p)
}

// Clients exceed one limit after another, on the page and on the socket, and read
// nothing. The agent needs no more memory than the manifest gives it.
func TestOverloadFitsThePod(t *testing.T) {
	testenv.Exhaustive(t)
	const podMiB = 128
	p := newAgentProcess(t, "-http", "127.0.0.1:0", "-http-hosts", "127.0.0.1")
	manifest, err := os.ReadFile("../../ops/deploy/kubernetes/swim.yaml")
	succeed(t, err)
	p.Env = append(p.Env, "GOMEMLIMIT="+cmp.Or(os.Getenv("GOMEMLIMIT"), string(regexp.MustCompile(`GOMEMLIMIT, value: (\w+)`).FindSubmatch(manifest)[1])))
	peer, page := p.join("peer"), p.logged("serving the status page")
	get := func(path string) string { return "GET " + path + " HTTP/1.1\r\nHost: 127.0.0.1\r\n" }
	post := func(path, body string) string {
		return fmt.Sprintf("POST %s HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Length: %d\r\n\r\n%s", path, len(body), body)
	}
	broadcast := func(payload string) string { return post("/v1/broadcast", `{"channel":"c","payload":"`+payload+`"}`) }
	probe := http.Client{Timeout: 2 * time.Second, Transport: &http.Transport{DisableKeepAlives: true}}
	for _, load := range []struct {
		name     string
		clients  int
		requests []string // the clients take them in turn
	}{
		{"silent connections", 3000, []string{""}},
		{"headers of 1 MB", 150, []string{get("/") + "Cookie: " + strings.Repeat("x", 1e6)}},
		{"headers of 90 KB", 1000, []string{get("/") + "Cookie: " + strings.Repeat("x", 9e4)}},
		{"headers of short lines", 1000, []string{get("/") + numbered("\n%x:", 10_000)[1:]}},
		{"event streams", 5000, []string{get("/v1/events") + "\r\n", get("/v1/events?since=1h") + "\r\n"}},
		{"unread metrics", 600, []string{strings.Repeat(get("/metrics")+"\r\n", 100)}},
		{"reports", 600, []string{get("/v1/cluster") + "\r\n", get("/") + "\r\n"}},
		{"unfinished health checks", 1000, []string{get("/livez") + "Content-Length: 9\r\n\r\n"}},
		{"repeated health checks", 1000, []string{strings.Repeat(get("/livez")+"\r\n", 100)}},
		{"tags", 300, []string{post("/v1/tags", `{"set":{`+numbered(`"%d":"v"`, 4000)+`}}`)}},
		{"seeds", 300, []string{post("/v1/join", `{"seeds":[`+numbered(`"127.0.0.1:x%d"`, 1024)+`]}`)}},
		{"lists of 12 MB", 20, []string{post("/v1/query", `{"name":"q","to":[`+strings.Repeat(`"",`, 4e6)+`""]}`)}},
		{"payloads of 12 MB", 40, []string{broadcast(strings.Repeat("x", 12e6) + `\n`)}},
		{"unread broadcasts", 200, []string{get("/v1/broadcasts") + "\r\n", broadcast(strings.Repeat("x", 1e6))}},
		{"streams and payloads", 1000, []string{
			get("/v1/events") + "\r\n", get("/v1/broadcasts") + "\r\n", broadcast(strings.Repeat("x", 1e6)), broadcast(strings.Repeat("x", 12e6)),
		}},
	} {
		var clients sync.WaitGroup
		var conns []net.Conn
		for i := range load.clients {
			for network, addr := range map[string]string{"tcp": page, "unix": filepath.Join(p.Dir, "s")} {
				if c, err := net.Dial(network, addr); err == nil { // or the backlog is full
					conns = append(conns, c)
					clients.Go(func() {
						_, _ = io.Copy(yielding{c}, io.LimitReader(strings.NewReader(load.requests[i%len(load.requests)]), 1<<30))
					})
				}
			}
		}
		var slowest time.Duration
		for range 10 {
			began := time.Now()
			response, err := probe.Get("http://" + page + "/livez")
			if err != nil || response.Body.Close() != nil || response.StatusCode != 200 {
				t.Fatalf("%s: /livez: %v, %v", load.name, response, err)
			}
			slowest = max(slowest, time.Since(began))
			time.Sleep(200 * time.Millisecond)
		}
		for _, c := range conns {
			_ = c.Close()
		}
		clients.Wait()
		p.awaitStart()
		status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", p.Process.Pid))
		succeed(t, err)
		peak, _ := strconv.Atoi(string(regexp.MustCompile(`VmHWM:\s*(\d+)`).FindSubmatch(status)[1]))
		t.Logf("%5d %-25s peak %d MiB, /livez within %d ms", len(conns), load.name, peak>>10, slowest.Milliseconds())
		if m, _ := peer.Member("agent"); peak>>10 > podMiB || len(conns) < load.clients || m.State != swim.Alive {
			t.Fatalf("the agent is %v, or has used too much memory", m.State)
		}
	}
	if log := p.Stderr.(*testenv.Log).String(); !strings.Contains(log, "exceed a limit") || strings.Contains(log, "declared") || strings.Contains(log, "panic") {
		t.Error(log)
	}
}

// A client in another language shows the errors of the socket as they are.
func TestResponsesNameFlags(t *testing.T) {
	t.Parallel()
	p := newAgentProcess(t)
	p.start()
	p.awaitStart()
	client := (&call{socket: filepath.Join(p.Dir, "s")}).connect()
	response, err := client.Post("http://agent/v1/join", "", strings.NewReader(`{"seeds": ["a b"]}`))
	succeed(t, err)
	defer func() { _ = response.Body.Close() }()
	var failure struct{ Error string }
	if err := json.NewDecoder(response.Body).Decode(&failure); err != nil || !strings.HasSuffix(failure.Error, "put commas between them") ||
		strings.Count(failure.Error, "swim: ") != 1 {
		t.Errorf("%q, %v", failure.Error, err)
	}
}

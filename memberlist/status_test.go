package memberlist

import (
	"context"
	"encoding/json"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/swim-go/swim/ops/status"
)

func getStatus(h http.Handler, path string) *httptest.ResponseRecorder {
	w := httptest.NewRecorder()
	h.ServeHTTP(w, httptest.NewRequest("GET", path, nil))
	return w
}

// wantFindings compares the summary and the findings on the page of a member
// with parts of them.
func (c *cluster) wantFindings(m *member, want ...string) {
	c.Helper()
	var r status.Report
	c.check(json.Unmarshal(getStatus(m.StatusHandler(), "/v1/cluster").Body.Bytes(), &r))
	got := []string{r.Summary}
	for _, f := range r.Findings {
		got = append(got, f.Kind+" "+f.Text+"; "+f.Next)
	}
	if !slices.EqualFunc(got, want, strings.Contains) {
		c.Errorf("%s says %q, want %q", m.config.Name, got, want)
	}
}

func TestAllMembersAnswerThePage(t *testing.T) {
	simulate(t, func(c *cluster) {
		all := c.grow(4, func(m *member) { m.config.Label, m.config.SecretKey = "label", []byte("0123456789abcdef") })
		c.wantFindings(all[0], "4 members answered, and all see the same cluster")
		c.check(all[3].Leave(time.Second))
		c.check(all[3].Shutdown())
		time.Sleep(5 * time.Second)
		late := c.start("e", func(m *member) { m.config.Label, m.config.Keyring = "label", all[0].config.Keyring })
		c.check(late.join(all[0])) // it has no tombstone
		time.Sleep(5 * time.Second)
		c.wantFindings(late, "4 members answered, and all see the same cluster")
		c.never("message", all...)
	})
}

func TestThePageWorksUnderAnyPrefix(t *testing.T) {
	simulate(t, func(c *cluster) {
		a, _ := c.pair()
		h, mux := a.StatusHandler(), http.NewServeMux()
		mux.Handle("/", h)
		mux.Handle("/exact", h)
		mux.Handle("/api/v1/plain/", h)
		mux.Handle("/stripped/", http.StripPrefix("/stripped", h))
		mux.Handle("/slash/", http.StripPrefix("/slash/", h))
		for _, prefix := range []string{"", "/api/v1/plain", "/stripped", "/slash"} {
			for path, want := range map[string]string{
				"/": "Nothing is wrong", "/v1/cluster": "2 members answered", "/v1/info": `"alive":2`, "/v1/members": `"name":"b"`,
				"/livez": "alive", "/readyz": "ready", "/metrics": `swim_members{state="alive"} 2`, "/v1/leave": "not found",
			} {
				if w := getStatus(mux, prefix+path); !strings.Contains(w.Body.String(), want) || (w.Code == 200) == (want == "not found") {
					c.Errorf("%s: %d %.200s, want %s", prefix+path, w.Code, w.Body, want)
				}
			}
		}
		if w := getStatus(mux, "/exact"); !strings.Contains(w.Body.String(), "Nothing is wrong") {
			c.Errorf("/exact: %d %.200s", w.Code, w.Body)
		}
		time.AfterFunc(time.Second, func() { _ = a.Shutdown() })
		if w := getStatus(mux, "/slash/v1/events?since=1m"); !strings.Contains(w.Body.String(), `"name":"b"`) {
			c.Errorf("the events: %d %.200s", w.Code, w.Body)
		}
		for _, path := range []string{"/livez", "/readyz"} {
			if w := getStatus(h, path); w.Code != http.StatusServiceUnavailable {
				c.Errorf("%s after Shutdown: %d", path, w.Code)
			}
		}
	})
}

func TestAnUnreadPageHasNoGoroutine(t *testing.T) {
	simulate(t, func(c *cluster) {
		recorders := func() int {
			synctest.Wait()
			stacks := make([]byte, 1<<20)
			return strings.Count(string(stacks[:runtime.Stack(stacks, true)]), "created by github.com/swim-go/swim/ops/status")
		}
		all := c.grow(3)
		if n := recorders(); n != 0 {
			c.Errorf("%d goroutines before the first call", n)
		}
		c.wantFindings(all[0], "3 members answered")
		c.wantFindings(all[0], "3 members answered")
		if n := recorders(); n != 1 {
			c.Errorf("%d goroutines with one page, want 1", n)
		}
	})
}

func TestFindingsNameTheFieldsOfConfig(t *testing.T) {
	simulate(t, func(c *cluster) {
		all := c.grow(3, func(m *member) {
			if m.config.Name == "c" {
				m.config.IndirectChecks, m.config.SuspicionMult = 1, 6
			}
		})
		settings := "SETTINGS Config.IndirectChecks is 1 on c, but 3 on the other 2 members; Config.SuspicionMult is 6 on c, but 4 on"
		c.wantFindings(all[0], "3 members", settings)
		twin := c.start("x", named("b"))
		c.check(twin.join(all[0]))
		c.check(twin.Shutdown())
		c.wantFindings(all[2], "3 members", "NAME two processes use the name b: one at 127.0.0.98:7946, one at 127.0.0.120:7946", settings)
		time.Sleep(time.Minute)
		c.wantFindings(all[2], "3 members", settings)
	})
}

func TestThePageNamesAMemberWithAnotherKey(t *testing.T) {
	simulate(t, func(c *cluster) {
		all := c.grow(4, func(m *member) { m.config.SecretKey = []byte("0123456789abcdef") })
		_, _ = c.start("x").WriteTo([]byte("no member"), all[0].addr.String())
		time.Sleep(time.Second)
		c.wantFindings(all[0], "4 members")
		next := []byte("fedcba9876543210")
		c.check(all[3].config.Keyring.AddKey(next))
		c.check(all[3].config.Keyring.UseKey(next)) // before the others have it
		time.Sleep(15 * time.Second)
		c.wantFindings(all[0], "3 members", "d at 127.0.0.100:7946: it has another key; add its key to the Config.Keyring")
	})
}

// The node forgets a failed member after GossipToTheDeadTime.
func TestThePageRemembersFailures(t *testing.T) {
	skipWithRace(t)
	simulate(t, func(c *cluster) {
		all := c.grow(4)
		c.wantFindings(all[0], "4 members")
		c.check(all[2].Shutdown())
		c.check(all[3].Shutdown())
		time.Sleep(5 * time.Minute)
		c.wantFindings(all[0], "2 members answered, and all see the same", "FAILED c failed 4 min ago", "FAILED d failed 4 min ago")
		c.check(c.start("c").join(all[0]))
		time.Sleep(time.Minute)
		c.wantFindings(all[0], "3 members answered, and all see the same", "FAILED d")
		time.Sleep(time.Hour)
		c.wantFindings(all[0], "3 members answered, and all see the same")
	})
}

func TestBinaryMetadataIsEscaped(t *testing.T) {
	simulate(t, func(c *cluster) {
		a, b := c.pair()
		c.check(a.update("zone=zürich"))
		c.check(b.update("\xff\x81\xa4role\x1b[2J<script>"))
		time.Sleep(time.Second)
		var members []struct {
			Meta       string
			MetaBase64 []byte
		}
		c.check(json.Unmarshal(getStatus(a.StatusHandler(), "/v1/members").Body.Bytes(), &members))
		if members[0].Meta != "zone=zürich" || string(members[1].MetaBase64) != "\xff\x81\xa4role\x1b[2J<script>" {
			c.Errorf("the metadata are %q", members)
		}
		if page := getStatus(a.StatusHandler(), "/").Body.String(); !strings.Contains(page, `role\x1b[2J&lt;script&gt;`) {
			c.Errorf("the page has %s", page[strings.Index(page, "<h2>Members"):])
		}
	})
}

// statusLog is a LogOutput.
type statusLog struct {
	mu   sync.Mutex
	text strings.Builder
}

func (l *statusLog) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(p)
}

// withSocket starts a node in real time, and returns its log so far.
func withSocket(t *testing.T, name string) (*Memberlist, string) {
	t.Helper()
	c, l := DefaultLANConfig(), new(statusLog)
	c.Name, c.LogOutput, c.Transport = name, l, new(MockNetwork).NewTransport(name)
	m, err := Create(c)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = m.Shutdown() })
	l.mu.Lock()
	defer l.mu.Unlock()
	return m, l.text.String()
}

// socketFolder returns a folder whose path is short enough for sockets.
func socketFolder(t *testing.T) string {
	folder, err := os.MkdirTemp("", "swim")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(folder) })
	return folder
}

func wantOnSocket(t *testing.T, socket, method, path, body, want string) {
	t.Helper()
	client := http.Client{Timeout: time.Minute, Transport: &http.Transport{
		DisableKeepAlives: true,
		DialContext:       func(context.Context, string, string) (net.Conn, error) { return net.Dial("unix", socket) },
	}}
	request, _ := http.NewRequest(method, "http://agent"+path, strings.NewReader(body))
	response, err := client.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	if got, _ := io.ReadAll(response.Body); !strings.Contains(string(got), want) {
		t.Errorf("%s %s %s: %s, want %s", method, path, body, got, want)
	}
}

func TestEachNodeHasASocketUntilShutdown(t *testing.T) {
	folder := socketFolder(t)
	path := filepath.Join(folder, "s")
	t.Setenv("SWIM_SOCKET", path)
	t.Setenv(socketVariable, "")
	withSocket(t, "closed")
	t.Setenv(socketVariable, path)
	lan, _ := withSocket(t, "lan")
	wan, log := withSocket(t, "wan")
	if !strings.Contains(log, "swim doctor -socket "+path+".2") {
		t.Errorf("the log does not name the socket: %s", log)
	}
	wantOnSocket(t, path, "GET", "/v1/examine", "", "1 member answered: lan itself")
	wantOnSocket(t, path+".2", "GET", "/v1/examine", "", "1 member answered: wan itself")
	_ = lan.Shutdown()
	again, _ := withSocket(t, "again")
	wantOnSocket(t, path, "GET", "/v1/members", "", `"again"`)
	_, _ = again.Shutdown(), wan.Shutdown()
	if left, _ := os.ReadDir(folder); len(left) > 0 {
		t.Errorf("after Shutdown, the folder has %v", left)
	}
}

func TestTheSocketOnlyReads(t *testing.T) {
	path := filepath.Join(socketFolder(t), "s")
	t.Setenv(socketVariable, path)
	m, _ := withSocket(t, "a")
	for command, body := range map[string]string{
		"leave": `{}`, "join": `{"seeds":["127.0.0.1:1"]}`, "tags": `{"set":{"a":"b"}}`,
		"broadcast": `{"channel":"c"}`, "query": `{"name":"q"}`, "keys": `{"do":"rotate"}`,
	} {
		wantOnSocket(t, path, "POST", "/v1/"+command, body, "its socket only reads")
	}
	wantOnSocket(t, path, "POST", "/v1/tags", `{}`, "{}\n")
	if m.NumMembers() != 1 || len(m.LocalNode().Meta) > 0 {
		t.Errorf("the node has changed: %v", m.Members())
	}
}

func TestABadSocketIsOnlyLogged(t *testing.T) {
	folder := socketFolder(t)
	t.Chdir(folder)
	taken := filepath.Join(folder, "taken")
	other, err := net.Listen("unix", taken)
	if err != nil {
		t.Fatal(err)
	}
	defer other.Close()
	for path, want := range map[string]string{
		"true": "not an absolute path", folder: "is no socket", taken: "another agent answers",
		filepath.Join(folder, "missing", "s"): "missing", filepath.Join(folder, strings.Repeat("s", 120)): "too long",
	} {
		t.Setenv(socketVariable, path)
		m, log := withSocket(t, "a")
		if !strings.Contains(log, "[ERR]") || !strings.Contains(log, want) || !strings.Contains(log, "socket with "+socketVariable) {
			t.Errorf("%s: the log has %q, want %q and the remedy", path, log, want)
		}
		_ = m.Shutdown()
	}
	if left, _ := os.ReadDir(folder); len(left) != 1 {
		t.Errorf("the folder has %v, want the other socket", left)
	}
}

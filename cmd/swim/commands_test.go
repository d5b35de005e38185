package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/interop"
	"github.com/swim-go/swim/ops/status"
	"github.com/swim-go/swim/query"
	"github.com/swim-go/swim/security"
	"github.com/swim-go/swim/swimtest"
	"github.com/swim-go/swim/transport"
)

// pipes is a socket in memory.
type pipes chan net.Conn

func (p pipes) Addr() net.Addr { return &net.UnixAddr{} }
func (p pipes) Close() error   { close(p); return nil }

func (p pipes) Accept() (net.Conn, error) {
	if conn, ok := <-p; ok {
		return conn, nil
	}
	return nil, net.ErrClosed
}

// serveCommands lets h respond to the commands of a test.
func serveCommands(t *testing.T, h http.Handler) {
	socket, server, before := make(pipes), &http.Server{Handler: h}, dial
	go func() { _ = server.Serve(socket) }()
	dial = func(context.Context, string, string) (net.Conn, error) {
		near, far := net.Pipe()
		socket <- far
		return near, nil
	}
	t.Cleanup(func() {
		dial = before
		_ = server.Close()
	})
}

// bubble runs a test in virtual time with ada, bob and cora. Commands run at
// bob.
func bubble(t *testing.T, test func(*testing.T, *swimtest.Cluster)) {
	testenv.Virtual(t, func(t *testing.T) {
		c, key := swimtest.NewCluster(t, 0, nil), security.GenerateKey()
		c.Network.SetFaults(transport.Faults{MinDelay: time.Millisecond, MaxDelay: time.Millisecond})
		for _, name := range []string{"ada", "bob", "cora"} {
			queries, keys := query.New(nil), security.NewKeyring(key)
			o := status.Options{Keys: keys, Sealer: security.NewSealer(keys), KeyFile: filepath.Join(t.TempDir(), "keys")}
			node := c.Start(func(_ int, cfg *swim.Config) {
				cfg.Name, cfg.Meta, cfg.Delegate, cfg.Sealer = name, "role="+name, queries.Delegate(), o.Sealer
			})
			if s := status.New(node, queries, o); name == "bob" {
				serveCommands(t, s.Control())
			}
		}
		time.Sleep(time.Minute)
		test(t, c)
	})
}

// expect runs a command line, which is interrupted after 30 seconds, and
// matches its output with a regular expression.
func expect(t *testing.T, line string, status int, pattern string) string {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	defer time.AfterFunc(30*time.Second, cancel).Stop()
	out := new(testenv.Log)
	if got := run(ctx, strings.Fields(line), out, out); got != status || !regexp.MustCompile(pattern).MatchString(out.String()) {
		t.Errorf("swim %s: exit %d, want %d and %s:\n%s", line, got, status, pattern, out)
	}
	for text := range strings.Lines(out.String()) {
		if strings.Contains(line, "-json") && !json.Valid([]byte(text)) {
			t.Errorf("swim %s: no JSON: %q", line, text)
			break
		}
	}
	return out.String()
}

// Each command does what its line in the help says.
func TestCommands(t *testing.T) {
	bubble(t, func(t *testing.T, _ *swimtest.Cluster) {
		for _, c := range []struct {
			line   string
			status int
			want   string
		}{
			{"join ada", 0, `^$`},
			{"join eva", 1, `no seed accepted`},
			{"members", 0, `(?s)NAME.*ada +alive.*role=ada.*bob +alive`},
			{"members -name b* -state alive -json", 0, `^\[\{"name":"bob".*\}\]\n$`},
			{"members -watch -json", 0, `^.*\n$`},
			{"ping -n 2 ada", 0, `^(ada answered after 2.00 ms\n){2}$`},
			{"ping shipping", 1, `^.*"shipping"\n$`},
			{"tags -set zone=eu -set role=web", 0, `^role=web\nzone=eu\n$`},
			{"tags -delete role -json", 0, `^\{"zone":"eu"\}\n$`},
			{"query swim/status {} -to ada", 0, `^ada: \{\n    "name": "ada"`},
			{"query nothing", 1, `no function for this question; give its agent a -handler`},
			{"query swim/status {} -tag role=none", 1, `no live member`},
			{"query swim/status {} -to ada -to cora -json", 0, `^(\{"from":"(ada|cora)".*\n){2}$`},
			{"query swim/status {} -to=", exitNo, `-to is empty`},
			{"members -name ada -name c*", 0, `^NAME.*\nada .*\ncora .*\n$`},
			{"listen", 1, `a program with the library inside`},
			{"broadcast news hello", 0, `^$`},
			{"doctor", 0, `^3 members answered, and all see the same cluster\n$`},
			{"status", 0, `(?s)^bob at .*members  3 alive.*health   good\nkeys     \w{8}; requires sealed messages\ncluster  3 members answered`},
			{"rtt ada cora", 0, `^ada measured 2.00 ms to cora`},
			{"rtt cora", 0, `^bob measured 2.00 ms to cora`},
			{"rtt eva", 1, `no live member.*eva`},
			{"rtt eva ada", 1, `eva.*no live member`},
			{"keys generate", 0, `^\S+\n$`},
			{"keys rotate", 0, `^add     \w{8}  3 members\nuse     \w{8}  3 members\nremove  \w{8}  3 members\n$`},
			{"keys rotate -timeout 1s", 1, `run it again`},
			{"keys reload", 0, `^reload `},
		} {
			expect(t, c.line, c.status, c.want)
			expect(t, c.line+" -json", c.status, `.`)
		}
		expect(t, "members -tag role=ada -format {{.Name}},{{.Tags.role}},{{.Tags.x}}", 0, `^ada,ada,\n$`)
		expect(t, "leave", 0, `^$`)
		expect(t, "members -json", 0, `"state":"left"`)
	})
}

func TestKeyStatusIsFresh(t *testing.T) {
	bubble(t, func(t *testing.T, _ *swimtest.Cluster) {
		old := expect(t, "keys status", 0, `^\w{8}: ada, bob, cora\n$`)[:8]
		id := strings.Fields(expect(t, "keys rotate", 0, `(?s)^add.*remove +`+old))[1]
		expect(t, "keys status", 0, id)
	})
}

// JSON takes six bytes for each zero.
func TestPayloadLimits(t *testing.T) {
	testenv.Slow(t)
	defer func(before *os.File) { os.Stdin = before }(os.Stdin)
	bubble(t, func(t *testing.T, _ *swimtest.Cluster) {
		for _, c := range []struct {
			bytes  int64
			status int
			want   string
		}{{400_000, 0, `^$`}, {1<<20 + 1, 1, `1048576`}, {64 << 20, 1, `standard input.*limit`}} {
			zeros, err := os.Create(filepath.Join(t.TempDir(), "zeros"))
			if err = errors.Join(err, zeros.Truncate(c.bytes)); err != nil {
				t.Fatal(err)
			}
			os.Stdin = zeros
			expect(t, "broadcast c -", c.status, c.want)
			_ = zeros.Close()
		}
	})
}

func TestCutLinkHasNoRoundTrip(t *testing.T) {
	bubble(t, func(t *testing.T, c *swimtest.Cluster) {
		c.Network.Cut([]string{"bob"}, []string{"cora"})
		time.Sleep(time.Minute)
		expect(t, "rtt cora", 1, `cora`)
		expect(t, "rtt cora bob", 1, `bob`)
		expect(t, "members -name cora", 0, `bad link.* - `)
		expect(t, "ping cora", 1, `5 of 5 pings were lost`)
		expect(t, "ping cora -json", 1, `^(\{"error":.*\n){5}$`)
	})
}

func TestEvents(t *testing.T) {
	bubble(t, func(t *testing.T, c *swimtest.Cluster) {
		expect(t, "events -json", 0, `^(.*"kind":"joined".*\n){3}$`)
		_ = c.Nodes[2].Leave(t.Context())
		time.Sleep(10 * time.Second)
		time.AfterFunc(20*time.Second, func() { _ = c.Nodes[0].SetMeta("") })
		expect(t, "events -since 20s", 0, `^\S+ +left +cora.*\n\S+ +updated +ada.*\n$`)
		expect(t, "events -since 1h -kind left", 0, `^.*cora.*\n$`)
	})
}

func TestStoppedAgent(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		serveCommands(t, http.HandlerFunc(func(http.ResponseWriter, *http.Request) { <-t.Context().Done() }))
		for _, line := range []string{"members", "members -watch", "events", "query x", "keys rotate", "doctor"} {
			began := time.Now()
			if expect(t, line+" -timeout 1s", 1, `in time`); time.Since(began) > 2*time.Second {
				t.Errorf("swim %s takes %s", line, time.Since(began))
			}
		}
	})
}

func TestMetadataForgesNoRow(t *testing.T) {
	bubble(t, func(t *testing.T, c *swimtest.Cluster) {
		_ = c.Nodes[1].SetMeta("x\neva\talive\u202e")
		expect(t, "members -name bob", 0, "^NAME.*\nbob[^\n\u202e]*\n$")
		expect(t, "members -name bob -format {{.Meta}}", 0, "^.*\n$")
	})
}

func TestWrongUse(t *testing.T) {
	for _, line := range []string{
		"nothing", "members -nothing", "members -state dead", "members -name [", "events -kind x", "events -since -1s",
		"ping -n 0 a", "doctor -wait 0s", "status -timeout 0", "tags -set a", "sim -n 2 -loss NaN",
		"agent -on-event /no/program",
	} {
		expect(t, line+" -socket /no/socket -json", exitUsage, `"error"`)
	}
}

func TestSimWithoutAgreement(t *testing.T) {
	if out := expect(t, "sim -n 10 -loss 0.9 -runs 1", 0, `.`); strings.Contains(out, "after 600.0 s") {
		t.Errorf("the time limit is shown as a result:\n%s", out)
	}
}

// Without the refusal, "keys status" would say that no member has keys.
func TestCommandsInAClusterOfMemberlist(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		network := transport.NewMemoryNetwork(1)
		for i, name := range []string{"ada", "bob"} {
			sockets, err := network.Listen(fmt.Sprintf("10.0.0.%d:7946", i))
			if err != nil {
				t.Fatal(err)
			}
			wire, err := interop.Listen(interop.Config{Sockets: sockets, Keys: [][]byte{make([]byte, 16)}})
			if err != nil {
				t.Fatal(err)
			}
			node, err := swim.Start(swim.Config{Name: name, Meta: "\xff\x80", Transport: wire, Seeds: []string{"10.0.0.0:7946"}})
			if err != nil {
				t.Fatal(err)
			}
			defer node.Close()
			if s := status.New(node, nil, status.Options{}); name == "bob" {
				serveCommands(t, s.Control())
			}
		}
		time.Sleep(time.Minute)
		expect(t, "doctor", 0, "2 members answered, and all see the same cluster")
		expect(t, "members", 0, `ada .*"\\xff\\x80"`)
		expect(t, "tags", exitNo, "not in the form of tags")
		expect(t, "query a", exitNo, "has no queries")
		expect(t, "keys status", exitNo, "do not report their keys")
	})
}

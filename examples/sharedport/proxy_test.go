package main

import (
	"context"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
)

// proxy is a reverse proxy that can be restarted.
type proxy struct {
	addr, backend string
	upgrades      atomic.Int64 // the number of requests for the node that it serves
	stop          func()
}

// start listens at p.addr, and sets the port if that is 0.
func (p *proxy) start(t *testing.T) {
	port := listen(t, p.addr)
	p.addr = port.Addr().String()
	running, end := context.WithCancel(context.Background())
	forward := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: p.backend})
	forward.Transport, forward.ErrorLog = &http.Transport{DisableKeepAlives: true}, log.New(io.Discard, "", 0)
	server := &http.Server{
		Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path == "/swim" {
				p.upgrades.Add(1)
				defer p.upgrades.Add(-1)
			}
			forward.ServeHTTP(w, r)
		}),
		// Close leaves upgraded connections open, unlike the end of a
		// process.
		ConnContext: func(_ context.Context, c net.Conn) context.Context {
			context.AfterFunc(running, func() { c.Close() })
			return running
		},
	}
	go server.Serve(port)
	p.stop = sync.OnceFunc(func() {
		port.Close()
		server.Close()
		end()
	})
	t.Cleanup(p.stop)
}

func listen(t *testing.T, addr string) net.Listener {
	t.Helper()
	l, err := net.Listen("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	return l
}

// member is a process behind its proxy.
type member struct {
	*swim.Node
	server *http.Server
	proxy  *proxy
}

func (m member) kill() {
	m.server.Close()
	m.Close()
}

// startMember starts a member, which sends the names of failed ones to failed.
func startMember(t *testing.T, name string, failed chan<- string) member {
	port := listen(t, "127.0.0.1:0")
	p := &proxy{addr: "127.0.0.1:0", backend: port.Addr().String()}
	p.start(t)
	node, server, err := serve(port, swim.Config{Name: name, Advertise: p.addr})
	if err != nil {
		t.Fatal(err)
	}
	m := member{node, server, p}
	t.Cleanup(m.kill)
	events := node.Events(t.Context())
	go func() {
		for e := range events {
			if e.Kind == swim.EventFailed {
				failed <- e.Member.Name
			}
		}
	}()
	return m
}

// page returns the status and the number of members on the page of m.
func (m member) page() string {
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	response, err := client.Get("http://" + m.proxy.addr + "/members")
	if err != nil {
		return err.Error()
	}
	defer response.Body.Close()
	text, _ := io.ReadAll(response.Body)
	return fmt.Sprint(response.StatusCode, strings.Count(string(text), " at "))
}

// await waits until ok holds for all members.
func await(t *testing.T, what string, members []member, ok func(member) bool) {
	t.Helper()
	tick, end := time.Tick(10*time.Millisecond), time.Now().Add(time.Minute)
	for _, m := range members {
		for ; !ok(m); <-tick {
			if time.Now().After(end) {
				t.Fatalf("%s: not at %s, whose page has %s", what, m.Local().Name, m.page())
			}
		}
	}
}

func TestBehindProxiesThatRestart(t *testing.T) {
	testenv.Slow(t)
	failed := make(chan string, 1000)
	members := []member{startMember(t, "ann", failed), startMember(t, "bob", failed), startMember(t, "cat", failed)}
	for _, m := range members[1:] {
		if err := m.Join(t.Context(), members[0].proxy.addr); err != nil {
			t.Fatal(err)
		}
	}
	healthy := func(m member) bool {
		for _, other := range members {
			if other == m {
				continue
			}
			if _, err := m.Ping(t.Context(), other.Local().Name); err != nil {
				return false
			}
		}
		return len(m.Members(swim.Alive)) == 3 && m.Stats().Watched == 2 && m.page() == "200 3"
	}
	await(t, "the cluster forms", members, healthy)

	for _, restarted := range [][]member{members[1:2], members} {
		for _, m := range restarted {
			m.proxy.stop()
		}
		await(t, "all connections end", restarted, func(m member) bool { return m.proxy.upgrades.Load() == 0 })
		<-time.After(300 * time.Millisecond)
		for _, m := range restarted {
			m.proxy.start(t)
		}
		await(t, "the cluster recovers", members, healthy)
	}
	if len(failed) > 0 {
		t.Fatalf("%s has failed, but lives", <-failed)
	}

	members[2].kill()
	await(t, "the proxy has no backend", members[2:], func(m member) bool { return m.page() == "502 0" })
	await(t, "the killed member fails", members[:2], func(m member) bool { return m.page() == "200 2" })
	for range 2 {
		if name := <-failed; name != "cat" {
			t.Errorf("%s has failed, but lives", name)
		}
	}
}

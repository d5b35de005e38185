package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/swim-go/swim/internal/control"
	"github.com/swim-go/swim/internal/test/testenv"
)

// request sends "METHOD PATH BODY" to the socket.
func request(t *testing.T, line string) (status int, body string) {
	t.Helper()
	parts := append(strings.SplitN(line, " ", 3), "")
	r, _ := http.NewRequest(parts[0], "http://agent"+parts[1], strings.NewReader(parts[2]))
	response, err := new(call).connect().Do(r)
	if err != nil {
		t.Fatalf("%.80s: %v", line, err)
	}
	defer response.Body.Close()
	text, _ := io.ReadAll(response.Body)
	return response.StatusCode, string(text)
}

// numbered returns n elements of a list or an object.
func numbered(format string, n int) string {
	elements := make([]string, n)
	for i := range elements {
		elements[i] = fmt.Sprintf(format, i)
	}
	return strings.Join(elements, ",")
}

func TestInvalidRequests(t *testing.T) {
	const query = `POST /v1/query {"name":"q",`
	inPair(t, func(t *testing.T, _ *pair) {
		for _, c := range []struct {
			request string
			status  int
			text    string
		}{
			{"GET /v1/nothing", 404, "no route"},
			{"GET /v1/reload", 405, "takes POST"},
			{"GET /v1/join", 405, "takes POST"},
			{"DELETE /v1/members", 405, "takes GET"},
			{"POST /v1/query", 400, "name"},
			{"POST /v1/query []", 400, "no JSON object"},
			{query + `"timeout":2}`, 400, "means 2ns"},
			{query + `"timeout":"2s"}`, 400, "nanoseconds"},
			{query + `"tags":{"role":"db"}}`, 400, `["role", "db"]`},
			{query + `"tags":["",""]}`, 400, "unset variables"},
			{query + `"to":"lib"}`, 400, "a list of strings"},
			{query + `"to":[1]}`, 400, "a list of strings"},
			{query + `"payload":1}`, 400, "write a string"},
			{query + `"payloadBase64":"?"}`, 400, "base64"},
			{query + `"payload":"` + strings.Repeat("x", 64<<10+1) + `"}`, 400, "too large"},
			{query + `"to":[` + numbered(`"%d"`, 257) + `]}`, 400, "256 names"},
			{query + `"tags":[` + numbered(`"%d"`, 34) + `]}`, 400, "16 tags"},
			{`POST /v1/tags {"set":{"a":1}}`, 400, "values are strings"},
			{`POST /v1/tags {"set":{` + numbered(`"%d":"v"`, 1000) + `}}`, 400, "too large"},
			{`POST /v1/tags {"set":{` + numbered(`"%d":"v"`, 10_000) + `}}`, 400, "the maximum is 4096"},
			{"POST /v1/join {}", 400, "no seeds"},
			{`POST /v1/join {"seeds":[` + numbered(`"%d"`, 1025) + `]}`, 400, "the maximum is 1024"},
			{`POST /v1/join {"seeds":["a;b"]}`, 400, "a;b"},
			{"POST /v1/broadcast {}", 400, "channel"},
			{`POST /v1/keys {"do":"lose"}`, 400, "rotate, reload"},
		} {
			status, body := request(t, c.request)
			var failure control.Failure
			if json.Unmarshal([]byte(body), &failure) != nil || status != c.status || !strings.Contains(failure.Error, c.text) {
				t.Errorf("%.80s: %d %.200s, want %d %s", c.request, status, body, c.status, c.text)
			}
		}
	})
}

func TestJoinWithAnEmptyList(t *testing.T) {
	inPair(t, func(t *testing.T, _ *pair) {
		for _, list := range []string{"[]", "null"} {
			status, body := request(t, `POST /v1/join {"seeds":`+list+`}`)
			if status != 200 {
				t.Errorf("%s: %d %s", list, status, body)
			}
		}
	})
}

func TestSelectionOfAQuery(t *testing.T) {
	inPair(t, func(t *testing.T, p *pair) {
		name := strings.Repeat("q", control.MaxQueryNameBytes)
		p.answer(name, "asked", nil)
		for fields, asked := range map[string]bool{
			`"to":[]`: false, `"to":[""]`: false, `"to":[],"tags":[]`: false,
			`"to":null`: true, `"TO":["lib"]`: true, `"tags":[],"timeout":-1`: true,
			// Package query takes the largest request that the socket takes.
			`"to":["lib",` + numbered(`"%1024d"`, 255) + `],"tags":[` + numbered(`"%d",""`, 16) + `],"payload":"` + strings.Repeat(",", 64<<10) + `"`: true,
		} {
			status, body := request(t, `POST /v1/query {"name":"`+name+`",`+fields+`}`)
			if status != 200 || strings.Contains(body, `"asked"`) != asked {
				t.Errorf("%.80s: %d %.200s", fields, status, body)
			}
		}
		expect(t, "query -to= "+name, exitNo, `^swim: -to is empty, so no member is asked.*\n$`)
		expect(t, "query -to lib -tag role= "+name, 0, `members without that tag.*\nlib: asked`)
	})
}

func TestHosts(t *testing.T) {
	const listed = "localhost, Swim.Example:7980,fd00::1"
	for _, c := range []struct {
		flag, local, host string
		status, records   int
	}{
		{listed, "127.0.0.1", "localhost:1", 200, 0},
		{listed, "127.0.0.1", "swim.EXAMPLE.", 200, 0},
		{listed, "127.0.0.1", "[fd00:0::1]:7980", 200, 0},
		{listed, "127.0.0.1", "localhost.foreign.example", 403, 1},
		{listed, "10.0.0.1", "10.0.0.2", 403, 1},
		{listed, "10.0.0.1", "", 403, 1},
		{"", "127.0.0.1", "foreign.example", 200, 1},
		{"", "::1", "[::1]:7980", 200, 0},
		{"", "10.0.0.1", "foreign.example", 200, 0},
	} {
		var allowed hosts
		_ = allowed.Set(c.flag)
		log, w := new(testenv.Log), httptest.NewRecorder()
		h := allowed.guard(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "members") }), slog.New(slog.NewTextHandler(log, nil)))
		ctx := context.WithValue(t.Context(), http.LocalAddrContextKey, &net.TCPAddr{IP: net.ParseIP(c.local)})
		for range 2 {
			h.ServeHTTP(w, (&http.Request{Host: c.host}).WithContext(ctx))
		}
		if w.Code != c.status || strings.Contains(w.Body.String(), "members") != (c.status == 200) || strings.Count(log.String(), "-http-hosts") != c.records {
			t.Errorf("%v: %d %s %s", c, w.Code, w.Body, log)
		}
	}
}

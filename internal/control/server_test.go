package control

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// rig is a server in virtual time, and its Listener.
type rig struct {
	t     *testing.T
	conns chan net.Conn
}

func (r rig) Accept() (net.Conn, error) {
	if c, ok := <-r.conns; ok {
		return c, nil
	}
	return nil, net.ErrClosed
}

func (r rig) Close() error   { close(r.conns); return nil }
func (r rig) Addr() net.Addr { return new(net.UnixAddr) }

func withServer(t *testing.T, test func(rig)) {
	synctest.Test(t, func(t *testing.T) {
		mux := new(Mux)
		mux.HandleFunc("GET /livez", func(http.ResponseWriter, *http.Request) {})
		mux.HandleFunc("GET /v1/members", func(w http.ResponseWriter, _ *http.Request) { Respond(w, make([]byte, 1<<14), nil) })
		mux.HandleFunc("GET /stream/", func(w http.ResponseWriter, r *http.Request) {
			NewLines(w)
			<-r.Context().Done()
		})
		Handle(mux, "POST /answer", func(_ context.Context, r *Reply) (int, error) { return r.Len(), nil })
		r := rig{t, make(chan net.Conn)}
		server := Serve(t.Context(), r, mux, slog.New(slog.DiscardHandler))
		defer func() {
			_ = server.Close()
			if time.Sleep(time.Hour); bodies.used.Load() != 0 {
				t.Errorf("%d bytes of bodies stay reserved", bodies.used.Load())
			}
		}()
		test(r)
		r.expect(r.send(get("/livez")), 200, "")
	})
}

func get(path string) string { return "GET " + path + " HTTP/1.1\r\nHost: a\r\n\r\n" }

func post(length int) string {
	return fmt.Sprintf("POST /answer HTTP/1.1\r\nHost: a\r\nContent-Length: %d\r\n\r\n", length)
}

func cookie(bytes int) string {
	return "GET /livez HTTP/1.1\r\nHost: a\r\nCookie: " + strings.Repeat("x", bytes)
}

func (r rig) send(request string) net.Conn {
	near, far := net.Pipe()
	r.conns <- far
	go io.WriteString(near, request)
	synctest.Wait()
	return near
}

// expect reads a response that comes at once, and its body unless text is empty.
func (r rig) expect(c net.Conn, status int, text string) {
	r.t.Helper()
	_ = c.SetReadDeadline(time.Now().Add(2 * graceTime))
	response, err := http.ReadResponse(bufio.NewReader(c), nil)
	if err != nil {
		r.t.Fatal(err)
	}
	var body []byte
	if text != "" {
		body, _ = io.ReadAll(response.Body)
	}
	if response.StatusCode != status || !strings.Contains(string(body), text) || status != 200 && body[0] != '{' {
		r.t.Fatalf("%s %s, want %d %s", response.Status, body, status, text)
	}
}

func TestStreamsAreLimited(t *testing.T) {
	withServer(t, func(r rig) {
		var last net.Conn
		for _, path := range []string{"/stream/a", "/stream/b"} {
			for range MaxPerPath {
				last = r.send("GET " + path + " HTTP/1.1\r\nHost: a\r\nContent-Length: 2\r\n\r\n{}")
				r.expect(last, 200, "")
			}
			r.expect(r.send(get(path)), 429, "for this path")
		}
		time.Sleep(time.Hour) // no timeout ends a stream
		r.expect(r.send(get("/stream/c")), 429, "512")
		_ = last.Close()
		synctest.Wait()
		r.expect(r.send(get("/stream/b")), 200, "")
	})
}

func TestOldestConnectionGivesWay(t *testing.T) {
	withServer(t, func(r rig) {
		oldest, second := r.send("GET"), r.send(cookie(1))
		for range maxWaiting - 1 {
			r.send("")
		}
		r.expect(oldest, 429, "have no request")
		_, _ = io.WriteString(second, "\r\n\r\n")
		r.expect(second, 200, "")
	})
}

func TestHeadersAreLimited(t *testing.T) {
	withServer(t, func(r rig) {
		const long = 64 << 10
		reused := r.send("")
		for range 3 {
			_, _ = io.WriteString(reused, cookie(long)+"\r\n\r\n")
			r.expect(reused, 200, "")
			synctest.Wait()
		}
		r.expect(r.send(cookie(maxHeaderBytes)), 431, "96 KiB")
		time.Sleep(time.Second)
		for range maxHeadersBytes / (1000 * entryBytes) { // short lines take more memory than text
			r.send(cookie(1) + strings.Repeat("\na:", 1050))
		}
		r.expect(r.send(cookie(long)), 429, "long headers")
		r.expect(r.send(get("/livez")), 200, "")
		time.Sleep(headerTime)
		synctest.Wait()
		r.expect(r.send(cookie(long)+"\r\n\r\n"), 200, "")
	})
}

func TestBodiesAreLimited(t *testing.T) {
	withServer(t, func(r rig) {
		r.expect(r.send(post(MaxRequestBytes+1)), 400, "too large")
		stalled := r.send(post(MaxRequestBytes))
		refused := r.send(post(MaxRequestBytes))
		time.Sleep(bodyPatience)
		r.expect(refused, 429, "13 MiB")
		chunked := "POST /answer HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n11\r\n" + `{"payload":"abc"}` + "\r\n0\r\n\r\n"
		r.expect(r.send(chunked), 200, "3")
		time.Sleep(requestTime - bodyPatience - time.Second)
		waiting := r.send(post(1<<16) + "x" + strings.Repeat(" ", 1<<16-1))
		time.Sleep(time.Second)
		r.expect(stalled, 400, "incomplete")
		r.expect(waiting, 400, "not valid JSON")
	})
}

func TestUnreadDocumentsAreLimited(t *testing.T) {
	withServer(t, func(r rig) {
		for range maxDocuments {
			r.send(get("/v1/members"))
		}
		began := time.Now()
		if _, err := r.send(get("/v1/members")).Read(make([]byte, 1)); err != nil || time.Since(began) != documentTime {
			r.t.Errorf("after %v: %v", time.Since(began), err)
		}
	})
}

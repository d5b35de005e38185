package upgrade

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httptrace"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/swimtest"
	"github.com/swim-go/swim/transport"
)

const request = "GET / HTTP/1.1\r\nHost: a\r\nConnection: keep-alive, Upgrade\r\nUpgrade: SWIM\r\nX-Forwarded-For: 10.0.0.9\r\n\r\n"

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// serve returns a Listener and its server, which has yet to be started.
func serve(t *testing.T) (*Listener, *httptest.Server) {
	server := httptest.NewUnstartedServer(nil)
	l := NewListener(server.Listener.Addr())
	server.Config.Handler, server.Config.ErrorLog = l, log.New(io.Discard, "", 0)
	t.Cleanup(server.Close)
	t.Cleanup(func() { l.Close() })
	return l, server
}

// withServer also closes the server, since the suite counts goroutines.
type withServer struct {
	*Listener
	server *httptest.Server
}

func (l withServer) Close() error {
	defer l.server.Close()
	return l.Listener.Close()
}

func TestContract(t *testing.T) {
	testenv.Slow(t)
	// With the race detector, the default handshakes need an idle machine.
	authority := testenv.Authority()
	cheap := testenv.TLS(testenv.Member(time.Hour, "server"), &authority)
	cheap.ServerName, cheap.CurvePreferences = "server", []tls.CurveID{tls.CurveP256}
	for _, scheme := range []string{"http", "https"} {
		t.Run(scheme, func(t *testing.T) {
			swimtest.TestTransport(t, func(t *testing.T) swim.Transport {
				l, server := serve(t)
				var d Dialer
				if scheme == "http" {
					server.Start()
				} else {
					server.TLS = cheap
					server.StartTLS()
					d.Dial = (&tls.Dialer{Config: cheap}).DialContext
				}
				return must(transport.ListenTCP(transport.TCPConfig{Listener: withServer{l, server}, Dial: d.DialContext}))
			})
		})
	}
}

func TestBytesThatTheServerHasBuffered(t *testing.T) {
	l, server := serve(t)
	server.Start()
	out := must(net.Dial("tcp", l.Addr().String()))
	defer out.Close()
	must(io.WriteString(out, request+"early"))
	in := must(l.Accept())
	defer in.Close()
	must(io.WriteString(out, " and late"))
	_ = out.(*net.TCPConn).CloseWrite()
	if got := must(io.ReadAll(in)); string(got) != "early and late" || in.RemoteAddr().String() != out.LocalAddr().String() {
		t.Errorf("got %q from %s", got, in.RemoteAddr())
	}
	_ = in.(interface{ CloseWrite() error }).CloseWrite()
	if got := must(io.ReadAll(out)); string(got) != switching {
		t.Errorf("the response is %q", got)
	}
}

// hijacked is a ResponseWriter whose connection still has a deadline.
type hijacked struct {
	*httptest.ResponseRecorder
	conn net.Conn
}

func (h hijacked) Hijack() (net.Conn, *bufio.ReadWriter, error) {
	_ = h.conn.SetDeadline(time.Now())
	return h.conn, bufio.NewReadWriter(bufio.NewReader(h.conn), nil), nil
}

// call serves a request in the background, and returns the client's end.
func call(l *Listener) (net.Conn, *httptest.ResponseRecorder) {
	near, far := net.Pipe()
	w := hijacked{httptest.NewRecorder(), far}
	go l.ServeHTTP(w, must(http.ReadRequest(bufio.NewReader(strings.NewReader(request)))))
	return near, w.ResponseRecorder
}

func TestConnectionsHaveNoDeadline(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		l := NewListener(nil)
		out, _ := call(l)
		must(io.ReadFull(out, make([]byte, len(switching))))
		in := must(l.Accept())
		time.AfterFunc(time.Hour, func() { out.Close() })
		if _, err := in.Read(make([]byte, 1)); err != io.EOF {
			t.Error(err)
		}
	})
}

func TestConnectionsThatWaitAreBounded(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		l := NewListener(nil)
		var out net.Conn
		for range maxWaiting {
			out, _ = call(l)
		}
		synctest.Wait()
		_, w := call(l)
		synctest.Wait()
		if w.Code != http.StatusTooManyRequests {
			t.Errorf("status %d", w.Code)
		}
		began := time.Now()
		must(io.ReadAll(out))
		if synctest.Wait(); time.Since(began) != maxWait || len(l.waiting) != 0 {
			t.Errorf("closed after %v; %d still wait", time.Since(began), len(l.waiting))
		}
	})
}

func TestOtherRequests(t *testing.T) {
	l := NewListener(nil)
	for _, c := range []struct {
		old, new string
		want     int
	}{
		{"GET", "POST", 426},
		{"HTTP/1.1", "HTTP/1.0", 426},
		{"SWIM", "websocket", 426},
		{", Upgrade", "", 426},
		{"Host: a", "Content-Length: 1", 426},
		{"", "", 500}, // a recorder has no connection
	} {
		w := httptest.NewRecorder()
		l.ServeHTTP(w, must(http.ReadRequest(bufio.NewReader(strings.NewReader(strings.Replace(request, c.old, c.new, 1))))))
		if w.Code != c.want {
			t.Errorf("with %q for %q: status %d, want %d", c.new, c.old, w.Code, c.want)
		}
	}
}

func TestClosedListenerRefuses(t *testing.T) {
	l, server := serve(t)
	server.Start()
	l.Close()
	if _, err := (Dialer{}).DialContext(t.Context(), "tcp", l.Addr().String()); !errors.Is(err, syscall.ECONNREFUSED) {
		t.Errorf("DialContext: %v", err)
	}
	if _, err := l.Accept(); !errors.Is(err, net.ErrClosed) {
		t.Errorf("Accept: %v", err)
	}
}

// responding returns a Dial to a server that sends response, and then waits.
func responding(response string, got chan<- *http.Request) func(context.Context, string, string) (net.Conn, error) {
	return func(context.Context, string, string) (net.Conn, error) {
		near, far := net.Pipe()
		go func() {
			got <- must(http.ReadRequest(bufio.NewReader(far)))
			_, _ = io.WriteString(far, response)
			_, _ = io.Copy(io.Discard, far) // a bubble only ends if near is closed
		}()
		return near, nil
	}
}

func TestResponses(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		for _, c := range []struct {
			response, want string
			refused        bool
		}{
			{"HTTP/1.1 502 Bad Gateway\r\n\r\n", "502", true},
			{"HTTP/1.1 504 Gateway Timeout\r\n\r\n", "504", false},
			{"HTTP/1.1 404 Not Found\r\n\r\n", "Dialer.Path", false},
			{"HTTP/1.1 426 Upgrade Required\r\n\r\n", "pass on the headers", false},
			{strings.Replace(switching, protocol, "websocket", 1), "101", false},
			{"SSH-2.0\r\n", "malformed", false},
			{"HTTP/1.1 101 OK\r\nA: " + strings.Repeat("a", maxResponseBytes), "EOF", false},
			{"", "deadline exceeded", false},
		} {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			_, err := Dialer{Dial: responding(c.response, make(chan *http.Request, 1))}.DialContext(ctx, "tcp", "10.0.0.1:80")
			if err == nil || !strings.Contains(err.Error(), c.want) || errors.Is(err, syscall.ECONNREFUSED) != c.refused {
				t.Errorf("after %.30q: %v", c.response, err)
			}
			cancel()
		}
	})
}

// A node ends the grace of a paused member at any error but a timeout.
func TestProxyAtALimitIsNoCrash(t *testing.T) {
	for _, response := range []string{
		"503 Unavailable\r\n\r\n",
		"503 Unavailable\r\nContent-Type: text/plain\r\nContent-Length: 8\r\n\r\noverflow",
		"429 Too Many Requests\r\n\r\n",
		"500 Internal Server Error\r\n\r\n",
	} {
		_, err := Dialer{Dial: responding("HTTP/1.1 "+response, make(chan *http.Request, 1))}.DialContext(t.Context(), "tcp", "10.0.0.1:80")
		if e, ok := errors.AsType[net.Error](err); !ok || !e.Timeout() || errors.Is(err, syscall.ECONNREFUSED) {
			t.Errorf("after %q: %v, want a timeout", response, err)
		}
	}
}

func TestDialer(t *testing.T) {
	got := make(chan *http.Request, 1)
	d := Dialer{
		Path: "/swim", Header: http.Header{"host": {"app.example"}, "Authorization": {"Bearer a"}},
		Dial: responding("HTTP/1.1 100 Continue\r\n\r\n"+switching+"early", got),
	}
	ctx, cancel := context.WithCancel(t.Context())
	conn := must(d.DialContext(ctx, "tcp", "10.0.0.1:80"))
	defer conn.Close()
	cancel()
	if r := <-got; r.RequestURI != "/swim" || r.Host != "app.example" || r.Header.Get("Authorization") != "Bearer a" || !upgrades(r.Header) {
		t.Errorf("the request is %+v", r)
	}
	p := make([]byte, 10)
	if _, err := io.WriteString(conn, "after ctx"); err != nil || string(p[:must(conn.Read(p))]) != "early" {
		t.Errorf("read %q; writing: %v", p, err)
	}
	d.Path = "swim"
	if _, err := d.DialContext(t.Context(), "tcp", "10.0.0.1:80"); err == nil || !strings.Contains(err.Error(), "slash") {
		t.Errorf("without a slash: %v", err)
	}
}

// A paused server does not respond, so a node has to learn earlier that its host
// has accepted, also from a Dial that is no net.Dialer.
func TestAcceptIsReportedBeforeTheResponse(t *testing.T) {
	testenv.Virtual(t, func(t *testing.T) {
		var reported string
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{ConnectDone: func(_, addr string, _ error) { reported = addr }})
		d := Dialer{Dial: func(context.Context, string, string) (net.Conn, error) {
			near, _ := net.Pipe()
			return near, nil
		}}
		if _, err := d.DialContext(ctx, "tcp", "10.0.0.1:80"); err == nil || reported != "10.0.0.1:80" {
			t.Errorf("reported %q, and returned %v", reported, err)
		}
	})
}

package upgrade

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"strings"
	"syscall"
	"time"
)

// maxResponseBytes is the maximum size of the header of a response.
const maxResponseBytes = 64 << 10

// Dialer opens connections to a [Listener]. Zero fields have their defaults.
type Dialer struct {
	// Path is the path at which the servers of all members have their
	// Listener. Default "/".
	Path string
	// Header has further fields of each request, such as Authorization, or
	// Host for a proxy that serves several names. Optional.
	Header http.Header
	// Dial opens the connection to the server. For HTTPS, use the method
	// DialContext of a tls.Dialer that does not offer HTTP/2, and set its
	// ServerName, because members are dialed by IP address. Default: that of
	// a [net.Dialer].
	Dial func(ctx context.Context, network, addr string) (net.Conn, error)
}

// DialContext opens a connection to the server at addr and upgrades it. It
// returns early if ctx ends, which has no effect afterwards. It follows no
// redirects, and ignores HTTP_PROXY.
//
// The error wraps [syscall.ECONNREFUSED] if no node listens: for a proxy's status
// 502, and for the response of a closed [Listener]. The statuses 429, 500 and 503
// count as a timeout, since a proxy at a limit sends them for a living member
// too. Behind a proxy that sends 503 for a closed port, a crash therefore looks
// like a pause.
func (d Dialer) DialContext(ctx context.Context, network, addr string) (net.Conn, error) {
	request, err := d.request(addr)
	if err != nil {
		return nil, err
	}
	dial := d.Dial
	if dial == nil {
		dial = (&net.Dialer{KeepAlive: -1}).DialContext
	}
	conn, err := dial(ctx, network, addr)
	if err != nil {
		return nil, err
	}
	// Only a net.Dialer reports this by itself. A node needs it before the
	// response, which a paused peer does not send.
	if trace := httptrace.ContextClientTrace(ctx); d.Dial != nil && trace != nil && trace.ConnectDone != nil {
		trace.ConnectDone(network, addr, nil)
	}
	stop := context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Unix(1, 0)) })
	upgraded, err := handshake(conn, request)
	if !stop() {
		err = ctx.Err()
	}
	if err != nil {
		_ = conn.Close()
		return nil, fmt.Errorf("swim: HTTP upgrade at %s%s: %w", addr, request.URL.Path, err)
	}
	return upgraded, nil
}

func (d Dialer) request(addr string) (*http.Request, error) {
	path := cmp.Or(d.Path, "/")
	if !strings.HasPrefix(path, "/") {
		return nil, fmt.Errorf("swim: upgrade.Dialer.Path = %q: want a path that begins with a slash, such as \"/swim\"", path)
	}
	header := make(http.Header)
	for name, values := range d.Header {
		for _, value := range values {
			header.Add(name, value)
		}
	}
	header.Set("Connection", "Upgrade")
	header.Set("Upgrade", protocol)
	return &http.Request{Method: http.MethodGet, URL: &url.URL{Host: addr, Path: path}, Host: header.Get("Host"), Header: header}, nil
}

// handshake sends the request and waits for the response. Data must not follow
// earlier: proxies drop it.
func handshake(conn net.Conn, request *http.Request) (net.Conn, error) {
	if err := request.Write(conn); err != nil {
		return nil, err
	}
	r := bufio.NewReader(io.LimitReader(conn, maxResponseBytes))
	for {
		response, err := http.ReadResponse(r, request)
		if err != nil {
			return nil, fmt.Errorf("reading the response: %w", err)
		}
		switch status := response.StatusCode; {
		case status == http.StatusSwitchingProtocols && upgrades(response.Header):
			return withBuffered(conn, r), nil
		case status == http.StatusSwitchingProtocols || status >= http.StatusOK:
			return nil, statusError(response)
		}
	}
}

// statusError returns the error for a response that is not the upgrade.
func statusError(response *http.Response) error {
	status := response.StatusCode
	if status == http.StatusBadGateway || saysStopped(response) {
		return fmt.Errorf("status %d: no node runs behind the server: %w", status, syscall.ECONNREFUSED)
	}
	advice := "check that Dialer.Path leads to an upgrade.Listener"
	switch status {
	case http.StatusGatewayTimeout:
		advice = "the member does not respond to its proxy"
	case http.StatusUpgradeRequired:
		advice = "a proxy has to use HTTP/1.1 and pass on the headers Connection and Upgrade"
	case http.StatusUnauthorized, http.StatusForbidden:
		advice = "put the credentials into Dialer.Header"
	case http.StatusBadRequest:
		advice = "if the server uses HTTPS, set Dialer.Dial"
	case http.StatusTooManyRequests:
		return limitError("status 429: the server or its proxy is at a limit")
	case http.StatusServiceUnavailable:
		return limitError("status 503: the proxy is at a limit, or does not reach the server")
	case http.StatusInternalServerError:
		return limitError("status 500: a wrapper of the http.ResponseWriter needs a method Unwrap or Hijack, or the proxy is at a limit")
	}
	return fmt.Errorf("status %d: %s", status, advice)
}

// saysStopped reports whether a response is that of a closed Listener.
func saysStopped(r *http.Response) bool {
	if r.StatusCode != http.StatusServiceUnavailable || !strings.HasPrefix(r.Header.Get("Content-Type"), "text/plain") {
		return false
	}
	body, _ := io.ReadAll(io.LimitReader(r.Body, int64(len(stopped))))
	return string(body) == stopped
}

// limitError is a response that says nothing about the member. It is a timeout,
// because a node takes any other error of an accepted connection for the end of
// a paused process.
type limitError string

func (e limitError) Error() string { return string(e) }
func (limitError) Timeout() bool   { return true }
func (limitError) Temporary() bool { return true }

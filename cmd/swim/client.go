package main

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"

	"github.com/swim-go/swim/internal/control"
)

// systemSocket is the socket of an agent that runs as a service.
const systemSocket = "/run/swim/swim.sock"

// socketPath returns the path of the socket. exists chooses between the places
// without a flag.
func socketPath(fromFlag string, exists func(path string) bool) string {
	if path := cmp.Or(fromFlag, os.Getenv("SWIM_SOCKET")); path != "" {
		return path
	}
	own := ""
	if folder := os.Getenv("XDG_RUNTIME_DIR"); folder != "" {
		own = filepath.Join(folder, "swim.sock")
	} else if home, err := os.UserHomeDir(); err == nil {
		own = filepath.Join(home, ".swim.sock")
	}
	if own != "" && !exists(systemSocket) {
		return own
	}
	return systemSocket
}

func fileExists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// dial opens the socket. Tests replace it to run in virtual time.
var dial = new(net.Dialer).DialContext

// connect returns a client of the agent's socket.
func (c *call) connect() *http.Client {
	path := socketPath(c.socket, fileExists)
	return &http.Client{Transport: &http.Transport{
		DisableKeepAlives:     true, // each request has its own client
		ResponseHeaderTimeout: c.timeout,
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			conn, err := dial(ctx, "unix", path)
			if errors.Is(err, os.ErrPermission) {
				return nil, fmt.Errorf("%w; run this as the user of the agent, or as root", err)
			}
			if err != nil {
				return nil, fmt.Errorf("%w: %w; start one with \"swim agent\", or name its socket with -socket; "+
					"a Go program opens one with Status.Listen, and a program of memberlist at $SWIM_STATUS_SOCKET", errNoAgent, err)
			}
			return conn, nil
		},
	}}
}

// send sends a request and returns the body of the response. A request without
// a body only reads.
func (c *call) send(ctx context.Context, path string, body any) (io.ReadCloser, error) {
	method, content := http.MethodGet, []byte(nil)
	if body != nil {
		var err error
		if content, err = json.Marshal(body); err != nil {
			return nil, err
		}
		if control.Replaced(content) {
			return nil, usageError{"an argument is not UTF-8; only a payload may have other bytes"}
		}
		method = http.MethodPost
	}
	request, err := http.NewRequestWithContext(ctx, method, "http://agent"+path, bytes.NewReader(content))
	if err != nil {
		return nil, err
	}
	response, err := c.connect().Do(request)
	if err != nil {
		if errors.Is(err, context.DeadlineExceeded) {
			late := "swim: the agent did not answer in time; see whether it is stopped, or increase -timeout"
			if body != nil {
				late += "; it may still carry out the request"
			}
			return nil, errors.New(late)
		}
		if err = errors.Unwrap(err); errors.Is(err, errNoAgent) { // without the URL
			return nil, err
		}
		return nil, fmt.Errorf("swim: %w", err)
	}
	if response.StatusCode != http.StatusOK {
		defer func() { _ = response.Body.Close() }()
		return nil, refusal(response)
	}
	return response.Body, nil
}

// refusal returns the error of a response.
func refusal(response *http.Response) error {
	var failure control.Failure
	switch text, _ := io.ReadAll(io.LimitReader(response.Body, 1<<20)); {
	case json.Unmarshal(text, &failure) == nil && failure.Error != "":
		return errors.New(withPrefix(inFlags(failure.Error)))
	case response.StatusCode == http.StatusNotFound:
		return fmt.Errorf("swim: this socket has no %s: it is that of an earlier agent, or of a program with the library inside; "+
			"use an agent of this version", response.Request.URL.Path)
	default:
		return fmt.Errorf("swim: %s: %s", response.Status, bytes.TrimSpace(text))
	}
}

func withPrefix(text string) string { return "swim: " + strings.TrimPrefix(text, "swim: ") }

// ask sends a request with one response, and reads that into value.
func (c *call) ask(ctx context.Context, path string, body, value any) error {
	ctx, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	response, err := c.send(ctx, path, body)
	if err != nil {
		return err
	}
	defer func() { _ = response.Close() }()
	if err := newResponses(response).next(value); err != nil {
		return fmt.Errorf("swim: the agent's answer cannot be read: %w", err)
	}
	return nil
}

var errEnough = errors.New("enough")

// stream sends a request with a response of many lines, and calls each with
// them. It ends without an error when the agent does, or ctx, or at errEnough.
func stream[T any](ctx context.Context, c *call, path string, body any, each func(*T) error) error {
	response, err := c.send(ctx, path, body)
	if err != nil {
		return err
	}
	defer func() { _ = response.Close() }()
	for lines := newResponses(response); ; {
		value := new(T)
		switch err := lines.next(value); {
		case errors.Is(err, io.EOF) || ctx.Err() != nil:
			return nil
		case err != nil:
			return fmt.Errorf("swim: the agent's answer ended early: %w", err)
		}
		if err := each(value); errors.Is(err, errEnough) {
			return nil
		} else if err != nil {
			return err
		}
	}
}

// responses reads JSON values of up to control.MaxResponseBytes each.
type responses struct {
	body    *io.LimitedReader
	decoder *json.Decoder
}

func newResponses(r io.Reader) responses {
	body := &io.LimitedReader{R: r}
	return responses{body, json.NewDecoder(body)}
}

func (r responses) next(value any) error {
	r.body.N = control.MaxResponseBytes
	err := r.decoder.Decode(value)
	if err != nil && r.body.N == 0 {
		return fmt.Errorf("it has more than the limit of %d bytes; check that -socket is that of an agent", control.MaxResponseBytes)
	}
	return err
}

package control

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/http"
	"sync"
	"time"
)

// The limits of each listener on requests. lobby.go has those on connections.
const (
	// MaxPerPath is the maximum number of requests under way for one path,
	// streams included, and maxRequests the maximum for all paths.
	MaxPerPath  = 256
	maxRequests = 2 * MaxPerPath
	// maxDocuments is the maximum number of responses in memory for each path
	// whose response grows with the cluster. Further requests wait.
	maxDocuments = 8

	// headerTime is the maximum time to send a header, requestTime to send a
	// request, and documentTime to receive such a response.
	headerTime   = 5 * time.Second
	requestTime  = time.Minute
	documentTime = 30 * time.Second
	// idleTime is the maximum time between two requests of a connection.
	idleTime = 2 * time.Minute
	// logInterval is the minimum time between two records about one limit.
	logInterval = time.Minute
)

var (
	errPathFull = Busy("%d requests or streams are open for this path, which is the limit; end one, and retry", MaxPerPath)
	errAllFull  = Busy("%d requests or streams are open, which is the limit; end one, and retry", maxRequests)
)

// server keeps the requests of one listener within their limits.
type server struct {
	handler   http.Handler
	log       *slog.Logger
	documents map[string]chan struct{} // a semaphore for each path

	mu       sync.Mutex
	byPath   map[string]int // the number of requests under way
	requests int            // their sum
	logged   map[error]time.Time
}

// Serve serves l in the background, within the limits that docs/api.md lists.
// Clients that exceed them cannot keep out a health check. All requests end with
// ctx.
func Serve(ctx context.Context, l net.Listener, h http.Handler, log *slog.Logger) *http.Server {
	s := &server{
		handler: h, log: log.With("addr", l.Addr().String()),
		documents: make(map[string]chan struct{}), byPath: make(map[string]int), logged: make(map[error]time.Time),
	}
	for _, path := range []string{"/", "/v1/cluster", "/v1/examine", "/v1/info", "/v1/members", "/metrics"} {
		s.documents[path] = make(chan struct{}, maxDocuments)
	}
	web := &http.Server{
		Handler: s, ErrorLog: slog.NewLogLogger(log.Handler(), slog.LevelWarn), DisableGeneralOptionsHandler: true,
		ReadHeaderTimeout: headerTime, ReadTimeout: requestTime, IdleTimeout: idleTime,
		BaseContext: func(net.Listener) context.Context { return ctx },
		ConnContext: func(ctx context.Context, c net.Conn) context.Context { return context.WithValue(ctx, connKey{}, c) },
		ConnState:   func(c net.Conn, state http.ConnState) { c.(*conn).changed(state) },
	}
	go func() {
		if err := web.Serve(newLobby(l, s.logRefusal)); !errors.Is(err, http.ErrServerClosed) {
			s.log.Error("serving HTTP failed", "error", err)
		}
	}()
	return web
}

type connKey struct{}

func (s *server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	c, response := r.Context().Value(connKey{}).(*conn), http.NewResponseController(w)
	c.hasRequest.Store(true)
	_ = response.EnableFullDuplex() // or a refusal would wait for the body
	switch full := s.begin(r.URL.Path); {
	case full == nil:
		s.serveAdmitted(w, r, c)
	case isHealthCheck(r):
		s.handler.ServeHTTP(w, r) // c stays in the lobby, which limits these
	default:
		s.logRefusal(full)
		w.Header().Set("Connection", "close")
		Respond(w, nil, full)
	}
	if r.ContentLength != 0 {
		// Many clients read no response until they have written all of the body.
		_ = response.Flush()
		if _, err := io.Copy(io.Discard, r.Body); err != nil {
			_ = c.Close()
		}
	}
}

func isHealthCheck(r *http.Request) bool { return r.URL.Path == "/livez" || r.URL.Path == "/readyz" }

func (s *server) serveAdmitted(w http.ResponseWriter, r *http.Request, c *conn) {
	defer s.end(r.URL.Path)
	if !c.lobby.remove(c) {
		panic(http.ErrAbortHandler) // the lobby has just refused c
	}
	defer c.lobby.add(c)
	if r.Method != http.MethodPost && !isHealthCheck(r) {
		// Package http notices that a client has gone only after the body.
		if _, err := io.Copy(io.Discard, r.Body); err != nil {
			Respond(w, nil, errIncomplete)
			return
		}
	}
	if slots := s.documents[r.URL.Path]; slots != nil {
		// The request's context is no reason to give up: it also ends if a
		// client has only closed its side for writing, as nc does.
		slots <- struct{}{}
		defer func() { <-slots }()
		w = &timedWriter{ResponseWriter: w}
	}
	s.handler.ServeHTTP(w, r)
}

// timedWriter frees the slot of a client that does not read its document.
type timedWriter struct {
	http.ResponseWriter
	begun sync.Once
}

func (w *timedWriter) Write(p []byte) (int, error) {
	w.begun.Do(func() {
		_ = http.NewResponseController(w.ResponseWriter).SetWriteDeadline(time.Now().Add(documentTime))
	})
	return w.ResponseWriter.Write(p)
}

func (s *server) begin(path string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case s.byPath[path] == MaxPerPath:
		return errPathFull
	case s.requests == maxRequests:
		return errAllFull
	}
	s.requests++
	s.byPath[path]++
	return nil
}

func (s *server) end(path string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.requests--
	if s.byPath[path]--; s.byPath[path] == 0 {
		delete(s.byPath, path)
	}
}

// logRefusal logs one of the fixed errors for a limit.
func (s *server) logRefusal(limit error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if time.Since(s.logged[limit]) >= logInterval {
		s.logged[limit] = time.Now()
		s.log.Warn("HTTP clients exceed a limit", "error", limit)
	}
}

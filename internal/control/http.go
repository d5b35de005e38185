package control

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"time"
	"unicode/utf8"

	"github.com/swim-go/swim"
)

// Error is an error with its HTTP status.
type Error struct {
	Status int
	Err    error
}

func (e *Error) Error() string { return e.Err.Error() }
func (e *Error) Unwrap() error { return e.Err }

// Errorf returns an [Error].
func Errorf(status int, format string, args ...any) error {
	return &Error{status, fmt.Errorf("swim: "+format, args...)}
}

// Invalid returns an error of the client.
func Invalid(format string, args ...any) error {
	return Errorf(http.StatusBadRequest, format, args...)
}

// Busy returns the error for a request that exceeds a limit shared with others.
func Busy(format string, args ...any) error {
	return Errorf(http.StatusTooManyRequests, format, args...)
}

// Failure is the response to a request that failed.
type Failure struct {
	Error string `json:"error"`
}

// line returns a value as a line of JSON that is safe to print.
func line(value any) ([]byte, error) {
	encoded, err := json.Marshal(value)
	return append(escape(encoded), '\n'), err
}

// Respond writes a value or an error as JSON.
func Respond(w http.ResponseWriter, value any, err error) {
	status := http.StatusOK
	if err != nil {
		status, value = statusOf(err), Failure{err.Error()}
	}
	body, err := line(value)
	if err != nil {
		Respond(w, nil, Errorf(http.StatusInternalServerError, "the response cannot be encoded: %w; please report this bug", err))
		return
	}
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Content-Length", strconv.Itoa(len(body)))
	w.Header().Set("Cache-Control", "no-store")
	w.WriteHeader(status)
	_, _ = w.Write(body) // the client has gone
}

func statusOf(err error) int {
	if e, ok := errors.AsType[*Error](err); ok {
		return e.Status
	}
	switch {
	case errors.Is(err, swim.ErrClosed):
		return http.StatusServiceUnavailable
	case errors.Is(err, swim.ErrUnknownMember):
		return http.StatusNotFound
	case errors.As(err, new(*swim.SizeError)):
		return http.StatusBadRequest
	}
	return http.StatusBadGateway
}

// Mux is a ServeMux whose errors are JSON.
type Mux struct {
	http.ServeMux
	// Next, if it is not nil, serves the paths that the Mux lacks.
	Next http.Handler
}

func (m *Mux) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	has := func(method string) bool {
		_, pattern := m.Handler(&http.Request{Method: method, URL: r.URL})
		return pattern != ""
	}
	refuse := func(allowed string) {
		w.Header().Set("Allow", allowed)
		Respond(w, nil, Errorf(http.StatusMethodNotAllowed, "no route %.16s %.64s; that path takes %s", r.Method, r.URL.Path, allowed))
	}
	switch {
	case has(r.Method):
		m.ServeMux.ServeHTTP(w, r)
	case has(http.MethodGet):
		refuse("GET, HEAD")
	case has(http.MethodPost):
		refuse("POST")
	case m.Next != nil:
		m.Next.ServeHTTP(w, r)
	default:
		Respond(w, nil, Errorf(http.StatusNotFound, "no route %.16s %.64s; see docs/api.md: the status page, and the socket of "+
			"a program with the library inside, have fewer routes than the socket of an agent", r.Method, r.URL.Path))
	}
}

// Handle adds a request with one response.
func Handle[T, R any](mux *Mux, pattern string, do func(context.Context, *T) (R, error)) {
	HandleLines(mux, pattern, func(ctx context.Context, request *T, w http.ResponseWriter) error {
		value, err := do(ctx, request)
		if err == nil {
			Respond(w, value, nil)
		}
		return err
	})
}

// HandleLines adds a request for which do either writes the response, or
// returns an error.
func HandleLines[T any](mux *Mux, pattern string, do func(context.Context, *T, http.ResponseWriter) error) {
	mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
		memory := share{of: &bodies}
		defer memory.release()
		request, err := read[T](r, &memory)
		if err == nil {
			err = do(r.Context(), request, w)
		}
		if err != nil {
			Respond(w, nil, &Error{statusOf(err), errors.New(InFlags(r.Context(), err.Error()))})
		}
	})
}

// Lines writes a response of one JSON value on each line, as they come.
type Lines struct {
	w       http.ResponseWriter
	control *http.ResponseController
}

// NewLines sends the head of the response.
func NewLines(w http.ResponseWriter) *Lines {
	w.Header().Set("Content-Type", "application/x-ndjson")
	w.Header().Set("Cache-Control", "no-store")
	l := &Lines{w, http.NewResponseController(w)}
	_ = l.control.SetWriteDeadline(time.Time{}) // it lasts as long as the client listens
	_ = l.control.Flush()
	return l
}

// Write returns false if the client has gone.
func (l *Lines) Write(value any) bool {
	return NewEncoder(l.w).Encode(value) == nil && l.control.Flush() == nil
}

// WriteReceived is Write for a broadcast. It encodes the payload in pieces, or
// each slow reader would hold a copy of up to six times its size.
func (l *Lines) WriteReceived(r *Received) bool {
	const pieceBytes = 3 << 10 // a multiple of 3 needs no padding in base 64
	if r.Len() <= pieceBytes {
		return l.Write(r)
	}
	field := "payload"
	if r.Text == nil {
		field = "payloadBase64"
	}
	head, _ := line(Received{At: r.At, From: r.From, Channel: r.Channel})
	_, err := fmt.Fprintf(l.w, `%s,%q:"`, head[:len(head)-len("}\n")], field)
	for rest := r.Bytes(); len(rest) > 0 && err == nil; {
		var quoted []byte
		n := min(len(rest), pieceBytes)
		if r.Text == nil {
			quoted, _ = json.Marshal(rest[:n])
		} else {
			for n < len(rest) && !utf8.RuneStart(rest[n]) {
				n++
			}
			quoted, _ = json.Marshal(text(rest[:n]))
		}
		_, err = l.w.Write(escape(quoted[1 : len(quoted)-1]))
		rest = rest[n:]
	}
	_, end := l.w.Write([]byte("\"}\n"))
	return err == nil && end == nil && l.control.Flush() == nil
}

package status

import (
	"context"
	"io"
	"log/slog"
	"net"
	"net/http"
	"time"

	"github.com/swim-go/swim/internal/control"
)

// closeTime is the maximum time for the responses under way at Close.
const closeTime = 100 * time.Millisecond

// Listen opens a Unix socket for the commands of swim that only read, such as
// "swim doctor" and "swim members". It refuses those that would change the
// node; see [Status.Control] for these.
//
// Only the user of this process can open the socket. On Windows, the permissions
// of its folder decide that. Listen replaces the socket of a process that was
// killed, and fails if one answers there. Close removes the socket.
func (s *Status) Listen(path string) (io.Closer, error) {
	l, err := control.Listen(path)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(context.Background())
	return &socket{l, control.Serve(ctx, l, s.readOnly(), slog.New(slog.DiscardHandler)), cancel}, nil
}

type socket struct {
	listener net.Listener
	server   *http.Server
	cancel   context.CancelFunc // ends all requests
}

func (s *socket) Close() error {
	err := s.listener.Close() // the server may not know it yet
	s.cancel()
	ctx, cancel := context.WithTimeout(context.Background(), closeTime)
	defer cancel()
	if s.server.Shutdown(ctx) != nil {
		_ = s.server.Close()
	}
	return err
}

var errReadOnly = control.Errorf(http.StatusForbidden, "the node belongs to a program, and its socket only reads; "+
	"use that program's own commands to join, leave, dismiss, send, or change tags and keys")

// readOnly responds to the requests of Control that change nothing.
func (s *Status) readOnly() http.Handler {
	mux := s.commands(func(string) error { return errReadOnly })
	for _, path := range []string{"join", "leave", "broadcast", "query", "keys", "reload", "dismiss"} {
		mux.HandleFunc("POST /v1/"+path, func(w http.ResponseWriter, _ *http.Request) { control.Respond(w, nil, errReadOnly) })
	}
	return mux
}

package status

import (
	"context"
	"errors"
	"maps"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/control"
	"github.com/swim-go/swim/internal/node/seek"
	"github.com/swim-go/swim/query"
	"github.com/swim-go/swim/tags"
)

// Control responds to the requests of Handler, and to those that change
// something. There is no password: serve it on a Unix socket that only
// operators can open, and never on a network. The command swim is its client.
func (s *Status) Control() http.Handler {
	mux := s.commands(s.node.SetMeta)
	control.Handle(mux, "POST /v1/join", s.join)
	control.Handle(mux, "POST /v1/leave", func(ctx context.Context, _ *struct{}) (any, error) {
		return struct{}{}, s.node.Leave(ctx)
	})
	control.Handle(mux, "POST /v1/dismiss", s.dismiss)
	control.Handle(mux, "POST /v1/broadcast", func(ctx context.Context, r *control.Broadcast) (any, error) {
		return struct{}{}, s.node.Broadcast(ctx, r.Channel, r.Bytes())
	})
	control.HandleLines(mux, "POST /v1/query", s.serveQuery)
	control.HandleLines(mux, "POST /v1/keys", s.serveKeys)
	return mux
}

// join blames the request if none of its seeds is an address. It tries them
// first, since another transport may have another notation.
func (s *Status) join(ctx context.Context, r *control.Join) (none struct{}, err error) {
	valid := func(seed string) bool { return seek.CheckSeed(seed) == nil }
	if err = s.node.Join(ctx, r.Seeds...); errors.Is(err, swim.ErrNotJoined) &&
		valid(s.node.Local().Addr) && !slices.ContainsFunc(r.Seeds, valid) {
		err = &control.Error{Status: http.StatusBadRequest, Err: err}
	}
	return none, err
}

// commands returns the routes of both Control and Listen. setMeta changes the
// tags.
func (s *Status) commands(setMeta func(string) error) *control.Mux {
	mux := s.routes(func(ctx context.Context) (*Report, error) {
		return s.ask(ctx, viewRequest{}, askTime) // a command sees the effect of the previous one
	})
	mux.HandleFunc("GET /v1/examine", s.serveExamine)
	control.Handle(mux, "POST /v1/ping", func(ctx context.Context, r *control.Ping) (any, error) {
		return s.pingFrom(ctx, r.From, r.Name)
	})
	var tagging sync.Mutex
	control.Handle(mux, "POST /v1/tags", func(_ context.Context, r *control.Tags) (any, error) {
		tagging.Lock()
		defer tagging.Unlock()
		meta := s.node.Local().Meta
		if len(r.Set) == 0 {
			if s.guest != nil && !isTags(meta) {
				return nil, control.Invalid("the metadata of this node is not in the form of tags; swim members shows it")
			}
			return control.TextTags(meta), nil
		}
		all := tags.Decode(meta)
		maps.Copy(all, r.Set)
		meta = tags.Encode(all)
		if err := setMeta(meta); err != nil {
			return nil, err
		}
		return control.TextTags(meta), nil
	})
	return mux
}

// serveExamine examines the cluster. The parameter "wait" is the maximum time
// to wait for each round of answers.
func (s *Status) serveExamine(w http.ResponseWriter, r *http.Request) {
	wait := askTime
	if text := r.URL.Query().Get("wait"); text != "" {
		var err error
		if wait, err = time.ParseDuration(text); err != nil || wait <= 0 {
			control.Respond(w, nil, control.Invalid("wait=%q is not a positive duration, such as 2s", text))
			return
		}
	}
	report, err := s.Examine(r.Context(), wait)
	control.Respond(w, forJSON(report), err)
}

var errNoQueries = errors.New("swim: this program was started without queries; pass some to status.New")

func (s *Status) serveQuery(ctx context.Context, request *control.Query, w http.ResponseWriter) error {
	switch {
	case s.guest != nil:
		return control.Invalid("a cluster of memberlist has no queries")
	case s.queries == nil:
		return errNoQueries
	}
	if request.Timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, request.Timeout)
		defer cancel()
	}
	var options []query.Option
	if request.To != nil {
		options = append(options, query.To(request.To...))
	}
	for i := 0; i < len(request.Tags); i += 2 {
		options = append(options, query.Tagged(request.Tags[i], request.Tags[i+1]))
	}
	out := control.NewLines(w)
	for a := range s.queries.Ask(ctx, request.Name, request.Bytes(), options...) {
		answer := control.Answer{From: a.From.Name}
		switch {
		case errors.Is(a.Err, query.ErrUnhandled): // most members are agents here
			answer.Error = "swim: no answer: the member has no function for this question; give its agent a -handler, or answer it in its program"
		case a.Err != nil:
			answer.Error = a.Err.Error()
		default:
			answer.Payload = control.NewPayload(a.Payload)
		}
		if !out.Write(answer) {
			break
		}
	}
	return nil
}

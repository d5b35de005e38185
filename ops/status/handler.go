package status

import (
	"context"
	"net/http"
	"path"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/control"
	"github.com/swim-go/swim/ops/metrics"
	"github.com/swim-go/swim/tags"
)

// aliveTime is the time within which the node has to react for /livez.
const aliveTime = time.Second

// Handler responds to the read-only requests in the package comment. It serves
// up to 256 streams of events. Your server has to limit connections and headers,
// and to check the Host.
func (s *Status) Handler() http.Handler {
	prefix := strings.TrimSuffix(path.Join("/", s.options.Prefix), "/")
	return http.StripPrefix(prefix, s.routes(s.Report))
}

func (s *Status) routes(ask func(context.Context) (*Report, error)) *control.Mux {
	s.startRecording()
	mux := new(control.Mux)
	mux.HandleFunc("GET /{$}", s.servePage)
	mux.HandleFunc("GET /v1/cluster", func(w http.ResponseWriter, r *http.Request) {
		report, err := ask(r.Context())
		control.Respond(w, forJSON(report), err)
	})
	mux.HandleFunc("GET /v1/info", func(w http.ResponseWriter, r *http.Request) {
		control.Respond(w, s.view(r.Context(), viewRequest{}), nil)
	})
	mux.HandleFunc("GET /v1/members", func(w http.ResponseWriter, _ *http.Request) {
		control.Respond(w, control.Peers(s.members()), nil)
	})
	var streams atomic.Int32 // a program's own server may have no limit
	mux.HandleFunc("GET /v1/events", func(w http.ResponseWriter, r *http.Request) {
		defer streams.Add(-1)
		if streams.Add(1) > control.MaxPerPath {
			control.Respond(w, nil, control.Busy("%d clients follow the events, which is the limit; end one", control.MaxPerPath))
			return
		}
		s.serveEvents(w, r)
	})
	mux.HandleFunc("GET /livez", s.serveAlive)
	mux.HandleFunc("GET /readyz", s.serveReady)
	mux.Handle("GET /metrics", metrics.Handler(s.node))
	return mux
}

// reportJSON is a Report whose members have their tags in JSON.
type reportJSON struct {
	*Report
	Members []control.Peer `json:"members"`
}

func forJSON(r *Report) *reportJSON {
	if r == nil {
		return nil
	}
	return &reportJSON{r, control.Peers(r.Members)}
}

// serveEvents writes one event on each line: first an EventJoined for each
// member that takes part.
func (s *Status) serveEvents(w http.ResponseWriter, r *http.Request) {
	if r.URL.Query().Has("since") {
		s.serveHistory(w, r)
		return
	}
	ctx, cancel := context.WithCancel(r.Context())
	defer cancel()
	events := s.node.Events(ctx) // before the head, so that the client misses nothing after it
	out := control.NewLines(w)
	for e := range events {
		e.Member.Meta = s.visible(e.Member.Meta)
		if !out.Write(control.Change{At: time.Now(), Event: e}) {
			return
		}
	}
}

// serveHistory writes the recorded events of a past duration, and then new ones.
// A line that follows events which the history has dropped has their number.
func (s *Status) serveHistory(w http.ResponseWriter, r *http.Request) {
	text := r.URL.Query().Get("since")
	since, err := time.ParseDuration(text)
	if err != nil || since < 0 {
		control.Respond(w, nil, control.Invalid("since=%q is not a duration, such as 5m", text))
		return
	}
	start, out := time.Now().Add(-since), control.NewLines(w)
	for seen, stopped := uint64(0), false; ; {
		changes, total, more := s.history.after(seen)
		missed := total - seen - uint64(len(changes))
		for _, c := range changes {
			c.Member.Meta = s.visible(c.Member.Meta)
			line := c.Line()
			line.Missed, missed = missed, 0
			if !c.At.Before(start) && !out.Write(line) {
				return
			}
		}
		if seen = total; stopped {
			return
		}
		select {
		case <-more:
		case <-r.Context().Done():
			return
		case <-s.history.ended:
			stopped = true // the last changes may still wait
		}
	}
}

// serveAlive reports whether the node works. That says nothing about the
// cluster: a restart of this process would not help a cluster with a problem.
func (s *Status) serveAlive(w http.ResponseWriter, _ *http.Request) {
	worked := make(chan struct{})
	go func() { // Stats waits for the node
		s.node.Stats()
		close(worked)
	}()
	select {
	case <-worked: // also if the node has stopped
		if err := s.node.Err(); err != nil {
			unavailable(w, "the node has stopped: "+err.Error())
			return
		}
		_, _ = w.Write([]byte("alive\n"))
	case <-time.After(aliveTime):
		unavailable(w, "the node did not react within "+aliveTime.String())
	}
}

// serveReady reports whether the node has been ready once and has not left. It
// does not follow Ready afterwards: a firewall rule for the port of the cluster
// would take all replicas of a service out of service at once. With the
// parameter "now" it does follow.
func (s *Status) serveReady(w http.ResponseWriter, r *http.Request) {
	_, now := r.URL.Query()["now"]
	err := s.readyNow()
	if err == nil {
		s.ready.Store(true)
	}
	gone := s.node.Local().State == swim.Left || s.node.Err() != nil
	if err != nil && (now || gone || !s.ready.Load()) {
		unavailable(w, control.InFlags(r.Context(), strings.TrimSuffix(err.Error(), ": "+context.Canceled.Error())))
		return
	}
	_, _ = w.Write([]byte("ready\n"))
}

// readyNow returns the result of Ready without waiting.
func (s *Status) readyNow() error {
	ended, cancel := context.WithCancel(context.Background())
	cancel()
	return s.node.Ready(ended)
}

func unavailable(w http.ResponseWriter, reason string) {
	http.Error(w, reason, http.StatusServiceUnavailable)
}

// members returns all members that this node knows, itself included.
func (s *Status) members() []swim.Peer {
	members := append(s.node.Peers(), swim.Peer{Member: s.node.Local(), Since: s.started})
	if s.guest != nil {
		members = append(members, s.forgotten(members)...)
	}
	for i := range members {
		members[i].Meta = s.visible(members[i].Meta)
	}
	sortMembers(members)
	return members
}

// visible returns metadata without the tags to hide.
func (s *Status) visible(meta string) string {
	for _, key := range s.options.Hide {
		if tags.Get(meta, key) != "" {
			meta = tags.Set(meta, key, "")
		}
		// A pair with an invalid value is no tag, but is as secret.
		meta = strings.Join(slices.DeleteFunc(strings.Split(meta, "&"), func(pair string) bool {
			name, _, _ := strings.Cut(pair, "=")
			return name == key || tags.Get(name+"=x", key) != ""
		}), "&")
	}
	return meta
}

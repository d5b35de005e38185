package main

import (
	"cmp"
	"context"
	"log/slog"
	"net/http"
	"net/url"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/cmd/swim/internal/script"
	"github.com/swim-go/swim/internal/control"
	"github.com/swim-go/swim/query"
)

// eventTime is the maximum wait for the event of this node's departure.
const eventTime = time.Second

// post carries events, broadcasts and queries between the node and the programs
// of its host: scripts, and those on the socket.
type post struct {
	log     *slog.Logger
	node    *swim.Node     // from NotifyStart on
	queries *query.Queries // has the Delegate of the node
	scripts *script.Runner
	hook    *hook
	feed    feed
	desk    *desk
	// sending has a token while a broadcast is sent, so that this host
	// receives its own in the same order as the others do.
	sending chan struct{}
	left    chan struct{} // has a token after the event of the own departure
}

func newPost(log *slog.Logger, socket, onEvent string) *post {
	p := &post{log: log, hook: newHook(onEvent, log), desk: newDesk(), sending: make(chan struct{}, 1), left: make(chan struct{}, 1)}
	p.feed.maxBytes = maxUnreadBytes
	p.scripts = script.New(script.Options{Log: log, Socket: socket, Self: func() swim.Member { return p.node.Local() }})
	p.queries = query.New(swim.DelegateFuncs{Start: p.start, Event: p.event, Broadcast: p.deliver, Missed: p.missed})
	p.queries.HandleOthers(func(name string) query.Func {
		if f := p.desk.find(name); f != nil {
			return f
		}
		return p.scripts.Answerer(name)
	})
	return p
}

func (p *post) start(n *swim.Node) {
	p.node = n
	go p.hook.run(n.Done())
}

// close ends the scripts, the node and the program for events, in that order.
// Each takes a bounded time.
func (p *post) close() {
	if p.node.Local().State == swim.Left { // Leave returns before its event has come
		select {
		case <-p.left:
		case <-time.After(eventTime):
		}
	}
	p.scripts.Close()
	_ = p.node.Close()
	p.hook.wait()
}

func (p *post) event(e swim.Event) {
	p.hook.note(e)
	p.scripts.Event(e)
	if e.Kind == swim.EventLeft && e.Member.Name == p.node.Local().Name && len(p.left) == 0 {
		p.left <- struct{}{}
	}
}

func (p *post) deliver(from swim.Member, channel string, payload []byte) {
	p.feed.publish(&control.Received{At: time.Now(), From: from.Name, Channel: channel, Payload: control.NewPayload(payload)})
	p.scripts.Broadcast(from, channel, payload)
}

func (p *post) missed(from swim.Member, count int) {
	p.feed.publish(&control.Received{At: time.Now(), From: from.Name, Missed: count, Reason: agentWasAway})
	p.scripts.Missed(from, count)
}

func (p *post) addRoutes(mux *control.Mux) {
	control.Handle(mux, "POST /v1/broadcast", p.broadcast)
	mux.HandleFunc("GET /v1/broadcasts", p.serveBroadcasts)
	mux.HandleFunc("GET /v1/questions", p.serveQuestions)
	control.Handle(mux, "POST /v1/answer", p.desk.reply)
}

// queued is the response to POST /v1/broadcast.
type queued struct {
	// Alone reports that no other member is live.
	Alone bool `json:"alone,omitempty"`
}

// broadcast sends to all members, this one included: a node does not deliver its
// own broadcasts, but a host has many programs.
func (p *post) broadcast(ctx context.Context, r *control.Broadcast) (none queued, err error) {
	select {
	case p.sending <- struct{}{}:
		defer func() { <-p.sending }()
	case <-ctx.Done():
		return none, ctx.Err()
	}
	payload := r.Bytes()
	if err := p.node.Broadcast(ctx, r.Channel, payload); err != nil {
		return none, err
	}
	self := p.node.Local()
	p.deliver(self, r.Channel, payload)
	for m := range p.node.All() {
		if m.Name != self.Name {
			return queued{}, nil
		}
	}
	return queued{Alone: true}, nil
}

// serveBroadcasts writes the broadcasts that arrive after the head of the
// response, until the node stops.
func (p *post) serveBroadcasts(w http.ResponseWriter, r *http.Request) {
	channels, err := parameter(r, "channel")
	for _, channel := range channels {
		err = cmp.Or(err, control.CheckChannel(channel))
	}
	var reader *reader
	if err == nil {
		reader, err = p.feed.subscribe(channels, func() {
			p.log.Warn("disconnected a reader of broadcasts: too many have stopped reading", "remedy", "end the programs that do not read")
			_ = http.NewResponseController(w).SetWriteDeadline(time.Now())
		})
	}
	if err != nil {
		control.Respond(w, nil, err)
		return
	}
	defer p.feed.unsubscribe(reader)
	out := control.NewLines(w)
	for stopped := false; !stopped; {
		select {
		case <-reader.more:
		case <-p.node.Done():
			stopped = true
		case <-r.Context().Done():
			return
		}
		for line := p.feed.next(reader); line != nil; line = p.feed.next(reader) {
			if !out.WriteReceived(line) {
				return
			}
		}
	}
}

// serveQuestions writes the questions with the given names. They are answered
// by this client as long as it stays.
func (p *post) serveQuestions(w http.ResponseWriter, r *http.Request) {
	names, err := parameter(r, "name")
	var a *answerer
	if err == nil {
		a, err = p.desk.register(names)
	}
	if err != nil {
		control.Respond(w, nil, err)
		return
	}
	defer p.desk.unregister(a)
	for out := control.NewLines(w); ; {
		select {
		case q := <-a.questions:
			if !out.Write(q) {
				return
			}
		case <-p.node.Done():
			return
		case <-r.Context().Done():
			return
		}
	}
}

// parameter returns the values of the only parameter that a request may have.
// A mistyped filter must not select everything.
func parameter(r *http.Request, name string) ([]string, error) {
	all, err := url.ParseQuery(r.URL.RawQuery)
	values := all[name]
	if delete(all, name); err != nil || len(all) > 0 {
		return nil, control.Invalid("%s takes only ?%s=A&%[2]s=B, with the values escaped as in a URL", r.URL.Path, name)
	}
	return values, nil
}

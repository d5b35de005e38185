// Package status reports the views of all members from any of them, and names
// the member, link or key that is wrong:
//
//	queries := query.New(nil)
//	cfg.Delegate = queries.Delegate()
//	node, err := swim.Start(cfg)
//	if err != nil {
//		log.Fatal(err)
//	}
//	defer node.Close()
//	s := status.New(node, queries, status.Options{Prefix: "/swim"})
//	mux.Handle("/swim/", s.Handler())
//
// The handler only reads. Serve it where your operators reach it and others do
// not, since it shows names, addresses and tags.
//
//	GET /            a page for people, without scripts
//	GET /v1/cluster  the same as JSON: a [Report]
//	GET /v1/info     the view of this node: a [View]
//	GET /v1/members  all members that this node knows
//	GET /v1/events   one JSON event on each line, as they happen; ?since=5m begins in the past
//	GET /livez       200 while the node works
//	GET /readyz      200 since the node was ready for the first time, until it leaves
//	GET /metrics     the metrics of package ops/metrics
//
// A member reports its view only if its program also calls [New].
//
// A node with the transport of package interop needs no queries: pass nil to
// [New]. Members that run memberlist cannot report their view, so the report
// lists them in [Report.Mute].
package status

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/query"
	"github.com/swim-go/swim/security"
)

// Options are optional.
type Options struct {
	// Prefix is the path under which Handler is served, such as "/swim".
	Prefix string
	// Version is the version of your program. The report notes a mix.
	Version string
	// Hide has the keys of tags that are not shown.
	Hide []string
	// Keys and Sealer are those of the node. With them, the report compares
	// the keys of all members, and Control can rotate them.
	Keys   *security.Keyring
	Sealer *security.KeyedSealer
	// KeyFile is the file to which Keys are saved after a rotation.
	KeyFile string
}

// Status answers questions about a node and its cluster. All methods are safe
// for concurrent use.
type Status struct {
	node      *swim.Node
	queries   *query.Queries
	guest     *guestStatus // nil unless the cluster is one of memberlist
	options   Options
	started   time.Time
	history   history
	recording sync.Once
	ready     atomic.Bool // whether the node has been ready
	rotation  rotation
	confirmed confirmations
	facts     chan localFacts // has the latest ones, except while they are renewed

	asking sync.Mutex // held while the cluster is asked
	latest *Report    // guarded by asking
}

// New returns the status of a node. The Delegate of queries has to be that of
// the node. They can be nil: then the report has the view of this node alone.
//
// With the transport of package interop, queries are not used. The Status then
// only answers, and has no goroutine, until Handler, Control or Listen is
// called. Its history begins there.
func New(node *swim.Node, queries *query.Queries, options Options) *Status {
	s := &Status{node: node, guest: newGuest(node), options: options, started: time.Now(), facts: make(chan localFacts, 1)}
	s.facts <- localFacts{}
	s.rotation.sealer = security.NewSealer(options.Keys)
	if s.guest != nil {
		s.guest.Answer(s.answerGuest)
		return s
	}
	s.queries = queries
	if queries != nil {
		queries.Handle(viewQuestion, s.answerView)
		queries.Handle(pingQuestion, s.answerPing)
		queries.Handle(retestQuestion, s.answerRetest)
		queries.Handle(longQuestion, answerLong)
		if options.Keys != nil {
			queries.Handle(keyQuestion, s.answerKey)
		}
	}
	s.startRecording()
	return s
}

func (s *Status) startRecording() {
	s.recording.Do(func() {
		s.history.ended = make(chan struct{})
		go s.record()
		go func() {
			// Later, Ready can be false for a moment whenever a request comes.
			if s.node.Ready(context.Background()) == nil {
				s.ready.Store(true)
			}
		}()
	})
}

// record records events until the last one of a node that has stopped.
func (s *Status) record() {
	defer close(s.history.ended)
	for e := range s.node.Events(context.Background()) {
		s.history.note(&e)
	}
}

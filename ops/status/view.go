package status

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"sync"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/node"
)

const (
	// viewQuestion is the name of the question for a View.
	viewQuestion = "swim/status"
	// maxPeers is the maximum number of peers in a View. In a larger
	// cluster, a View has only those with a problem.
	maxPeers = 64
	// maxRefusals is the maximum number of refusals in a View.
	maxRefusals = 8
)

// View is the cluster as one member sees it, in short.
type View struct {
	Name string `json:"name"`
	// Digest stands for the live members that it knows; see [swim.Stats].
	Digest string `json:"digest"`
	// Alive, Suspect, Failed and Left are the numbers of members by state.
	Alive   int `json:"alive"`
	Suspect int `json:"suspect"`
	Failed  int `json:"failed"`
	Left    int `json:"left"`
	// Isolated, Delayed and Health are those of [swim.Stats].
	Isolated bool `json:"isolated,omitempty"`
	Delayed  bool `json:"delayed,omitempty"`
	Health   int  `json:"health"`
	// Stalled is the share of the last minute in which the process did
	// not run when it should have.
	Stalled float64 `json:"stalled"`
	// Calm reports that these stalls have ended.
	Calm bool `json:"calm,omitempty"`
	// Conflict is the address of another process with the same name.
	Conflict string `json:"conflict,omitempty"`
	// Full has the queues that are nearly full.
	Full []string `json:"full,omitempty"`
	// Peers has all other members, or if Partial is set, up to 64 of those
	// that are not alive or have a bad link.
	Peers   []Peer `json:"peers,omitempty"`
	Partial bool   `json:"partial,omitempty"`
	// Refusals are the latest sources of rejected packets.
	Refusals []swim.Refusal `json:"refusals,omitempty"`
	// Findings are the problems that only this member can see.
	Findings []Finding `json:"findings,omitempty"`
	// Keys has the IDs of the keys, the primary first, and Sealing the
	// stage of the Sealer.
	Keys    []string `json:"keys,omitempty"`
	Sealing string   `json:"sealing,omitempty"`
	// Rotating is the ID of the new key of a rotation that has not ended.
	Rotating string `json:"rotating,omitempty"`
	// Version is that of the program, and Go that of its compiler.
	Version string      `json:"version,omitempty"`
	Go      string      `json:"go"`
	Timing  swim.Timing `json:"timing"`
	Started time.Time   `json:"started"`
	// Now is the time of its clock.
	Now time.Time `json:"now"`
}

// Peer is a member as another one sees it.
type Peer struct {
	Name  string     `json:"name"`
	State swim.State `json:"state"`
	// Reason is why it is not alive.
	Reason string        `json:"reason,omitempty"`
	RTT    time.Duration `json:"rtt,omitempty"`
	// Direct and Probed are those of [swim.Peer]. After a question that
	// requests pings, they count these if none was answered.
	Direct         int  `json:"direct"`
	Probed         int  `json:"probed"`
	Degraded       bool `json:"degraded,omitempty"`
	StreamsBlocked bool `json:"streamsBlocked,omitempty"`
	// Lost is the number of unanswered pings of [Status.Examine].
	Lost int `json:"lost,omitempty"`
	// Passes is the size of the longest packet that reaches it, if
	// [Status.Examine] has found that longer ones are lost.
	Passes int `json:"passes,omitempty"`
	// Narrow reports that [Status.Examine] has found a path over TCP or TLS on
	// which long messages get stuck.
	Narrow bool `json:"narrow,omitempty"`
	// Refused is the reason of a [swim.Refusal] for which a new connection of
	// [Status.Examine] has failed.
	Refused string `json:"refused,omitempty"`
	// Conflict is the address of another process with its name. Only a node in
	// a cluster of memberlist reports it: the member itself is not told there.
	Conflict string `json:"conflict,omitempty"`
}

// viewRequest is the payload of a viewQuestion.
type viewRequest struct {
	// Ping requests that the member pings others now, so that a link shows
	// that broke a moment ago.
	Ping bool `json:"ping,omitempty"`
}

func (s *Status) answerView(ctx context.Context, _ swim.Member, payload []byte) ([]byte, error) {
	var request viewRequest
	if err := json.Unmarshal(payload, &request); err != nil {
		return nil, fmt.Errorf("invalid question: %w", err)
	}
	return json.Marshal(s.view(ctx, request))
}

// view returns the view of this node.
func (s *Status) view(ctx context.Context, request viewRequest) *View {
	var all []Peer
	for _, p := range s.node.Peers() {
		all = append(all, newPeer(&p))
	}
	var local localFacts
	var connections map[string]dialed
	if request.Ping {
		var pings sync.WaitGroup
		targets := s.toDial(all)
		pings.Go(func() { connections = s.dialAll(ctx, targets) })
		pings.Go(func() { s.pingAll(ctx, all) })
		local = s.checkLocal(ctx, true)
		pings.Wait()
		s.noteDialed(all, connections)
	} else {
		local = s.recentFacts(ctx)
	}
	stalled, stalling := node.Of(s.node).Stalled()
	stats := s.node.Stats()
	v := &View{
		Name: s.node.Local().Name, Digest: fmt.Sprintf("%016x", stats.View),
		Alive: stats.Alive, Suspect: stats.Suspect, Failed: stats.Failed, Left: stats.Left,
		Isolated: stats.Isolated, Delayed: stats.Delayed, Health: stats.Health,
		Stalled: stalled, Calm: stalled > 0 && !stalling, Conflict: local.namesake, Full: full(&stats), Findings: slices.Clone(local.findings),
		Version: s.options.Version, Go: runtime.Version(), Timing: s.node.Timing(),
		Started: s.started, Now: time.Now(),
	}
	if g := s.guest; g != nil {
		v.Timing.SuspicionMult, v.Timing.ForgetAfter = g.Pace.SuspicionMult, g.Pace.ForgetAfter
		v.Conflict = g.Conflict(v.Name)
		for i := range all {
			all[i].Conflict = g.Conflict(all[i].Name)
		}
	}
	v.addPeers(all)
	refusals := s.node.Refusals()
	// The packets of a port scanner must not hide a foreign key.
	slices.SortStableFunc(refusals, func(a, b swim.Refusal) int { return trueFirst(serious(a.Reason), serious(b.Reason)) })
	for _, r := range refusals {
		if s.recent(r) && !s.repaired(r, connections) && len(v.Refusals) < maxRefusals {
			v.Refusals = append(v.Refusals, r)
		}
	}
	if s.options.Keys != nil {
		v.Keys, v.Rotating = s.options.Keys.Keys(), s.rotatingKey().ID()
	}
	if s.options.Sealer != nil {
		v.Sealing = sealing(s.options.Sealer.Plain())
	}
	return v
}

// refusalTime is the maximum time for which a source of rejected packets is
// listed. A node with another key contacts its seeds once in each SeedInterval,
// and states arrive once in each SyncInterval.
func refusalTime(t swim.Timing, reason string) time.Duration {
	interval := t.SeedInterval
	if reason == largeState {
		interval = t.SyncInterval
	}
	return max(interval, 0)*5/2 + 15*time.Second
}

var errBadView = errors.New("the view is malformed")

// read fills v with the answer of a member, or returns errBadView. A view that
// cannot be encoded again, such as one with a peer without a state, would make
// the whole report unreadable.
func (v *View) read(answer []byte) error {
	if json.Unmarshal(answer, v) != nil || !v.bounded() {
		return errBadView
	}
	if _, err := json.Marshal(v); err != nil {
		return errBadView
	}
	return nil
}

// bounded reports whether the lists are as short as in the view of a correct
// member. Each can cause a finding.
func (v *View) bounded() bool {
	const maxKeys, maxFull = 16, 4
	return len(v.Peers) <= maxPeers && len(v.Refusals) <= maxRefusals && len(v.Keys) <= maxKeys && len(v.Full) <= maxFull &&
		len(v.Findings) <= maxOwn && !slices.ContainsFunc(v.Findings, func(f Finding) bool { return !f.plausible() })
}

func newPeer(p *swim.Peer) Peer {
	reason := ""
	if p.State == swim.Suspect || p.State == swim.Failed {
		reason = p.Reason
	}
	return Peer{
		Name: p.Name, State: p.State, Reason: reason, RTT: p.RTT, Direct: p.Direct, Probed: p.Probed,
		Degraded: p.Degraded, StreamsBlocked: p.StreamsBlocked,
	}
}

// addPeers adds all peers, or the worst ones. After a deployment, hundreds of
// departed members would otherwise hide a bad link.
func (v *View) addPeers(all []Peer) {
	if v.Partial = len(all) > maxPeers; v.Partial {
		all = slices.DeleteFunc(all, func(p Peer) bool {
			return p.State == swim.Alive && !p.Degraded && !p.StreamsBlocked && p.Lost == 0 && p.Passes == 0 && !p.Narrow &&
				p.Refused == "" && p.Conflict == ""
		})
		slices.SortStableFunc(all, func(a, b Peer) int {
			return cmp.Or(trueFirst(live(a.State), live(b.State)), trueFirst(a.Degraded, b.Degraded), cmp.Compare(a.State, b.State))
		})
	}
	v.Peers = all[:min(len(all), maxPeers)]
}

// full returns the names of the queues that are nearly full.
func full(s *swim.Stats) (names []string) {
	for _, q := range []struct {
		name string
		swim.Queue
	}{{"inbox", s.Inbox}, {"outbox", s.Outbox}, {"messages", s.Messages}, {"broadcasts", s.Heard}} {
		if q.Cap > 0 && 5*q.Len > 4*q.Cap {
			names = append(names, q.name)
		}
	}
	return names
}

func sealing(accept, send bool) string {
	switch {
	case send:
		return "accepts sealed messages"
	case accept:
		return "sends sealed messages"
	}
	return "requires sealed messages"
}

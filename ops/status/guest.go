package status

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/control"
	"github.com/swim-go/swim/internal/guest"
	"github.com/swim-go/swim/internal/node"
	"github.com/swim-go/swim/tags"
)

// A node in a cluster of memberlist has no queries. Its transport carries each
// question over a stream of its own, and without relays.

// guestProtocol is the Protocol in the Report of such a node.
const guestProtocol = "memberlist"

const (
	// parallelQuestions is the maximum number of questions of this node that
	// are under way.
	parallelQuestions = 128
	// answerCost and pingsCost are the mean times between two answers of this
	// node: in general, and with pings to all members.
	answerCost, pingsCost = 10 * time.Millisecond, 200 * time.Millisecond
	// burstTime is the sum of the costs of questions that are answered at once.
	// Further ones wait for up to maxDelay, or are rejected.
	burstTime, maxDelay = time.Second, 500 * time.Millisecond
	// failedTime is the time for which a failed member is listed, as among
	// swim's own nodes.
	failedTime = time.Hour
)

// guestStatus is the part of a Status that only a guest has.
type guestStatus struct {
	*node.Guest
	asking chan struct{} // one place for each of parallelQuestions

	mu   sync.Mutex
	paid time.Time // when the costs of all answers so far have passed
}

// newGuest returns nil unless the node is a guest.
func newGuest(n *swim.Node) *guestStatus {
	g := node.Of(n).Guest()
	if g == nil {
		return nil
	}
	return &guestStatus{Guest: g, asking: make(chan struct{}, parallelQuestions)}
}

// guestQuestion requests a View, or a control.Pong if To is set.
type guestQuestion struct {
	viewRequest
	// To is the name of a member to ping.
	To string `json:"to,omitempty"`
	// Wait is the time for which the answer is awaited.
	Wait time.Duration `json:"wait"`
}

// reserve returns the time until a question may be answered, or false if that
// is too long.
func (g *guestStatus) reserve(cost time.Duration) (delay time.Duration, ok bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	owed := max(time.Until(g.paid), 0) + cost
	if owed > burstTime+maxDelay {
		return 0, false
	}
	g.paid = time.Now().Add(owed)
	return max(owed-burstTime, 0), true
}

func (s *Status) answerGuest(question []byte) ([]byte, error) {
	var q guestQuestion
	err, cost := json.Unmarshal(question, &q), answerCost
	if q.Ping {
		cost = pingsCost
	}
	delay, ok := s.guest.reserve(cost)
	if err != nil || !ok {
		return nil, guest.ErrBusy
	}
	ctx, cancel := context.WithTimeout(context.Background(), min(q.Wait, s.guest.StreamTimeout))
	defer cancel()
	if delay > 0 {
		select {
		case <-time.After(delay):
		case <-s.node.Done():
			return nil, swim.ErrClosed
		}
	}
	if q.To == "" {
		return json.Marshal(s.view(ctx, q.viewRequest))
	}
	pong, err := s.pingFrom(ctx, "", q.To)
	if err != nil {
		pong.Error = err.Error()
	}
	return json.Marshal(pong)
}

// ask asks a member, and passes its answer to read.
func (g *guestStatus) ask(ctx context.Context, name string, q guestQuestion, read func([]byte) error) error {
	question, err := json.Marshal(q)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, q.Wait)
	defer cancel()
	answer, err := g.Ask(ctx, name, question)
	if err != nil {
		return err
	}
	return read(answer)
}

// pingFromGuest lets another member ping one.
func (s *Status) pingFromGuest(ctx context.Context, from, to string) (pong control.Pong, err error) {
	for _, name := range []string{from, to} {
		if m, _ := s.node.Member(name); !live(m.State) {
			return pong, fmt.Errorf("%w: %s", swim.ErrUnknownMember, name)
		}
	}
	q := guestQuestion{To: to, Wait: s.node.Timing().ProbeInterval + askTime}
	if err := s.guest.ask(ctx, from, q, func(answer []byte) error { return json.Unmarshal(answer, &pong) }); err != nil {
		return pong, fmt.Errorf("swim: %s: %s", from, strings.TrimPrefix(err.Error(), "swim: "))
	}
	return pong, nil
}

// collectGuests asks the members for their views. Each has the whole wait from
// when it is asked, so members that are stopped do not make later ones silent.
func (s *Status) collectGuests(ctx context.Context, request viewRequest, wait time.Duration, r *Report) error {
	if err := s.node.Err(); err != nil {
		return err
	}
	var (
		asked sync.WaitGroup
		mu    sync.Mutex
	)
	note := func(name string, v *View, err error) {
		mu.Lock()
		defer mu.Unlock()
		r.addAnswer(name, v, err)
	}
	r.Protocol = guestProtocol
	asked.Go(func() {
		ctx, cancel := context.WithTimeout(ctx, wait)
		defer cancel()
		note(r.By, s.view(ctx, request), nil)
	})
	for _, m := range s.node.Members() {
		if m.Name == r.By {
			continue
		}
		s.guest.asking <- struct{}{} // each question has a timeout
		asked.Go(func() {
			defer func() { <-s.guest.asking }()
			v := new(View)
			note(m.Name, v, s.guest.ask(ctx, m.Name, guestQuestion{viewRequest: request, Wait: wait}, v.read))
		})
	}
	asked.Wait()
	if request.Ping {
		r.applyPings()
	}
	return ctx.Err()
}

// completeGuest adds the facts about r.Members that are in no view.
func (s *Status) completeGuest(ctx context.Context, r *Report) {
	r.forgotten = make(map[string]bool)
	for i := range r.Members {
		if _, listed := s.node.Member(r.Members[i].Name); !listed {
			r.forgotten[r.Members[i].Name] = true
		}
	}
	s.guest.checkPorts(ctx, r)
}

// applyPings judges the members without a view by the pings of the others. A
// mute one that none of them reaches is silent. A silent one that some reach
// runs, and the link to it is the problem.
func (r *Report) applyPings() {
	reach, miss := make(map[string]int), make(map[string]int)
	answered := make(map[string]bool)
	for _, v := range r.Views {
		answered[v.Name] = v.Name != r.By
	}
	for _, v := range r.Views {
		for i := range v.Peers {
			p := &v.Peers[i]
			switch {
			case p.Degraded:
				miss[p.Name]++
			case p.State == swim.Alive && p.Lost == 0:
				reach[p.Name]++
			}
			// The member has tested that long ago, and the question just now.
			p.StreamsBlocked = p.StreamsBlocked && !answered[p.Name]
		}
	}
	r.heard = make(map[string]bool)
	for _, l := range badLinks(r) {
		r.heard[l.a], r.heard[l.b] = reach[l.a] > 0, reach[l.b] > 0
	}
	r.Mute = slices.DeleteFunc(r.Mute, func(name string) bool {
		stopped := reach[name] == 0 && 2*miss[name] > len(r.Views) // a partial view omits good links
		if stopped {
			r.Silent = append(r.Silent, name)
		}
		return stopped
	})
}

// forgotten returns the members that have failed within failedTime, and that
// the node does not list any more. A guest forgets them as soon as memberlist
// does, and both halves of a split cluster would look healthy then.
func (s *Status) forgotten(known []swim.Peer) (failed []swim.Peer) {
	seen := make(map[string]bool)
	for i := range known {
		seen[known[i].Name] = true
	}
	isolated := len(known) == 1 && s.node.Stats().Isolated // only the failures can explain that
	for _, c := range s.history.latest() {
		if !seen[c.Member.Name] && c.Kind == swim.EventFailed && (isolated || time.Since(c.At) < failedTime) {
			failed = append(failed, swim.Peer{Member: c.Member, Since: c.At, Reason: c.Reason, By: c.By})
		}
		seen[c.Member.Name] = true
	}
	return failed
}

// isTags reports whether tags.Decode returns all of meta as text.
func isTags(meta string) bool {
	return meta == "" || len(tags.Decode(meta)) == 1+strings.Count(meta, "&")
}

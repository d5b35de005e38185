package faults

import (
	"fmt"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"github.com/swim-go/swim"
)

// process is one life of a member.
type process struct {
	name   string
	node   *swim.Node
	socket *socket
	epoch  uint64
	left   bool         // Leave returned nil
	heard  atomic.Int64 // broadcasts
}

// start starts a process. Until end, an event that it failed is a false alarm.
func (s *story) start(name, addr string, seeds ...string) (*process, error) {
	socket, err := s.net.listen(addr)
	if err != nil {
		return nil, err
	}
	p := &process{name: name, socket: socket}
	p.node, err = swim.Start(swim.Config{
		Name: name, Transport: socket, Seeds: seeds, Logger: slog.New(slog.DiscardHandler),
		Delegate: swim.DelegateFuncs{
			Event:     func(e swim.Event) { s.hear(p, e) },
			Broadcast: func(swim.Member, string, []byte) { p.heard.Add(1) },
		},
	})
	if err != nil {
		return nil, fmt.Errorf("starting %s: %w", name, err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	p.epoch = p.node.Local().Epoch
	s.running[name] = p
	s.started = append(s.started, p)
	return p, nil
}

// hear judges an event that p received.
func (s *story) hear(p *process, e swim.Event) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.running[p.name] != p {
		return // its view is of no interest
	}
	s.log("%v %s: %v %s %s", s.now(), p.name, e.Kind, e.Member.Name, e.Reason)
	if about := s.running[e.Member.Name]; e.Kind == swim.EventFailed && about != nil && about.epoch == e.Member.Epoch {
		s.failed("%s declared %s failed, which is healthy: %s", p.name, e.Member.Name, e.Reason)
	}
}

// end takes p from those that have to be alive to all.
func (s *story) end(p *process) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.running, p.name)
}

// live returns the processes that have to be alive to all, sorted by name.
func (s *story) live() []*process {
	s.mu.Lock()
	defer s.mu.Unlock()
	all := make([]*process, 0, len(s.running))
	for _, p := range s.started {
		if s.running[p.name] == p {
			all = append(all, p)
		}
	}
	return all
}

// pollInterval is the time between two looks at the views.
const pollInterval = 100 * time.Millisecond

// agree waits until all live members see each other alive, and nothing else. It
// returns how long that took.
func (s *story) agree(when string, limit time.Duration) time.Duration {
	began := time.Now()
	for {
		problem := s.disagreement()
		took := time.Since(began)
		if problem == "" {
			return took
		}
		if took >= limit {
			s.fail("%v %s, %s", took, when, problem)
			return took
		}
		time.Sleep(pollInterval)
	}
}

// disagreement returns one difference between a view and the truth, or "".
func (s *story) disagreement() string {
	live := s.live()
	truth := make(map[string]*process, len(live))
	for _, p := range live {
		truth[p.name] = p
	}
	for _, p := range live {
		seen := 0
		for m := range p.node.All() {
			switch about := truth[m.Name]; {
			case about == nil:
				return fmt.Sprintf("%s lists %s as %v, which is gone", p.name, m.Name, m.State)
			case about.epoch != m.Epoch:
				return fmt.Sprintf("%s lists an earlier life of %s as %v", p.name, m.Name, m.State)
			case m.State != swim.Alive || m.Addr != about.socket.Addr():
				return fmt.Sprintf("%s lists %s as %v at %s, which is alive at %s", p.name, m.Name, m.State, m.Addr, about.socket.Addr())
			}
			seen++
		}
		if seen < len(live) {
			i := slices.IndexFunc(live, func(other *process) bool {
				m, ok := p.node.Member(other.name)
				return !ok || m.State != swim.Alive && m.State != swim.Suspect
			})
			if i >= 0 {
				return fmt.Sprintf("%s does not list %s, which is alive", p.name, live[i].name)
			}
		}
	}
	return ""
}

// judgeLeft reports members that are listed as failed although their Leave
// returned nil.
func (s *story) judgeLeft(gone []*process) {
	for _, p := range s.live() {
		for _, about := range gone {
			if m, known := p.node.Member(about.name); about.left && known && m.Epoch == about.epoch && m.State != swim.Left {
				s.fail("%s lists %s as %v, whose departure was confirmed", p.name, about.name, m.State)
				return
			}
		}
	}
}
